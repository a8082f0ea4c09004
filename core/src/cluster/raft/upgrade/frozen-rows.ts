/**
 * The end of the rows that a cluster of 0.2.0 keeps in etcd. One commit freezes them: it gives the row `current` a format that no
 * ledger of any version opens. That row stays for ever. Of the others the head row is deleted first, so whoever finds it after
 * reading has read whole data.
 */
import type { Bytes } from '../../../base/bytes.ts';
import type { Env, Signal } from '../../../base/env.ts';
import { Fault } from '../../../base/refusal.ts';
import { keyAfter, prefixEnd, type StorageEngine, type Write } from '../../../storage/engine/engine.ts';
import {
  CURRENT_ROW,
  decodeDocument,
  encodeDocument,
  GENERATIONS,
  RowKeys,
} from '../../../storage/ledger/layout/rows.ts';
import type { OldRows } from '../host.ts';

/** Version 0.2.0 shows it in its error. */
const FROZEN = '4 (Raft storage of Holdfast 0.3.0)';
/** etcd applies one transaction at a time, and commits wait behind a deletion. */
const DELETED_ROWS_MAX = 2048;
const DELETION_PAUSE_MS = 20;

export type CurrentRows = { readonly keys: RowKeys; readonly isFrozen: boolean };

/** Needs a quorum. Later reads of the engine are at least as new. */
export async function currentRows({ crypto }: Env, engine: StorageEngine): Promise<CurrentRows> {
  const [row] = (await engine.latest?.([CURRENT_ROW])) ?? [await engine.get(CURRENT_ROW)];
  if (row === undefined) throw new Fault('the row that names the current generation is missing');
  // Its hash has been checked, and both formats have these fields.
  const { format, generation } = decodeDocument(CURRENT_ROW, row, (bytes: Bytes) => crypto.sha256(bytes)) as {
    format: unknown;
    generation: number;
  };
  return { keys: new RowKeys(generation), isFrozen: format === FROZEN };
}

export function freezing({ crypto }: Env, { generation }: RowKeys): Write {
  return {
    key: CURRENT_ROW,
    value: encodeDocument({ format: FROZEN, generation }, (bytes) => crypto.sha256(bytes)),
  };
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
