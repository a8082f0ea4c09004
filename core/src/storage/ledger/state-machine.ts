/**
 * The state machine of a ledger: its current content, which drafts replace one at a time, and the listeners for those changes.
 * The content is the immutable in-memory state: the head (WAL position and Merkle roots), the Merkle index and the epochs. A
 * draft is a set of pending changes to it. A generation is one complete copy of the data, and entries below `own/` are never
 * replicated. A commit is "noted" once its keys are recorded for conflict detection, which happens before it is durable. A draft
 * comes from this node's transactions (`commit/`), or from what was committed elsewhere (`apply/`).
 *
 * Invariants
 *   R1  The content advances, and listeners are notified, only after the commit is durable.
 *   -   After a failed commit nothing is written any more, because what is on disk is unknown until it is read again. A full disk
 *       is no such failure: the engine says that nothing was written.
 */

import type { Bytes } from '../../base/bytes.ts';
import type { Signal } from '../../base/env.ts';
import { LOG_TAIL_BYTES_MAX, LOG_TAIL_OWN_DISK_BYTES_MAX } from '../../base/limits.ts';
import { Mutex } from '../../base/mutex.ts';
import { paceOf, runPaced } from '../../base/pace.ts';
import { Fault, NotActive } from '../../base/refusal.ts';
import type { FencingToken, Key, SpacePriority, StorageEngine, Write } from '../engine/engine.ts';
import { FencedError, NoFreeSpace } from '../engine/engine.ts';
import { IndexedKeys } from './commit/indexed-keys.ts';
import { RecentOwnWrites } from './commit/recent-own-writes.ts';
import { RecentWrites } from './commit/recent-writes.ts';
import type { Content } from './content.ts';
import { Draft } from './draft.ts';
import type { LedgerEnv } from './env.ts';
import { Integrity } from './integrity/integrity.ts';
import type { ChangeListener, EncodedRecord, Head } from './ledger.ts';
import type { Tries } from './merkle/classes.ts';
import type { IndexChanges } from './merkle/index-changes.ts';
import type { BackingOf, Generation, IndexStore } from './merkle/index-store.ts';
import { LogTail } from './wal/log-tail.ts';

/**
 * This many WAL entries of another ledger in one call count as a batch of a backlog: a burst that a secondary applies to catch
 * up.
 */
const BACKLOG_RECORDS_MIN = 128;

/** A write to this key simulates a client's write, so it may not use the disk's reserve. */
export const WRITE_TEST_KEY = 'own/core/write-test';
export const WRITE_TEST_BYTES = 4096;

type IndexListener = (changes: IndexChanges) => void;

type Waiter = {
  readonly index: number;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
};

/** Makes the rows of a draft durable. `content` is the resulting state. */
export type Persist = (writes: readonly Write[], content: Content, need: SpacePriority) => Promise<void>;

/** What a Raft member needs to write the current generation. It writes its own store even while it is a follower. */
export type Membership = {
  readonly fence: FencingToken;
  /** Commits through the Raft log. */
  readonly commit: Persist;
  hasIntactPeer(): boolean;
};

export class StateMachine<Index extends IndexStore = IndexStore> {
  readonly membership: Membership | undefined;
  readonly engine: StorageEngine;
  readonly env: LedgerEnv;
  readonly tail: LogTail;
  readonly recent: RecentWrites = new RecentWrites();
  readonly integrity: Integrity = new Integrity(this);
  readonly indexed: IndexedKeys = new IndexedKeys();
  readonly own: RecentOwnWrites = new RecentOwnWrites();
  /**
   * Set where nodes share the store. While another node writes, it catches up with the store, which may be ahead. While this node
   * writes, it checks that the store has not lost what was written, and otherwise throws and stops all writing.
   */
  catchUp: (() => Promise<void>) | undefined;
  readonly #mutex = new Mutex();
  readonly #waiters = new Set<Waiter>();
  readonly #changeListeners = new Set<ChangeListener>();
  readonly #indexListeners = new Set<IndexListener>();
  readonly #replaceListeners = new Set<(head: Head) => void>();
  /** Undefined while another node writes: then this ledger only reads. */
  #fence: FencingToken | undefined;
  #content: Content<BackingOf<Index>>;
  #index: Index;
  /** Number of the last commit whose writes are noted, and of the last that is durable. */
  #noted = 0;
  #durable = 0;
  #failure: Error | undefined;
  readonly #diskCalls = { begun: 0, ended: 0 };
  /** Whether the storage has refused work since the last write to WRITE_TEST_KEY. */
  wasRefused = false;
  /** Called after each write, and when the content is replaced. */
  onWritten: (() => void) | undefined;
  /** Awaited before each batch of a backlog. */
  beforeBatch: (() => Promise<void>) | undefined;
  /** Rebuilds the index pages after DamagedPage; call it outside `exclusive`. Undefined where the index has no pages. */
  repairPages: (() => Promise<void>) | undefined;

