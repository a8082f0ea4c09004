/** What an operator may ask of replication beyond the asynchronous default. */
export type WriteLeaseSettings = { readonly secondaries: number; readonly ttlMs: number };

export type SafetySettings = {
  /** Secondaries that hold a write before the primary acknowledges it, where the mount says nothing. */
  readonly durability: number;
  readonly durabilityTimeoutMs: number;
  /** A promoted cluster has no secondaries: without a suspension it takes no synchronous write, and so no login. */
  readonly suspendOnPromotion: boolean;
  readonly writeLease: WriteLeaseSettings | undefined;
  /** Longest grace of leases after a crash failover; 0 gives none. */
  readonly leaseGraceMs: number;
  /** Renewable tokens share that grace. */
  readonly tokenGrace: boolean;
};

export const SAFETY_DEFAULTS: SafetySettings = {
  durability: 0,
  durabilityTimeoutMs: 5000,
  suspendOnPromotion: true,
  writeLease: undefined,
  leaseGraceMs: 300_000,
  tokenGrace: false,
};

export const WRITE_LEASE_DEFAULTS: WriteLeaseSettings = { secondaries: 1, ttlMs: 10_000 };
/** Two heartbeats: a shorter lease would lapse between its renewals. */
export const WRITE_LEASE_MS_MIN = 2000;
/** A promotion waits this long at worst. */
export const WRITE_LEASE_MS_MAX = 600_000;
/** A change of role waits for the writes that wait for secondaries, and Vault's clients give up after a minute. */
export const DURABILITY_TIMEOUT_MS_MAX = 60_000;
