/**
 * A readiness check of whether operators still have their key shares. The server cannot know that directly, so it warns when no
 * quorum has used the shares for a long time.
 */
import { KEYS } from '@holdfast/api/checks';
import { counted } from '@holdfast/api/counted';
import type { Check } from '@holdfast/api/failover';
import type { SealConfig } from '../../../storage/seal/seal-config.ts';
import { daysAgo, daysSince } from '../facts/words.ts';

/** Half a year, because key holders leave and take their shares with them. */
const QUORUM_AGE_DAYS_MAX = 183;
const REMEDY =
  'With a valid token, a failover needs no key holders. To test the shares at another time, have them run "holdfast operator dr token" on this cluster.';

export type KeyFacts = {
  readonly seal: Pick<SealConfig, 'shares' | 'threshold' | 'unissued'>;
  /** When a quorum last used the shares, on this node or on its primary, ms since 1970. */
  readonly quorumTime: number | undefined;
  readonly hasToken: boolean;
  /** The shares are recovery keys here: a restart does not need them. */
  readonly hasAutoSeal?: boolean;
  /** When the first epoch began, ms since 1970. */
  readonly setUp?: number | undefined;
};

export function keysCheck(
  { seal, quorumTime, hasToken, hasAutoSeal, setUp = 0 }: KeyFacts,
  now: number,
): Check {
  if (seal.unissued)
    return KEYS.warn(
      'This cluster has no recovery keys yet, so nobody can generate a root token or a DR operation token.',
      'Generate them on the primary at sys/rotate/recovery/init.',
    );
  const shares = `${seal.threshold} of ${counted(seal.shares, hasAutoSeal ? 'recovery key' : 'key share')}`;
  const later = hasAutoSeal ? 'A new token' : 'After a restart it';
  const needs = hasToken
    ? `This cluster has a DR operation token. ${later} needs ${shares}.`
    : `The on-call token or another prepared batch token is enough for a failover. Without one, it needs ${shares}.`;
  const remedy = hasToken ? `${REMEDY} The new token replaces the current one.` : REMEDY;
  if (quorumTime === undefined) {
    const unused = (why: string) => `No quorum is known to have used the current shares, ${why}. ${needs}`;
    if (!hasAutoSeal) return KEYS.warn(unused('for example after a rekey without verification'), remedy);
    const reason = unused('and auto-unseal does not test them');
    // In a new deployment the shares were issued recently, so there is no need to warn.
    return daysSince(setUp, now) <= QUORUM_AGE_DAYS_MAX
      ? KEYS.go(reason)
      : { ...KEYS.warn(reason, remedy), code: 'recovery-keys-untested' };
  }
  const days = daysSince(quorumTime, now);
  const reason = `A quorum last used the current shares ${daysAgo(days)}. ${needs}`;
  return days > QUORUM_AGE_DAYS_MAX ? KEYS.warn(reason, remedy) : KEYS.go(reason);
}
