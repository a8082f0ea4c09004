/**
 * Copies the frozen rows of a cluster of 0.2.0 from etcd into a new generation (a separate copy of all data) of this node's
 * embedded store. The Merkle index is built from the copied entries, never from the index rows, which 0.2.0 may have left wrong.
 * No root row points to the generation yet, so a restart deletes it.
 */
import type { Bytes } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import type { Entry, StorageEngine, WrapperOf } from '../../../storage/engine/engine.ts';
import { copyGeneration } from '../../../storage/ledger/copy/by-rows.ts';
import { pointerTo, readHead } from '../../../storage/ledger/layout/generations.ts';
import { CURRENT_ROW, RowKeys } from '../../../storage/ledger/layout/rows.ts';
import { openLedger } from '../../../storage/ledger/open.ts';
import type { EmbeddedStore } from '../embedded-store.ts';

export const COPY_GENERATION = 1;

type RowsCopy = {
  readonly env: Env;
  readonly source: StorageEngine;
  readonly keys: RowKeys;
  readonly store: EmbeddedStore;
  /** Awaited with the number of rows so far. It may throw to end the copy. */
  afterPage(rows: number): Promise<void>;
};

const PAGE_BYTES_MAX = 512 * 1024;
const OURS = new RowKeys(COPY_GENERATION);

/** Returns false if the copy is incomplete because the rows are being deleted, which begins with their head row. */
export async function copyRows({ env, source, keys, store, afterPage }: RowsCopy): Promise<boolean> {
  const { engine, fence } = store;
  const { sha256 } = env.crypto;
  const write = async (page: readonly Entry[]) => {
    const { batchWritesMax } = engine.limits;
    const writes = page.map(({ key, value }) => ({
      key: OURS.prefix + key.slice(keys.prefix.length),
      value,
    }));
    for (let at = 0; at < writes.length; at += batchWritesMax)
      await engine.commit(writes.slice(at, at + batchWritesMax), fence);
  };
  await engine.folders?.drop(COPY_GENERATION);
  const head = await readHead(source, keys, sha256);
  if (head === undefined) return false;
  await copyGeneration({
    source,
    rows: keys,
    sha256,
    pageBytesMax: PAGE_BYTES_MAX,
    pagesMax: 1,
    head: () => head,
    target: write,
    progress: ({ rows }) => afterPage(rows),
  });
  if ((await readHead(source, keys, sha256)) === undefined) return false;
  // Opening the ledger builds the index, and marks a copy that does not match its Merkle root as damaged.
  const ledger = await openLedger(withCurrent(engine, pointerTo(COPY_GENERATION, sha256).value), fence, env);
  await ledger.close({ checkpoint: false });
  return true;
}

/** The embedded store, as if its row `current` were `pointer`. */
function withCurrent(engine: StorageEngine, pointer: Bytes | undefined): WrapperOf<StorageEngine> {
  return {
    type: engine.type,
    limits: engine.limits,
    folders: engine.folders,
    get: async (key) => (key === CURRENT_ROW ? pointer : engine.get(key)),
    range: (range) => engine.range(range),
    acquire: () => engine.acquire(),
    commit: (writes, fence, need) => engine.commit(writes, fence, need),
    close: () => engine.close(),
  };
}
