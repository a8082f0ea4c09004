/** The ledger over a storage engine: ties together what the other files of this folder do. */

import { assert } from '../base/assert.ts';
import { type Bytes, equalConstantTime } from '../base/bytes.ts';
import type { Signal } from '../base/env.ts';
import { type Pace, paceOf } from '../base/pace.ts';
import { Fault } from '../base/refusal.ts';
import type { Entry, FencingToken, Key, StorageEngine } from '../storage/engine.ts';
import { Checkpointer } from './checkpointer.ts';
import { Committer } from './committer.ts';
import { emptyContent } from './content.ts';
import type { Features } from './features.ts';
import { checkedScan, fetchEntries, scanEntries } from './fetch.ts';
import { BulkFilling } from './filling.ts';
import { applyRecords } from './follow.ts';
import { Generations } from './generations.ts';
import { Journal, type LedgerEnv } from './journal.ts';
import {
  type CheckedPage,
  type CommitResult,
  Conflict,
  type EncodedRecord,
  type Epoch,
  type Filling,
  type FollowingLedger,
  type Head,
  type Ledger,
  type LedgerTransaction,
  type TrieNode,
} from './ledger.ts';
import type { OwnMemory } from './own-memory.ts';
import { readIndex } from './read-index.ts';
import { Reader, type Seen } from './reader.ts';
import { beginRepair, patch, patchRecords, settle, sweepLog, truncate } from './repair.ts';
import { decodeLogRow } from './rows.ts';
import type { Readable, ReplicatedClass } from './scan.ts';
import { Transaction } from './transaction.ts';
import { type Trie, viewAt } from './trie.ts';
import { trieNode } from './trie-node.ts';
import { reindex, type Verdict, verify } from './verify.ts';
import { type WriterAccess, writerAccess } from './writer-access.ts';

/** Most log rows read from the engine in one go. */
const READ_ROWS_MAX = 1024;
/** So long a large index leaves the processor to the rest of the start and to the first reads, ms. */
const HEAD_START_MS = 1000;
const NO_CHECKPOINT = 'could not save the packed index; the next start takes longer';

/**
 * Opens the ledger that `engine` holds, or a new one when it is empty. `fence` comes from the engine's
 * `acquire`. Throws Fault when what is stored cannot be trusted: a row that names the rest is damaged or of an
 * unknown format. Damaged data alone does not stop it: the log says so, reads of damaged entries fail, and
 * `verify` names them. The sync index is read in the background, so the opening takes as long for any amount of data.
 */
export async function openLedger(
  engine: StorageEngine,
  fence: FencingToken,
  env: LedgerEnv,
): Promise<FollowingLedger> {
  const generations = new Generations(engine, fence, env);
  const { content, unread } = await generations.open();
  const ledger = new EngineLedger(new Journal(engine, fence, env, content), generations);
  if (unread) ledger.readIndexBehind();
  ledger.sweep();
  return ledger;
}

/**
 * Opens what `engine` holds while another node may be writing it. `seen` is what this node knew when it closed its last
 * ledger over the same store: it spares reading the whole index, and what the store has lost since is put back.
 */
export async function followLedger(
  engine: StorageEngine,
  env: LedgerEnv,
  seen?: Seen,
): Promise<FollowingLedger> {
  const content = seen?.content ?? emptyContent(0, (message) => env.crypto.sha256(message));
  const journal = new Journal(engine, undefined, env, content);
  for (const record of seen?.tail.all() ?? []) journal.tail.push(record);
  const ledger = new EngineLedger(journal, new Generations(engine, undefined, env), seen?.missing);
  await ledger.follow();
  return ledger;
}

class EngineLedger implements FollowingLedger {
  readonly #journal: Journal;
  readonly #generations: Generations;
  readonly #committer: Committer;
  readonly #reader: Reader;
  readonly #checkpointer: Checkpointer;
  readonly #background = new Set<Promise<void>>();
  #closed = false;
  /** Of index rows that the opening found damaged. */
  #rebuilding: Promise<void> | undefined;
  /** Of a staged ledger, until it holds something. */
  #filling: BulkFilling | undefined;

