/** Why a primary disarms (rule 4), or does not arm (rule 5). Pure. */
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
  /** A request waits at the loss gate. */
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
  // Its report is older than the settings.
  if (report?.obstacle === REASON.notDesignated) return REASON.arming;
  if (report?.obstacle) return REASON.unready(report.obstacle);
  if (facts.isArmed) return undefined;
  if (!session.connected) return REASON.absent;
  // While neither site reaches the witness, it may still have the position.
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
