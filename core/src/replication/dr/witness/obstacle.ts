/** Why a primary does not arm (rule 2), or disarms (rule 5). Pure. */
import type { SessionView } from '../primary/session-view.ts';
import { type FailoverSettings, whyUnsafe } from './settings.ts';
import { REASON } from './texts.ts';
import { LAG_MS_MIN, lagMsMax, silenceMsMax } from './timing.ts';

export type ArmingFacts = {
  readonly settings: FailoverSettings;
  readonly now: number;
  readonly electionMs: number;
  readonly isSuspended: boolean;
  readonly isEngaged: boolean;
  readonly witness: { readonly stamp: string | undefined; readonly error: string | undefined };
  /** The designated secondary is enrolled, and has finished its first copy. */
  readonly isEnrolled: boolean;
  /** The designated secondary's latest. */
  readonly session: SessionView | undefined;
  /** Since the last heartbeat that it answered; and the longest such time of all secondaries. */
  readonly silentMs: number;
  readonly anySilentMs: number;
  readonly confirmed: number;
  readonly lagMs: number;
  /** A request waits at the loss gate. */
  readonly isAwaited: boolean;
};

export function obstacleOf(facts: ArmingFacts): string | undefined {
  return bySettings(facts) ?? byWitness(facts) ?? bySecondaries(facts);
}

function bySettings({ settings, now, electionMs, isSuspended }: ArmingFacts): string | undefined {
  if (settings.mode === 'off') return REASON.off;
  if (settings.paused) return REASON.paused;
  if (isSuspended) return REASON.suspended;
  if (now < settings.cooldownUntil) return REASON.cooldown(settings.cooldownUntil);
  return whyUnsafe(settings, electionMs);
}

/** An outage of the witness prevents arming, but ends no permit: the secondary claims when the witness returns. */
function byWitness({ witness, isEngaged }: ArmingFacts): string | undefined {
  if (!isEngaged) return witness.error;
  return witness.stamp === undefined ? (witness.error ?? REASON.unrenewed) : undefined;
}

function bySecondaries(facts: ArmingFacts): string | undefined {
  const { settings, session, isEngaged } = facts;
  if (!facts.isEnrolled) return REASON.unenrolled;
  if (session === undefined || facts.silentMs >= silenceMsMax(settings)) return REASON.absent;
  if (facts.anySilentMs >= silenceMsMax(settings)) return REASON.otherAbsent;
  // It may have come back with an old disk.
  if (session.durable === undefined || session.durable < facts.confirmed) return REASON.behind;
  if (facts.lagMs >= (facts.isAwaited ? LAG_MS_MIN : lagMsMax(settings))) return REASON.lagging;
  const report = session.failover;
  // Its report is older than the settings.
  if (report?.obstacle === REASON.notDesignated) return REASON.arming;
  if (report?.obstacle) return REASON.unready(report.obstacle);
  if (isEngaged) return undefined;
  if (!session.connected) return REASON.absent;
  if (report?.witnessError) return REASON.unready(report.witnessError);
  return report?.stamp ? undefined : REASON.unconfirmed;
}
