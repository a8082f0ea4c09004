/**
 * The first data of a staged ledger. Values are written in key order, then the index in hash order: the engine only
 * appends, and each node of the trie is hashed once. The next commit is prepared while one is under way.
 *
 * Until the end the head row knows of no entry. That is safe in a staged generation alone, which a crash throws away.
 */

import { assert } from '../base/assert.ts';
import { toHex } from '../base/bytes.ts';
import { LARGE_BYTES, type Pace, paceOf } from '../base/pace.ts';
import type { Entry, Key, Write } from '../storage/engine.ts';
import { compareKeys } from '../storage/key-order.ts';
import { Draft } from './content.ts';
import { decodeEpochs, EPOCHS_KEY } from './epochs.ts';
import { type Features, featuresAfter } from './features.ts';
import { assertReplicated } from './follow.ts';
import { GatheredIndex } from './gathered-index.ts';
import type { Journal } from './journal.ts';
import { Divergence, type Epoch, type Filling } from './ledger.ts';
import { type PagedIndex, triesOf } from './pages/paged-index.ts';
import { encodeIndexRow } from './rows.ts';
import { REPLICATED_CLASSES, type ReplicatedClass, type Tries } from './scan.ts';
import { BUCKETS, ENTRY_BYTES, HASH_BYTES } from './trie.ts';

/** A commit begins when so much waits. */
const COMMIT_ROWS = 2048;
const COMMIT_BYTES = 1024 * 1024;
/** Rows between two looks at the clock. */
const STEP_ROWS = 64;

export class BulkFilling implements Filling {
  readonly #journal: Journal;
  readonly #gathered: Readonly<Record<ReplicatedClass, GatheredIndex>>;
  #last: Key = '';
  #entries = 0;
  #epochs: readonly Epoch[] = [];
  #features: Features = [];
  /** Rows that are not durable yet, and the commit that is under way. A full disk leaves them here for the next call. */
  #waiting: Write[] = [];
  /** What was added since the last commit began. */
  #added = { rows: 0, bytes: 0 };
  #storing: Promise<void> = Promise.resolve();
  #indexRows: Iterator<Write | 'paged' | undefined> | undefined;
  #indexed = 0;
  isFinished = false;

  constructor(journal: Journal) {
    this.#journal = journal;
    this.#gathered = { shared: new GatheredIndex(journal.sha256), local: new GatheredIndex(journal.sha256) };
  }

  get isFull(): boolean {
    return this.#indexRows !== undefined;
  }

