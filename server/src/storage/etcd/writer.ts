/**
 * The writer row. Every transaction of the engine compares it and moves it on, so one that does not build on the newest writes
 * nothing. That makes it safe to send a transaction again when its answer is lost: it finds either the row that it builds on,
 * and is applied, or the row that it would have left, and had been applied.
 */
import type { Signal } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import { FencedError } from '@holdfast/core/storage/engine/engine';
import { TAKE_OVERS_MAX, UNSURE_MS_MAX } from '../remote-engine.ts';
import {
  decodeAnyTurn,
  encodeTurn,
  FIRST_TURN,
  isSame,
  type LogBounds,
  movedOn,
  requireRows,
  type Turn,
  takenOver,
  wentBack,
} from '../turn.ts';
import { hasRevision, hasValue, type KeyValue, type Operation, revisionOf } from './api.ts';
import type { CallOptions } from './call.ts';
import type { EtcdClient } from './client.ts';
import { EtcdProblem } from './problem.ts';
import { sizeOf } from './staging.ts';

/** When a transaction is sent again although nothing looks wrong, ms, and how much later for each KiB of it. */
const REPEAT_MS = 1000;
const REPEAT_MS_PER_KIB = 1;

export type Written = { readonly turn: Turn; readonly revision: number };
export type Waiting = {
  readonly timeoutMs: number;
  readonly signal: Signal;
  /** How long an unknown outcome is pursued. */
  readonly unsureMsMax?: number;
};

/** What a takeover writes with its turn. 'leave' keeps the present writer. */
export type Succession = { readonly log?: LogBounds; readonly operations?: readonly Operation[] } | 'leave';

/** Linearizable. */
export async function readTurn(client: EtcdClient, key: Buffer, waiting: Waiting): Promise<Turn> {
  return turnIn((await client.range({ key }, repeated(waiting))).kvs[0]);
}

/** Makes the caller the one writer. `succeed` is asked about each turn that this tries to replace. */
export async function takeOver(
  client: EtcdClient,
  key: Buffer,
  waiting: Waiting,
  succeed: (found: Turn) => Succession | Promise<Succession> = ofRows,
): Promise<Written> {
  const options = repeated(waiting);
  let [row] = (await client.range({ key }, options)).kvs;
  for (let i = 0; i < TAKE_OVERS_MAX; i++) {
    const found = turnIn(row);
    const succession = await succeed(found);
    if (succession === 'leave') return { turn: found, revision: row?.modRevision ?? 0 };
    const { log, operations = [] } = succession;
    const turn = { ...takenOver(found), ...(log && { log }) };
    const compare = [hasRevision(key, row?.modRevision ?? 0)];
    const success = [{ put: { key, value: encodeTurn(turn) } }, ...operations];
    const response = await client.txn({ compare, success, failure: [{ range: { key } }] }, options);
    row = response.responses[0]?.range?.kvs[0];
    if (response.succeeded || isSame(turnIn(row), turn)) return { turn, revision: revisionOf(response) };
  }
  throw new Fault('other nodes keep taking over the storage');
}

/**
 * Applies `operations` in the turn after `turn`. Rejects with FencedError or EtcdProblem if it is certain that nothing was or
 * will be written, and otherwise with a plain Fault. `log` is what the operations make of a log's bounds.
 */
export async function write(
  client: EtcdClient,
  key: Buffer,
  turn: Turn,
  operations: readonly Operation[],
  waiting: Waiting,
  log?: LogBounds,
): Promise<Written> {
  const next = { ...movedOn(turn), ...(log && { log }) };
  const request = {
    compare: [hasValue(key, encodeTurn(turn))],
    success: [{ put: { key, value: encodeTurn(next) } }, ...operations],
    failure: [{ range: { key } }],
  };
  const bytes = operations.reduce((sum, operation) => sum + sizeOf(operation), 0);
  const options = repeated(waiting, bytes);
  const { unsureMsMax = UNSURE_MS_MAX } = waiting;
  const begun = client.time.now();
  let unsure = false;
  const onUnsure = () => {
    unsure = true;
  };
  for (;;) {
    try {
      const response = await client.txn(request, { ...options, onUnsure });
      if (!response.succeeded) confirm(turn, turnIn(response.responses[0]?.range?.kvs[0]), unsure);
      return { turn: next, revision: revisionOf(response) };
    } catch (error) {
      if (!(error instanceof EtcdProblem)) throw error;
      unsure ||= error.kind === 'lost';
      if (error.reason === 'no-space' && error.kind === 'refused') {
        // etcd applies the transaction that crosses its quota, and still answers with this error.
        const found = await client.range({ key }, waiting).catch(() => undefined);
        if (found === undefined) unsure = true;
        else if (isSame(turnIn(found.kvs[0]), next)) return { turn: next, revision: revisionOf(found) };
        else unsure ||= !isSame(turnIn(found.kvs[0]), turn);
      }
      if (!unsure) throw error;
      const isOver = waiting.signal.aborted || client.isClosed || client.time.now() - begun > unsureMsMax;
      if (isOver || error.kind === 'refused') {
        throw new Fault(`etcd did not confirm whether it stored the last writes: ${error.message}`, error);
      }
    }
  }
}

export function turnIn(row: KeyValue | undefined): Turn {
  return row === undefined ? FIRST_TURN : decodeAnyTurn(row.value);
}

/** Returns if the transaction after `turn` had been applied by an earlier attempt. */
function confirm(turn: Turn, found: Turn, unsure: boolean): void {
  if (isSame(found, movedOn(turn))) return;
  if (found.commits < turn.commits) throw new (unsure ? Fault : FencedError)(wentBack(turn, found));
  if (unsure) throw new Fault('another writer took over the storage; the last writes may have been stored');
  throw new FencedError('another writer has taken over the storage');
}

function ofRows(found: Turn): Succession {
  requireRows(found);
  return {};
}

function repeated({ timeoutMs, signal }: Waiting, bytes = 0): CallOptions {
  const repeatAfterMs = REPEAT_MS + (bytes / 1024) * REPEAT_MS_PER_KIB;
  return { timeoutMs, signal, repeatable: true, repeatAfterMs };
}
