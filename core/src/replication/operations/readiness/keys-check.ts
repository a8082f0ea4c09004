/**
 * A readiness check of whether operators still have their key shares. The server cannot know that directly, so it warns when no
 * quorum has used the shares for a long time.
 */
import { passed } from '@holdfast/api/checks';
import type { Check } from '@holdfast/api/failover';
import { daysSince } from '../facts/words.ts';
import type { Shares } from '../findings/keys.ts';
import { finding } from '../findings/table.ts';

/** Half a year, because key holders leave and take their shares with them. */
const QUORUM_AGE_DAYS_MAX = 183;

export type KeyFacts = Shares & {
  /** When a quorum last used the shares, on this node or on its primary, ms since 1970. */
  readonly quorumTime: number | undefined;
  /** When the first epoch began, ms since 1970. */
  readonly setUp?: number | undefined;
};

export function keysCheck({ quorumTime, setUp = 0, ...shares }: KeyFacts, now: number): Check {
  if (shares.seal.unissued) return finding('no-recovery-keys');
  if (quorumTime === undefined && !shares.hasAutoSeal) return finding('shares-untested', shares);
  // In a new deployment the shares were issued recently, so there is no need to warn.
  const days = daysSince(quorumTime ?? setUp, now);
  const unused =
    quorumTime === undefined
      ? finding('recovery-keys-untested', shares)
      : finding('shares-long-unused', { ...shares, days });
  return days > QUORUM_AGE_DAYS_MAX ? unused : passed(unused);
}
