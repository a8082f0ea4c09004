/**
 * Types that carry a snapshot between the ledger and a file. The state stream is the snapshot's content: a sequence of named
 * messages with storage entries and WAL entries. The head is a WAL position with its Merkle roots. Core writes and reads the
 * state stream; the server packs and unpacks the file (`server/src/snapshot`).
 */

import type { Bytes } from '../../base/bytes.ts';
import type { Entry } from '../engine/engine.ts';
import type { Features } from '../ledger/features.ts';
import type { EncodedRecord, Head } from '../ledger/ledger.ts';

/** The metadata of a snapshot file. */
export type ArchiveSummary = {
  /** The snapshot holds the state after the WAL entry with this index, in the epoch with this counter. */
  readonly index: number;
  readonly term: number;
  /** What unlocks the state of a Holdfast snapshot, as JSON (`backup/lock.ts`). */
  readonly lock?: object;
};

/** A snapshot that is being written. */
export type Archive = {
  /** Set for an export to Vault or OpenBao, as opposed to a Holdfast snapshot. */
  readonly isForeign?: true;
  /** Can be read once. Throws if the data is damaged or replaced meanwhile, which fails the snapshot. */
  readonly state: AsyncIterable<Bytes>;
  /** Available after `state` has ended. */
  summary(): ArchiveSummary;
  /** Encrypts the file's checksums, so that clusters with the same keys can authenticate it. */
  seal(sums: Bytes): Bytes;
};

/** The data of Vault or OpenBao: a Raft snapshot, or a packed `file` storage, which has no sealed checksums. */
export type ForeignArchive = {
  readonly kind: 'raft' | 'files';
  /** Size of the state stream. */
  readonly bytes: number;
  readonly index: number;
  readonly term: number;
  /** Unix time in ms, with a precision of one second, by the writer's clock. No checksum covers it. */
  readonly takenAt: number;
  /** The cluster addresses of the Raft voters, `host:port`. */
  readonly voters?: readonly string[];
};

/** A snapshot file that is being read. */
export interface ArchiveFile {
  /**
   * Detects a Vault or OpenBao file from its first bytes, which `read` verifies later. Undefined or absent for a Holdfast
   * snapshot.
   */
  foreign?(): Promise<ForeignArchive | undefined>;
  /** The `lock` of its summary, which `read` verifies later. Undefined or absent if the state is not encrypted as a whole. */
  lock?(): Promise<unknown>;
  /** Releases a file that will not be read. */
  close?(): void;
  /**
   * Streams the state to `take`, then verifies the rest of the file. Throws Refusal 400 with the cause if the file is truncated,
   * modified or not a snapshot; the result of `take` must then be discarded.
   */
  read<T>(take: (state: AsyncIterable<Bytes>) => Promise<T>): Promise<ArchiveRead<T>>;
}

/** What `take` returned, and the file's checksums in plain and encrypted form. */
export type ArchiveRead<T> = { readonly taken: T; readonly sums: Bytes; readonly sealedSums: Bytes };

/** Consumes a state stream in file order. Throws Divergence for inconsistent content. */
export type StateSink = {
  /** The name of the first message. */
  readonly begin: string;
  entries(entries: readonly Entry[]): Promise<void>;
  records(records: readonly EncodedRecord[]): Promise<void>;
  end(head: Head): Promise<void>;
  /** How many entries were filtered out of the stream before it was read. */
  sifted?(): number;
};

/** Seal data in the snapshot of a cluster with an auto seal. It lets another server open the snapshot with the same key service. */
export type ArchiveSeal = {
  /** The stored entry (docs/formats/wrapped-root-key.md). */
  readonly wrappedRootKey: Bytes;
  /** The recovery keys cannot open the data. */
  readonly strict: boolean;
};

/** The first message of the state. `wrappedRootKey` is base64. */
export type ArchiveBegin = {
  readonly format: typeof ARCHIVE_FORMAT | typeof STRICT_ARCHIVE_FORMAT | typeof FEATURES_ARCHIVE_FORMAT;
  /** Present only with FEATURES_ARCHIVE_FORMAT. */
  readonly features?: Features;
  readonly software: string;
  readonly wrappedRootKey?: string;
};

/** The last message of the state: the head and the counts that a reader must arrive at. */
export type ArchiveEnd = { readonly head: Head; readonly entries: number; readonly records: number };

export const ARCHIVE_FORMAT = 1;
/**
 * The format of a snapshot under a strict auto seal. Only a key service opens the data. A release without auto-unseal must refuse
 * the file before it replaces its own data.
 */
export const STRICT_ARCHIVE_FORMAT = 2;
/** The data uses storage features, which are named additions to the format. Only a version that supports them all may restore it. */
export const FEATURES_ARCHIVE_FORMAT = 3;
export const BEGIN_NAME = 'holdfast/begin';
/** First message of an incremental backup, which contains only WAL entries. */
export const INCREMENTAL_NAME = 'holdfast/increment';
/** Names a rotated root key. Versions without rotation count it as an entry, and so refuse the file. */
export const ROOT_KEY_NAME = 'holdfast/root-key';
export const END_NAME = 'holdfast/end';
/** Name prefixes. Snapshot inspection tools group their output by the first two segments of a name. */
export const OWN_PREFIX = 'own/';
export const LOG_PREFIX = 'log/record/';
