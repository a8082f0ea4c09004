/** The settings of durability and of the write lease. By default replication is semi-synchronous, without a write lease. */
export type WriteLeaseSettings = {
  readonly secondaries: number;
  readonly ttlMs: number;
  /** Without the lease the primary refuses reads too, and fails its health checks. */
  readonly stopsReads?: boolean;
};

export type SafetySettings = {
  /**
   * How many secondaries must have a write before the primary acknowledges it, unless the mount overrides this. `semi-sync`
   * requires none, and waits for those that are caught up.
   */
  readonly durability: number | 'semi-sync';
  readonly durabilityTimeoutMs: number;
  /**
   * Suspends synchronous mode at a promotion. A promoted cluster has no secondaries, so it would otherwise refuse every
   * synchronous write, including logins.
   */
  readonly suspendOnPromotion: boolean;
  readonly writeLease: WriteLeaseSettings | undefined;
  /** The longest grace period that leases get after an unplanned failover, which may have lost their renewals; 0 gives none. */
  readonly leaseGraceMs: number;
  /** Whether renewable tokens get that grace period too. */
  readonly tokenGrace: boolean;
  /** How long the former primary passes its health checks after a switchover. */
  readonly overlapMs: number;
  /** How much longer it forwards requests to its successor; 0 turns both off. */
  readonly forwardingMs: number;
};

/** How a primary acknowledges writes, and since when, in ms since 1970. */
export type DurabilityMode = { readonly mode: 'async' | 'semi-sync' | 'sync'; readonly since: number };

export const SAFETY_DEFAULTS: SafetySettings = {
  durability: 'semi-sync',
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
/** The largest tolerated ratio of a secondary's clock rate to the primary's. The two sides compare only durations, never times. */
export const CLOCK_RATE_MAX = 1.02;
/** Two heartbeats: a shorter lease would lapse between its renewals. */
export const WRITE_LEASE_MS_MIN = 2000;
/** A promotion waits this long at worst. */
export const WRITE_LEASE_MS_MAX = 600_000;
/** Bounds overlap and forwarding after a switchover: longer than DNS records usually live. */
export const FORWARDING_MS_MAX = 3_600_000;
/** A role change waits for writes that are waiting for secondaries, and Vault's clients time out after a minute. */
export const DURABILITY_TIMEOUT_MS_MAX = 60_000;
