/**
 * The ledger: the WAL and the state that results from it. Everything here is ciphertext. Identifiers call a WAL entry a "record".
 * A generation is one complete copy of the data; a staged one is filled beside the current one in order to replace it.
 *
 * Invariants
 *   R1  `commit` resolves only after the WAL entry and all before it are durable.
 *   R2  One transaction is one WAL entry, which is in the same engine commit as its data.
 *   R4  WAL entries form a chain: each holds the hash of the previous one, which is checked before it is stored anywhere.
 *   R5  `head().root` equals the Merkle root recomputed from the data. WAL entries in the inbox count for neither until applied.
 */

import type { Bytes } from '../../base/bytes.ts';
import type { Clock, Signal } from '../../base/env.ts';
import { DamagedData, type Entry, type Key, type Range, type Write } from '../engine/engine.ts';
import type { FileCopies } from './copy/by-files.ts';
import type { Features } from './features.ts';
import type { Integrity } from './integrity/integrity.ts';
import type { MemberView } from './member/view.ts';
import type { Trie } from './merkle/trie.ts';
import type { WriterAccess } from './writer-access.ts';

/**
 * Where an entry is replicated, by the first segment of its key:
 *   shared/  every secondary
 *   local/   DR secondaries only (tokens, leases, local mounts)
 *   own/     never leaves this cluster and is in no WAL entry (role, link secrets, stranded sets)
 */
export type KeyClass = 'shared' | 'local' | 'own';

/** The period of one primary. A promotion opens a higher one. */
export type Epoch = {
  readonly counter: number;
  /** 128 random bits in hex: two clusters that both promote get different ids (R7). */
  readonly id: string;
  readonly clusterId: string;
  /** Index of the first WAL entry of this epoch, and hash of the WAL entry before it (hex). */
  readonly fromIndex: number;
  readonly fromHash: string;
  /** Milliseconds since 1970 on the promoting cluster. */
  readonly time: number;
  /**
   * Set if another cluster may go on writing in the epoch before, and says why this one began: its cluster took over, is a copy that
   * replaces its original or only rehearses, or left the replication set. Backups tell the two clusters apart by it. No frame carries it.
   */
  readonly branch?: 'failover' | 'copy' | 'departure' | 'rehearsal';
};

/** A position in the WAL. Equal positions mean equal histories. */
export type Position = {
  readonly epoch: { readonly counter: number; readonly id: string };
  readonly index: number;
  /** SHA-256 of the encoded WAL entry at `index`, in hex. 64 zeros at index 0. */
  readonly hash: string;
};

/** The position of the last applied WAL entry, with the Merkle roots of the data at that point. */
export type Head = Position & {
  /** Merkle root over both classes, then of each: SHA-256, hex. */
  readonly root: string;
  readonly sharedRoot: string;
  readonly localRoot: string;
  /** Commit time of the last WAL entry, ms since 1970. */
  readonly time: number;
};

/** One write within a WAL entry. */
export type Op = {
  readonly key: Key;
  /** undefined deletes. */
  readonly value: Bytes | undefined;
  /** SHA-256 of the value it replaces, undefined when there was none. */
  readonly was: Bytes | undefined;
};

/** A decoded WAL entry: one committed transaction. */
export type LogRecord = {
  readonly epoch: { readonly counter: number; readonly id: string };
  readonly index: number;
  readonly time: number;
  readonly previousHash: string;
  readonly ops: readonly Op[];
};

/** An encoded WAL entry. The same bytes are stored and replicated, so replication never encodes it again. */
export type EncodedRecord = { readonly index: number; readonly hash: string; readonly bytes: Bytes };

/** The size of the retained WAL, as the sum of its encoded entries. */
export type LogSize = {
  readonly bytes: number;
  /** The lowest index from which the entries fit the limit that was asked for; the head index + 1 if not even the last does. */
  readonly fitsFrom: number;
};

/** `records` are the WAL entries that changed the replicated `keys`. A repair has none. */
export type ChangeListener = (keys: readonly Key[], head: Head, records: readonly EncodedRecord[]) => void;

/** Something a transaction read was changed before it could commit: run it again. */
export class Conflict extends Error {
  override readonly name = 'Conflict';
}

/**
 * A replicated WAL entry does not fit the local history or data. The secondary must run a Merkle sync before it streams again
 * (R4).
 */
export class Divergence extends Error {
  override readonly name = 'Divergence';
}

/** A stored value differs from its hash in the Merkle index (R6). */
export class DamagedEntry extends DamagedData {
  constructor(keyHash: string) {
    super(`stored entry ${keyHash} is damaged: it differs from the Merkle tree`);
  }
}

