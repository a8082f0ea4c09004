/** Turns role changes and restores into the records that are signed, and any record into a row of the list. Pure. */
import type { Report } from '@holdfast/api/failover';
import type { OperationRecord, ReportEntry, SignedReport, StoredReport } from '@holdfast/api/report';
import { rfc3339 } from '../../../base/time.ts';
import { type UnreportedRestore, unresolvedText } from '../../dr/restore-notes.ts';
import type { Peer } from '../../dr/rows.ts';
import { utc } from '../../skeleton/words.ts';
import { clusterNameOf, nameAndAddressOf } from '../facts/words.ts';
import type { WorkflowRun } from '../workflows/journal.ts';
import { type CurrentState, reportOf } from '../workflows/report-text.ts';

/** A record says what happened, and nothing about the present or the next steps. */
const NO_PRESENT: Omit<CurrentState, 'state'> = {
  outdated: '',
  absent: [],
  inherited: [],
  awaitsFormer: false,
  performanceSteps: [],
  unreachableSince: undefined,
  lostWrites: false,
  shortfall: undefined,
  hooks: [],
  publicUrl: undefined,
};

/** The record of a run that is done, or that no request will resume. */
export function recordOfRun(run: WorkflowRun, software: string): OperationRecord {
  const state = run.finished === undefined ? 'abandoned' : 'done';
  const report = reportOf(run, { ...NO_PRESENT, state });
  return {
    version: 1,
    id: idOfRun(report),
    revision: state === 'abandoned' ? 1 : run.formerEnd === undefined ? 2 : 3,
    command: report.command,
    automatic: run.automatic === true,
    state,
    cluster_id: run.self.clusterId,
    cluster_name: clusterNameOf(run.self),
    software,
    started: report.started,
    finished: report.finished,
    holder: run.holder ?? '',
    summary: report.summary.trim(),
    text: report.text.replace(/ +$/gm, ''),
  };
}

export function recordOfRestore(restore: UnreportedRestore, self: Peer, software: string): OperationRecord {
  const { kind, time, head, order, isCopy, replacedIndex, stranded, revivesCredentials, unresolved } =
    restore;
  const command = kind === 'foreign' && !isCopy ? 'rebuild' : 'restore';
  const data = `the data as of its last write at ${utc(head.time)}`;
  const what = {
    'in-place': `was restored at ${utc(time)} to ${data}`,
    foreign: `was ${isCopy ? 'restored' : 'rebuilt'} at ${utc(time)} from the backup of another cluster, with ${data}`,
    conversion: `was restored at ${utc(time)} from the data of Vault or OpenBao`,
  }[kind];
  const summary = [
    `${clusterNameOf(self)} ${what}.`,
    isCopy && 'It became a copy, and did not replace the original.',
    revivesCredentials && 'Revoked credentials were revived on request.',
    unresolved !== undefined && 'Lost writes were unresolved then.',
  ]
    .filter(Boolean)
    .join(' ');
  const undone = [
    ['Undone', stranded ? `the writes in the stranded set ${stranded}` : 'no writes'],
    [
      'Revocations',
      revivesCredentials
        ? 'those after the restore point were undone'
        : `those after the restore point were kept${restore.hasUnread ? ', except any in writes that could not be read' : ''}`,
    ],
  ];
  const rows = [
    ['Cluster', nameAndAddressOf(self)],
    ...(order
      ? [
          ['Started by', order.orderedBy],
          ['Requested', order.point ?? 'an uploaded snapshot'],
        ]
      : []),
    ['Restored', `up to WAL index ${head.index}`],
    ['Merkle root', head.root],
    [
      'Replaced',
      replacedIndex === undefined ? 'all data of this server' : `the data up to WAL index ${replacedIndex}`,
    ],
    ...(kind === 'in-place' ? undone : []),
    ...(unresolved === undefined ? [] : [['Missing', unresolvedText(unresolved)]]),
  ];
  return {
    version: 1,
    id: idOf(rfc3339(time), self.clusterId, command),
    revision: 1,
    command,
    automatic: false,
    state: 'done',
    cluster_id: self.clusterId,
    cluster_name: clusterNameOf(self),
    software,
    started: rfc3339(time),
    finished: rfc3339(time),
    holder: order?.holder ?? '',
    summary,
    text: [summary, '', ...rows.map(([title = '', value]) => title.padEnd(13) + value)].join('\n'),
  };
}

export function idOfRun({ started, cluster, id }: Report): string {
  return idOf(started, cluster.cluster_id, String(id));
}

export function entryOfRun(report: Report): ReportEntry {
  const { id, command, automatic, state, cluster, started, finished, summary } = report;
  const cluster_name = cluster.cluster_name;
  return {
    report_id: idOfRun(report),
    id,
    command,
    ...(automatic && { automatic }),
    state,
    cluster_name,
    started,
    finished,
    summary,
  };
}

/** The row of a record. That of a drill leaves out its checks and its error, which may name paths. */
export function entryOf(record: SignedReport['record']): ReportEntry {
  const { id: report_id, cluster_name, started, finished } = record;
  const common = { report_id, cluster_name, started, finished };
  if ('command' in record) {
    const { command, automatic, state, summary } = record;
    return { ...common, command, ...(automatic && { automatic }), state, summary };
  }
  const summary = record.passed
    ? `The drill passed: a copy of ${cluster_name} served requests after ${record.time_to_serve_ms} ms.`
    : `The drill of ${cluster_name} failed.`;
  return { ...common, command: 'drill', state: record.passed ? 'done' : 'failed', summary };
}

/** `hasToken` adds the signed record, which names the holder of a token. A drill's record has an endpoint with its own policy. */
export function viewOf(signed: SignedReport, hasToken: boolean): StoredReport {
  const { record } = signed;
  const entry = entryOf(record);
  if ('command' in record) {
    if (!hasToken) return { ...entry, text: record.text };
    const named = (row: string) => (record.holder ? `${row}, as ${record.holder}` : row);
    return { ...entry, text: record.text.replace(/^Started by .*/m, named), ...signed };
  }
  return {
    ...entry,
    text: `${entry.summary}\n\nShow its signed record with "holdfast operator dr drill list ${record.id}".`,
  };
}

/** An ID begins with the time, as that of a drill does, so that IDs sort by it. */
function idOf(started: string, clusterId: string, suffix: string): string {
  const stamp = new Date(started).toISOString().replace(/[-:.+]/g, '');
  return `${stamp}-${clusterId.replace(/\W/g, '').slice(0, 8)}-${suffix}`;
}
