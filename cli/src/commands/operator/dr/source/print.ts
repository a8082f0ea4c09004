/**
 * Formats the state of a warm standby, and the findings of its conversion, as text. Its source is the Vault or OpenBao cluster
 * that it follows.
 */
import { utcOf } from '@holdfast/api/time';
import type { SourceDetails, SourceFinding, SourceStatus } from '@holdfast/api/warm-standby';
import { wrap } from '../../../../output/wrap.ts';
import { findingLines, section } from '../../raft/snapshot/conversion-report.ts';
import { optionalRow, optionalTimeRow, type Rows } from '../rows.ts';

export function sourceRows(source: SourceStatus): Rows {
  const { state, activity, snapshot, keys_needed: keys } = source;
  return [
    ['State', activity === 'waiting' ? state : `${state} (${activity})`],
    ['Source', [source.cluster_name, source.addresses.join(', ')].filter(Boolean).join(' at ')],
    ...optionalRow('Source Version', source.version),
    ['Source Serves', source.serves ? 'yes' : 'no: sealed or unreachable'],
    ['Interval', `${source.interval_seconds}s`],
    [
      'Last Snapshot',
      snapshot ? `${utcOf(snapshot.requested)}, Raft index ${snapshot.raft_index}` : 'none yet',
    ],
    ...optionalRow('Closed Items', source.closed ? String(source.closed) : undefined),
    ...optionalRow('Key Shares', keys && `${keys.progress} of ${keys.threshold} submitted`),
    ...optionalTimeRow('Credential Expires', source.credential_expires),
  ];
}

export function stateText({ summary, remedy }: SourceStatus): string {
  return wrap([summary, remedy].filter(Boolean).join(' '));
}

/**
 * Formats what the conversion of the source's snapshot has reported: the excluded paths, the differences, the closed items, and
 * the problems that stop it.
 */
export function findingParagraphs({ exclude, notes, blockers, closed }: SourceDetails): readonly string[] {
  return [
    ...section('Excluded:', exclude),
    ...section('Differences:', linesOf(notes)),
    ...section('Kept closed:', linesOf(closed)),
    ...section('These stop the conversion:', linesOf(blockers)),
  ];
}

function linesOf(findings: readonly SourceFinding[]): readonly string[] {
  return [...Map.groupBy(findings, ({ text }) => text)].flatMap(([text, alike]) =>
    findingLines({ text, count: alike.length, paths: alike.map(({ path }) => path) }),
  );
}
