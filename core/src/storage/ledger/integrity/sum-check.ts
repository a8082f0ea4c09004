/**
 * Checks every entry against the Merkle index in constant memory, while commits go on. `verify` also names what differs, but
 * holds a second index in memory to do so.
 *
 * A sum is an order-independent checksum of entries. The balance starts as the sum of the index, which is checked against its own
 * hashes. Commits keep it up to date for the rows that the scan has not reached, and each row is subtracted. A row that is
 * written while its page is read counts as the index has it. Where the index is stored in rows, these are checked in the same
 * way.
 */

import { type Bytes, equalConstantTime } from '../../../base/bytes.ts';
import { type Pace, paceOf } from '../../../base/pace.ts';
import { Fault } from '../../../base/refusal.ts';
import { slabUtf8 } from '../../../base/slab.ts';
import { DamagedData, type Entry, type Key, prefixEnd } from '../../engine/engine.ts';
import { compareKeys } from '../../engine/key-order.ts';
import { keyClassOf } from '../layout/rows.ts';
import type { CheckStep } from '../ledger.ts';
import type { ReplicatedClass } from '../merkle/classes.ts';
import { addEntries, addEntry, emptySum, isEmpty } from '../merkle/entry-sum.ts';
import type { IndexChange } from '../merkle/index-changes.ts';
import type { CountedPace } from '../merkle/index-store.ts';
import { hashOfEntries, lookup, partsOf, type Trie } from '../merkle/trie.ts';
import { Directory } from '../pages/directory.ts';
import type { StateMachine } from '../state-machine.ts';
import { pagesOf } from './scan.ts';

/** Describes the rows to check: one for each entry of a replicated key class (`shared/` or `local/`). */
type Rows = {
  readonly keyClass: ReplicatedClass;
  readonly prefix: Key;
  rowOf(key: Key, keyHash: Bytes): Key;
  hashesOf(row: Entry): readonly [keyHash: Bytes, valueHash: Bytes];
};

const IN_KEY_ORDER: readonly ReplicatedClass[] = ['local', 'shared'];
const STEP_PARTS = 16;

/** Whether the data and the stored form of the Merkle index both match the index in memory. `step` is awaited with the progress. */
export async function isIntact(machine: StateMachine, step: CheckStep): Promise<boolean> {
  const {
    index,
    content: { rows },
  } = machine;
  const total = machine.content.shared.count + machine.content.local.count;
  const turn = paceOf(machine.env);
  let scanned = 0;
  const pace = async (count = 0) => {
    scanned += count / index.rowsPerEntry;
    await step(Math.min(Math.floor(scanned), total), total);
    await turn();
    if (machine.content.rows !== rows) throw new Fault('the data was replaced while it was checked');
  };
  try {
    if (!(await rowsMatch(machine, pace, (keyClass) => dataRows(machine, keyClass)))) return false;
    return !machine.content.damaged && (await index.isIntact(machine, pace));
  } catch (error) {
    if (error instanceof DamagedData) return false;
    throw error;
  }
}

/** Whether the rows of both classes have exactly the hashes of the tries. */
export async function rowsMatch(
  machine: StateMachine,
  pace: CountedPace,
  rowsOf: (keyClass: ReplicatedClass) => Rows,
): Promise<boolean> {
  for (const keyClass of IN_KEY_ORDER)
    if (!(await new SumCheck(machine, rowsOf(keyClass)).run(pace))) return false;
  return true;
}

function dataRows({ content: { rows }, sha256 }: StateMachine, keyClass: ReplicatedClass): Rows {
  return {
    keyClass,
    prefix: rows.dataRow(`${keyClass}/`),
    rowOf: (key) => rows.dataRow(key),
    hashesOf: ({ key, value }) => [sha256(slabUtf8(key.slice(rows.data.length))), sha256(value)],
  };
}

class SumCheck {
  readonly #machine: StateMachine;
  readonly #rows: Rows;
  readonly #balance = emptySum();
  /** The last row that was subtracted. */
  #position: Key = '';
  /** The key hashes of later rows that were written since the current page was requested. */
  #written: Map<Key, Bytes> | undefined;

  constructor(machine: StateMachine, rows: Rows) {
    this.#machine = machine;
    this.#rows = rows;
  }

  async run(pace: CountedPace): Promise<boolean> {
    const machine = this.#machine;
    const { keyClass, prefix } = this.#rows;
    const stop = machine.onIndexChange((changes) => this.#follow(changes));
    try {
      if (!(await this.#addIndex(machine.content[keyClass], pace))) return false;
      this.#written = new Map();
      for await (const page of pagesOf(machine.engine, prefix)) {
        await this.#subtract(page, page.at(-1)?.key ?? prefix);
        await pace(page.length);
      }
      await this.#subtract([], prefixEnd(prefix));
      await pace();
      return isEmpty(this.#balance);
    } finally {
      stop();
    }
  }

  #follow(changes: Iterable<IndexChange>): void {
    for (const { key, sign, keyHash, valueHash } of changes) {
      if (keyClassOf(key) !== this.#rows.keyClass) continue;
      const row = this.#rows.rowOf(key, keyHash);
      if (compareKeys(row, this.#position) <= 0) continue;
      addEntry(this.#balance, sign, keyHash, valueHash);
      this.#written?.set(row, keyHash);
    }
  }

  /** `page` has all rows up to `last`. */
  async #subtract(page: readonly Entry[], last: Key): Promise<void> {
    // The page may show a commit that has not yet been announced.
    await this.#machine.settled();
    for (const row of page)
      if (!this.#written?.size || !this.#written.has(row.key))
        addEntry(this.#balance, -1, ...this.#rows.hashesOf(row));
    for (const [row, keyHash] of this.#written ?? [])
      if (compareKeys(row, last) <= 0) this.#subtractIndexed(keyHash);
    this.#written?.clear();
    this.#position = last;
  }

  #subtractIndexed(keyHash: Bytes): void {
    const valueHash = lookup(this.#machine.content[this.#rows.keyClass], keyHash);
    if (valueHash !== undefined) addEntry(this.#balance, -1, keyHash, valueHash);
  }

  /** Adds the index to the balance. Returns false if some entries do not match the hash in their parent node. */
  async #addIndex(trie: Trie, pace: Pace): Promise<boolean> {
    const { sha256 } = this.#machine;
    let parts = 0;
    for (const part of partsOf(trie, Directory.depthFor(trie.count), undefined, sha256)) {
      if (part.kind !== 'entries' || part.entries.length === 0) continue;
      const { entries, depth, hash } = part;
      if (!equalConstantTime(hashOfEntries(entries, depth, sha256), hash)) return false;
      addEntries(this.#balance, entries);
      if (++parts % STEP_PARTS === 0) await pace();
    }
    return true;
  }
}
