/**
 * Writes atomic batches to LevelDB, one at a time. A large batch is built in steps.
 *
 * All of them pass through one native batch. The binding's public forms copy and inspect each row, and only a full collection
 * frees a chained batch. So this calls the methods that abstract-level specifies for its implementations.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { assert } from '@holdfast/core/base/assert';
import type { Write } from '@holdfast/core/storage/engine/engine';
import type { Database } from './level-files.ts';

export type NativeBatch = {
  _put(key: string, value: Uint8Array): void;
  _del(key: string): void;
  _clear(): void;
  _write(options: { readonly sync: boolean }): Promise<void>;
  close(): Promise<void>;
};

/** Writes per step, which take about 3 ms. */
const STEP_WRITES = 1024;
/** A batch keeps the memory of its largest content, so one that grew beyond this is discarded. */
const RETAINED_BYTES_MAX = 32 * 1024 * 1024;

const idle = new WeakMap<Database, NativeBatch>();

export async function writeBatch(database: Database, writes: readonly Write[], sync: boolean): Promise<void> {
  // The types of the binding leave these methods out. Its version is pinned, and level-internals.system.test.ts checks them.
  const batch = idle.get(database) ?? (database.batch() as unknown as NativeBatch);
  idle.delete(database);
  let rows = 0;
  let bytes = 0;
  for (const { key, value } of writes) {
    if (value === undefined) batch._del(key);
    else batch._put(key, value);
    bytes += key.length + (value?.length ?? 0);
    if (++rows % STEP_WRITES === 0 && rows < writes.length) await nextTurn();
  }
  assert(database.status === 'open', 'write to a closed database');
  await batch._write({ sync });
  if (bytes > RETAINED_BYTES_MAX) return batch.close();
  batch._clear();
  idle.set(database, batch);
}
