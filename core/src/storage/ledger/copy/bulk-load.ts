/**
 * Bulk load of an empty staged ledger, a copy of the data that is not in use yet. Values are written in key order, then the index
 * in hash order: the engine only appends, and each node of the trie is hashed once. The next commit is prepared while one is
 * under way.
 *
 * The head row, which stores the ledger's Merkle roots, covers none of the loaded entries until the end. That is safe only in a
 * staged ledger, which is discarded after a crash.
 */

import { assert } from '../../../base/assert.ts';
import { LARGE_BYTES, paceOf } from '../../../base/pace.ts';
import type { Entry, Key, Write } from '../../engine/engine.ts';
import { compareKeys } from '../../engine/key-order.ts';
import { assertReplicated } from '../apply/from-primary.ts';
import { decodeEpochs, EPOCHS_KEY } from '../epochs.ts';
import { type Features, featuresAfter } from '../features.ts';
import { type BulkLoad, Divergence, type Epoch } from '../ledger.ts';
import { REPLICATED_CLASSES, type Tries } from '../merkle/classes.ts';
import type { GatheredClasses } from '../merkle/gathered-index.ts';
import { GatheredIndex } from '../merkle/gathered-index.ts';
import { BUCKETS, ENTRY_BYTES, HASH_BYTES } from '../merkle/trie.ts';
import type { StateMachine } from '../state-machine.ts';

/** A commit begins when this many rows or bytes are waiting. */
const COMMIT_ROWS = 2048;
const COMMIT_BYTES = 1024 * 1024;
/** Rows between two checks of the clock. */
const STEP_ROWS = 64;

export class BulkLoader implements BulkLoad {
  readonly #machine: StateMachine;
  readonly #gathered: GatheredClasses;
  #last: Key = '';
  #entries = 0;
  #epochs: readonly Epoch[] = [];
  #features: Features = [];
  /** Rows that are not durable yet, and the commit that is under way. A full disk leaves them here for the next call. */
  #waiting: Write[] = [];
  /** What was added since the last commit began. */
  #added = { rows: 0, bytes: 0 };
  #storing: Promise<void> = Promise.resolve();
  #indexRows: Iterator<Write | 'no-row' | undefined> | undefined;
  #indexed = 0;
  isFinished = false;

  constructor(machine: StateMachine) {
    this.#machine = machine;
    this.#gathered = { shared: new GatheredIndex(machine.sha256), local: new GatheredIndex(machine.sha256) };
  }

  /** Whether `finish` has begun, so that no more entries can be added. */
  get isFull(): boolean {
    return this.#indexRows !== undefined;
  }

  /** Makes the added entries durable, and returns the last key and their number. */
  async last(): Promise<{ readonly key: Key; readonly entries: number }> {
    await this.#storeAll();
    return { key: this.#last, entries: this.#entries };
  }

  async add(entries: readonly Entry[]): Promise<void> {
    const { content, index } = this.#machine;
    assert(content.repairing && !this.isFull, 'add: the ledger is not being filled');
    index.beginBulkLoad();
    const pace = paceOf(this.#machine.env);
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

  /** Writes the Merkle index and then the head row. `progress` gets the number of entries indexed so far. */
  async finish(progress: (entries: number) => void): Promise<void> {
    const machine = this.#machine;
    const pace = paceOf(machine.env);
    this.#indexRows ??= this.#sortedIndexRows();
    for (let row = this.#indexRows.next(); row.done !== true; row = this.#indexRows.next()) {
      if (row.value === undefined) {
        await pace();
        continue;
      }
      if (row.value !== 'no-row') this.#waiting.push(row.value);
      this.#indexed += 1;
      if (this.#indexed % STEP_ROWS === 0) await pace();
      if (this.#indexed % COMMIT_ROWS !== 0) continue;
      await this.#beginStoring();
      progress(this.#indexed);
    }
    await this.#storeAll();
    await machine.index.endBulkLoad(machine, this.#gathered, (tries) => this.#writeHead(tries));
    this.isFinished = true;
    progress(this.#indexed);
  }

  #writeHead(tries: Tries): Promise<void> {
    const machine = this.#machine;
    return machine.write(
      machine.draft({ ...machine.content, ...tries, epochs: this.#epochs, features: this.#features }),
    );
  }

  /**
   * Yields the index rows in hash order, and builds the tries on the way. Yields undefined after each step of that, and 'no-row'
   * for an entry that needs no row.
   */
  *#sortedIndexRows(): Generator<Write | 'no-row' | undefined, void, undefined> {
    const { index } = this.#machine;
    for (const keyClass of REPLICATED_CLASSES) {
      const gathered = this.#gathered[keyClass];
      for (let bucket = 0; bucket < BUCKETS; bucket++) {
        const sorted = yield* gathered.move(bucket);
        if (sorted === undefined) continue;
        let at = 0;
        for (const arrival of sorted.arrivals) {
          const keyHash = sorted.entries.subarray(at, at + HASH_BYTES);
          const valueHash = sorted.entries.subarray(at + HASH_BYTES, at + ENTRY_BYTES);
          yield index.rowOf(keyClass, gathered.keyAt(arrival), keyHash, valueHash) ?? 'no-row';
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
    // The next call reports a failure.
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
    const machine = this.#machine;
    const { batchBytesMax, batchWritesMax } = machine.engine.limits;
    return machine.exclusive(async () => {
      for (let left = count; left > 0;) {
        let bytes = 0;
        const batch = this.#waiting.slice(0, Math.min(left, batchWritesMax)).filter(({ key, value }, i) => {
          bytes += key.length + (value?.length ?? 0);
          return i === 0 || bytes <= batchBytesMax;
        });
        await machine.commit(batch);
        this.#waiting = this.#waiting.slice(batch.length);
        left -= batch.length;
      }
    });
  }
}
