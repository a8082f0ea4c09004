/**
 * Readiness checks for a warm standby, which copies snapshots from a Vault or OpenBao cluster (the source). If updates stop, the
 * checks only warn, because the last snapshot can still be promoted. This file does no I/O.
 */
import { KEYS, LAG, LINK } from '@holdfast/api/checks';
import type { Check } from '@holdfast/api/failover';
import type { CredentialLifetime, SourceView } from '../../dr/source/follower.ts';
import { SOURCE_TEXT } from '../../dr/source/texts.ts';
import { durationText, utc } from '../../skeleton/words.ts';
import { sourceStatusText } from '../facts/source.ts';

/** The lag that is tolerated beyond two intervals, as in the alert rule. */
const LAG_MS_MAX = 30_000;
const CREDENTIAL_MS_MIN = 7 * 86_400_000;

export function sourceChecks(source: SourceView, now: number): readonly Check[] {
  const { state, credential } = source;
  const { summary, remedy } = sourceStatusText(source);
  // Report missing key shares in every state: the warning matters most if the source was rekeyed and then lost.
  const keys = source.keysNeeded && sourceStatusText({ ...source, state: 'needs-keys' });
  return [
    state === 'following' ? LINK.go(summary) : LINK.warn(summary, remedy || 'Wait for it.'),
    ...(credential === undefined || state === 'denied' ? [] : [credentialCheck(credential, now)]),
    ...(source.report?.skipped ? [skippedCheck(source.report.skipped.count)] : []),
    ...(source.applied?.closed ? [closedCheck(source.applied.closed)] : []),
    ...(source.applied?.unenforced ? [unenforcedCheck(source.applied.unenforced)] : []),
    ...(source.applied?.lockedNamespaces ? [lockedCheck(source.applied.lockedNamespaces)] : []),
    lagCheck(source, now),
    ...(keys ? [KEYS.of('source').warn(keys.summary, keys.remedy)] : []),
  ];
}

function skippedCheck(count: number): Check {
  return LINK.of('tokens').warn(
    `Tokens and cubbyhole entries that cannot be converted are left out: ${count}. The descendants of such a token do not work here either.`,
    '"holdfast operator dr source status -dr-token=-" lists the paths. Remove them from the source, or exclude them.',
  );
}

/** Warns of mounts and items that could not be converted. They are kept closed, and do not work here. */
function closedCheck(count: number): Check {
  return LINK.of('closed').warn(
    SOURCE_TEXT.closed(count),
    `${SOURCE_TEXT.closedRemedy} ${SOURCE_TEXT.pluginRemedy}`,
  );
}

function unenforcedCheck(count: number): Check {
  return LINK.of('restrictions').stop(SOURCE_TEXT.unenforced(count), SOURCE_TEXT.closedRemedy);
}

function lockedCheck(count: number): Check {
  return LINK.of('namespaces').warn(
    SOURCE_TEXT.locked(count),
    '"holdfast operator dr source status -dr-token=-" lists the paths. Unseal them on the source, or run "holdfast namespace unlock PATH" after the promotion.',
  );
}

function lagCheck({ applied, settings, state }: SourceView, now: number): Check {
  if (applied === undefined) return LAG.stop('No snapshot has been converted yet.', 'See the check "link".');
  const ageMs = Math.max(0, now - applied.requested);
  const reason = `The data is that of the snapshot of ${utc(applied.requested, now)}. Writes of the last ${durationText(ageMs)} may be missing.`;
  if (ageMs <= 2 * settings.intervalMs + LAG_MS_MAX) return LAG.go(reason);
  const slow =
    'A snapshot takes longer than the interval. Check the bandwidth and this host, or raise the interval.';
  return LAG.warn(reason, state === 'following' ? slow : 'See the check "link".');
}

function credentialCheck(lifetime: CredentialLifetime, now: number): Check {
  const passed = (reason: string) => LINK.of('credential').go(reason);
  const warned = (reason: string) =>
    LINK.of('credential').warn(
      reason,
      'Give "holdfast operator dr source configure -dr-token=-" a periodic token with the default policy, or an AppRole.',
    );
  if (lifetime.kind === 'approle') return passed('This cluster logs in to the source with AppRole.');
  if (lifetime.kind === 'everlasting') return passed('The token for the source does not expire.');
  if (lifetime.expires === undefined)
    return warned('The token for the source may not look itself up, so its expiry is unknown.');
  const at = utc(lifetime.expires, now);
  if (lifetime.expires <= now) return warned(`The token for the source expired at ${at}.`);
  if (lifetime.kind === 'periodic') return passed('The token for the source is periodic, and is renewed.');
  const renewal =
    lifetime.kind === 'fixed' ? 'It cannot be renewed' : 'It is renewed, but only up to its maximum TTL';
  return (lifetime.expires - now < CREDENTIAL_MS_MIN ? warned : passed)(
    `The token for the source expires at ${at}. ${renewal}.`,
  );
}
