/** The promotion fields of the performance replication status. Times are RFC 3339; null is unknown. */

/** A newer primary than the one that this cluster is or follows. */
export type NewerPrimary = {
  /** When this cluster learned of it. */
  readonly time: string;
  readonly epoch: number;
  readonly cluster_name: string | null;
  readonly api_address: string | null;
  /** What happened and what to do, for operators. */
  readonly reason: string;
};

export type PerformancePromotion = {
  readonly time: string;
  readonly epoch: number;
  /** The former primary had stopped writing, and this cluster had all its writes. */
  readonly planned: boolean;
  readonly forced: boolean;
  /** The RPO: shared writes of this many seconds before the promotion may be missing. */
  readonly missing_seconds: number | null;
  /** The former primary follows this cluster, and has kept its unreplicated writes as a stranded set. */
  readonly former_primary_rejoined: boolean;
  readonly summary: string;
};
