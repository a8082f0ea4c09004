/**
 * The interface that the write guard needs from automatic failover (`dr/witness/`) while its mode is `on`. The primary holds its
 * write lease through grants from its secondaries, or through a renewal at the witness. The loss gate delays a write's response
 * while a failover could lose more than `max_loss`.
 */
export interface LeaseWitness {
  /** The remaining time of the last renewal at the witness, ms. */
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
  /** The WAL index that the secondary must have before the token or lease renewal at `index` is acknowledged. */
  requiredForRenewal(index: number): number;
  /** False once the lease has lapsed for so long that requests should fail rather than wait. */
  isWorthWaiting(): boolean;
  /**
   * Whether the lease has lapsed and is returning: renewals at the witness succeed but count only after one `ttl`, or the first
   * one is in flight.
   */
  isOnProbation(): boolean;
}
