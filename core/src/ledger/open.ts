/** The ledger over a storage engine: ties together what the other files of this folder do. */

import { assert } from '../base/assert.ts';
import { type Bytes, equalConstantTime } from '../base/bytes.ts';
import type { Signal } from '../base/env.ts';
import { Fault } from '../base/refusal.ts';
import type { Entry, FencingToken, Key, StorageEngine } from '../storage/engine.ts';
import { Checkpointer } from './checkpointer.ts';
import { Committer } from './committer.ts';
import { emptyContent } from './content.ts';
import type { Features } from './features.ts';
import { fetchEntries, scanEntries, settledScan } from './fetch.ts';
import type { FileCopies } from './file-copy.ts';
import { BulkFilling } from './filling.ts';
import { STORE_FORMAT } from './folder/checked-file.ts';
import { awaitExports, exportFiles } from './folder/export.ts';
import { importFiles } from './folder/import.ts';
import { applyRecords } from './follow.ts';
import { Generations } from './generations.ts';
import { discardDamaged, heal, salvage } from './heal.ts';
import { FileInbox } from './inbox/file-inbox.ts';
import { writeIndexRows } from './index-rows.ts';
import type { Integrity } from './integrity.ts';
import { Journal, type LedgerEnv } from './journal.ts';
import type { ChangeListener } from './ledger.ts';
import {
  type CheckStep,
  type CommitResult,
  Conflict,
  type EncodedRecord,
  type Epoch,
  type Filling,
  type FollowingLedger,
  type Head,
  type Ledger,
  type LedgerTransaction,
  type SettledPage,
  type TrieNode,
} from './ledger.ts';
import type { OwnMemory } from './own-memory.ts';
import { Reader, type Seen } from './reader.ts';
import { beginRepair, patch, patchRecords, settle, sweepLog, truncate } from './repair.ts';
import type { ReplicatedClass } from './scan.ts';
import { StoredLog } from './stored-log.ts';
import { isIntact } from './sum-check.ts';
import { Transaction } from './transaction.ts';
import { type Trie, viewAt } from './trie.ts';
import { trieNode } from './trie-node.ts';
import { adoptData, type Verdict, verify } from './verify.ts';
import { type WriterAccess, writerAccess } from './writer-access.ts';

type Progress = (done: number, total: number) => void;

/**
 * Opens the ledger that `engine` holds, or a new one when it is empty. `fence` comes from the engine's
 * `acquire`. Throws Fault when what is stored cannot be trusted: a row that names the rest is damaged or of an
 * unknown format. Damaged data alone does not stop it: the log says so, reads of damaged entries fail, and
 * `verify` names them. What waits in the inbox is applied first.
 */
export async function openLedger(
  engine: StorageEngine,
  fence: FencingToken,
  env: LedgerEnv,
): Promise<FollowingLedger> {
  const generations = new Generations(engine, fence, env);
  const { content, staleIndex } = await generations.open();
  const ledger = new EngineLedger(new Journal(engine, fence, env, content), generations);
  if (staleIndex) await ledger.repairIndexRows();
  await ledger.inbox?.recover();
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
  assert(content.pages === undefined, 'a shared storage keeps its Merkle index in rows');
  const journal = new Journal(engine, undefined, env, content);
  for (const record of seen?.tail.all() ?? []) journal.tail.push(record);
  const ledger = new EngineLedger(journal, new Generations(engine, undefined, env), seen);
  await ledger.follow();
  return ledger;
}

class EngineLedger implements FollowingLedger {
  readonly inbox: FileInbox | undefined;
  readonly logReaders = new Set<{ readonly needs: number }>();
  readonly #journal: Journal;
  readonly #generations: Generations;
  readonly #committer: Committer;
  readonly #reader: Reader;
  readonly #log: StoredLog;
  readonly #checkpointer: Checkpointer;
  readonly #background = new Set<Promise<void>>();
  /** Whatever reads the index rows waits for it. */
  #indexRepair: Promise<void> | undefined;
  #closed = false;
  /** Its content is another ledger's now. */
  #isAdopted = false;
  /** Of a staged ledger, until it holds something. */
  #filling: BulkFilling | undefined;

