/**
 * A snapshot between the ledger and a file. Core writes and reads its state; the edge packs that into a file and opens
 * it again (`server/src/snapshot`).
 */

import type { Bytes } from '../../base/bytes.ts';
import type { Entry } from '../engine/engine.ts';
import type { Features } from '../ledger/features.ts';
import type { EncodedRecord, Head } from '../ledger/ledger.ts';

/** What a file says of the snapshot in it. */
export type ArchiveSummary = {
  /** The state is that behind the record with this index, in the epoch with this counter. */
  readonly index: number;
  readonly term: number;
  /** The node that took it, as `sys/storage/raft/configuration` names it. */
  readonly nodeId: string;
  readonly nodeAddress: string;
};

/** A snapshot on its way out. */
export type Archive = {
  /** It is for Vault or OpenBao, and not a snapshot of Holdfast. */
  readonly isForeign?: true;
  /** To be read once. Throws when the data is damaged or replaced meanwhile: then there is no snapshot. */
  readonly state: AsyncIterable<Bytes>;
  /** Known when `state` has ended. */
  summary(): ArchiveSummary;
  /** Seals the checksums of the file, so that clusters with its keys know it again. */
  seal(sums: Bytes): Bytes;
};

/** The data of Vault or OpenBao: a Raft snapshot, or a packed `file` storage, which has no sealed checksums. */
export type ForeignArchive = {
  readonly kind: 'raft' | 'files';
  /** Of the state. */
  readonly bytes: number;
  readonly index: number;
  readonly term: number;
  /** By the clock of its writer, ms since 1970, to the second. No checksum covers it. */
  readonly takenAt: number;
  /** The cluster addresses of the Raft voters, `host:port`. */
  readonly voters?: readonly string[];
};

/** A file on its way in. */
export interface ArchiveFile {
  /** Looks at the start of the file, which `read` checks later. Undefined or absent for a snapshot of Holdfast. */
  foreign?(): Promise<ForeignArchive | undefined>;
  /**
   * Gives the state to `take` as it arrives, then checks the file to its end. Refusal 400, naming the cause, for a file
   * that is cut off, changed or something else: what `take` made of it is then worth nothing.
   */
  read<T>(take: (state: AsyncIterable<Bytes>) => Promise<T>): Promise<ArchiveRead<T>>;
}

export type ArchiveRead<T> = { readonly taken: T; readonly sums: Bytes; readonly sealedSums: Bytes };

/** Takes a state in the order of its file. Throws Divergence for what does not fit. */
export type StateSink = {
  /** The name of the first message. */
  readonly begin: string;
  entries(entries: readonly Entry[]): Promise<void>;
  records(records: readonly EncodedRecord[]): Promise<void>;
  end(head: Head): Promise<void>;
  /** How many entries were taken out of the state before it was read. */
  sifted?(): number;
};

/** What the file of a cluster with an auto seal carries, so that another server opens it with the same key service. */
export type ArchiveSeal = {
  /** The stored entry (docs/formats/wrapped-root-key.md). */
  readonly wrappedRootKey: Bytes;
  /** The recovery keys cannot open the data. */
  readonly strict: boolean;
};

/** The first message of the state. `wrappedRootKey` is base64. */
export type ArchiveBegin = {
  readonly format: typeof ARCHIVE_FORMAT | typeof STRICT_ARCHIVE_FORMAT | typeof FEATURES_ARCHIVE_FORMAT;
  /** Only in the format for it. */
  readonly features?: Features;
  readonly software: string;
  readonly wrappedRootKey?: string;
};

/** The last one: what must come out when everything before it was read. */
export type ArchiveEnd = { readonly head: Head; readonly entries: number; readonly records: number };

export const ARCHIVE_FORMAT = 1;
/** Only a key service opens the data. A release without auto-unseal must refuse the file before it replaces its own data. */
export const STRICT_ARCHIVE_FORMAT = 2;
/** The data uses features, and only a version that has them all may restore it. */
export const FEATURES_ARCHIVE_FORMAT = 3;
export const BEGIN_NAME = 'holdfast/begin';
/** Begins an increment, which holds records alone. */
export const INCREMENT_NAME = 'holdfast/increment';
/** Names a rotated root key. Versions without rotation count it as an entry, and so refuse the file. */
export const ROOT_KEY_NAME = 'holdfast/root-key';
export const END_NAME = 'holdfast/end';
/** Two segments, by which tools for snapshots group what they list. */
export const OWN_PREFIX = 'own/';
export const LOG_PREFIX = 'log/record/';
