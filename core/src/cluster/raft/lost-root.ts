/**
 * Repairs a Raft member's embedded store after its "db" folder was lost. That folder holds the store's *root*, a small database
 * that says which generation is current. (It is unrelated to the root key and the Merkle root.) The data itself is in the
 * generations, each a separate copy on disk, so the root can be written again from them.
 */
import type { Bytes } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { prefixEnd, type StorageEngine } from '../../storage/engine/engine.ts';
import { CURRENT_ROW, GENERATIONS, generationOf, RowKeys } from '../../storage/ledger/layout/rows.ts';
import { readSealEntries } from '../../storage/seal/seal-entries.ts';
import { readApplied } from '../replica/local-store.ts';
import type { EmbeddedStore } from './embedded-store.ts';

/**
 * Rebuilds the store's root if it names no current generation, and returns whether it did. It chooses the generation that has
 * applied the most of the Raft commit log, and copies the seal entries from it. A generation that has applied none of the log may
 * be half written, and is never chosen.
 */
export async function rebuildStoreRoot(env: Env, store: EmbeddedStore): Promise<boolean> {
  const { engine } = store;
  if ((await engine.get(CURRENT_ROW)) !== undefined) return false;
  const rows = await newestGeneration(engine, (message) => env.crypto.sha256(message));
  const entries =
    rows && (await readSealEntries({ begin: () => ({ get: (key) => engine.get(rows.dataRow(key)) }) }));
  if (rows === undefined || entries === undefined) return false;
  await store.keepData(rows.generation, entries);
  env.log
    .named('raft')
    .write('warn', 'the "db" folder of this node was lost, and has been rebuilt from its data');
  return true;
}

async function newestGeneration(
  engine: StorageEngine,
  sha256: (message: Bytes) => Bytes,
): Promise<RowKeys | undefined> {
  let best: { readonly rows?: RowKeys; readonly sequence: number } = { sequence: 0 };
  for (let from = GENERATIONS; ;) {
    const [first] = await engine.range({ from, to: prefixEnd(GENERATIONS), limit: 1, keysOnly: true });
    const generation = first && generationOf(first.key);
    if (generation === undefined) return best.rows;
    const rows = new RowKeys(generation);
    const { sequence } = (await readApplied({ engine, sha256 }, { rows })).position;
    if (sequence > best.sequence) best = { rows, sequence };
    from = prefixEnd(rows.prefix);
  }
}
