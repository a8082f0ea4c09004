/**
 * Readiness checks for a warm standby, which copies snapshots from a Vault or OpenBao cluster (the source). If updates stop, the
 * checks only warn, because the last snapshot can still be promoted. This file does no I/O.
 */
import { LINK, passed } from '@holdfast/api/checks';
import type { Check } from '@holdfast/api/failover';
import type { CredentialLifetime, SourceView } from '../../dr/source/follower.ts';
import { finding } from '../findings/table.ts';

/** The lag that is tolerated beyond two intervals, as in the alert rule. */
const LAG_MS_MAX = 30_000;
const CREDENTIAL_MS_MIN = 7 * 86_400_000;

export function sourceChecks(source: SourceView, now: number): readonly Check[] {
  const { state, credential, report, applied } = source;
  const link = finding('source-not-followed', source);
  return [
    state === 'following' ? passed(link) : link,
    ...(credential === undefined || state === 'denied' ? [] : [credentialCheck(credential, now)]),
    ...(report?.skipped ? [finding('tokens-skipped', report.skipped)] : []),
    ...(applied?.closed ? [finding('items-closed', { count: applied.closed })] : []),
    ...(applied?.unenforced ? [finding('restrictions-unenforced', { count: applied.unenforced })] : []),
    ...(applied?.lockedNamespaces ? [finding('namespaces-locked', { count: applied.lockedNamespaces })] : []),
    lagCheck(source, now),
    // Report missing key shares in every state: the warning matters most if the source was rekeyed and then lost.
    ...(source.keysNeeded ? [finding('source-needs-keys', source)] : []),
  ];
}

function lagCheck({ applied, settings, state }: SourceView, now: number): Check {
  if (applied === undefined) return finding('no-snapshot');
  const old = finding('snapshot-old', { time: applied.requested, now, isFollowing: state === 'following' });
  return now - applied.requested <= 2 * settings.intervalMs + LAG_MS_MAX ? passed(old) : old;
}

function credentialCheck(lifetime: CredentialLifetime, now: number): Check {
  const { go } = LINK.of('credential');
  if (lifetime.kind === 'approle') return go('This cluster logs in to the source with AppRole.');
  if (lifetime.kind === 'everlasting') return go('The token for the source does not expire.');
  const { kind, expires } = lifetime;
  if (expires === undefined) return finding('source-token-unknown');
  if (expires <= now) return finding('source-token-expired', { expires, now });
  if (kind === 'periodic') return go('The token for the source is periodic, and is renewed.');
  const expiring = finding('source-token-expiring', { expires, now, isFixed: kind === 'fixed' });
  return expires - now < CREDENTIAL_MS_MIN ? expiring : passed(expiring);
}
