/**
 * The ledger as a request worker sees it. It mirrors the recent writes of the writer (the main thread) from the change ring, a
 * buffer in shared memory, so it validates reads without a message. The writer fetches rows, validates again and commits.
 *
 * Invariant: the ring is read when a transaction begins, and when it is validated. So it sees every write that was acknowledged
 * before it began; on a standby node, every write that the node had followed by then.
 */

import { assert } from '../../base/assert.ts';
import { type Bytes, EMPTY } from '../../base/bytes.ts';
import { needsWriter } from '../../base/refusal.ts';
import { type Entry, type Key, prefixEnd, type Range } from '../../storage/engine/engine.ts';
import { type ReadRange, RecentWrites } from '../../storage/ledger/commit/recent-writes.ts';
import {
  type CommitResult,
  Conflict,
  type Head,
  type LedgerTransaction,
  type ReadSet,
} from '../../storage/ledger/ledger.ts';
import { packWrites, type SessionFacts, type ToWriter } from './calls.ts';
import type { Change } from './change-ring.ts';
import { PageReads, type PageReadsDeps } from './page-reads.ts';
import type { SharedMemory } from './publisher.ts';

/** The number of recent writes that are kept. An older transaction is retried; a worker's transactions take milliseconds. */
const RECENT_WRITES_MAX = 8192;

export class WorkerLedger {
  readonly writer: ToWriter;
  readonly recent: RecentWrites = new RecentWrites(RECENT_WRITES_MAX);
  readonly #memory: SharedMemory;
  readonly #reads: PageReads;
  readonly #firstHead: Head;
  readonly #trailsStorage: boolean;
  readonly #changeListeners = new Set<(keys: readonly Key[], head: Head) => void>();
  readonly #replaceListeners = new Set<(head: Head) => void>();
  #position: number;
  #sequence: number;
  /** Changes that are not durable yet. */
  #pending: Change[] = [];
  #isLapped = false;

  constructor(deps: SharedMemory & PageReadsDeps, { start, head, trailsStorage }: SessionFacts) {
    this.writer = deps.writer;
    this.#memory = deps;
    this.#reads = new PageReads(deps);
    this.#firstHead = head;
    this.#trailsStorage = trailsStorage;
    this.#position = start.position;
    this.#sequence = start.sequence;
  }

  /** Number of the last durable commit, as of the last `follow`. */
  get sequence(): number {
    return this.#sequence;
  }

  /** Whether changes were missed. Every validation then fails, and nothing is cached. */
  get isLapped(): boolean {
    return this.#isLapped;
  }

