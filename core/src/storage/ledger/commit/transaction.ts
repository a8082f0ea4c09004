/**
 * A transaction over the durable state. It records what it read and when, and buffers its writes. A read is dated with the number
 * of the last durable commit when it began. The engine may already show a newer commit. The read then counts as changed, which
 * costs a needless retry but never gives a wrong result. Replicated values are verified against the Merkle index as they are
 * read; entries below `own/` are not replicated and have no hash there. `machine.reads` and `machine.catchUp` are set on a node
 * that follows another node's commits.
 */
import { assert } from '../../../base/assert.ts';
import { type Bytes, equalConstantTime, toHex, utf8 } from '../../../base/bytes.ts';
import { paceOf } from '../../../base/pace.ts';
import { slabUtf8 } from '../../../base/slab.ts';
import {
  DamagedData,
  type Entry,
  isWithin,
  type Key,
  keyAfter,
  prefixEnd,
  type Range,
  rangeAfter,
} from '../../engine/engine.ts';
import { compareKeys } from '../../engine/key-order.ts';
import { keyClassOf } from '../layout/rows.ts';
import { DamagedEntry, type LedgerTransaction, type ReadSet } from '../ledger.ts';
import { find, lookup } from '../merkle/trie.ts';
import { DamagedPage } from '../pages/pages.ts';
import type { StateMachine } from '../state-machine.ts';
import type { ReadRange } from './recent-writes.ts';

/** How often a key that another node keeps writing is read again before it counts as damaged. */
const READS_MAX = 8;
/** Keys of a listing that are checked in one step. */
const STEP_KEYS = 64;
/** UTF-16 units; in UTF-8 at most three times as many bytes, which fits the length field of a WAL entry. */
const KEY_LENGTH_MAX = 16_384;

export class Transaction implements LedgerTransaction {
  readonly machine: StateMachine;
  readonly writes: Map<Key, Bytes | undefined> = new Map<Key, Bytes | undefined>();
  /** Sequence number at the first read of each key. */
  readonly #reads = new Map<Key, number>();
  readonly #ranges: (ReadRange & { readonly sequence: number })[] = [];
  readonly #sets: { readonly reads: ReadSet; readonly sequence: number }[] = [];
  readonly #begunAt: number;

  static of(transaction: LedgerTransaction): Transaction {
    assert(transaction instanceof Transaction, 'the transaction was not begun here');
    return transaction;
  }

  constructor(machine: StateMachine) {
    this.machine = machine;
    this.#begunAt = machine.sequence;
  }

