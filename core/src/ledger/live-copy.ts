/**
 * Copies a ledger into an empty engine while its server keeps writing. The bulk is copied and verified first. Rows that
 * changed meanwhile follow in rounds, and only the last round needs the writer to stop.
 *
 * The Merkle roots are computed from values that were read back from the destination, and compared with the head of the
 * source. So they also reveal a change that the tracker missed.
 */
import { type Bytes, equalConstantTime, toHex, utf8 } from '../base/bytes.ts';
import type { Env, Signal } from '../base/env.ts';
import { paceOf } from '../base/pace.ts';
import { Fault } from '../base/refusal.ts';
import {
  type Entry,
  type FencingToken,
  type Key,
  keyAfter,
  prefixEnd,
  type StorageEngine,
  type Write,
} from '../storage/engine.ts';
import { ahead, compareOwnRows, pagesFrom, rowsFor } from './copy.ts';
import { readCurrent, readHead } from './generations.ts';
import type { Seen } from './reader.ts';
import { CURRENT_ROW, keyClassOf, RowKeys } from './rows.ts';
import { REPLICATED_CLASSES, trieOfData } from './scan.ts';
import { EMPTY_TRIE, TrieEdit } from './trie.ts';

/** `dataRows` are those with a value, which the verification reads. */
export type StoreSize = { readonly rows: number; readonly dataRows: number; readonly bytes: number };

/** Told how many rows a phase has handled so far. */
export type Progress = (rows: number) => void;

/** With fewer changed rows than this, the rest is copied while the writer waits. */
const LAST_ROUND_ROWS_MAX = 512;
/** A writer that outruns the copy is stopped after so many rounds. */
const ROUNDS_MAX = 16;
const BATCH_ROWS_MAX = 1024;
/** etcd keeps its last 5,000 to 10,000 commits in memory, whatever their size. */
const BATCH_BYTES_MAX = 64 * 1024;
/** Of the values in one read of the source. */
const PAGE_BYTES_MAX = 1024 * 1024;

/** An engine that can note which rows its commits change. */
export class ChangeTracker implements StorageEngine {
  readonly type: string;
  readonly limits: StorageEngine['limits'];
  readonly folders: StorageEngine['folders'];
  readonly #engine: StorageEngine;
  /** Undefined while nobody asks. */
  changed: Set<Key> | undefined;

  constructor(engine: StorageEngine) {
    this.type = engine.type;
    this.limits = engine.limits;
    this.folders = engine.folders;
    this.#engine = engine;
  }