  /** The head of the WAL. Only its epoch and its index are current. */
  head(): Head {
    return { ...this.#firstHead, index: this.#memory.state.get('headIndex') };
  }

  /** Reads the ring, and notifies the listeners of the changes that have become durable. */
  follow(): void {
    if (this.#isLapped) return;
    const { ring } = this.#memory;
    const durable = ring.durable();
    const position = ring.position();
    if (position !== this.#position) {
      const changes = ring.read(this.#position, position);
      if (changes === undefined) {
        this.#lapped();
        return;
      }
      this.#position = position;
      for (const change of changes) {
        this.recent.note(change.sequence, change.key);
        this.#pending.push(change);
      }
    }
    this.#sequence = Math.max(this.#sequence, durable);
    if ((this.#pending[0]?.sequence ?? Number.POSITIVE_INFINITY) <= this.#sequence) this.#notifyDurable();
  }

  begin(): LedgerTransaction {
    this.follow();
    return new WorkerTransaction(this);
  }

  /** Reads a stored value, which is as new as `sequence`, or newer. All reads of a worker go through here. */
  read(key: Key): Promise<Bytes | undefined> {
    return this.#reads.read(key);
  }

  async validate(transaction: LedgerTransaction): Promise<void> {
    const own = ours(transaction);
    // A shared storage may be ahead of a standby node. The Merkle index reveals that of a value, but not of a listing.
    if (this.#trailsStorage && own.hasRanges) await this.writer.call('follow');
    if (!own.conflicts()) return;
    // The change may be in progress, and the next attempt would meet it again.
    await this.writer.call('settled');
    throw new Conflict('something that was read has changed');
  }

  async commit(transaction: LedgerTransaction): Promise<CommitResult> {
    const own = ours(transaction);
    if (own.conflicts()) await this.validate(own);
    const appended = own.writes.size > 0;
    if (appended) {
      // Nothing that it read has changed up to now, so one sequence number covers all its reads.
      await this.writer.call('commit', this.#sequence, own.keys(), own.ranges(), ...packWrites(own.writes));
      this.follow();
    }
    return { position: this.head(), appended };
  }

  onChange(listener: (keys: readonly Key[], head: Head) => void): () => void {
    this.#changeListeners.add(listener);
    return () => this.#changeListeners.delete(listener);
  }

  onReplace(listener: (head: Head) => void): () => void {
    this.#replaceListeners.add(listener);
    return () => this.#replaceListeners.delete(listener);
  }

  /** Notifies the listeners. A key that was written twice is listed twice, because the cache counts the changes. */
  #notifyDurable(): void {
    const later = this.#pending.findIndex(({ sequence }) => sequence > this.#sequence);
    const keys = this.#pending.splice(0, later < 0 ? this.#pending.length : later).map(({ key }) => key);
    const head = this.head();
    for (const listener of this.#changeListeners) listener(keys, head);
  }

  #lapped(): void {
    this.#isLapped = true;
    this.recent.forgetUpTo(Number.MAX_SAFE_INTEGER);
    for (const listener of this.#replaceListeners) listener(this.head());
  }
}

class WorkerTransaction implements LedgerTransaction {
  readonly writes = new Map<Key, Bytes | undefined>();
  readonly #ledger: WorkerLedger;
  /** Sequence number at the first read of each key. */
  readonly #reads = new Map<Key, number>();
  readonly #ranges: (ReadRange & { readonly sequence: number })[] = [];
  readonly #sets: { readonly reads: ReadSet; readonly sequence: number }[] = [];
  readonly #begunAt: number;

  constructor(ledger: WorkerLedger) {
    this.#ledger = ledger;
    this.#begunAt = ledger.sequence;
  }

  async get(key: Key): Promise<Bytes | undefined> {
    if (this.writes.has(key)) return this.writes.get(key);
    this.observe(key);
    return this.#ledger.read(key);
  }

  observe(key: Key): void {
    if (!this.#reads.has(key)) this.#reads.set(key, this.#ledger.sequence);
  }

  observeAll(reads: ReadSet): void {
    this.#sets.push({ reads, sequence: this.#ledger.sequence });
  }

  allUnchanged(reads: ReadSet): boolean {
    this.#ledger.follow();
    return !this.#ledger.recent.changedAmong(reads, this.#begunAt);
  }

  unchanged(key: Key): boolean {
    const sequence = this.#reads.get(key);
    this.#ledger.follow();
    return sequence !== undefined && !this.#ledger.recent.changed(key, sequence);
  }

  /** The whole range counts as read, however early its limit ends it. */
  async range(range: Range): Promise<readonly Entry[]> {
    if (range.keysOnly !== true) needsWriter();
    this.#ranges.push({ from: range.from, to: range.to, sequence: this.#ledger.sequence });
    const keys = await this.#ledger.writer.call('keys', range, packWrites(this.writes));
    return keys.map((key) => ({ key, value: EMPTY }));
  }

  put(key: Key, value: Bytes): void {
    this.writes.set(key, value);
  }

  delete(key: Key): void {
    this.writes.set(key, undefined);
  }

  keys(): readonly Key[] {
    return [...this.#reads.keys(), ...this.#sets.flatMap(({ reads }) => [...reads.all().keys])];
  }

  ranges(): readonly ReadRange[] {
    const folders = this.#sets.flatMap(({ reads }) => [...reads.all().folders]);
    return [...this.#ranges, ...folders.map((from) => ({ from, to: prefixEnd(from) }))];
  }

  get hasRanges(): boolean {
    return this.#ranges.length > 0 || this.#sets.some(({ reads }) => reads.mayBeAhead);
  }

  conflicts(): boolean {
    const ledger = this.#ledger;
    ledger.follow();
    for (const [key, sequence] of this.#reads) if (ledger.recent.changed(key, sequence)) return true;
    for (const { reads, sequence } of this.#sets)
      if (ledger.recent.changedAmong(reads, sequence)) return true;
    return ledger.recent.changedWithinAny(this.#ranges);
  }
}

function ours(transaction: LedgerTransaction): WorkerTransaction {
  assert(transaction instanceof WorkerTransaction, 'the transaction was not begun here');
  return transaction;
}
