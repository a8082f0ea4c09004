/**
 * Freezes and deletes the rows that a cluster of 0.2.0 keeps in etcd. One commit freezes them: it gives the row `current` a
 * format that no ledger of any version opens. That row is never deleted. Of the others the head row is deleted first, so a reader
 * that still finds it afterwards has read complete data. The row `current` names the generation, the numbered copy of the data
 * that is in use. The head row records the last WAL entry.
 */
import type { Bytes } from '../../../base/bytes.ts';
import type { Env, Signal } from '../../../base/env.ts';
import { Fault } from '../../../base/refusal.ts';
import { keyAfter, prefixEnd, type StorageEngine } from '../../../storage/engine/engine.ts';
import { pagesOf } from '../../../storage/ledger/integrity/scan.ts';
import {
  CURRENT_ROW,
  decodeDocument,
  encodeDocument,
  GENERATIONS,
  RowKeys,
} from '../../../storage/ledger/layout/rows.ts';
import type { OldRows } from '../host.ts';

/** The format of frozen rows. Version 0.2.0 shows it in its error. */
const FROZEN = '4 (Raft storage of Holdfast 0.3.0)';
/** Maximum number of rows in one deletion. etcd applies one transaction at a time, and commits wait behind it. */
const DELETED_ROWS_MAX = 2048;
const DELETION_PAUSE_MS = 20;

/** Freezes the rows, unless they are frozen, and returns their keys. Nodes that try at once fence each other, and the last one succeeds. */
export async function freezeRows(env: Env, engine: StorageEngine): Promise<RowKeys> {
  const found = await currentRows(env, engine);
  if (found.isFrozen) return found.keys;
  try {
    const fence = await engine.acquire();
    // The former writer may have replaced the generation until it was fenced.
    const { keys } = await currentRows(env, engine);
    const frozen = { format: FROZEN, generation: keys.generation };
    const value = encodeDocument(frozen, (bytes) => env.crypto.sha256(bytes));
    await engine.commit([{ key: CURRENT_ROW, value }], fence, 'urgent');
    return keys;
  } finally {
    engine.retreat?.();
  }
}

/** Reads the row `current`, which needs a quorum. Later reads of the engine are at least as new. */
export async function currentRows(
  { crypto }: Env,
  engine: StorageEngine,
): Promise<{ readonly keys: RowKeys; readonly isFrozen: boolean }> {
  const [row] = (await engine.latest?.([CURRENT_ROW])) ?? [await engine.get(CURRENT_ROW)];
  if (row === undefined) throw new Fault('the row that names the current generation is missing');
  // Its hash has been checked, and both formats have these fields.
  const { format, generation } = decodeDocument(CURRENT_ROW, row, (bytes: Bytes) => crypto.sha256(bytes)) as {
    format: unknown;
    generation: number;
  };
  return { keys: new RowKeys(generation), isFrozen: format === FROZEN };
}

export async function deleteFrozenRows(env: Env, rows: OldRows, signal: Signal): Promise<void> {
  const { keys, isFrozen } = await currentRows(env, rows.engine);
  if (!isFrozen) throw new Fault('the rows are still in use');
  await rows.delete(keys.head, keyAfter(keys.head));
  const limit = Math.min(DELETED_ROWS_MAX, rows.engine.limits.rangeEntriesMax);
  for (let from = GENERATIONS; ; await env.timers.sleep(DELETION_PAUSE_MS, signal)) {
    const last = (await rows.engine.range({ from, to: prefixEnd(GENERATIONS), limit, keysOnly: true })).at(
      -1,
    );
    if (last === undefined) return;
    await rows.delete(from, keyAfter(last.key));
    from = keyAfter(last.key);
  }
}

/** Measures the rows, by reading them. Frozen rows count as none. */
export async function sizeOfUnfrozenRows(
  env: Env,
  engine: StorageEngine,
): Promise<{ readonly count: number; readonly bytes: number }> {
  const { keys, isFrozen } = await currentRows(env, engine);
  const size = { count: 0, bytes: 0 };
  if (isFrozen) return size;
  for await (const page of pagesOf(engine, keys.prefix)) {
    size.count += page.length;
    for (const { key, value } of page) size.bytes += key.length + value.length;
  }
  return size;
}
