/**
 * The WAL and the state that follows from it. Everything here is ciphertext. In the code a WAL entry is a "record".
 *
 * Invariants
 *   R1  `commit` resolves only after the record and all before it are durable.
 *   R2  one transaction, one record: its data and its log record are one engine commit.
 *   R4  records chain: a record holds the hash of the one before it, which is checked before it is stored anywhere.
 *   R5  `head().root` equals the root recomputed from the data. Records in the inbox count for neither until they are applied.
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
 * Who may hold an entry, by the first segment of its key:
 *   shared/  every follower          local/  DR followers only (tokens, leases, local mounts)
 *   own/     never leaves this cluster and is in no record (role, link secrets, stranded sets)
 */
export type KeyClass = 'shared' | 'local' | 'own';

/** The period of one primary. A promotion opens a higher one. */
export type Epoch = {
  readonly counter: number;
  /** 128 random bits in hex: two clusters that both promote get different ids (R7). */
  readonly id: string;
  readonly clusterId: string;
  /** Index of the first record of this epoch, and hash of the record before it (hex). */
  readonly fromIndex: number;
  readonly fromHash: string;
  /** Milliseconds since 1970 on the promoting cluster. */
  readonly time: number;
};

/** A place in the log: equal positions mean equal histories. */
export type Position = {
  readonly epoch: { readonly counter: number; readonly id: string };
  readonly index: number;
  /** SHA-256 of the encoded record at `index`, hex; of nothing (64 zeros) at index 0. */
  readonly hash: string;
};

export type Head = Position & {
  /** Merkle root over both classes, then of each: SHA-256, hex. */
  readonly root: string;
  readonly sharedRoot: string;
  readonly localRoot: string;
  /** Commit time of the head record, ms since 1970. */
  readonly time: number;
};

export type Op = {
  readonly key: Key;
  /** undefined deletes. */
  readonly value: Bytes | undefined;
  /** SHA-256 of the value it replaces, undefined when there was none. */
  readonly was: Bytes | undefined;
};

export type LogRecord = {
  readonly epoch: { readonly counter: number; readonly id: string };
  readonly index: number;
  readonly time: number;
  readonly previousHash: string;
  readonly ops: readonly Op[];
};

/** A record as it was written and as it is shipped: the same bytes, so that shipping encodes nothing again. */
export type EncodedRecord = { readonly index: number; readonly hash: string; readonly bytes: Bytes };

/** `records` are the WAL entries that changed the replicated `keys`. A repair has none. */
export type ChangeListener = (keys: readonly Key[], head: Head, records: readonly EncodedRecord[]) => void;

/** Something a transaction read was changed before it could commit: run it again. */
export class Conflict extends Error {
  override readonly name = 'Conflict';
}

/** What a follower found when a record did not fit: it must compare tries before it streams again (R4). */
export class Divergence extends Error {
  override readonly name = 'Divergence';
}

/** A stored value differs from its hash in the Merkle index (R6). */
export class DamagedEntry extends DamagedData {
  constructor(keyHash: string) {
    super(`stored entry ${keyHash} is damaged: it differs from the Merkle tree`);
  }
}

/** Reads made through it are validated at commit. Writes are seen by its own later reads. */
export interface LedgerTransaction {
  get(key: Key): Promise<Bytes | undefined>;
  /** Counts as a read of `key` whose value came from a cache that `onChange` keeps exact. */
  observe(key: Key): void;
  /** Whether nothing has written `key` since this transaction first read it, nor is about to. */
  unchanged(key: Key): boolean;
  /** `observe` for many keys. Validating them costs a step for each write since, and none for each of them. */
  observeAll(reads: ReadSet): void;
  /** Whether nothing has written any of `reads` since this transaction began, nor is about to. */
  allUnchanged(reads: ReadSet): boolean;
  range(range: Range): Promise<readonly Entry[]>;
  put(key: Key, value: Bytes): void;
  delete(key: Key): void;
}

/** The keys, and the prefixes of the listings, that a cached value was computed from. */
export interface ReadSet {
  /** A shared storage may have shown one of its listings a commit that this standby node has yet to follow. */
  readonly mayBeAhead: boolean;
  includes(key: Key): boolean;
  all(): { readonly keys: ReadonlySet<Key>; readonly folders: ReadonlySet<Key> };
}

export type CommitResult = {
  /** Position of the record, or of the head when nothing replicated was written. */
  readonly position: Position;
  /** Whether a record was appended. */
  readonly appended: boolean;
};

/** One row of a comparison of tries. `path` is a prefix of hex digits of the key hash. */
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

