/** `operator performance status`: the role, the lag, and the secondaries. */
import { FILTER_PURGE_TEXT } from '@holdfast/api/paths-filter';
import {
  type PerformancePrimaryStatus,
  type PerformanceSecondaryEntry,
  type PerformanceSecondaryStatus,
  type PerformanceStatus,
  RETAINED_TEXT,
} from '@holdfast/api/performance-status';
import { utcOf } from '@holdfast/api/time';
import { exactly } from '../../../arguments.ts';
import { lagText, PERFORMANCE_STATUS } from '../../../client/performance-status.ts';
import { command } from '../../../command.ts';
import { table } from '../../../output/table.ts';
import { optionalRow, optionalTimeRow, type Rows } from '../dr/rows.ts';
import { printTyped } from './print-typed.ts';

export const performanceStatus = command({
  name: 'operator performance status',
  synopsis: 'Shows the status of performance replication',
  help: `
Usage: {program} operator performance status [options]

  Shows the role of this cluster. A primary lists its secondaries with their
  lag. A secondary shows its connection and its lag, which is the maximum age
  of its shared data. Only a hardened listener requires a token.

      $ {program} operator performance status
`,
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const answer = (await call.connect()).read(PERFORMANCE_STATUS);
    await printTyped<PerformanceStatus>(call, 'Error reading replication status', answer, (status) => [
      table([['Key', 'Value'], ...summary(status)]),
      status.mode === 'primary' &&
        status.secondaries.length > 0 &&
        table([SECONDARY_HEADER, ...status.secondaries.map(secondaryRow)]),
    ]);
  },
});

function summary(status: PerformanceStatus): Rows {
  if (status.mode === 'disabled') return [['Mode', status.mode]];
  return [
    ['Mode', status.mode],
    ['State', status.state],
    ['Replication Set', status.cluster_id],
    ...(status.mode === 'primary' ? primaryRows(status) : linkRows(status)),
    ...(status.mode === 'secondary' ? secondaryRows(status) : []),
    ...(status.mode === 'bootstrapping' ? [] : memberRows(status)),
    ...(status.conflicts ?? []).map(
      ({ path, local_path }) => ['Conflict', `the local ${local_path} hides the shared ${path}`] as const,
    ),
    ...(status.retained ?? []).map(
      ({ kind, path }) => ['Retained', `${path}: ${RETAINED_TEXT[kind]}`] as const,
    ),
    ...optionalRow('Retained Details', status.retained ? 'read sys/replication/performance/retained' : null),
    ...optionalRow('Last Error', status.problem),
  ];
}

function primaryRows(status: PerformancePrimaryStatus): Rows {
  const migration = status.local_data_migration;
  return [
    ['Last Performance WAL', String(status.last_performance_wal)],
    ['Known Secondaries', status.known_secondaries.join(', ')],
    ...optionalRow('Last Promotion', status.last_promotion?.summary),
    ...optionalRow('Local Data Migration', migration && `running, ${migration.moved_entries} entries moved`),
  ];
}

function linkRows(status: Extract<PerformanceStatus, { readonly secondary_id: string }>): Rows {
  const [primary] = status.primaries;
  const { sync_progress: done = 0, sync_total_keys: total } = status;
  return [
    ['Secondary ID', status.secondary_id],
    ['Connection', status.connection_state],
    ['Primary', [primary?.cluster_name, primary?.cluster_address].filter(Boolean).join(' at ') || 'none'],
    ...optionalTimeRow('Last Heartbeat', primary?.last_heartbeat),
    ...optionalRow('Synchronized Keys', total === undefined ? undefined : `${done}/${total}`),
  ];
}

function secondaryRows(status: PerformanceSecondaryStatus): Rows {
  const isConnected = status.connection_state === 'ready';
  const whenConnected = status.state === 'idle' ? 'refused: the link is paused' : 'forwarded to the primary';
  return [
    ['Last Remote WAL', String(status.last_remote_wal)],
    ['Lag', lagText(status.lag_seconds, isConnected)],
    ['Shared Reads', status.partial ? 'not served from here during the resync' : 'served'],
    ['Shared Writes', isConnected ? whenConnected : 'refused: not connected to a primary'],
    ...optionalRow(
      status.fenced ? 'Fenced' : 'Newer Primary',
      (status.fenced ?? status.newer_primary)?.reason,
    ),
  ];
}

function memberRows(status: PerformancePrimaryStatus | PerformanceSecondaryStatus): Rows {
  const undecided = status.undecided_filters;
  const stranded = `${status.stranded_sets}: run "operator performance put-back" on the primary`;
  return [
    ['Epoch', String(status.epoch ?? 'unknown')],
    ['Merkle Root', status.merkle_root],
    ...optionalRow('Reindex', status.reindex_stage),
    ...optionalRow('Stranded Sets', status.stranded_sets === 0 ? undefined : stranded),
    ...optionalRow('Paused Secondaries', status.paused_secondaries?.join(', ')),
    ...optionalRow(
      'Undecided Filters',
      undecided && `${undecided.join(', ')}: run "operator performance filter show" on the primary`,
    ),
    ...optionalRow('Filtered Data', status.filter_purge && FILTER_PURGE_TEXT[status.filter_purge]),
  ];
}

const SECONDARY_HEADER = ['Secondary', 'Connection', 'Address', 'Lag', 'Last Heartbeat'];

function secondaryRow(row: PerformanceSecondaryEntry): readonly string[] {
  const lag = lagText(row.lag_seconds, row.connection_status === 'connected');
  return [row.node_id, row.connection_status, row.api_address, lag, utcOf(row.last_heartbeat ?? '')];
}
