/**
 * The state of a warm standby and its source (the Vault or OpenBao cluster), in words and as the API shows it. Blockers are paths
 * that stop the conversion, and closed items are kept but unusable. Only `sourceDetails` names paths. Pure.
 */

import type { ConversionFinding } from '@holdfast/api/conversion-report';
import { counted } from '@holdfast/api/counted';
import type { SourceDetails, SourceFinding, SourcePromotion, SourceStatus } from '@holdfast/api/warm-standby';
import { rfc3339 } from '../../../base/time.ts';
import type { SourceAccess, SourceView } from '../../dr/source/follower.ts';
import type { SourceEnd } from '../../dr/source/rows.ts';
import { SOURCE_TEXT } from '../../dr/source/texts.ts';
import { durationText, timeOrNull } from '../../skeleton/words.ts';

const command = (words: string) => `"holdfast operator dr source ${words}"`;

type StatusText = Pick<SourceStatus, 'summary' | 'remedy'>;

export function sourceStatusText(source: SourceView): StatusText {
  const { state, error, applied, settings } = source;
  const stopped = (why: string | undefined, remedy: string) => ({
    summary: `${applied === undefined ? 'The initial sync waits' : 'Updates have stopped'}: ${why}.`,
    remedy,
  });
  switch (state) {
    case 'starting':
      return { summary: 'This node is pulling and converting a snapshot of the source.', remedy: '' };
    case 'following':
      return {
        summary: `This cluster pulls a snapshot of the source every ${durationText(settings.intervalMs)}.`,
        remedy: '',
      };
    case 'needs-keys':
      return stopped(whyKeysAreNeeded(source), `Have the key holders run ${command('key')}.`);
    case 'blocked':
      return stopped(
        `${counted(blockersOf(source), 'path')} of the source cannot be converted`,
        `${command('status -dr-token=-')} lists the paths. Remove them from the source, or accept their loss with ${command('configure -dr-token=- -exclude=PATH')}.`,
      );
    case 'denied':
      return stopped(
        error,
        `Give ${command('configure -dr-token=-')} a credential that may read sys/storage/raft/snapshot.`,
      );
    case 'unreachable':
      return stopped(
        error,
        `Unseal the source, or repair the route to it.${applied ? ' If it is lost, run "holdfast operator dr failover".' : ''}`,
      );
    case 'other-cluster':
      return stopped(error, `Correct the addresses with ${command('configure -dr-token=-')}.`);
    case 'failed':
      return stopped(error, 'It is retried. The server log has the details.');
  }
}

/** Summarizes the state, including what a promotion would not serve. */
export function sourceSummary(source: SourceView): string {
  const closed = source.applied?.closed;
  return sourceStatusText(source).summary + (closed ? ` ${SOURCE_TEXT.closed(closed)}` : '');
}

export function sourceStatus(source: SourceView): SourceStatus {
  const { settings, applied, keysNeeded: keys } = source;
  return {
    state: source.state,
    ...sourceStatusText(source),
    summary: sourceSummary(source),
    activity: source.activity,
    addresses: settings.addresses,
    cluster_name: settings.clusterName,
    cluster_id: settings.clusterId,
    version: source.heard?.node.version || null,
    serves: source.serves === true,
    interval_seconds: settings.intervalMs / 1000,
    snapshot: applied
      ? {
          requested: rfc3339(applied.requested),
          raft_index: applied.raftIndex,
          bytes: applied.bytes,
          duration_ms: applied.durationMs,
        }
      : null,
    keys_needed: keys ? { shares: keys.shares, threshold: keys.threshold, progress: keys.progress } : null,
    credential_expires: timeOrNull(source.credential?.expires),
    blockers: blockersOf(source),
    closed: applied?.closed ?? 0,
  };
}

export function sourceDetails({ source, credential }: SourceAccess, view: SourceView): SourceDetails {
  const path = view.keysNeeded?.namespace;
  const sealed = path ? [{ path, text: 'the namespace is sealed, and needs its own key shares' }] : [];
  return {
    addresses: source.addresses,
    auth: credential?.login.kind ?? 'none',
    interval: source.intervalMs / 1000,
    exclude: source.exclude,
    ca_cert: source.caCert,
    tls_server_name: source.serverName,
    blockers: [...sealed, ...byPath(view.report?.blockers)],
    closed: byPath(view.report?.closed?.findings.map(withTotal)),
    notes: byPath(notesOf(view).map(withTotal)),
    ...(view.error && view.cause && { last_error: view.cause }),
    status: sourceStatus(view),
  };
}

export function sourcePromotion({ requested, raftIndex, writtenAfter, summary }: SourceEnd): SourcePromotion {
  return {
    snapshot_requested: rfc3339(requested),
    raft_index: raftIndex,
    written_after: writtenAfter,
    summary,
  };
}

function whyKeysAreNeeded({ keysNeeded, applied }: SourceView): string {
  const quorum = `${keysNeeded?.threshold} of its ${keysNeeded?.shares}`;
  if (keysNeeded?.namespace)
    return `a sealed namespace of the source, which ${command('status -dr-token=-')} names, needs ${quorum} key shares`;
  if (applied === undefined) return `the source's snapshot needs ${quorum} key shares`;
  return `the source was rekeyed, and its snapshots need ${quorum} new key shares. Until then the shares from before the rekey are valid here, so keep them`;
}

function blockersOf({ report }: SourceView): number {
  return report?.blockers.reduce((sum, { count }) => sum + count, report.omitted.blockers) ?? 0;
}

function notesOf({ report }: SourceView): readonly ConversionFinding[] {
  const skipped = report?.skipped?.findings.map((one) => ({ ...one, text: `left out: ${one.text}` }));
  return [...(skipped ?? []), ...(report?.notes ?? [])];
}

/** A finding lists only its first paths, so its text gets their number. */
function withTotal(one: ConversionFinding): ConversionFinding {
  return one.count > one.paths.length ? { ...one, text: `${one.text} (${one.count} paths in total)` } : one;
}

function byPath(findings: readonly ConversionFinding[] = []): readonly SourceFinding[] {
  return findings.flatMap(({ paths, text }) => paths.map((path) => ({ path, text })));
}