  get: StorageEngine['get'] = (key) => this.#engine.get(key);
  range: StorageEngine['range'] = (range) => this.#engine.range(range);
  acquire: StorageEngine['acquire'] = () => this.#engine.acquire();
  compact = async (): Promise<boolean> => (await this.#engine.compact?.()) ?? false;
  close: StorageEngine['close'] = () => this.#engine.close();

  /** Rows are noted after the commit, so whoever reads a noted row sees the change. */
  commit: StorageEngine['commit'] = async (writes, fence, need) => {
    await this.#engine.commit(writes, fence, need);
    if (this.changed !== undefined) for (const { key } of writes) this.changed.add(key);
  };
}

export class LiveCopy {
  readonly #env: Env;
  readonly #source: ChangeTracker;
  readonly #rows: RowKeys;
  readonly #signal: Signal;
  readonly #sha256 = (message: Bytes): Bytes => this.#env.crypto.sha256(message);
  readonly #changed = new Set<Key>();
  /** Of the values in the destination. */
  readonly #tries = {
    shared: new TrieEdit(EMPTY_TRIE, this.#sha256),
    local: new TrieEdit(EMPTY_TRIE, this.#sha256),
  };

  /** Call `end` afterwards, whatever the outcome. */
  static async of(env: Env, source: ChangeTracker, signal: Signal): Promise<LiveCopy> {
    const generation = await readCurrent(source, (message) => env.crypto.sha256(message));
    if (generation === undefined) throw new Fault('the storage contains no data');
    return new LiveCopy(env, source, new RowKeys(generation), signal);
  }

  private constructor(env: Env, source: ChangeTracker, rows: RowKeys, signal: Signal) {
    this.#env = env;
    this.#source = source;
    this.#rows = rows;
    this.#signal = signal;
  }

  /** As an engine with index rows has it. Also refuses a store that cannot be verified. */
  async measure(progress: Progress): Promise<StoreSize> {
    await this.#verifiableHead();
    const size = { rows: 0, dataRows: 0, bytes: 0 };
    for await (const page of this.#pages()) {
      for (const { key, value } of rowsFor({}, page, this.#rows, this.#sha256)) {
        size.rows += 1;
        size.bytes += key.length + (value?.length ?? 0);
        if (key.startsWith(this.#rows.data)) size.dataRows += 1;
      }
      progress(size.rows);
    }
    return size;
  }

  /** Copies nearly everything. */
  async copyBulk(to: StorageEngine, fence: FencingToken, progress: Progress): Promise<void> {
    this.#source.changed = this.#changed;
    let copied = 0;
    for await (const page of this.#pages()) {
      for (const batch of batchesOf(rowsFor(to, page, this.#rows, this.#sha256))) {
        await to.commit(batch, fence);
        copied += batch.length;
        progress(copied);
      }
    }
  }

  /** Reads the bulk back, and copies what has changed until little is left. */
  async verifyBulk(to: StorageEngine, fence: FencingToken, progress: Progress): Promise<void> {
    let verified = 0;
    const reading: Pick<StorageEngine, 'get' | 'range' | 'limits'> = {
      limits: to.limits,
      get: (key) => to.get(key),
      range: async (range) => {
        if (this.#signal.aborted) throw this.#signal.reason;
        const page = await to.range(range);
        verified += page.length;
        progress(verified);
        return page;
      },
    };
    for (const keyClass of REPLICATED_CLASSES) {
      const trie = await trieOfData(reading, this.#rows, keyClass, this.#sha256, paceOf(this.#env));
      this.#tries[keyClass] = new TrieEdit(trie, this.#sha256);
    }
    for (let round = 0; this.#changed.size > LAST_ROUND_ROWS_MAX && round < ROUNDS_MAX; round++) {
      await this.#copyChanged(to, fence);
    }
  }

  /** Only once the writer has stopped. Makes the copy the destination's current data, and returns its Merkle root. */
  async finish(to: StorageEngine, fence: FencingToken): Promise<string> {
    if ((await readCurrent(this.#source, this.#sha256)) !== this.#rows.generation) {
      throw new Fault('the data was replaced during the copy');
    }
    await this.#copyChanged(to, fence);
    const head = await this.#verifiableHead();
    const roots = { shared: head.sharedRoot, local: head.localRoot };
    for (const keyClass of REPLICATED_CLASSES) {
      if (toHex(this.#tries[keyClass].finish().root) === roots[keyClass]) continue;
      throw new Fault(`the Merkle root of "${keyClass}" differs between the storage and its copy`);
    }
    if (!(await compareOwnRows(this.#source, to, this.#rows))) {
      throw new Fault('the cluster-local data differs between the storage and its copy');
    }
    for (const key of [this.#rows.head, this.#rows.logRow(head.index)]) {
      if (isSame(await this.#source.get(key), await to.get(key))) continue;
      throw new Fault('the latest WAL entry differs between the storage and its copy');
    }
    await to.commit([{ key: CURRENT_ROW, value: await this.#source.get(CURRENT_ROW) }], fence);
    return head.root;
  }

  /** After `finish`: what the source's ledger has seen, as it holds for the destination. Its index pages stay behind. */
  seenThere(seen: Seen): Seen {
    const [shared, local] = [this.#tries.shared.finish(), this.#tries.local.finish()];
    return { ...seen, content: { ...seen.content, shared, local, pages: undefined } };
  }

  end(): void {
    this.#source.changed = undefined;
  }

  async #verifiableHead() {
    const document = await readHead(this.#source, this.#rows, this.#sha256);
    if (document === undefined) throw new Fault('the data was replaced during the copy');
    if (document.repairing) throw new Fault('a Merkle sync is in progress');
    return document.head;
  }

  /** Up to the row that is the last one now. A busy writer appends to the WAL faster than any scan could end. */
  async *#pages(): AsyncGenerator<readonly Entry[]> {
    const { prefix } = this.#rows;
    const [last] = await this.#source.range({
      from: prefix,
      to: prefixEnd(prefix),
      limit: 1,
      reverse: true,
      keysOnly: true,
    });
    const pages = pagesFrom(this.#source, prefix, keyAfter(last?.key ?? prefix), PAGE_BYTES_MAX);
    for await (const page of ahead(pages, 2)) {
      if (this.#signal.aborted) throw this.#signal.reason;
      yield page;
    }
  }

  async #copyChanged(to: StorageEngine, fence: FencingToken): Promise<void> {
    const keys = [...this.#changed].filter((key) => key.startsWith(this.#rows.prefix));
    this.#changed.clear();
    let batch: Write[] = [];
    let bytes = 0;
    for (const [at, key] of keys.entries()) {
      const value = await this.#source.get(key);
      batch.push({ key, value });
      bytes += value?.length ?? 0;
      if (at < keys.length - 1 && batch.length < BATCH_ROWS_MAX && bytes < BATCH_BYTES_MAX) continue;
      if (this.#signal.aborted) throw this.#signal.reason;
      await to.commit(rowsFor(to, batch, this.#rows, this.#sha256), fence);
      await Promise.all(batch.map((write) => this.#readBack(to, write.key)));
      [batch, bytes] = [[], 0];
    }
  }

  async #readBack(from: StorageEngine, row: Key): Promise<void> {
    if (!row.startsWith(this.#rows.data)) return;
    const key = row.slice(this.#rows.data.length);
    const keyClass = keyClassOf(key);
    if (keyClass !== 'shared' && keyClass !== 'local') return;
    const value = await from.get(row);
    const keyHash = this.#sha256(utf8(key));
    if (value === undefined) this.#tries[keyClass].delete(keyHash);
    else this.#tries[keyClass].set(keyHash, this.#sha256(value));
  }
}

function* batchesOf(page: readonly Write[]): Generator<readonly Write[]> {
  let batch: Write[] = [];
  let bytes = 0;
  for (const entry of page) {
    batch.push(entry);
    bytes += entry.key.length + (entry.value?.length ?? 0);
    if (batch.length < BATCH_ROWS_MAX && bytes < BATCH_BYTES_MAX) continue;
    yield batch;
    [batch, bytes] = [[], 0];
  }
  if (batch.length > 0) yield batch;
}

function isSame(a: Bytes | undefined, b: Bytes | undefined): boolean {
  return a === undefined || b === undefined ? a === b : equalConstantTime(a, b);
}
