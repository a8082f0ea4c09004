/**
 * `operator dr events`, `lag` and `topology`: a cluster's view of its replication set. Only a hardened listener requires a token
 * for them.
 */
import type { Topology } from '@holdfast/api/history';
import { exactly } from '../../../arguments.ts';
import type { Query } from '../../../client/client.ts';
import type { BaseCall } from '../../../command.ts';
import { command, type ExitCode } from '../../../command.ts';
import { Failure, orFail } from '../../../failure.ts';
import { goValue } from '../../../output/go-format.ts';
import { printSecret } from '../../../output/print.ts';
import { columns, table } from '../../../output/table.ts';
import { type TreeMap, textOf } from '../../../output/tree.ts';
import { autoFailoverRows } from './auto-failover/print.ts';
import { toPlain } from './responses.ts';
import { rowsOf } from './rows.ts';

export const drEvents = command({
  name: 'operator dr events',
  synopsis: 'Lists replication events',
  help: `
Usage: {program} operator dr events [options]

  Lists the events of this cluster, oldest first: role changes, peer
  disconnects and reconnects, failovers, backups and drills. Only a hardened
  listener requires a token.

      $ {program} operator dr events -limit=20
`,
  flags: { limit: { kind: 'int', default: 100, usage: 'Number of recent events to show.' } },
  output: ['format'],
  run: (call) =>
    show(call, {
      name: 'events',
      query: { limit: String(call.flags.limit) },
      header: ['Time', 'Level', 'Event'],
      rows: (data) =>
        rowsOf(data.get('events')).map((event) => [timeOf(event, 'time'), ...cells(event, 'level', 'text')]),
      empty: 'This cluster has recorded no events.',
    }),
});

export const drLag = command({
  name: 'operator dr lag',
  synopsis: 'Shows the history of replication lag',
  help: `
Usage: {program} operator dr lag [options]

  Shows the maximum lag per minute, or per longer interval in a long window. A
  primary shows each secondary; a secondary shows its own lag. Only a hardened
  listener requires a token.

      $ {program} operator dr lag -window=6h
`,
  flags: { window: { kind: 'duration', default: 3_600_000, usage: 'Time window, from 1m to 48h.' } },
  output: ['format'],
  run: (call) =>
    show(call, {
      name: 'lag',
      query: { window: `${call.flags.window}ms` },
      header: ['Secondary', 'Time', 'Seconds', 'WAL Entries', 'Connected'],
      rows: (data) =>
        rowsOf(data.get('standbys')).flatMap((standby) =>
          rowsOf(standby.get('points')).map((point) => [
            textOf(standby.get('name')),
            timeOf(point, 'time'),
            ...cells(point, 'lag_seconds', 'lag_records', 'connected'),
          ]),
        ),
      empty: 'No replication lag was recorded in that window.',
    }),
});

export const drTopology = command({
  name: 'operator dr topology',
  synopsis: 'Shows the replication topology',
  help: `
Usage: {program} operator dr topology [options]

  Shows each cluster of the replication set with its state, its nodes, its lag
  in WAL entries, and when its Merkle root last matched the primary's. The
  primary sees every link, a secondary only its own. Only a hardened listener
  requires a token.

      $ {program} operator dr topology
`,
  output: ['format'],
  run: (call) =>
    show(call, {
      name: 'topology',
      header: ['Cluster', 'State', 'Connected', 'Behind', 'Last Verified', 'Nodes'],
      rows: (data) =>
        rowsOf(data.get('clusters')).map((cluster) => [
          ...cells(cluster, 'cluster_name', 'state', 'connected'),
          behindOf(cluster),
          timeOf(cluster, 'equality_proved'),
          rowsOf(cluster.get('nodes'))
            .map((node) => cells(node, 'address', 'state').join(' ').trim())
            .join(', '),
        ]),
      empty: 'This cluster is not part of a replication set.',
      footer: (data) => columns(autoFailoverRows(toPlain<Topology>(data).auto_failover)),
    }),
});

type Listing = {
  /** The path below sys/replication/dr/. */
  readonly name: string;
  readonly query?: Query;
  readonly header: readonly string[];
  readonly rows: (data: TreeMap) => readonly (readonly string[])[];
  readonly empty: string;
  readonly footer?: (data: TreeMap) => string;
};

async function show(call: BaseCall, { name, query, ...listing }: Listing): Promise<ExitCode> {
  exactly(0, call.args);
  const path = `sys/replication/dr/${name}`;
  const secret = await orFail(`Error reading ${path}`, (await call.connect()).read(path, query));
  if (secret?.data === undefined) throw new Failure(2, `No value found at ${path}`);
  if (call.terminal.format !== 'table') return printSecret(call.terminal, secret);
  const rows = listing.rows(secret.data);
  call.terminal.output(rows.length === 0 ? listing.empty : table([listing.header, ...rows]));
  const footer = listing.footer?.(secret.data);
  if (footer) call.terminal.output(`\n${footer}`);
  return 0;
}

/** Formats a cluster's lag in WAL entries, or in seconds for a warm standby, which knows only those. */
function behindOf(cluster: TreeMap): string {
  if (cluster.get('connected') === false) return 'unknown';
  const [records = '', seconds = ''] = cells(cluster, 'lag_records', 'lag_seconds');
  return records || (seconds && `${seconds}s`);
}

function cells(row: TreeMap, ...names: readonly string[]): readonly string[] {
  return names.map((name) => goValue(row.get(name) ?? ''));
}

function timeOf(row: TreeMap, name: string): string {
  return textOf(row.get(name)).replace(/\.\d+Z$/, 'Z');
}