  async last(): Promise<{ readonly key: Key; readonly entries: number }> {
    await this.#storeAll();
    return { key: this.#last, entries: this.#entries };
  }

  async add(entries: readonly Entry[]): Promise<void> {
    const { content } = this.#journal;
    assert(content.repairing && !this.isFull, 'add: the ledger is not being filled');
    content.pages?.releaseWal();
    const pace = paceOf(this.#journal.env);
    for (const { key, value } of entries) {
      assertReplicated(key);
      if (compareKeys(this.#last, key) >= 0) throw new Divergence('the entries of a copy are out of order');
      if (key === EPOCHS_KEY) this.#epochs = decodeEpochs(value);
      this.#features = featuresAfter(this.#features, key, true);
      this.#gathered[key.startsWith('shared/') ? 'shared' : 'local'].add(key, value);
      this.#waiting.push({ key: content.rows.dataRow(key), value });
      this.#last = key;
      this.#entries += 1;
      this.#added.rows += 1;
      this.#added.bytes += value.length;
      if (this.#entries % STEP_ROWS === 0 || value.length >= LARGE_BYTES) await pace();
    }
    if (this.#added.rows >= COMMIT_ROWS || this.#added.bytes >= COMMIT_BYTES) await this.#beginStoring();
  }

  async finish(progress: (entries: number) => void): Promise<void> {
    const journal = this.#journal;
    const pace = paceOf(journal.env);
    this.#indexRows ??= this.#sortedIndexRows();
    for (let row = this.#indexRows.next(); row.done !== true; row = this.#indexRows.next()) {
      if (row.value === undefined) {
        await pace();
        continue;
      }
      if (row.value !== 'paged') this.#waiting.push(row.value);
      this.#indexed += 1;
      if (this.#indexed % STEP_ROWS === 0) await pace();
      if (this.#indexed % COMMIT_ROWS !== 0) continue;
      await this.#beginStoring();
      progress(this.#indexed);
    }
    await this.#storeAll();
    const { shared, local } = this.#gathered;
    const { pages } = journal.content;
    if (pages === undefined) {
      const tries = { shared: await shared.trie(pace), local: await local.trie(pace) };
      await journal.exclusive(() => this.#writeHead(tries));
    } else {
      await pages.exclusively(() => this.#writePages(pages, pace));
    }
    this.isFinished = true;
    progress(this.#indexed);
  }

  async #writePages(pages: PagedIndex, pace: Pace): Promise<void> {
    const { shared, local } = this.#gathered;
    const classes = {
      shared: await shared.pages(pages, 'shared', pace),
      local: await local.pages(pages, 'local', pace),
    };
    await this.#journal.exclusive(async () => {
      await pages.install(classes, pace);
      await this.#writeHead(triesOf(classes));
    });
  }

  #writeHead(tries: Tries): Promise<void> {
    const { content, sha256 } = this.#journal;
    return this.#journal.write(
      new Draft({ ...content, ...tries, epochs: this.#epochs, features: this.#features }, sha256),
    );
  }

  /** Builds the tries on its way, and gives undefined after each step of that. An entry that needs no row is 'paged'. */
  *#sortedIndexRows(): Generator<Write | 'paged' | undefined, void, undefined> {
    const { rows, pages } = this.#journal.content;
    for (const keyClass of REPLICATED_CLASSES) {
      const gathered = this.#gathered[keyClass];
      for (let bucket = 0; bucket < BUCKETS; bucket++) {
        const sorted = yield* gathered.move(bucket);
        if (sorted === undefined) continue;
        let at = 0;
        for (const arrival of sorted.arrivals) {
          if (pages !== undefined) {
            yield 'paged';
            continue;
          }
          const keyHash = sorted.entries.subarray(at, at + HASH_BYTES);
          const valueHash = sorted.entries.subarray(at + HASH_BYTES, at + ENTRY_BYTES);
          yield {
            key: rows.indexRow(keyClass, toHex(keyHash)),
            value: encodeIndexRow(gathered.keyAt(arrival), valueHash),
          };
          at += ENTRY_BYTES;
        }
      }
    }
  }

  /** Waits for the commit that is under way, then hands the waiting rows to the engine. */
  async #beginStoring(): Promise<void> {
    await this.#stored();
    this.#added = { rows: 0, bytes: 0 };
    this.#storing = this.#store(this.#waiting.length);
    // The next call hears of a failure.
    this.#storing.catch(() => undefined);
  }

  async #storeAll(): Promise<void> {
    await this.#beginStoring();
    await this.#stored();
  }

  #stored(): Promise<void> {
    const storing = this.#storing;
    this.#storing = Promise.resolve();
    return storing;
  }

  #store(count: number): Promise<void> {
    const journal = this.#journal;
    const { batchBytesMax, batchWritesMax } = journal.engine.limits;
    return journal.exclusive(async () => {
      for (let left = count; left > 0; ) {
        let bytes = 0;
        const batch = this.#waiting.slice(0, Math.min(left, batchWritesMax)).filter(({ key, value }, i) => {
          bytes += key.length + (value?.length ?? 0);
          return i === 0 || bytes <= batchBytesMax;
        });
        await journal.commit(batch);
        this.#waiting = this.#waiting.slice(batch.length);
        left -= batch.length;
      }
    });
  }
}