/** A transaction on the ledger. Its reads are validated at commit, and see its own earlier writes. */
export interface LedgerTransaction {
  get(key: Key): Promise<Bytes | undefined>;
  /** Counts as a read of `key` whose value came from a cache that `onChange` keeps exact. */
  observe(key: Key): void;
  /** Whether nothing has written `key` since this transaction first read it, nor is about to. */
  unchanged(key: Key): boolean;
  /** `observe` for many keys. The cost of validating them depends on the number of writes since, not on the number of keys. */
  observeAll(reads: ReadSet): void;
  /** Whether nothing has written any of `reads` since this transaction began, nor is about to. */
  allUnchanged(reads: ReadSet): boolean;
  range(range: Range): Promise<readonly Entry[]>;
  put(key: Key, value: Bytes): void;
  delete(key: Key): void;
}

/** The keys, and the prefixes of the listings, that a cached value was computed from. */
export interface ReadSet {
  /** One of its listings, read from a shared storage, may include a commit that this standby node has not applied yet. */
  readonly mayBeAhead: boolean;
  includes(key: Key): boolean;
  all(): { readonly keys: ReadonlySet<Key>; readonly folders: ReadonlySet<Key> };
}

export type CommitResult = {
  /** Position of the WAL entry, or of the head if nothing replicated was written. */
  readonly position: Position;
  /** Whether a WAL entry was appended. */
  readonly appended: boolean;
};

/** A node of the Merkle index, as a Merkle sync compares it. `path` is a prefix of hex digits of the key hash. */
export type TrieNode = {
  readonly class: 'shared' | 'local';
  readonly path: string;
  readonly hash: string;
  readonly count: number;
  /** Child hashes by digit for an inner node. */
  readonly children?: readonly { readonly path: string; readonly hash: string; readonly count: number }[];
  /** (key hash, value hash) pairs in hex for a leaf. */
  readonly leaf?: readonly { readonly key: string; readonly value: string }[];
};

/** Loads an empty ledger far more cheaply than patches do. Calls are serialized. After a failure the load resumes from `last`. */
export interface BulkLoad {
  /** Returns the last stored key ('' before the first), and the number of stored entries. */
  last(): Promise<{ readonly key: Key; readonly entries: number }>;
  /** Takes the next entries in key order; throws Divergence for others. They are stored when the next call resolves. */
  add(entries: readonly Entry[]): Promise<void>;
  /** Builds the Merkle index of all entries. `progress` gets the number of entries so far, and may throw to interrupt. */
  finish(progress: (entries: number) => void): Promise<void>;
  /** Whether `finish` has begun, after which no entry is accepted. */
  readonly isFull: boolean;
}

export type SettledPage = {
  readonly entries: readonly Entry[];
  /** No entry is older than the call, or newer than the WAL entry with this index. */
  readonly index: number;
};

export type Progress = (done: number, total: number) => void;

export type Verification = Pick<Head, 'root' | 'sharedRoot' | 'localRoot'> & {
  readonly corrupted: readonly string[];
};

/** Awaited after each step of a check, with the entries checked so far. It may throttle, or throw to end it. */
export type CheckStep = (checked: number, total: number) => Promise<void>;

/** WAL entries of a primary that are durable on this disk and wait to be applied. */
export interface Inbox {
  /** Index of the last waiting WAL entry; undefined if there is none. */
  readonly lastIndex: number | undefined;
  /** Why the last attempt to apply them failed; undefined when it did not. */
  readonly failure: string | undefined;
  /**
   * Resolves when `records` are durable. They are applied in the background, even if the role changes or the node is sealed.
   * `head` is the primary's head, if `records` end there. Throws Divergence unless they continue the chain.
   */
  receive(records: readonly EncodedRecord[], head: Head | undefined): Promise<void>;
  /** Resolves when every WAL entry that was received before the call is applied. */
  drain(): Promise<void>;
  /** Throws, once, the Divergence that applying has found: the caller must compare the data with the primary's. */
  throwDivergence(): void;
}

/** Read access to the data, the WAL and the Merkle index. */
export interface Reading {
  /** The position of the last applied WAL entry. */
  head(): Head;
  /** Oldest first; the last one is current. Kept in `shared/core/epochs`. */
  epochs(): readonly Epoch[];
  /** The storage features in use: additions to the format that an older version would misread. */
  features(): Features;
  /** Whether a repair has begun and not ended, so that the head may not describe the data. */
  repairing(): boolean;
  readonly integrity: Integrity;

  begin(): LedgerTransaction;
  /**
   * Throws Conflict if something that `transaction` read has changed since. Use it for transactions that write nothing, and
   * before trusting an error that a transaction threw. While another node writes, this first applies its WAL, unless the caller
   * `isCaughtUp`. In that case only a listing of a shared storage needs it: single entries were checked against the Merkle index.
   */
  validate(transaction: LedgerTransaction, isCaughtUp?: boolean): Promise<void>;