  constructor(
    engine: StorageEngine,
    fence: FencingToken | undefined,
    env: LedgerEnv,
    { content, index }: Generation<Index>,
    membership?: Membership,
  ) {
    this.membership = membership;
    this.engine = engine;
    this.#fence = fence;
    this.env = env;
    this.tail = new LogTail(
      fence === undefined && membership === undefined ? LOG_TAIL_BYTES_MAX : LOG_TAIL_OWN_DISK_BYTES_MAX,
    );
    this.#content = content;
    this.#index = index;
  }

  readonly sha256 = (message: Bytes): Bytes => this.env.crypto.sha256(message);

  /** Persists only on this node: for repairs of its files, which must never reach another Raft member. */
  readonly locally: Persist = (writes, _content, need) => this.commit(writes, need);

  get content(): Content<BackingOf<Index>> {
    return this.#content;
  }

  get index(): Index {
    return this.#index;
  }

  get fence(): FencingToken {
    if (this.#fence === undefined) throw new NotActive();
    return this.#fence;
  }

  /** Whether the rows may show commits that are not noted here. A Raft member writes its own rows, and notes each commit first. */
  get trailsStorage(): boolean {
    return this.reads && this.membership === undefined;
  }

  /** Whether this ledger is read-only, because another node writes. */
  get reads(): boolean {
    return this.#fence === undefined;
  }

  /** Number of the last durable commit. A read that begins now sees that commit or a newer one. */
  get sequence(): number {
    return this.#durable;
  }

  /** `sequence`, unless the storage may be ahead of it. */
  idleSequence(): number | undefined {
    return this.#noted === this.#durable && this.#failure === undefined ? this.#durable : undefined;
  }

  /** Defined while a commit waits for this node's own disk, or for the Raft log. It changes whenever that makes progress. */
  diskWait(): number | undefined {
    const { begun, ended } = this.#diskCalls;
    return begun > ended && this.engine.folders !== undefined ? ended : undefined;
  }

  /** Awaits `call`, and counts it as a wait for the disk in `diskWait`. */
  onDisk(call: Promise<void>): Promise<void> {
    const ended = () => {
      this.#diskCalls.ended += 1;
    };
    this.#diskCalls.begun += 1;
    call.then(ended, ended);
    return call;
  }

  get failure(): Error | undefined {
    return this.#failure;
  }

  /** A draft on top of what is durable, or of `base`. Only for work that runs in `exclusive`. */
  draft(base: Content<BackingOf<Index>> = this.#content): Draft<BackingOf<Index>> {
    return new Draft(base, this.sha256, this.#index);
  }

  /** Allocates the sequence number for writes that are about to be committed. */
  nextSequence(): number {
    this.#noted += 1;
    return this.#noted;
  }

  /** Runs `work` when all earlier work has ended. All writers of the ledger pass here. */
  exclusive<T>(work: () => Promise<T>): Promise<T> {
    return this.#mutex.run(async () => {
      if (this.#failure !== undefined) throw this.#failure;
      try {
        return await work();
      } catch (error) {
        if (error instanceof NoFreeSpace) this.wasRefused = true;
        throw error;
      } finally {
        // Nothing is in progress now, so sequence numbers of work that was never committed no longer count as pending.
        if (this.#failure === undefined) this.#durable = this.#noted;
      }
    });
  }

  /** `exclusive`, for work that applies `records` WAL entries of another ledger. */
  applying<T>(records: number, work: () => Promise<T>): Promise<T> {
    if (records < BACKLOG_RECORDS_MIN || this.beforeBatch === undefined) return this.exclusive(work);
    return this.beforeBatch().then(() => this.exclusive(work));
  }

  /** Resolves when the work that is in progress now has succeeded or failed. */
  settled(): Promise<void> {
    return this.#mutex.run(async () => undefined);
  }

  /** Makes `draft` durable and notifies the listeners. The writes must not be noted yet unless `noted` says so. */
  async write(
    draft: Draft<BackingOf<Index>>,
    noted: 'noted' | 'new' = 'new',
    persist: Persist = this.membership?.commit ?? this.locally,
  ): Promise<void> {
    if (noted === 'new') this.recent.noteAll(this.nextSequence(), [...draft.entries.keys()]);
    if (draft.isLarge) await runPaced(draft.digest(), paceOf(this.env));
    const { content, writes } = draft.finish();
    const begun = this.env.clock.monotonic();
    await persist(writes, content, draft.need ?? this.#priorityOf(draft));
    this.env.metrics.sample('vault.wal.persistWALs', this.env.clock.monotonic() - begun);
    if (this.catchUp !== undefined) this.own.note(draft.own);
    this.#index.committed(draft.entries.size);
    this.#advanceTo(draft, content);
    this.onWritten?.();
    if (draft.own.has(WRITE_TEST_KEY)) this.wasRefused = false;
  }

  /** Replaces the tries with another form of the same index. Only for work that runs in `exclusive`. */
  replaceTries(tries: Tries<BackingOf<Index>>): void {
    this.#content = { ...this.#content, ...tries };
  }

  /** `write` for a draft whose rows another node has stored. */
  publish(draft: Draft<BackingOf<Index>>): void {
    this.recent.noteAll(this.nextSequence(), [...draft.entries.keys()]);
    this.#advanceTo(draft, draft.content());
  }

  /** Records that another node has truncated the WAL before `oldest`. */
  trimmed(oldest: number): void {
    this.#content = { ...this.#content, oldest };
  }

  #advanceTo(draft: Draft, content: Content<BackingOf<Index>>): void {
    this.#content = content;
    this.#durable = this.#noted;
    const keys = [...draft.entries.keys()];
    this.integrity.written(keys);
    this.indexed.written(keys);
    for (const record of draft.records) this.tail.push(record);
    for (const listener of this.#indexListeners) this.#call(() => listener(draft.indexChanges));
    this.#notify(keys, draft.records);
  }

  /**
   * Makes this ledger the writer, on top of `content`. Other nodes' writes below own/ are in no WAL entry, so all earlier reads
   * count as changed.
   */
  begin(fence: FencingToken, { content, index }: Generation<Index> = this): void {
    this.indexed.clear();
    this.#index = index;
    this.#fence = fence;
    this.#content = content;
    this.#durable = this.nextSequence();
    this.recent.forgetUpTo(this.#durable - 1);
  }

  /** Writes below `own/` (above all the role) and a promotion must succeed on a nearly full disk. */
  #priorityOf(draft: Draft): SpacePriority {
    const bulk =
      draft.records.length > 0 ||
      this.#content.repairing ||
      (draft.own.size === 1 && draft.own.has(WRITE_TEST_KEY));
    if (!bulk || draft.epochs.length !== this.#content.epochs.length) return 'urgent';
    return draft.isDeletion ? 'deletion' : 'ordinary';
  }

  /** Commits rows that belong to no draft, and that no other member gets. A failure ends all writing. */
  async commit(writes: readonly Write[], need: SpacePriority = 'ordinary'): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    const { fence } = this.membership ?? this;
    try {
      await this.onDisk(this.engine.commit(writes, fence, need));
    } catch (error) {
      if (error instanceof NoFreeSpace) throw error;
      throw this.fail(error);
    }
  }

  /** Replaces the content with another generation's, after a commit that made that one current. */
  replace({ content, index }: Generation<Index>): void {
    this.#index = index;
    const hasSameFiles = content === this.#content;
    this.#content = content;
    this.#durable = this.nextSequence();
    this.recent.forgetUpTo(this.#durable - 1);
    this.tail.clear();
    this.own.clear();
    this.indexed.clear();
    if (!hasSameFiles) this.integrity.compared([], false);
    for (const listener of this.#replaceListeners) this.#call(() => listener(content.head));
    this.#notify([], []);
    this.onWritten?.();
  }

  /** Stops all writing with `error`, and rejects all waiters. */
  fail(error: unknown): Error {
    if (this.#failure === undefined) {
      const known = error instanceof FencedError || error instanceof Fault;
      this.#failure = known ? error : new Fault('the storage engine failed', error);
      for (const waiter of this.#waiters) waiter.reject(this.#failure);
      this.#waiters.clear();
    }
    return this.#failure;
  }

  onChange(listener: ChangeListener): () => void {
    this.#changeListeners.add(listener);
    return () => this.#changeListeners.delete(listener);
  }

  onIndexChange(listener: IndexListener): () => void {
    this.#indexListeners.add(listener);
    return () => this.#indexListeners.delete(listener);
  }

  onReplace(listener: (head: Head) => void): () => void {
    this.#replaceListeners.add(listener);
    return () => this.#replaceListeners.delete(listener);
  }

  /** Resolves when the head index is above `index`. Checked and registered in one step: no wake-up is missed. */
  advanced(index: number, signal?: Signal): Promise<void> {
    return new Promise((resolve, reject) => {
      if (signal?.aborted) return reject(signal.reason);
      if (this.#failure !== undefined) return reject(this.#failure);
      if (this.#content.head.index > index) return resolve();
      const abort = () => end(() => reject(signal?.reason));
      const end = (settle: () => void) => {
        this.#waiters.delete(waiter);
        signal?.removeEventListener('abort', abort);
        settle();
      };
      const waiter: Waiter = {
        index,
        resolve: () => end(resolve),
        reject: (error) => end(() => reject(error)),
      };
      this.#waiters.add(waiter);
      signal?.addEventListener('abort', abort, { once: true });
    });
  }

  #notify(keys: readonly Key[], records: readonly EncodedRecord[]): void {
    const head = this.#content.head;
    if (keys.length > 0)
      for (const listener of this.#changeListeners) this.#call(() => listener(keys, head, records));
    for (const waiter of this.#waiters) if (head.index > waiter.index) waiter.resolve();
  }

  /** A listener's bug must not undo a commit that is durable. */
  #call(listener: () => void): void {
    try {
      listener();
    } catch (error) {
      this.env.log.write('error', 'internal error: a listener to changes of the ledger failed', {
        error: String(error),
      });
    }
  }
}