/** Fills an empty ledger far more cheaply than patches. Calls take turns; after a failure the filling goes on from `last`. */
export interface Filling {
  /** The last key that is stored, '' before the first, and how many entries are. */
  last(): Promise<{ readonly key: Key; readonly entries: number }>;
  /** Takes the next entries in key order; throws Divergence for others. They are stored when the next call resolves. */
  add(entries: readonly Entry[]): Promise<void>;
  /** Makes the Merkle index of all entries. `progress` hears how many it has, and may throw to interrupt. */
  finish(progress: (entries: number) => void): Promise<void>;
  /** Whether `finish` has begun: no entry is taken any more. */
  readonly isFull: boolean;
}

export type SettledPage = {
  readonly entries: readonly Entry[];
  /** No entry is older than the call, or newer than this record. */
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
  /** Index of the last record that waits; undefined when none does. */
  readonly lastIndex: number | undefined;
  /** Why the last attempt to apply them failed; undefined when it did not. */
  readonly failure: string | undefined;
  /**
   * Resolves when `records` are durable. They are applied in the background, whatever the role or the seal does meanwhile.
   * `head` is the primary's, when the records end there. Throws Divergence unless they continue the chain.
   */
  receive(records: readonly EncodedRecord[], head: Head | undefined): Promise<void>;
  /** Resolves when every record that was received before the call is applied. */
  drain(): Promise<void>;
  /** Throws, once, the Divergence that applying has found: the caller must compare the data with the primary's. */
  throwDivergence(): void;
}

/** The data, the WAL and the Merkle index. Nothing here changes them. */
export interface Reading {
  /** The last record that is applied. */
  head(): Head;
  /** Oldest first; the last one is current. Kept in `shared/core/epochs`. */
  epochs(): readonly Epoch[];
  /** The features in use. */
  features(): Features;
  /** Whether a repair has begun and not ended, so that the head may not describe the data. */
  repairing(): boolean;
  readonly integrity: Integrity;

  begin(): LedgerTransaction;
  /**
   * Throws Conflict when something that `transaction` read has changed since: for transactions that write
   * nothing, and before what failed in one is believed. While another node writes, this follows its WAL first, unless the
   * caller `isCaughtUp`. Then only a listing of a shared storage needs that: single entries were checked against the Merkle index.
   */
  validate(transaction: LedgerTransaction, isCaughtUp?: boolean): Promise<void>;

  /** WAL entries from `index` on, up to `bytesMax` (at least one), and up to a damaged one. Empty when `index` is not kept, or damaged. */
  read(index: number, bytesMax: number): Promise<readonly EncodedRecord[]>;
  /** Index of the oldest record that is still kept; head index + 1 when none is. */
  oldest(): number;
  /** `oldest`, or the index behind the last damaged record that `read` has met: a follower can stream only from here on. */
  unbrokenFrom(): number;
  /** Snapshots under way, each with the first record that it still needs. Retention treats them as followers. */
  readonly logReaders: Set<{ readonly needs: number }>;
  /** Resolves when the head index is above `index`, or rejects when the signal is aborted. */
  advanced(index: number, signal?: Signal): Promise<void>;
  /** Called after each durable commit or apply with the keys that changed. Returns the way to stop it. */
  onChange(listener: ChangeListener): () => void;
  /** Called when another generation took the place of all content: forget everything that was read. */
  onReplace(listener: (head: Head) => void): () => void;

  /** One page of replicated entries behind the key `after`, in key order, as they are stored. Empty at the end. */
  scan(after: Key, bytesMax: number): Promise<readonly Entry[]>;
  /** A larger page, with a bound on its place in the log. It holds up no commit. */
  settledScan(after: Key, bytesMax: number): Promise<SettledPage>;
  /** The node at `path` of a class's trie; undefined when nothing is there. */
  node(keyClass: 'shared' | 'local', path: string): TrieNode | undefined;
  /** The index of a class at `head()`. */
  trie(keyClass: 'shared' | 'local'): Trie;
  /** Entries by hex hash of their key. A damaged one throws DamagedEntry, or is left out and told to `onDamaged`. */
  fetch(
    keyClass: 'shared' | 'local',
    keyHashes: readonly string[],
    onDamaged?: (key: Key | undefined) => void,
  ): Promise<readonly Entry[]>;
}