  /** WAL entries from `index` on, up to `bytesMax` (at least one), and up to a damaged one. Empty when `index` is not kept, or damaged. */
  read(index: number, bytesMax: number): Promise<readonly EncodedRecord[]>;
  /** Index of the oldest retained WAL entry; the head index + 1 if there is none. */
  oldest(): number;
  /** `oldest`, or the index after the last damaged WAL entry that `read` has found. A secondary can stream only from here on. */
  unbrokenFrom(): number;
  /** Counts the retained WAL against `bytesMax`. Undefined while a large WAL is first read, which each call continues. */
  logSize(bytesMax: number): Promise<LogSize | undefined>;
  /** Snapshots in progress, each with the first WAL entry that it still needs. Retention treats them like secondaries. */
  readonly logReaders: Set<{ readonly needs: number }>;
  /** Resolves when the head index is above `index`, or rejects when the signal is aborted. */
  advanced(index: number, signal?: Signal): Promise<void>;
  /** Calls `listener` with the changed keys after each durable commit or apply. Returns a function that unsubscribes. */
  onChange(listener: ChangeListener): () => void;
  /** Calls `listener` when another generation has replaced all content, which invalidates everything that was read. */
  onReplace(listener: (head: Head) => void): () => void;

  /** One page of replicated entries after the key `after`, in key order, as they are stored. Empty at the end. */
  scan(after: Key, bytesMax: number): Promise<readonly Entry[]>;
  /** Like `scan`, but returns a larger page, with an upper bound of its WAL position. It blocks no commit. */
  settledScan(after: Key, bytesMax: number): Promise<SettledPage>;
  /** The node at `path` of a class's trie; undefined when nothing is there. */
  node(keyClass: 'shared' | 'local', path: string): TrieNode | undefined;
  /** The index of a class at `head()`. */
  trie(keyClass: 'shared' | 'local'): Trie;
  /** Entries by hex hash of their key. A damaged one throws DamagedEntry, or is left out and reported to `onDamaged`. */
  fetch(
    keyClass: 'shared' | 'local',
    keyHashes: readonly string[],
    onDamaged?: (key: Key | undefined) => void,
  ): Promise<readonly Entry[]>;
}

/** This cluster's own writes, and the retention of its WAL. */
export interface Committing {
  /**
   * Validates what `transaction` read, then appends. Throws Conflict (nothing written), Refusal 413 when the WAL entry is over a
   * limit, FencedError or Fault as the engine does.
   */
  commit(transaction: LedgerTransaction, passesFreeze?: boolean): Promise<CommitResult>;
  /** Reports how many entries with matching keys each commit has created. Returns a function that unsubscribes. */
  onCreate(matches: (key: Key) => boolean, listener: (count: number) => void): () => void;
  /** From now on, `clock` gives the time of each new WAL entry. */
  useClock(clock: Clock): void;
  /**
   * The number of the last commit, including those that wrote only `own/`. Undefined while one may be in progress, and after one
   * has failed.
   */
  idleSequence(): number | undefined;
  /** Whether this node's own disk, if it has one, has free space for `bytes` more; by default for a client's write. */
  hasFreeSpace(bytes?: number): Promise<boolean>;
  /** Whether the storage has refused a write for lack of space since the last successful write test. */
  wasRefused(): boolean;
  /** Defined while a commit waits for this node's own disk or for the Raft log. The number changes whenever that makes progress. */
  diskWait(): number | undefined;
  /** Returns the interface through which request workers on other threads read and commit. */
  writerAccess(): WriterAccess;
  /** Opens a new epoch at the head, as a promotion does. The writes of `transaction` are in the same WAL entry. */
  openEpoch(epoch: Epoch, transaction: LedgerTransaction): Promise<CommitResult>;
  /**
   * Rejects all commits with `reason` (a Refusal) until `resume`, and waits for those in progress. Transactions that write only
   * below `own/` still commit: they do not move the head, and a fence must be made durable.
   */
  freeze(reason: Error): Promise<void>;
  resume(): void;
  frozen(): boolean;
  /** Drops WAL entries up to `index` (exclusive) to keep retention. */
  truncateBefore(index: number): Promise<void>;
  /** As `StorageEngine.compact`. Commits go on meanwhile. */
  compact(): Promise<boolean>;
}

/** Replicates the data of another ledger: from its WAL, or by a Merkle sync. */
export interface Following {
  /** Only on the embedded store of a single node. */
  readonly inbox?: Inbox | undefined;
  /**
   * Drains the inbox, then appends WAL entries that extend the head and whose `was` hashes match. Throws Divergence otherwise. If
   * `own` is given, even empty, everything is one commit and must be small.
   */
  apply(records: readonly EncodedRecord[], own?: readonly Entry[]): Promise<void>;

