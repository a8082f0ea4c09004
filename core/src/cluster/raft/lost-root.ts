/**
 * Rebuilds the root rows of a Raft member's store after its "db" folder was lost. The data itself is in generations, each a
 * separate copy on disk. The root rows only point to the current one, so they can be written again.
 */
import type { Bytes } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { prefixEnd, type StorageEngine } from '../../storage/engine/engine.ts';
import { CURRENT_ROW, GENERATIONS, generationOf, RowKeys } from '../../storage/ledger/layout/rows.ts';
import { readSealEntries } from '../../storage/seal/seal-entries.ts';
import { readApplied } from '../replica/local-store.ts';
import type { EmbeddedStore } from './embedded-store.ts';

/**
 * Returns whether it has rebuilt the root. It does so only if the root is empty, and a generation has followed the commit log.
 * Any other generation may be half written.
 */
export async function recoverRoot(env: Env, store: EmbeddedStore): Promise<boolean> {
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
  for (let from = GENERATIONS; ; ) {
    const [first] = await engine.range({ from, to: prefixEnd(GENERATIONS), limit: 1, keysOnly: true });
    const generation = first && generationOf(first.key);
    if (generation === undefined) return best.rows;
    const rows = new RowKeys(generation);
    const { sequence } = (await readApplied({ engine, sha256 }, { rows })).position;
    if (sequence > best.sequence) best = { rows, sequence };
    from = prefixEnd(rows.prefix);
  }
}
