/** What a cluster keeps in its etcd, and the transactions that begin a log. Each needs a quorum, and may be repeated. */
import { Fault } from '@holdfast/core/base/refusal';
import type { EtcdClient } from '../../storage/etcd/client.ts';
import { Layout, RAFT_PREFIX } from '../../storage/etcd/layout.ts';
import { applyStaged } from '../../storage/etcd/staging.ts';
import { readWriterRow, takeOver, type WaitOptions } from '../../storage/etcd/writer.ts';
import { OUTAGE_WAIT_MS_MAX } from '../../storage/remote-engine.ts';
import { INITIAL_WRITER_ROW, type LogBounds, type WriterRow } from '../../storage/writer-row.ts';
import { deleteCommits, WRITER_KEY } from './keys.ts';

/** Version 0.2.0 keeps rows. */
export type ClusterFormat = 'none' | 'rows' | 'log';

export async function formatOf(client: EtcdClient, waiting?: Partial<WaitOptions>): Promise<ClusterFormat> {
  return formatIn(await readWriterRow(client, WRITER_KEY, completed(waiting)));
}

/** Undefined unless the cluster has a log. */
export async function logBounds(
  client: EtcdClient,
  waiting?: Partial<WaitOptions>,
): Promise<LogBounds | undefined> {
  return (await readWriterRow(client, WRITER_KEY, completed(waiting))).log;
}

/** Creates an empty log, unless there is one. */
export async function foundLog(client: EtcdClient, waiting?: Partial<WaitOptions>): Promise<void> {
  await takeOver(client, WRITER_KEY, completed(waiting), (found) => {
    refuseRows(found);
    return found.log === undefined ? { log: emptyBehind(0) } : 'leave';
  });
}

/** Fences the writer of the rows and creates an empty log, unless there is one. All nodes call it at once. */
export async function raiseToLog(client: EtcdClient, waiting?: Partial<WaitOptions>): Promise<void> {
  const layout = new Layout(RAFT_PREFIX);
  await takeOver(client, WRITER_KEY, completed(waiting), async (found) => {
    if (found.log !== undefined) return 'leave';
    // A commit that is staged after this moves the turn on, which fails the takeover.
    await applyStaged(client, layout, completed(waiting));
    return { log: emptyBehind(0), operations: [{ delete: layout.pieces }] };
  });
}

/** Deletes every commit outside of `log`, and fences the writer. */
export async function cutLog(
  client: EtcdClient,
  log: LogBounds,
  waiting?: Partial<WaitOptions>,
): Promise<void> {
  const operations = [
    ...deleteCommits(0, log.oldest),
    ...deleteCommits(log.last + 1, Number.MAX_SAFE_INTEGER),
  ];
  await takeOver(client, WRITER_KEY, completed(waiting), (found) => {
    refuseRows(found);
    return { log, operations };
  });
}

/** Throws Fault unless the cluster has a log. */
export function boundsIn(turn: WriterRow): LogBounds {
  refuseRows(turn);
  if (turn.log === undefined) throw new Fault('the Raft cluster has no commit log yet');
  return turn.log;
}

function refuseRows(turn: WriterRow): void {
  if (formatIn(turn) === 'rows')
    throw new Fault('the Raft cluster still has the storage format of version 0.2.0');
}

function formatIn(turn: WriterRow): ClusterFormat {
  if (turn.log !== undefined) return 'log';
  return turn === INITIAL_WRITER_ROW ? 'none' : 'rows';
}

function emptyBehind(last: number): LogBounds {
  return { oldest: last + 1, last };
}

function completed(waiting: Partial<WaitOptions> | undefined): WaitOptions {
  return { timeoutMs: OUTAGE_WAIT_MS_MAX, signal: new AbortController().signal, ...waiting };
}
