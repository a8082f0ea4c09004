/** What an operator may ask of replication beyond the asynchronous default. */
export type WriteLeaseSettings = {
  readonly secondaries: number;
  readonly ttlMs: number;
  /** Without the lease the primary refuses reads too, and fails its health checks. */
  readonly stopsReads?: boolean;
};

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
  /** After a switchover the former primary passes its health checks for so long. */
  readonly overlapMs: number;
  /** It forwards requests to its successor for so much longer; 0 turns both off. */
  readonly forwardingMs: number;
};

export const SAFETY_DEFAULTS: SafetySettings = {
  durability: 0,
  durabilityTimeoutMs: 5000,
  suspendOnPromotion: true,
  writeLease: undefined,
  leaseGraceMs: 300_000,
  tokenGrace: false,
  // HAProxy's defaults mark a server as up after two checks, 2 s apart.
  overlapMs: 5000,
  forwardingMs: 60_000,
};

export const WRITE_LEASE_DEFAULTS: WriteLeaseSettings = { secondaries: 1, ttlMs: 10_000 };
/** The two sides compare no times, only lengths. A secondary's clock may run so much faster than the primary's. */
export const CLOCK_RATE_MAX = 1.02;
/** Two heartbeats: a shorter lease would lapse between its renewals. */
export const WRITE_LEASE_MS_MIN = 2000;
/** A promotion waits this long at worst. */
export const WRITE_LEASE_MS_MAX = 600_000;
/** Bounds overlap and forwarding after a switchover: longer than DNS records usually live. */
export const FORWARDING_MS_MAX = 3_600_000;
/** A change of role waits for the writes that wait for secondaries, and Vault's clients give up after a minute. */
export const DURABILITY_TIMEOUT_MS_MAX = 60_000;
