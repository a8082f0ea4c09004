/** The interface that the write guard needs from automatic failover (`dr/witness/`) while its mode is `on`. */
export interface LeaseWitness {
  /** What is left of the last renewal, ms. */
  renewalMs(): number;
  /** Without a renewal the lease needs a grant from each of these cluster IDs. Never empty. */
  grantors(): readonly string[];
  /** The loss gate: whether the WAL up to `index` may be acknowledged, if a failover may lose `lossMsMax` of it. */
  isWithinLoss(index: number, lossMsMax: number): boolean;
  /**
   * Records that a request has reached the loss gate, so its write counts against `max_loss`. If it must wait, the pair may have
   * to disarm.
   */
  arrive(index: number, lossMsMax: number): void;
  /** The WAL index that the secondary must have before the renewal at `index` is acknowledged. */
  requiredForRenewal(index: number): number;
  /** False once the lease has lapsed for so long that requests should fail rather than wait. */
  isWorthWaiting(): boolean;
  /** Whether renewals succeed but count only after one `ttl`, or the first one is in flight. */
  isOnProbation(): boolean;
}
