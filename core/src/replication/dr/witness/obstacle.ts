/**
 * The reasons for which a primary disarms automatic failover, or does not arm it (../DESIGN.md, rules 4 and 5). "The pair" is the
 * primary and its designated secondary, which may take over only while it is armed. Before a takeover that secondary writes a
 * claim into the record at the witness. With each heartbeat it reports its own `obstacle` to a takeover, and the last write that
 * it saw in the record (`stamp`). Pure.
 */
import type { SessionView } from '../primary/session-view.ts';
import { type FailoverSettings, whyUnsafe } from './settings.ts';
import { REASON } from './texts.ts';
import { LAG_MS_MIN, lagMsMax } from './timing.ts';

export type ArmingFacts = {
  readonly settings: FailoverSettings;
  readonly now: number;
  readonly electionMs: number;
  readonly isSuspended: boolean;
  readonly isArmed: boolean;
  readonly witnessError: string | undefined;
  /** The designated secondary is enrolled, and has finished its first copy. */
  readonly isEnrolled: boolean;
  /** The designated secondary's latest session. */
  readonly session: SessionView | undefined;
  readonly isSilent: boolean;
  readonly confirmed: number;
  readonly lagMs: number;
  /** A request is waiting for the secondary, because a failover could otherwise lose more than `max_loss`. */
  readonly isAwaited: boolean;
};

/**
 * Returns why the pair does not arm. None of these reasons disarms: the secondary checks its own readiness before a takeover, and
 * claims when the witness returns.
 */
export function whyNotArm(facts: ArmingFacts): string | undefined {
  const { settings, session } = facts;
  if (session === undefined || facts.isSilent) return REASON.absent;
  if (session.durable === undefined) return REASON.behind;
  if (facts.lagMs >= lagMsMax(settings)) return REASON.lagging;
  const report = session.failover;
  // The secondary has not received the new settings yet.
  if (report?.obstacle === REASON.notDesignated) return REASON.arming;
  if (report?.obstacle) return REASON.unready(report.obstacle);
  if (facts.isArmed) return undefined;
  if (!session.connected) return REASON.absent;
  // If neither site reaches the witness, its record may still allow a takeover, so only an error of the secondary alone counts.
  if (report?.witnessError && facts.witnessError === undefined) return REASON.unready(report.witnessError);
  return report?.stamp ? undefined : REASON.unconfirmed;
}

/** Returns why the settings or a suspension forbid arming. */
export function whyForbidden({ settings, now, electionMs, isSuspended }: ArmingFacts): string | undefined {
  if (settings.mode === 'off') return REASON.off;
  if (settings.paused) return REASON.paused;
  if (isSuspended) return REASON.suspended;
  if (now < settings.cooldownUntil) return REASON.cooldown(settings.cooldownUntil);
  return whyUnsafe(settings, electionMs);
}

/** Returns a reason if the secondary lacks writes that the primary has acknowledged, or must acknowledge now. */
export function whySecondaryBehind(facts: ArmingFacts): string | undefined {
  const { isEnrolled, session, confirmed, isAwaited, lagMs } = facts;
  if (!isEnrolled) return REASON.unenrolled;
  // It has come back with an old disk.
  if ((session?.durable ?? confirmed) < confirmed) return REASON.behind;
  if (!isAwaited || lagMs < LAG_MS_MIN) return undefined;
  return facts.isSilent ? REASON.absent : REASON.lagging;
}