  /**
   * Begins a repair: from now on `patch` may write entries that are newer than the head, and the
   * ledger says `repairing` in its persisted state until `settle`. Survives a crash.
   */
  beginRepair(): Promise<void>;
  /** Writes fetched entries (an undefined value deletes) without WAL entries. Only while repairing. */
  patch(writes: readonly Write[]): Promise<void>;
  /**
   * The bulk load of a staged ledger that is being repaired and is still empty. Returns the same object until the load is
   * finished.
   */
  bulkLoad(): BulkLoad | undefined;
  /** Applies WAL entries of the source without checking `was` or the chain to the local head. Only while repairing. */
  patchFromWal(records: readonly EncodedRecord[]): Promise<void>;
  /**
   * Ends the repair at the source's `head`. Throws Divergence unless the local Merkle roots match it. The WAL restarts after that
   * head.
   */
  settle(head: Head): Promise<void>;

  /** Begins a repair that leaves the data as it is until all differences are stored. It continues with those of earlier attempts. */
  stageRepair(): Promise<StagedRepair>;
  /**
   * Ends a staged repair without its source, also after a crash: at the new head if it was committed, or else at the old one. The
   * ledger stays `repairing` only if its data was at no position before. Throws Divergence if a stored difference is damaged.
   */
  endRepair(): Promise<void>;
  /** Deletes the differences that no repair will continue with. */
  dropDifferences(): Promise<void>;
}

/**
 * The entries that hold the encryption keys. They must change in one commit, together with the `own/` rows that `adopt` passes to
 * `commit`.
 */
export type KeyEntries = {
  readonly keys: readonly Key[];
  adopt(writes: readonly Write[], commit: (own: readonly Entry[]) => Promise<void>): Promise<void>;
};

/** A repair whose differences are stored beside the data. Reads see the data with the differences so far. */
export interface StagedRepair
  extends Pick<Reading, 'node' | 'fetch'>,
    Pick<Following, 'patch' | 'patchFromWal'> {
  /** The number of the differences so far, and the size of their keys and values. */
  readonly size: { readonly entries: number; readonly bytes: number };
  /** Throws Divergence unless the differences lead to `head`. One commit then writes `first`, and `endRepair` writes the rest. */
  commit(head: Head, first: KeyEntries): Promise<void>;
}

/** Finds and repairs damage. */
export interface Repairing {
  /** Only on a member of a Raft cluster. */
  readonly member?: MemberView;
  /**
   * Recomputes the Merkle roots from the data, while writes go on; `corrupted` lists what differs from the Merkle index
   * or its stored rows, as class and trie path (`shared/3f`).
   */
  verify(): Promise<Verification>;
  /** Whether `verify` would find nothing. It needs little memory however large the data is. */
  isIntact(step: CheckStep): Promise<boolean>;
  /** Writes those of `candidates` that are damaged here and have the hash that the index holds. Returns how many. */
  repairEntries(candidates: readonly Entry[]): Promise<number>;
  /**
   * After `verify`: repairs what it can from the storage itself. Entries that the index lacks are passed to `keep`, and are
   * deleted.
   */
  salvage(keep: (strays: readonly Entry[]) => Promise<void>): Promise<number>;
  /**
   * Rewrites the stored form of the Merkle index, without changing any hash. Index pages are rewritten only once the data is
   * intact.
   */
  repairIndex(progress: Progress): Promise<void>;
  /**
   * Rebuilds the Merkle index from the data as it is, and so accepts any damaged values as correct. Damaged values that are
   * useless are deleted.
   */
  reindex(progress: Progress, isUseless?: (entry: Entry) => boolean): Promise<void>;
}

/** Replaces all data at once. */
export interface Staging {
  /**
   * Creates a second, empty ledger beside this one in the same engine. A new secondary fills it, and keeps its old data until the
   * copy is complete (R14).
   */
  stage(): Promise<Ledger>;
  /** File-level copies, which only the embedded store supports. An import also yields a staged ledger. */
  fileCopies(): FileCopies | undefined;
  /** Makes the staged ledger the current one in one commit and deletes the old generation afterwards. */
  adopt(staged: Ledger): Promise<void>;
  /** Drops a staged ledger. */
  discard(staged: Ledger): Promise<void>;
}

/** The whole ledger. A consumer depends only on the parts that it needs. */
export interface Ledger extends Reading, Committing, Following, Repairing, Staging {
  /** Stops all commits and background work, and waits for what is in progress. The engine stays open. */
  close(options?: { readonly checkpoint?: boolean }): Promise<void>;
}