  constructor(journal: Journal, generations: Generations, seen?: Seen) {
    this.#journal = journal;
    this.#generations = generations;
    this.#log = new StoredLog(journal);
    const { folders } = journal.engine;
    this.inbox = folders && new FileInbox(journal, folders, () => this.#checkpointer.repairPages());
    this.#committer = new Committer(journal, this.inbox);
    this.#checkpointer = new Checkpointer(journal, this.inbox);
    journal.onWritten = () => this.#checkpointer.review();
    this.#checkpointer.review();
    this.#reader = new Reader(journal, seen);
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
      if (content.damaged && this.#reader.takeoversToDecline > 0) {
        this.#reader.takeoversToDecline -= 1;
        throw new Fault('the data of this node is damaged, so another node should become active');
      }
      this.#generations.begin(fence);
      if (generation > 0 && !content.repairing && !content.damaged) {
        await this.#generations.resume(generation);
        journal.begin(fence, content);
        return this.#reader.staleIndex;
      }
      const opened = await this.#generations.open();
      journal.begin(fence, opened.content);
      return opened.staleIndex;
    });
    // Requests use the index in memory, so they need not wait.
    if (staleIndex) void this.repairIndexRows();
    const missing = this.#reader.toPutBack();
    if (missing.length > 0) await this.apply(missing);
    this.#reader.hasPutBack();
    if (before !== undefined) await this.#putBackOwn(before);
    this.sweep();
    return missing.length > 0 || this.#reader.hasLost;
  }

  seen(): Seen {
    const { content, tail, own } = this.#journal;
    const { missing, staleIndex, takeoversToDecline } = this.#reader;
    return { content, tail, own, missing, staleIndex, takeoversToDecline };
  }

  repairIndexRows(): Promise<void> {
    const repair = this.#writeIndexRows(() => undefined).then(() => {
      this.#reader.staleIndex = false;
      this.#journal.env.log.write('info', 'the stored Merkle tree is repaired');
    });
    this.#indexRepair = this.#behind(
      repair,
      'could not repair the stored Merkle tree; the next start retries',
    );
    return this.#indexRepair;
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

  async apply(records: readonly EncodedRecord[]): Promise<void> {
    if (this.inbox !== undefined) await this.inbox.drain();
    return this.#journal.exclusive(() => applyRecords(this.#journal, records));
  }

  read(index: number, bytesMax: number): Promise<readonly EncodedRecord[]> {
    return this.#log.read(index, bytesMax);
  }

  unbrokenFrom(): number {
    return this.#log.unbrokenFrom();
  }

  oldest(): number {
    return this.#journal.content.oldest;
  }

  advanced(index: number, signal?: Signal): Promise<void> {
    return this.#journal.advanced(index, signal);
  }

  onChange(listener: ChangeListener): () => void {
    return this.#journal.onChange(listener);
  }

  onReplace(listener: (head: Head) => void): () => void {
    return this.#journal.onReplace(listener);
  }

  scan(after: Key, bytesMax: number): Promise<readonly Entry[]> {
    return scanEntries(this.#journal, after, bytesMax);
  }

  settledScan(after: Key, bytesMax: number): Promise<SettledPage> {
    return settledScan(this.#journal, after, bytesMax);
  }

  trie(keyClass: ReplicatedClass): Trie {
    return this.#journal.content[keyClass];
  }

  node(keyClass: ReplicatedClass, path: string): TrieNode | undefined {
    const view = viewAt(this.#journal.content[keyClass], path, this.#journal.sha256);
    return view === undefined ? undefined : trieNode(keyClass, path, view);
  }

  async fetch(
    keyClass: ReplicatedClass,
    keyHashes: readonly string[],
    onDamaged?: (key: Key | undefined) => void,
  ): Promise<readonly Entry[]> {
    await this.#indexRepair;
    return fetchEntries(this.#journal, keyClass, keyHashes, onDamaged);
  }

  async verify(): Promise<Verdict> {
    await this.#indexRepair;
    return verify(this.#journal);
  }

  async isIntact(step: CheckStep): Promise<boolean> {
    await this.#indexRepair;
    return isIntact(this.#journal, step);
  }

  get integrity(): Integrity {
    return this.#journal.integrity;
  }

  heal(candidates: readonly Entry[]): Promise<number> {
    return heal(this.#journal, candidates);
  }

  salvage(keep: (strays: readonly Entry[]) => Promise<void>): Promise<number> {
    return salvage(this.#journal, keep);
  }

  async repairIndex(progress: Progress): Promise<void> {
    if (this.#journal.content.pages === undefined) await this.#writeIndexRows(progress);
    else if (!this.integrity.isDamaged) await this.#rebuildPages('only-if-intact', progress);
  }

  async reindex(progress: Progress, isUseless?: (entry: Entry) => boolean): Promise<void> {
    if (isUseless !== undefined) await discardDamaged(this.#journal, isUseless);
    const isInRows = this.#journal.content.pages === undefined;
    await (isInRows ? adoptData(this.#journal) : this.#rebuildPages('accept-data', progress));
    if (isInRows) await this.#writeIndexRows(progress);
    this.integrity.compared([], false);
  }

  #writeIndexRows(progress: Progress): Promise<void> {
    return writeIndexRows(this.#journal, async (done, total) => {
      if (this.#closed) throw new Fault('the ledger is closed');
      progress(done, total);
    });
  }

  async #rebuildPages(rule: 'only-if-intact' | 'accept-data', progress: Progress): Promise<void> {
    const { shared, local } = this.#journal.content;
    const total = shared.count + local.count;
    let done = 0;
    await this.#checkpointer.rebuild(rule, (entries) => {
      done += entries;
      progress(Math.min(done, total), total);
    });
    progress(total, total);
  }

  async truncateBefore(index: number): Promise<void> {
    let done = false;
    const journal = this.#journal;
    // The embedded store deletes log rows only from either end, so what a repair has left behind goes first.
    const step = async () =>
      !(journal.engine.folders && (await sweepLog(journal))) && truncate(journal, index);
    while (!done) done = await journal.exclusive(step);
  }

  async compact(): Promise<boolean> {
    await this.#journal.content.pages?.rewriteNext();
    await this.#checkpointer.write();
    const isErased = (await this.#journal.engine.compact?.()) ?? false;
    await awaitExports(this.#journal);
    return isErased;
  }

  async beginRepair(): Promise<void> {
    await this.inbox?.drain();
    return this.#journal.exclusive(() => beginRepair(this.#journal));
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
    this.#log.beginAnew();
    this.sweep();
  }

  async stage(): Promise<Ledger> {
    const { engine, fence, env } = this.#journal;
    const content = await this.#journal.exclusive(() => this.#generations.create());
    const staged = new EngineLedger(new Journal(engine, fence, env, content), this.#generations);
    staged.#filling = new BulkFilling(staged.#journal);
    return staged;
  }

  fileCopies(): FileCopies | undefined {
    const [journal, generations] = [this.#journal, this.#generations];
    if (journal.engine.folders === undefined) return undefined;
    const ledgerOver = (staged: Journal) => new EngineLedger(staged, generations);
    return {
      format: STORE_FORMAT,
      export: () => exportFiles(journal, this.#checkpointer),
      import: (checkpoint) => importFiles({ journal, generations, ledgerOver }, checkpoint),
    };
  }

  async adopt(staged: Ledger): Promise<void> {
    const other = this.#staged(staged);
    await this.inbox?.drain();
    await other.#checkpointer.stop({ checkpoint: false });
    const replaced = await this.#journal.exclusive(() =>
      other.#journal.exclusive(async () => {
        const { content } = other.#journal;
        assert(!content.repairing, 'adopt: the staged ledger is not settled');
        // Other nodes may see the swap before this one hears of it, so the ledger is not idle meanwhile.
        this.#journal.nextSequence();
        const old = this.#journal.content;
        await this.#journal.commit([this.#generations.pointerTo(content)], 'urgent');
        this.#journal.replace(content);
        other.#closed = true;
        other.#isAdopted = true;
        other.#journal.fail(new Fault('the staged ledger has been adopted'));
        this.#generations.abandon(old.rows.generation);
        return old;
      }),
    );
    await replaced.pages?.close();
    this.sweep();
  }

  async discard(staged: Ledger): Promise<void> {
    const other = this.#staged(staged);
    await other.close({ checkpoint: false });
    this.#generations.abandon(other.#journal.content.rows.generation);
    this.sweep();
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
    if (this.#isAdopted) return;
    await this.inbox?.close();
    while (this.#background.size > 0) await Promise.all(this.#background);
    // A shared store may be out of reach, and its next writer must not wait for that.
    if (this.#journal.catchUp === undefined) await this.#journal.settled();
    await this.#checkpointer.stop({ checkpoint });
    this.#journal.fail(new Fault('the ledger is closed'));
    await this.#journal.content.pages?.close();
  }

  async #sweepAll(): Promise<void> {
    let more = true;
    while (more && !this.#closed) more = await this.#journal.exclusive(() => sweepLog(this.#journal));
    more = true;
    const step = () => this.#generations.sweep();
    // Commits need not wait while a folder is deleted.
    while (more && !this.#closed)
      more = await (this.#journal.engine.folders ? step() : this.#journal.exclusive(step));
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