  async get(key: Key): Promise<Bytes | undefined> {
    if (this.writes.has(key)) return this.writes.get(key);
    this.observe(key);
    for (let attempt = 1; ; attempt++) {
      const { machine } = this;
      const { content, sequence } = machine;
      let value: Bytes | undefined;
      try {
        value = await machine.engine.get(content.rows.dataRow(key));
      } catch (error) {
        throw error instanceof DamagedData && keyClassOf(key) !== 'own' ? this.#damaged(key) : error;
      }
      const isIntact = await this.#isIntact(key, value, sequence).catch(async (error: unknown) => {
        if (machine.content.rows !== content.rows) return;
        if (!(error instanceof DamagedPage && machine.integrity.isSealed) || attempt >= READS_MAX)
          throw error;
        await machine.repairPages?.();
      });
      // Read again if the index pages were rebuilt, or if a new copy of the data (a generation) has replaced this one.
      if (isIntact === undefined || machine.content.rows !== content.rows) continue;
      if (isIntact) return value;
      const { catchUp } = machine;
      if (catchUp === undefined || attempt >= READS_MAX) throw this.#damaged(key);
      await catchUp();
    }
  }

  /** Records a read of `key` that was served from a cache, so that the commit validates it too. */
  observe(key: Key): void {
    if (!this.#reads.has(key)) this.#reads.set(key, this.machine.sequence);
  }

  /** Takes over the reads that a request worker has made, which are valid as of commit number `sequence`. */
  observeSince(sequence: number, keys: readonly Key[], ranges: readonly ReadRange[]): void {
    for (const key of keys) this.#reads.set(key, sequence);
    for (const { from, to } of ranges) this.#ranges.push({ from, to, sequence });
  }

  /** Like `observe`, for all the reads behind a cached value. */
  observeAll(reads: ReadSet): void {
    this.#sets.push({ reads, sequence: this.machine.sequence });
  }

  /** Whether none of `reads` was written since this transaction began. */
  allUnchanged(reads: ReadSet): boolean {
    return !this.machine.recent.changedAmong(reads, this.#begunAt);
  }

  /** Whether `key` was read, and has not been written since. */
  unchanged(key: Key): boolean {
    const sequence = this.#reads.get(key);
    return sequence !== undefined && !this.machine.recent.changed(key, sequence);
  }

  async range(range: Range): Promise<readonly Entry[]> {
    const found: Entry[] = [];
    let rest: Range | undefined = range;
    while (rest !== undefined && found.length < range.limit) {
      const page: { readonly entries: readonly Entry[]; readonly rest: Range | undefined } = await this.#page(
        { ...rest, limit: range.limit - found.length },
      );
      found.push(...page.entries);
      // A page that was cut short by `bytesMax` is returned as it is.
      if (range.bytesMax !== undefined && found.length > 0) break;
      rest = page.rest;
    }
    return found;
  }

  put(key: Key, value: Bytes): void {
    assertKey(key);
    this.writes.set(key, value);
  }

  delete(key: Key): void {
    assertKey(key);
    this.writes.set(key, undefined);
  }

  /** Whether it depends on a range read, directly or through a cached listing that no validation has confirmed. */
  get hasRanges(): boolean {
    return this.#ranges.length > 0 || this.#sets.some(({ reads }) => reads.mayBeAhead);
  }

  /** Whether anything that was read may have changed since. */
  conflicts(): boolean {
    const { recent } = this.machine;
    for (const [key, sequence] of this.#reads) if (recent.changed(key, sequence)) return true;
    for (const { reads, sequence } of this.#sets) if (recent.changedAmong(reads, sequence)) return true;
    return recent.changedWithinAny(this.#ranges);
  }

  /** A replicated value that differs from its hash in the index is damaged, unless it was just written (R6). */
  async #isIntact(key: Key, value: Bytes | undefined, sequence: number): Promise<boolean> {
    const { content, recent, sha256, reads } = this.machine;
    const keyClass = keyClassOf(key);
    if (keyClass === undefined || keyClass === 'own' || recent.changed(key, sequence)) return true;
    // Data that another node is repairing is in no index that this node knows.
    if (reads && content.repairing) return true;
    const expected = await find(content[keyClass], sha256(slabUtf8(key)));
    if (expected === undefined || value === undefined) return expected === value;
    return equalConstantTime(expected, sha256(value));
  }

  /** Reads one page from the engine and merges our own writes in. Also returns the rest of the range. */
  async #page(
    range: Range,
  ): Promise<{ readonly entries: readonly Entry[]; readonly rest: Range | undefined }> {
    const { engine, content } = this.machine;
    const { rows } = content;
    const sequence = this.machine.sequence;
    const own = this.#ownWithin(range.from, range.to);
    // Entries that this transaction deletes would use up the page's limit, so the engine is asked for that many more.
    const wanted = Math.min(range.limit + own.length, engine.limits.rangeEntriesMax);
    const page = await engine.range({
      ...range,
      from: rows.dataRow(range.from),
      to: range.to === undefined ? prefixEnd(rows.data) : rows.dataRow(range.to),
      limit: wanted,
      mayRecall: true,
    });
    const stored = page.map(({ key, value, bare }) => bare ?? { key: key.slice(rows.data.length), value });
    if (range.checksKeys) await this.#checkKeys(stored, sequence);
    const cut = range.bytesMax !== undefined && bytesOf(page) >= range.bytesMax;
    const last = page.length === wanted || cut ? stored.at(-1)?.key : undefined;
    const covered = last === undefined ? { from: range.from, to: range.to } : upTo(range, last);
    this.#ranges.push({ ...covered, sequence });
    const entries =
      this.writes.size === 0
        ? stored
        : this.#merge(stored, own, covered, range.reverse === true).slice(0, range.limit);
    return { entries, rest: last === undefined ? undefined : rangeAfter(range, last) };
  }

  /** A stored key that the index lacks is damaged, unless it was written since commit number `sequence`. */
  async #checkKeys(entries: readonly Entry[], sequence: number): Promise<void> {
    const { machine } = this;
    const pace = paceOf(machine.env);
    const isKnown = (key: Key) => {
      const { content, recent, reads, sha256 } = machine;
      const keyClass = keyClassOf(key);
      if (keyClass === undefined || keyClass === 'own' || (reads && content.repairing)) return true;
      if (lookup(content[keyClass], sha256(slabUtf8(key))) === undefined)
        return recent.changed(key, sequence);
      if (entries.length >= STEP_KEYS) machine.indexed.add(key);
      return true;
    };
    for (const [at, { key }] of entries.filter((entry) => !machine.indexed.has(entry.key)).entries()) {
      if (at % STEP_KEYS === STEP_KEYS - 1) await pace();
      if (isKnown(key)) continue;
      await machine.catchUp?.();
      if (!isKnown(key)) throw this.#damaged(key);
    }
  }

  /** On a shared storage only the writer records the damage: a repair has no WAL entry, so a reader would never learn of it. */
  #damaged(key: Key): DamagedEntry {
    const { integrity, reads, membership, sha256 } = this.machine;
    const keyHash = toHex(sha256(utf8(key)));
    if (!reads || membership !== undefined)
      integrity.report({ keyClass: key.startsWith('shared/') ? 'shared' : 'local', keyHash, key });
    return new DamagedEntry(keyHash);
  }

  #ownWithin(from: Key, to: Key | undefined): readonly Key[] {
    return [...this.writes.keys()].filter((key) => isWithin(key, { from, to }));
  }

  #merge(stored: readonly Entry[], own: readonly Key[], covered: ReadRange, reverse: boolean): Entry[] {
    const merged = stored.filter(({ key }) => !this.writes.has(key));
    for (const key of own) {
      const value = this.writes.get(key);
      if (value !== undefined && isWithin(key, covered)) merged.push({ key, value });
    }
    const sign = reverse ? -1 : 1;
    return own.length === 0 ? merged : merged.sort((a, b) => sign * compareKeys(a.key, b.key));
  }
}

function bytesOf(entries: readonly Entry[]): number {
  return entries.reduce((sum, { value }) => sum + value.length, 0);
}

/** The part of `range` that a page which ends with `last` covers. */
function upTo(range: Range, last: Key): ReadRange {
  return range.reverse === true ? { from: last, to: range.to } : { from: range.from, to: keyAfter(last) };
}

function assertKey(key: Key): void {
  assert(keyClassOf(key) !== undefined, 'a key begins with shared/, local/ or own/');
  assert(key.length <= KEY_LENGTH_MAX && key.isWellFormed(), 'a key is too long or not well-formed');
}
