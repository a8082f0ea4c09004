/** The findings of a warm standby about its source, the Vault or OpenBao cluster whose snapshots it copies. */
import { KEYS, LAG, LINK } from '@holdfast/api/checks';
import type { SourceView } from '../../dr/source/follower.ts';
import { SOURCE_TEXT } from '../../dr/source/texts.ts';
import { durationText, utc } from '../../skeleton/words.ts';
import { sourceStatusText } from '../facts/source.ts';

type Count = { count: number };
type Expiry = { expires: number; now: number };

const CREDENTIAL = LINK.of('credential');
const LISTS = '"holdfast operator dr source status -dr-token=-" lists the paths.';
const SEE_LINK = 'See the check "link".';
const REPLACE =
  'Give "holdfast operator dr source configure -dr-token=-" a periodic token with the default policy, or an AppRole.';

export const SOURCE_FINDINGS = {
  'source-not-followed': LINK.warn((source: SourceView) => {
    const { summary, remedy } = sourceStatusText(source);
    return { reason: summary, remedy: remedy || 'Wait for it.' };
  }),
  'source-needs-keys': KEYS.of('source').warn((source: SourceView) => {
    const { summary, remedy } = sourceStatusText({ ...source, state: 'needs-keys' });
    return { reason: summary, remedy };
  }),
  'tokens-skipped': LINK.of('tokens').warn(({ count }: Count) => ({
    reason: `Tokens and cubbyhole entries that cannot be converted are left out: ${count}. The descendants of such a token do not work here either.`,
    remedy: `${LISTS} Remove them from the source, or exclude them.`,
  })),
  /** Mounts and items that could not be converted. They are kept closed, and do not work here. */
  'items-closed': LINK.of('closed').warn(({ count }: Count) => ({
    reason: SOURCE_TEXT.closed(count),
    remedy: `${SOURCE_TEXT.closedRemedy} ${SOURCE_TEXT.pluginRemedy}`,
  })),
  'restrictions-unenforced': LINK.of('restrictions').stop(({ count }: Count) => ({
    reason: SOURCE_TEXT.unenforced(count),
    remedy: SOURCE_TEXT.closedRemedy,
  })),
  'namespaces-locked': LINK.of('namespaces').warn(({ count }: Count) => ({
    reason: SOURCE_TEXT.locked(count),
    remedy: `${LISTS} Unseal them on the source, or run "holdfast namespace unlock PATH" after the promotion.`,
  })),
  'no-snapshot': LAG.stop(() => ({ reason: 'No snapshot has been converted yet.', remedy: SEE_LINK })),
  'snapshot-old': LAG.warn(
    ({ time, now, isFollowing }: { time: number; now: number; isFollowing: boolean }) => ({
      reason: `The data is that of the snapshot of ${utc(time, now)}. Writes of the last ${durationText(Math.max(0, now - time))} may be missing.`,
      remedy: isFollowing
        ? 'A snapshot takes longer than the interval. Check the bandwidth and this host, or raise the interval.'
        : SEE_LINK,
    }),
  ),
  'source-token-unknown': CREDENTIAL.warn(() => ({
    reason: 'The token for the source may not look itself up, so its expiry is unknown.',
    remedy: REPLACE,
  })),
  'source-token-expired': CREDENTIAL.warn(({ expires, now }: Expiry) => ({
    reason: `The token for the source expired at ${utc(expires, now)}.`,
    remedy: REPLACE,
  })),
  'source-token-expiring': CREDENTIAL.warn(({ expires, now, isFixed }: Expiry & { isFixed: boolean }) => ({
    reason: `The token for the source expires at ${utc(expires, now)}. ${isFixed ? 'It cannot be renewed' : 'It is renewed, but only up to its maximum TTL'}.`,
    remedy: REPLACE,
  })),
};