  constructor(journal: Journal, generations: Generations, missing?: readonly EncodedRecord[]) {
    this.#journal = journal;
    this.#generations = generations;
    this.#committer = new Committer(journal);
    this.#checkpointer = new Checkpointer(journal);
    this.#reader = new Reader(journal, missing);
    if (journal.reads) journal.catchUp = () => (journal.reads ? this.follow() : this.#reader.compare());
  }

  follow(): Promise<void> {
    return this.#journal.exclusive(async () => {
      if (this.#journal.reads) await this.#reader.follow();
    });
  }

  async catchUp(ownKeys: readonly Key[]): Promise<readonly (Bytes | undefined)[]> {
    const { isCurrent, values } = await this.#reader.probe(ownKeys);
    if (!isCurrent) await this.follow();
    if (!this.#journal.reads) throw new Fault('this node writes the storage now');
    if (this.#reader.missing.length > 0) throw new Fault('the storage lacks the last WAL entries');
    return values;
  }

  idleSequence(): number | undefined {
    return this.#journal.idleSequence();
  }

  async write(fence: FencingToken, before?: OwnMemory): Promise<boolean> {
    const journal = this.#journal;
    const staleIndex = await journal.exclusive(async () => {
      await this.#reader.follow();
      const { content } = journal;
      const { generation } = content.rows;
      this.#generations.begin(fence);
      if (generation > 0 && !content.repairing && !content.damaged) {
        await this.#generations.resume(generation);
        journal.begin(fence, content);
        return false;
      }
      const opened = await readIndex(journal.engine, (await this.#generations.open()).content, journal.env);
      journal.begin(fence, opened.content);
      return opened.staleIndex;
    });
    if (staleIndex) await this.reindex(() => undefined);
    const missing = this.#reader.toPutBack();
    if (missing.length > 0) await this.apply(missing);
    this.#reader.hasPutBack();
    if (before !== undefined) await this.#putBackOwn(before);
    this.sweep();
    return missing.length > 0 || this.#reader.hasLost;
  }

  seen(): Seen {
    const { content, tail, own } = this.#journal;
    return { content, tail, own, missing: this.#reader.missing };
  }

  /** Nobody else has written since: what differs was lost. */
  async #putBackOwn(before: OwnMemory): Promise<void> {
    const tx = this.begin();
    for (const [key, value] of before.all()) {
      const stored = await tx.get(key);
      if (value === undefined && stored !== undefined) tx.delete(key);
      if (value !== undefined && (stored === undefined || !equalConstantTime(stored, value)))
        tx.put(key, value);
    }
    await this.commit(tx);
    this.#journal.own.note(new Map(before.all()));
  }

  head(): Head {
    return this.#journal.content.head;
  }

  epochs(): readonly Epoch[] {
    return this.#journal.content.epochs;
  }

  features(): Features {
    return this.#journal.content.features;
  }

  begin(): LedgerTransaction {
    return new Transaction(this.#journal);
  }

  commit(transaction: LedgerTransaction): Promise<CommitResult> {
    return this.#committer.commit(ours(transaction));
  }

  async validate(transaction: LedgerTransaction, isCaughtUp = false): Promise<void> {
    // What another node has written since is noted only when it is followed.
    if (this.#journal.reads && (!isCaughtUp || ours(transaction).hasRanges)) await this.follow();
    if (!ours(transaction).conflicts()) return;
    // The change may be under way still: run again before it is durable and the same is read again.
    await this.#journal.settled();
    throw new Conflict('something that was read has changed');
  }

  writerAccess(): WriterAccess {
    return writerAccess(this.#journal, this.#committer);
  }

  openEpoch(epoch: Epoch, transaction: LedgerTransaction): Promise<CommitResult> {
    return this.#committer.commit(ours(transaction), epoch);
  }

  freeze(reason: Error): Promise<void> {
    return this.#committer.freeze(reason);
  }

  resume(): void {
    this.#committer.resume();
  }

  frozen(): boolean {
    return this.#committer.frozen();
  }

  apply(records: readonly EncodedRecord[]): Promise<void> {
    return this.#journal.exclusive(() => applyRecords(this.#journal, records));
  }

  async read(index: number, bytesMax: number): Promise<readonly EncodedRecord[]> {
    const { engine, content, tail, sha256 } = this.#journal;
    const { rows, head, oldest } = content;
    if (index < oldest || index > head.index) return [];
    const newest = tail.from(index, bytesMax);
    if (newest !== undefined) return newest;
    const found = await engine.range({
      from: rows.logRow(index),
      to: rows.logRow(head.index + 1),
      limit: Math.min(READ_ROWS_MAX, engine.limits.rangeEntriesMax),
      bytesMax,
    });
    const records: EncodedRecord[] = [];
    for (const { key, value } of found) {
      const expected = index + records.length;
      if (rows.indexOfLogRow(key) !== expected) {
        // Rows vanish from the front only while the log is truncated.
        if (records.length === 0 && this.#journal.content.oldest > index) return [];
        throw new Fault(`WAL entry ${expected} is missing`);
      }
      records.push(decodeLogRow(expected, value, sha256));
    }
    return records;
  }

  oldest(): number {
    return this.#journal.content.oldest;
  }

  advanced(index: number, signal?: Signal): Promise<void> {
    return this.#journal.advanced(index, signal);
  }

  onChange(listener: (keys: readonly Key[], head: Head) => void): () => void {
    return this.#journal.onChange(listener);
  }

  onReplace(listener: (head: Head) => void): () => void {
    return this.#journal.onReplace(listener);
  }

  async indexed(): Promise<void> {
    await this.#journal.indexed();
    await this.#rebuilding;
  }

  scan(after: Key, bytesMax: number): Promise<readonly Entry[]> {
    return scanEntries(this.#journal, after, bytesMax);
  }

  checkedScan(after: Key, bytesMax: number): Promise<CheckedPage> {
    return checkedScan(this.#journal, after, bytesMax);
  }

  sharedTrie(): Trie {
    return this.#journal.content.shared;
  }

  node(keyClass: ReplicatedClass, path: string): TrieNode | undefined {
    const view = viewAt(this.#journal.content[keyClass], path, this.#journal.sha256);
    return view === undefined ? undefined : trieNode(keyClass, path, view);
  }

  async fetch(keyClass: ReplicatedClass, keyHashes: readonly string[]): Promise<readonly Entry[]> {
    await this.indexed();
    return fetchEntries(this.#journal, keyClass, keyHashes);
  }

  verify(): Promise<Verdict> {
    return verify(this.#journal);
  }

  async reindex(progress: (done: number, total: number) => void): Promise<void> {
    await this.#journal.indexed();
    await reindex(this.#journal, progress);
    this.#checkpointer.reset();
  }

  checkpoint(): number | undefined {
    if (!this.#closed) void this.#behind(this.#checkpointer.renew(), NO_CHECKPOINT);
    return this.#checkpointer.needs;
  }

  async truncateBefore(index: number): Promise<void> {
    let done = false;
    while (!done) done = await this.#journal.exclusive(() => truncate(this.#journal, index));
  }

  async compact(): Promise<void> {
    await this.#journal.engine.compact?.();
  }

  async beginRepair(): Promise<void> {
    await this.#journal.exclusive(() => beginRepair(this.#journal));
    this.#checkpointer.reset();
  }

  repairing(): boolean {
    return this.#journal.content.repairing;
  }

  patch(writes: readonly { readonly key: Key; readonly value: Bytes | undefined }[]): Promise<void> {
    return this.#journal.exclusive(() => patch(this.#journal, writes));
  }

  filling(): Filling | undefined {
    const { shared, local } = this.#journal.content;
    if (shared.count + local.count > 0 || this.#filling?.isFinished) this.#filling = undefined;
    return this.#filling;
  }

  patchRecords(records: readonly EncodedRecord[]): Promise<void> {
    return this.#journal.exclusive(() => patchRecords(this.#journal, records));
  }

  async settle(head: Head): Promise<void> {
    await this.#journal.exclusive(() => settle(this.#journal, head));
    this.sweep();
  }

  async stage(): Promise<Ledger> {
    const { engine, fence, env } = this.#journal;
    const content = await this.#journal.exclusive(() => this.#generations.create());
    const staged = new EngineLedger(new Journal(engine, fence, env, content), this.#generations);
    staged.#filling = new BulkFilling(staged.#journal);
    return staged;
  }

  async adopt(staged: Ledger): Promise<void> {
    const other = this.#staged(staged);
    await this.#journal.exclusive(() =>
      other.#journal.exclusive(async () => {
        const { content } = other.#journal;
        assert(!content.repairing, 'adopt: the staged ledger is not settled');
        const old = this.#journal.content.rows.generation;
        // Other nodes may see the swap before this one hears of it, so the ledger is not idle meanwhile.
        this.#journal.nextSequence();
        await this.#journal.commit([this.#generations.pointerTo(content)], 'urgent');
        this.#journal.replace(content);
        this.#checkpointer.reset();
        other.#closed = true;
        other.#journal.fail(new Fault('the staged ledger has been adopted'));
        this.#generations.abandon(old);
      }),
    );
    this.sweep();
  }

  async discard(staged: Ledger): Promise<void> {
    const other = this.#staged(staged);
    await other.close();
    this.#generations.abandon(other.#journal.content.rows.generation);
    this.sweep();
  }

  /** Begins to read the sync index. A close ends that at the next page. */
  readIndexBehind(): void {
    const journal = this.#journal;
    const { engine, env } = journal;
    const untilClosed: Readable = {
      limits: engine.limits,
      get: (key) => engine.get(key),
      range: (range) =>
        this.#closed ? Promise.reject(new Fault('the ledger is closed')) : engine.range(range),
    };
    const pace = this.#afterHeadStart();
    journal.indexLater(async () => {
      const { content, staleIndex, checkpoint } = await readIndex(untilClosed, journal.content, env, pace);
      this.#checkpointer.reset(checkpoint);
      if (staleIndex) {
        this.#rebuilding = this.#behind(
          this.reindex(() => undefined),
          'could not rebuild the Merkle tree; the next start retries',
        );
      }
      return content;
    });
    void this.#behind(journal.indexedAtLeisure(), 'could not read the Merkle tree; the next write retries');
  }

  /** Its first turn comes after the head start, or as soon as somebody waits for the index. */
  #afterHeadStart(): Pace {
    const journal = this.#journal;
    const awaited = new Promise<void>((resolve) => {
      journal.onAwaited = resolve;
    });
    const pace = paceOf(journal.env);
    let over: Promise<void> | undefined;
    return () => {
      over ??= Promise.race([awaited, journal.env.timers?.sleep?.(HEAD_START_MS)]);
      return over.then(pace);
    };
  }

  /** Clears away, in the background, rows that nothing refers to any more. */
  sweep(): void {
    void this.#behind(this.#sweepAll(), 'could not delete old rows; the next start retries');
  }

  /** Work that a close waits for. The log says `failed` when it fails before that. */
  #behind(work: Promise<void>, failed: string): Promise<void> {
    const watched = work
      .catch((error: unknown) => {
        if (!this.#closed) this.#journal.env.log.write('error', failed, { error: String(error) });
      })
      .finally(() => this.#background.delete(watched));
    this.#background.add(watched);
    return watched;
  }

  async close({ checkpoint = true } = {}): Promise<void> {
    this.#closed = true;
    this.#journal.onAwaited?.();
    this.#checkpointer.hurry();
    while (this.#background.size > 0) await Promise.all(this.#background);
    // A shared store may be out of reach, and its next writer must not wait for that.
    if (this.#journal.catchUp === undefined) await this.#journal.settled();
    if (checkpoint) {
      await this.#checkpointer.renew().catch((error: unknown) => {
        this.#journal.env.log.write('warn', NO_CHECKPOINT, { error: String(error) });
      });
    }
    this.#journal.fail(new Fault('the ledger is closed'));
  }

  async #sweepAll(): Promise<void> {
    if (!this.#journal.isIndexed) await this.#journal.indexedAtLeisure();
    let more = true;
    while (more && !this.#closed) more = await this.#journal.exclusive(() => sweepLog(this.#journal));
    more = true;
    while (more && !this.#closed) more = await this.#journal.exclusive(() => this.#generations.sweep());
  }

  #staged(ledger: Ledger): EngineLedger {
    assert(ledger instanceof EngineLedger && ledger !== this, 'not a ledger that was staged here');
    assert(ledger.#generations === this.#generations, 'the ledger was staged in another one');
    return ledger;
  }
}

function ours(transaction: LedgerTransaction): Transaction {
  assert(transaction instanceof Transaction, 'the transaction was not begun here');
  return transaction;
}
