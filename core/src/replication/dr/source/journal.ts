/**
 * Takes the data of a warm standby from one snapshot to the next. An update that fits is one commit. A larger one is first stored
 * as a journal of pages, then marked as complete, and only then applied.
 *
 * Invariant: after `settleJournal` the data is that of one whole snapshot, whenever an update was interrupted. The journal is
 * replicated data, so this also holds for a snapshot or a drill's copy of this cluster.
 */
import { assert } from '../../../base/assert.ts';
import { BinaryReader, BinaryWriter } from '../../../base/binary.ts';
import { type Bytes, concat } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { ENTRY_BYTES_MAX, RECORD_BYTES_MAX } from '../../../base/limits.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { SOURCE_PREFIX } from './rows.ts';

/** A plaintext write. An undefined value deletes the key. */
export type PlainWrite = { readonly key: string; readonly value: Bytes | undefined };

export type Update = {
  readonly differences: AsyncIterable<readonly PlainWrite[]> | Iterable<readonly PlainWrite[]>;
  /** A few small writes that take effect together, in the last commit. */
  readonly last: readonly PlainWrite[];
};

const PAGES = `${SOURCE_PREFIX}pages/`;
const COMPLETE_KEY = `${SOURCE_PREFIX}complete`;
const PAGE_WRITES_MAX = 1000;
/** A page ends with the write that exceeds this, which leaves space in a WAL entry for the largest value. */
const PAGE_BYTES = 2 * 1024 * 1024;
const PARTS_MAX = RECORD_BYTES_MAX / ENTRY_BYTES_MAX;

/** Applies an update, and returns the number of differences. Call `settleJournal` first, so that no earlier update is pending. */
export async function applyUpdate(barrier: BarrierControl, update: Update, signal: Signal): Promise<number> {
  let page: PlainWrite[] = [];
  let bytes = 0;
  let pages = 0;
  let count = 0;
  for await (const writes of update.differences) {
    for (const write of writes) {
      page.push(write);
      count += 1;
      bytes += write.key.length + (write.value?.length ?? 0);
      if (page.length < PAGE_WRITES_MAX && bytes < PAGE_BYTES) continue;
      if (signal.aborted) throw signal.reason;
      await barrier.transactFrozen(async (tx) => putPage(tx, pages, page));
      [page, bytes, pages] = [[], 0, pages + 1];
    }
  }
  page.push(...update.last);
  await barrier.transactFrozen(async (tx) => {
    if (pages === 0) return writeAll(tx, page);
    putPage(tx, pages, page);
    putJson(tx, COMPLETE_KEY, {});
  });
  if (pages > 0) await settleJournal(barrier, signal);
  return count;
}

/** Applies the rest of a complete journal, or deletes an incomplete one. No update may run meanwhile. */
export async function settleJournal(barrier: BarrierControl, signal: Signal): Promise<void> {
  while (await barrier.transactFrozen(takePage)) if (signal.aborted) throw signal.reason;
}

export function writeAll(tx: Tx, writes: readonly PlainWrite[]): void {
  for (const { key, value } of writes) {
    if (value === undefined) tx.delete(key);
    else tx.put(key, value);
  }
}

function putPage(tx: Tx, page: number, writes: readonly PlainWrite[]): void {
  const writer = new BinaryWriter();
  for (const { key, value } of writes) {
    writer.text16(key).uint8(value === undefined ? 0 : 1);
    if (value !== undefined) writer.bytes32(value);
  }
  const bytes = writer.finish();
  const sortable = (number: number) => String(number).padStart(10, '0');
  for (let at = 0; at < bytes.length; at += ENTRY_BYTES_MAX)
    tx.put(`${PAGES}${sortable(page)}/${sortable(at)}`, bytes.subarray(at, at + ENTRY_BYTES_MAX));
}

/** Processes the next page. False when no page is left. */
async function takePage(tx: Tx): Promise<boolean> {
  const isComplete = (await tx.get(COMPLETE_KEY)) !== undefined;
  const [first] = await tx.scan(PAGES, 1);
  if (first === undefined) {
    if (isComplete) tx.delete(COMPLETE_KEY);
    return false;
  }
  const parts: Bytes[] = [];
  for (const key of await tx.scan(first.slice(0, first.lastIndexOf('/') + 1), PARTS_MAX)) {
    const part = await tx.get(key);
    assert(part !== undefined, 'a listed part of the journal exists');
    parts.push(part);
    tx.delete(key);
  }
  for (const reader = new BinaryReader(concat(...parts)); isComplete && reader.left > 0;)
    writeAll(tx, [{ key: reader.text16(), value: reader.uint8() === 0 ? undefined : reader.bytes32() }]);
  return true;
}
