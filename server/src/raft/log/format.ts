/**
 * The format of a cluster's etcd data, and the transactions that create or truncate its commit log. Each needs a quorum, and is
 * idempotent. The format and the log's bounds are in the writer row, the etcd key that also fences former writers. `takeOver`
 * changes that row with a new fencing token, unless its callback returns 'leave'.
 */
import { Fault } from '@holdfast/core/base/refusal';
import type { EtcdClient } from '../../storage/etcd/client.ts';
import { Layout, RAFT_PREFIX } from '../../storage/etcd/layout.ts';
import { applyStaged } from '../../storage/etcd/staging.ts';
import { readWriterRow, takeOver, type WaitOptions } from '../../storage/etcd/writer.ts';
import { OUTAGE_WAIT_MS_MAX } from '../../storage/remote-engine.ts';
import { INITIAL_WRITER_ROW, type LogBounds, type WriterRow } from '../../storage/writer-row.ts';
import { deleteCommits, WRITER_KEY } from './keys.ts';

/** The format of a cluster's data in etcd. Version 0.2.0 stores rows. */
export type ClusterFormat = 'none' | 'rows' | 'log';

export async function formatOf(client: EtcdClient, waiting?: Partial<WaitOptions>): Promise<ClusterFormat> {
  return formatIn(await readWriterRow(client, WRITER_KEY, withDefaults(waiting)));
}

/** Reads the log's bounds. Undefined unless the cluster has a log. */
export async function logBounds(
  client: EtcdClient,
  waiting?: Partial<WaitOptions>,
): Promise<LogBounds | undefined> {
  return (await readWriterRow(client, WRITER_KEY, withDefaults(waiting))).log;
}

/** Creates an empty log, unless there is one. */
export async function createLog(client: EtcdClient, waiting?: Partial<WaitOptions>): Promise<void> {
  await takeOver(client, WRITER_KEY, withDefaults(waiting), (found) => {
    refuseRows(found);
    return found.log === undefined ? { log: emptyLogAfter(0) } : 'leave';
  });
}

/** Fences the writer of version 0.2.0's data rows and creates an empty log, unless there is one. All nodes call it at once. */
export async function upgradeToLog(client: EtcdClient, waiting?: Partial<WaitOptions>): Promise<void> {
  const layout = new Layout(RAFT_PREFIX);
  await takeOver(client, WRITER_KEY, withDefaults(waiting), async (found) => {
    if (found.log !== undefined) return 'leave';
    // Finish a commit that the former writer has staged. One that it stages after this advances the writer row, which fails the
    // takeover.
    await applyStaged(client, layout, withDefaults(waiting));
    // A node that still held the lease of that format loses it with its key.
    const unused = [layout.pieces, layout.nodes, { key: layout.lease }];
    return { log: emptyLogAfter(0), operations: unused.map((span) => ({ delete: span })) };
  });
}

/** Deletes every commit outside of `log`, and fences the writer. */
export async function truncateLog(
  client: EtcdClient,
  log: LogBounds,
  waiting?: Partial<WaitOptions>,
): Promise<void> {
  const operations = [
    ...deleteCommits(0, log.oldest),
    ...deleteCommits(log.last + 1, Number.MAX_SAFE_INTEGER),
  ];
  await takeOver(client, WRITER_KEY, withDefaults(waiting), (found) => {
    refuseRows(found);
    return { log, operations };
  });
}

/** The log's bounds in a writer row. Throws Fault unless the cluster has a log. */
export function boundsIn(writerRow: WriterRow): LogBounds {
  refuseRows(writerRow);
  if (writerRow.log === undefined) throw new Fault('the Raft cluster has no commit log yet');
  return writerRow.log;
}

function refuseRows(writerRow: WriterRow): void {
  if (formatIn(writerRow) === 'rows')
    throw new Fault('the Raft cluster still has the storage format of version 0.2.0');
}

function formatIn(writerRow: WriterRow): ClusterFormat {
  if (writerRow.log !== undefined) return 'log';
  return writerRow === INITIAL_WRITER_ROW ? 'none' : 'rows';
}

function emptyLogAfter(last: number): LogBounds {
  return { oldest: last + 1, last };
}

function withDefaults(waiting: Partial<WaitOptions> | undefined): WaitOptions {
  return { timeoutMs: OUTAGE_WAIT_MS_MAX, signal: new AbortController().signal, ...waiting };
}
