/**
 * Copies the data that version 0.2.0 kept as rows in etcd into a new generation (a separate copy of all data) of this node's
 * embedded store, while another node may still write. The entries are copied page by page, and the WAL since the start is
 * replayed over them. The Merkle index is built from the copied entries, never from the index rows, which 0.2.0 may have left
 * wrong. No root row points to the generation yet, so a restart deletes it. The head is the row that records the last WAL entry
 * and the Merkle root.
 */
import { type Bytes, equalConstantTime } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import {
  type Entry,
  type FencingToken,
  type Key,
  prefixEnd,
  type StorageEngine,
  type Write,
} from '../../../storage/engine/engine.ts';
import type { HeadDocument } from '../../../storage/ledger/content.ts';
import { copyGeneration } from '../../../storage/ledger/copy/by-rows.ts';
import { pagesIn } from '../../../storage/ledger/integrity/scan.ts';
import { pointerTo, readHead } from '../../../storage/ledger/layout/generations.ts';
import { CURRENT_ROW, decodeLogRow, RowKeys } from '../../../storage/ledger/layout/rows.ts';
import { Divergence, type EncodedRecord, type Ledger } from '../../../storage/ledger/ledger.ts';
import { openLedger } from '../../../storage/ledger/open.ts';
import { decodeRecord } from '../../../storage/ledger/wal/record.ts';
import { withReads } from './with-reads.ts';

export const COPY_GENERATION = 1;

export type LiveCopyDeps = {
  readonly env: Env;
  readonly source: StorageEngine;
  readonly store: { readonly engine: StorageEngine; readonly fence: FencingToken };
  /** Awaited after each page, with the number of rows so far. It may throttle, or throw to end the work. */
  step(rows: number): Promise<void>;
};

const PAGE = { limit: 4096, bytesMax: 512 * 1024 };
const OURS = new RowKeys(COPY_GENERATION);

/** Its methods throw Divergence when the rows have changed in a way that the WAL does not show. Only a new copy helps then. */
export class LiveCopy {
  readonly keys: RowKeys;
  readonly #deps: LiveCopyDeps;
  readonly #sha256 = (message: Bytes): Bytes => this.#deps.env.crypto.sha256(message);
  #ledger: Ledger | undefined;

  constructor(deps: LiveCopyDeps, keys: RowKeys) {
    this.#deps = deps;
    this.keys = keys;
  }

  /** Builds the copy, and returns whether its entries match the Merkle root of their head. */
  async build(): Promise<boolean> {
    const { env, source, store, step } = this.#deps;
    const { keys } = this;
    await this.discard();
    let document = await this.#head();
    const replay = async () => {
      document = await this.#replaySince(document);
      return document;
    };
    await copyGeneration({
      source,
      rows: keys,
      sha256: this.#sha256,
      pageBytesMax: PAGE.bytesMax,
      // A page that was read before a replay would undo it.
      pagesMax: 1,
      head: replay,
      target: (page) => this.#store(page),
      async progress({ key, rows }) {
        await step(rows);
        // Replay after each page of entries, so that a long copy does not outlast the retention of the WAL.
        if (key.startsWith(keys.data)) await replay();
      },
    });
    this.#ledger = await openLedger(this.#asCurrent(), store.fence, env);
    return !this.#ledger.integrity.isDamaged;
  }

  /** Applies the WAL up to the stored head, and compares the Merkle roots. */
  async follow(): Promise<void> {
    const ledger = this.#ledger;
    if (ledger === undefined) throw new Divergence('the copy was interrupted');
    const { head, oldest, repairing, damaged } = await this.#head();
    for await (const records of this.#records(ledger.head().index, head.index)) await ledger.apply(records);
    await ledger.truncateBefore(oldest);
    const { hash, root } = ledger.head();
    const hasSameState = repairing === ledger.repairing() && damaged === ledger.integrity.isIndexLost;
    if (hash !== head.hash || root !== head.root || !hasSameState)
      throw new Divergence('the data was repaired during the copy');
  }

  /** Copies the cluster-local entries (below `own/`). They are in no WAL entry, so the result is valid only while nobody writes. */
  async copyOwn(): Promise<void> {
    const { source, store } = this.#deps;
    const own = ({ ownData }: RowKeys) => ({ from: ownData, to: prefixEnd(ownData), ...PAGE });
    const present = new Set<Key>();
    for await (const page of pagesIn(source, own(this.keys))) {
      const changed: Entry[] = [];
      for (const entry of page) {
        present.add(this.#ourRow(entry.key));
        const ours = await store.engine.get(this.#ourRow(entry.key));
        if (ours === undefined || !equalConstantTime(ours, entry.value)) changed.push(entry);
      }
      await this.#store(changed);
    }
    for await (const page of pagesIn(store.engine, own(OURS))) {
      const gone = page.filter(({ key }) => !present.has(key)).map(({ key }) => ({ key, value: undefined }));
      if (gone.length > 0) await store.engine.commit(gone, store.fence);
    }
    // Check that the rows were not being deleted meanwhile. Their deletion begins with the head.
    await this.#head();
  }

  async close(): Promise<void> {
    const ledger = this.#ledger;
    this.#ledger = undefined;
    await ledger?.close({ checkpoint: false });
  }

  async discard(): Promise<void> {
    await this.close();
    await this.#deps.store.engine.folders?.drop(COPY_GENERATION);
  }

  async #replaySince({ head }: HeadDocument): Promise<HeadDocument> {
    const now = await this.#head();
    for await (const records of this.#records(head.index, now.head.index)) {
      const ops = records.flatMap(({ bytes }) => decodeRecord(bytes).ops);
      await this.#store(ops.map(({ key, value }) => ({ key: this.keys.dataRow(key), value })));
    }
    return now;
  }

  async *#records(after: number, last: number): AsyncGenerator<readonly EncodedRecord[]> {
    const { source } = this.#deps;
    const { keys } = this;
    const limits = { limit: source.limits.rangeEntriesMax, bytesMax: PAGE.bytesMax };
    for (let next = after + 1; next <= last;) {
      const page = await source.range({ from: keys.logRow(next), to: keys.logRow(last + 1), ...limits });
      const records = page.flatMap(
        ({ key, value }) => decodeLogRow(keys.indexOfLogRow(key), value, this.#sha256) ?? [],
      );
      if (records.at(-1)?.index !== next + records.length - 1)
        throw new Divergence('the WAL no longer continues the copy');
      yield records;
      next += records.length;
    }
  }

  async #head(): Promise<HeadDocument> {
    const document = await readHead(this.#deps.source, this.keys, this.#sha256);
    if (document === undefined) throw new Divergence('the data was replaced during the copy');
    return document;
  }

  async #store(rows: readonly Write[]): Promise<void> {
    const { engine, fence } = this.#deps.store;
    const { batchWritesMax } = engine.limits;
    const writes = rows.map(({ key, value }) => ({ key: this.#ourRow(key), value }));
    for (let at = 0; at < writes.length; at += batchWritesMax)
      await engine.commit(writes.slice(at, at + batchWritesMax), fence);
  }

  #ourRow(row: Key): Key {
    return OURS.prefix + row.slice(this.keys.prefix.length);
  }

  /** The embedded store, as if the copy were its current generation. */
  #asCurrent(): StorageEngine {
    const { engine } = this.#deps.store;
    const pointer = pointerTo(COPY_GENERATION, this.#sha256);
    return withReads(engine, {
      get: async (key) => (key === CURRENT_ROW ? pointer.value : engine.get(key)),
      range: (range) => engine.range(range),
    });
  }
}
