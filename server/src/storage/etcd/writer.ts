/**
 * Writes to etcd that are guarded by the writer row, the key that holds the writer's fencing token and a count of commits. Every
 * transaction of the engine compares the row and advances it, so a transaction that is based on an older row writes nothing. That
 * makes it safe to resend a transaction whose response was lost: it finds either the row that it is based on, and is applied, or
 * the row that it would have written, and was applied before.
 */
import type { Signal } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import { FencedError } from '@holdfast/core/storage/engine/engine';
import { TAKE_OVERS_MAX, UNKNOWN_OUTCOME_MS_MAX } from '../remote-engine.ts';
import {
  afterCommit,
  afterTakeOver,
  decodeAnyWriterRow,
  encodeWriterRow,
  INITIAL_WRITER_ROW,
  isSameWriterRow,
  type LogBounds,
  requireRows,
  revertedMessage,
  type WriterRow,
} from '../writer-row.ts';
import { hasRevision, hasValue, type KeyValue, type Operation, revisionOf } from './api.ts';
import type { CallOptions } from './call.ts';
import type { EtcdClient } from './client.ts';
import { EtcdProblem } from './problem.ts';
import { sizeOf } from './staging.ts';

/** A transaction is resent after this long even without a sign of failure, plus this long for each KiB of it, ms. */
const REPEAT_MS = 1000;
const REPEAT_MS_PER_KIB = 1;

export type WriteResult = { readonly writerRow: WriterRow; readonly revision: number };
export type WaitOptions = {
  readonly timeoutMs: number;
  readonly signal: Signal;
  /** How long to keep trying to learn an unknown outcome, ms. */
  readonly unsureMsMax?: number;
};

/** What a takeover writes together with the new writer row. 'leave' keeps the current writer. */
export type TakeOverPlan = { readonly log?: LogBounds; readonly operations?: readonly Operation[] } | 'leave';

/** Reads the writer row linearizably. */
export async function readWriterRow(
  client: EtcdClient,
  key: Buffer,
  waiting: WaitOptions,
): Promise<WriterRow> {
  return writerRowIn((await client.range({ key }, repeatableCall(waiting))).kvs[0]);
}

/** Makes the caller the only writer. `decide` is called with each writer row that this tries to replace. */
export async function takeOver(
  client: EtcdClient,
  key: Buffer,
  waiting: WaitOptions,
  decide: (found: WriterRow) => TakeOverPlan | Promise<TakeOverPlan> = rowStoreTakeOver,
): Promise<WriteResult> {
  const options = repeatableCall(waiting);
  let [row] = (await client.range({ key }, options)).kvs;
  for (let i = 0; i < TAKE_OVERS_MAX; i++) {
    const found = writerRowIn(row);
    const plan = await decide(found);
    if (plan === 'leave') return { writerRow: found, revision: row?.modRevision ?? 0 };
    const { log, operations = [] } = plan;
    const writerRow = { ...afterTakeOver(found), ...(log && { log }) };
    const compare = [hasRevision(key, row?.modRevision ?? 0)];
    const success = [{ put: { key, value: encodeWriterRow(writerRow) } }, ...operations];
    const response = await client.txn({ compare, success, failure: [{ range: { key } }] }, options);
    row = response.responses[0]?.range?.kvs[0];
    if (response.succeeded || isSameWriterRow(writerRowIn(row), writerRow))
      return { writerRow, revision: revisionOf(response) };
  }
  throw new Fault('other nodes keep taking over the storage');
}

/**
 * Applies `operations` and advances the writer row from `writerRow`. Rejects with FencedError or EtcdProblem if it is certain
 * that nothing was or will be written, and otherwise with a plain Fault. `log` gives a commit log's bounds after the operations.
 */
export async function guardedWrite(
  client: EtcdClient,
  key: Buffer,
  writerRow: WriterRow,
  operations: readonly Operation[],
  waiting: WaitOptions,
  log?: LogBounds,
): Promise<WriteResult> {
  const next = { ...afterCommit(writerRow), ...(log && { log }) };
  const request = {
    compare: [hasValue(key, encodeWriterRow(writerRow))],
    success: [{ put: { key, value: encodeWriterRow(next) } }, ...operations],
    failure: [{ range: { key } }],
  };
  const bytes = operations.reduce((sum, operation) => sum + sizeOf(operation), 0);
  const options = repeatableCall(waiting, bytes);
  const { unsureMsMax = UNKNOWN_OUTCOME_MS_MAX } = waiting;
  const begun = client.time.now();
  let unsure = false;
  const onUnsure = () => {
    unsure = true;
  };
  for (;;) {
    try {
      const response = await client.txn(request, { ...options, onUnsure });
      if (!response.succeeded) confirm(writerRow, writerRowIn(response.responses[0]?.range?.kvs[0]), unsure);
      return { writerRow: next, revision: revisionOf(response) };
    } catch (error) {
      if (!(error instanceof EtcdProblem)) throw error;
      unsure ||= error.kind === 'lost';
      if (error.reason === 'no-space' && error.kind === 'refused') {
        // etcd applies the transaction that crosses its quota, and still answers with this error.
        const found = await client.range({ key }, waiting).catch(() => undefined);
        if (found === undefined) unsure = true;
        else if (isSameWriterRow(writerRowIn(found.kvs[0]), next))
          return { writerRow: next, revision: revisionOf(found) };
        else unsure ||= !isSameWriterRow(writerRowIn(found.kvs[0]), writerRow);
      }
      if (!unsure) throw error;
      const isOver = waiting.signal.aborted || client.isClosed || client.time.now() - begun > unsureMsMax;
      if (isOver || error.kind === 'refused') {
        throw new Fault(`etcd did not confirm whether it stored the last writes: ${error.message}`, error);
      }
    }
  }
}

/** Decodes the writer row from etcd's key-value pair. A missing key gives the initial row. */
export function writerRowIn(row: KeyValue | undefined): WriterRow {
  return row === undefined ? INITIAL_WRITER_ROW : decodeAnyWriterRow(row.value);
}

/** Returns if an earlier attempt has already applied the transaction after `writerRow`, and throws otherwise. */
function confirm(writerRow: WriterRow, found: WriterRow, unsure: boolean): void {
  if (isSameWriterRow(found, afterCommit(writerRow))) return;
  if (found.commits < writerRow.commits)
    throw new (unsure ? Fault : FencedError)(revertedMessage(writerRow, found));
  if (unsure) throw new Fault('another writer took over the storage; the last writes may have been stored');
  throw new FencedError('another writer has taken over the storage');
}

function rowStoreTakeOver(found: WriterRow): TakeOverPlan {
  requireRows(found);
  return {};
}

function repeatableCall({ timeoutMs, signal }: WaitOptions, bytes = 0): CallOptions {
  const repeatAfterMs = REPEAT_MS + (bytes / 1024) * REPEAT_MS_PER_KIB;
  return { timeoutMs, signal, repeatable: true, repeatAfterMs };
}
