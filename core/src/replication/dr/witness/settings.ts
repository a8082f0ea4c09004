/**
 * The settings of automatic failover. Pure. They are part of the role row, so a snapshot restore leaves them alone. The primary
 * sends them with every heartbeat, and each secondary stores them before it responds. "The pair" is the primary and its
 * designated secondary, the one that may promote itself. It does so after `delayMs` of silence. `ttlMs` is the length of the
 * primary's write lease, which the secondaries renew with grants, and `maxLossMs` bounds the writes that a failover may lose.
 */
import { goDuration } from '../../../base/time.ts';
import {
  CLOCK_RATE_MAX,
  WRITE_LEASE_DEFAULTS,
  WRITE_LEASE_MS_MAX,
  WRITE_LEASE_MS_MIN,
} from '../safety/settings.ts';

export const FAILOVER_MODES = ['off', 'observe', 'on'] as const;

type Chosen = {
  readonly mode: (typeof FAILOVER_MODES)[number];
  /** The ID under which the designated secondary connected last; '' when there is none. */
  readonly secondary: string;
  readonly delayMs: number;
  readonly maxLossMs: number;
  readonly ttlMs: number;
  readonly cooldownMs: number;
  readonly stopReads: boolean;
  /** Whether token and lease renewals must survive a failover. Stored only if false. */
  readonly losslessRenewals?: boolean | undefined;
  readonly paused: boolean;
};

export type SettingsChange = { readonly [name in keyof Chosen]?: Chosen[name] | undefined };

export type FailoverSettings = Chosen & {
  /** Grows with each change. */
  readonly revision: number;
  /** The pair. A cluster keeps its cluster ID when it rejoins under another secondary ID. */
  readonly primaryClusterId: string;
  readonly secondaryClusterId: string;
  /** Unix time in ms before which the pair does not arm; 0 without a cooldown. */
  readonly cooldownUntil: number;
  /** Whether an operator or a configured write lease set the TTL. Until then `ttlMs` follows `delayMs`. */
  readonly isTtlChosen: boolean;
  /**
   * IDs of clusters that could be promoted, enrolled or not. Until the next renewal at the witness, the write lease needs their
   * grants too. On a secondary: all clusters whose grants its primary needs.
   */
  readonly rivals: readonly string[];
  /** The cluster ID of the former primary, until it rejoins. */
  readonly absentPrimary?: string | undefined;
  /** On the designated secondary: the primary has armed it under this revision. */
  readonly armedRevision?: number | undefined;
  /** The last Raft recovery before that, if any. A later one may have rolled the data back, and so disarms. */
  readonly armedRecovery?: number | undefined;
};

const DURATION_MS_MAX = 30 * 24 * 3_600_000;

/** Returns the default settings. `ttlMs` is that of a configured write lease. */
export function defaultSettings(ttlMs?: number): FailoverSettings {
  return {
    mode: 'off',
    secondary: '',
    delayMs: 30_000,
    maxLossMs: 10_000,
    ttlMs: ttlMs ?? WRITE_LEASE_DEFAULTS.ttlMs,
    cooldownMs: 3_600_000,
    stopReads: true,
    paused: false,
    revision: 0,
    primaryClusterId: '',
    secondaryClusterId: '',
    cooldownUntil: 0,
    isTtlChosen: ttlMs !== undefined,
    rivals: [],
  };
}

/** Applies `change` to the settings. Writing `mode` or resuming ends the cooldown, and `off` also ends a pause. */
export function applySettingsChange(before: FailoverSettings, change: SettingsChange): FailoverSettings {
  const named = Object.fromEntries(Object.entries(change).filter(([, value]) => value !== undefined));
  const endsCooldown = change.mode !== undefined || change.paused === false;
  const isTtlChosen = before.isTtlChosen || change.ttlMs !== undefined;
  return {
    ...before,
    ...named,
    revision: before.revision + 1,
    isTtlChosen,
    ...(!isTtlChosen && { ttlMs: ttlMsFor(change.delayMs ?? before.delayMs) }),
    ...(change.losslessRenewals && { losslessRenewals: undefined }),
    ...(endsCooldown && { cooldownUntil: 0 }),
    ...(change.mode === 'off' && { paused: false }),
  };
}

/** The settings of the promoted cluster `clusterId`. If that was the designated secondary, the pair swaps. */
export function afterPromotion(before: FailoverSettings, clusterId: string): FailoverSettings {
  return {
    ...before,
    ...(clusterId === before.secondaryClusterId && {
      secondary: '',
      secondaryClusterId: before.primaryClusterId,
      absentPrimary: before.primaryClusterId,
    }),
    primaryClusterId: clusterId,
    armedRevision: undefined,
    armedRecovery: undefined,
    revision: before.revision + 1,
  };
}

/** Whether acknowledged renewals of tokens and leases must survive an automatic failover. */
export function promisesRenewals({ mode, losslessRenewals }: FailoverSettings): boolean {
  return mode === 'on' && losslessRenewals !== false;
}

/** Returns `settings` with `clusterIds` added to `rivals`. */
export function withRivals(settings: FailoverSettings, clusterIds: readonly string[]): FailoverSettings {
  return { ...settings, rivals: [...new Set([...settings.rivals, ...clusterIds])] };
}

/** Returns why these durations are unsafe, if they are. `electionMs` is how long this cluster may be without an active node. */
export function whyUnsafe(settings: FailoverSettings, electionMs: number): string | undefined {
  const { delayMs, maxLossMs, ttlMs, cooldownMs } = settings;
  for (const [name, ms] of Object.entries({ delay: delayMs, max_loss: maxLossMs, cooldown: cooldownMs })) {
    if (!(ms >= 0 && ms <= DURATION_MS_MAX))
      return `"${name}" must be between 0s and ${goDuration(DURATION_MS_MAX)}`;
  }
  if (!(ttlMs >= WRITE_LEASE_MS_MIN && ttlMs <= WRITE_LEASE_MS_MAX))
    return `"ttl" must be between ${goDuration(WRITE_LEASE_MS_MIN)} and ${goDuration(WRITE_LEASE_MS_MAX)}`;
  const leaseMs = Math.round(ttlMs * CLOCK_RATE_MAX);
  const advice = ttlMs > WRITE_LEASE_MS_MIN ? '. Raise "delay", or lower "ttl"' : '';
  if (delayMs < leaseMs)
    return `"delay" must be at least ${goDuration(leaseMs)}, the "ttl" of the write lease plus 2%: until then the primary may still acknowledge writes${advice}`;
  if (delayMs < electionMs)
    return `"delay" must be at least ${goDuration(electionMs)}: a leader election of this cluster can take that long, and must not cause a failover`;
  return undefined;
}

/** Returns the longest TTL in whole seconds that is safe with this delay, between the shortest lease and the default one. */
function ttlMsFor(delayMs: number): number {
  const safeMs = 1000 * Math.floor(delayMs / Math.round(1000 * CLOCK_RATE_MAX));
  return Math.max(WRITE_LEASE_MS_MIN, Math.min(safeMs, WRITE_LEASE_DEFAULTS.ttlMs));
}