/** This cluster's own writes, and the retention of its WAL. */
export interface Committing {
  /**
   * Validates what `transaction` read, then appends. Throws Conflict (nothing written), Refusal 413 when the
   * record is over a limit, FencedError or Fault as the engine does.
   */
  commit(transaction: LedgerTransaction, passesFreeze?: boolean): Promise<CommitResult>;
  /** Reports how many entries with matching keys each commit has created. Returns a function that unsubscribes. */
  onCreate(matches: (key: Key) => boolean, listener: (count: number) => void): () => void;
  /** From now on, `clock` gives the time of each new WAL entry. */
  useClock(clock: Clock): void;
  /** The number of the last commit, own entries included. Undefined while one may be under way, and after one has failed. */
  idleSequence(): number | undefined;
  /** Whether this node's own disk, if it has one, has room for `bytes` more, or else for a client's write. */
  hasFreeSpace(bytes?: number): Promise<boolean>;
  /** As `StateMachine.wasRefused`. */
  wasRefused(): boolean;
  /** As `StateMachine.diskWait`. */
  diskWait(): number | undefined;
  writerAccess(): WriterAccess;
  /** Opens a new epoch from the head with `extra` writes in the same record, as a promotion does. */
  openEpoch(epoch: Epoch, transaction: LedgerTransaction): Promise<CommitResult>;
  /**
   * Stops all commits with `reason` (a Refusal) until `resume`; waits for those under way. Transactions that
   * write own entries only still commit: they do not move the head, and a fence must be made durable.
   */
  freeze(reason: Error): Promise<void>;
  resume(): void;
  frozen(): boolean;
  /** Drops WAL entries up to `index` (exclusive) to keep retention. */
  truncateBefore(index: number): Promise<void>;
  /** As `StorageEngine.compact`. Commits go on meanwhile. */
  compact(): Promise<boolean>;
}

/** Takes the data of another ledger: by its WAL, or by a Merkle sync. */
export interface Following {
  /** Only on the embedded store of a single node. */
  readonly inbox?: Inbox | undefined;
  /**
   * Drains the inbox, then appends records that extend the head and fit their `was`; throws Divergence otherwise. With `own`
   * rows, even none, everything is one commit, and must be small.
   */
  apply(records: readonly EncodedRecord[], own?: readonly Entry[]): Promise<void>;

  /**
   * Begins a repair: from now on `patch` may write entries that are newer than the head, and the
   * ledger says `repairing` in its persisted state until `settle`. Survives a crash.
   */
  beginRepair(): Promise<void>;
  /** Writes fetched entries (value undefined deletes) without records. Only while repairing. */
  patch(writes: readonly Write[]): Promise<void>;
  /** The filling of a staged ledger that is being repaired and holds nothing yet, the same until it is finished. */
  filling(): Filling | undefined;
  /** Applies records of the source without checking `was` or the chain to the local head. Only while repairing. */
  patchFromWal(records: readonly EncodedRecord[]): Promise<void>;
  /**
   * Ends the repair at the source's `head`: throws Divergence unless the local roots equal its roots. The log
   * begins anew behind that head.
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

/** Entries that must change in one commit, together with the own rows that `adopt` passes to `commit`. */
export type KeyEntries = {
  readonly keys: readonly Key[];
  adopt(writes: readonly Write[], commit: (own: readonly Entry[]) => Promise<void>): Promise<void>;
};

/** Reads as the data with the differences so far. A patch throws Fault when the disk has no room to apply them all. */
export interface StagedRepair
  extends Pick<Reading, 'node' | 'fetch'>,
    Pick<Following, 'patch' | 'patchFromWal'> {
  /** The size of the differences so far. */
  readonly bytes: number;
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
  heal(candidates: readonly Entry[]): Promise<number>;
  /** After `verify`: repairs what the storage itself can. Entries that the index lacks go to `keep`, and are deleted. */
  salvage(keep: (strays: readonly Entry[]) => Promise<void>): Promise<number>;
  /** Writes the stored form of the Merkle index anew. No hash changes. Pages wait until the data is intact. */
  repairIndex(progress: Progress): Promise<void>;
  /** Rebuilds the Merkle index from the data as it is, and so adopts any damage. Damaged values that are useless are deleted. */
  reindex(progress: Progress, isUseless?: (entry: Entry) => boolean): Promise<void>;
}

/** Replaces all data at once. */
export interface Staging {
  /** A second, empty ledger beside this one in the same engine, for a staged enable (R14). */
  stage(): Promise<Ledger>;
  /** Only of the embedded store. An import gives a staged ledger too. */
  fileCopies(): FileCopies | undefined;
  /** Makes the staged ledger the current one in one commit and deletes the old generation afterwards. */
  adopt(staged: Ledger): Promise<void>;
  /** Drops a staged ledger. */
  discard(staged: Ledger): Promise<void>;
}

/** A consumer takes only the parts that it needs. */
export interface Ledger extends Reading, Committing, Following, Repairing, Staging {
  /** Ends all commits and the work in the background, and waits for what is under way. The engine stays open. */
  close(options?: { readonly checkpoint?: boolean }): Promise<void>;
}
