/**
 * The dependencies of backups and drills: on the rest of core, and on the edge. The edge is the part of the server that performs
 * the I/O, which core cannot (`server/src/backup`).
 */

import type { Bytes } from '../base/bytes.ts';
import type { Env, Signal } from '../base/env.ts';
import { Fault, Refusal } from '../base/refusal.ts';
import type { AuditBroker, AuditSink } from '../model/audit/broker.ts';
import type { Member } from '../model/ha/nodes.ts';
import type { Request } from '../model/logical/request.ts';
import type { ReplicationControl } from '../replication/control.ts';
import type { OwnSeal } from '../replication/skeleton/own-seal.ts';
import type { Archive, ArchiveFile } from '../storage/archive/archive.ts';
import type { BarrierControl } from '../storage/barrier/barrier.ts';
import type { StorageEngine } from '../storage/engine/engine.ts';
import type { Ledger } from '../storage/ledger/ledger.ts';
import type { Isolation } from './isolation.ts';
import type { Settings } from './settings.ts';

export type StoredFile = {
  readonly name: string;
  readonly bytes: number;
  /** Only for a file that was overwritten or deleted in a bucket which keeps versions. Oldest first; `bytes` is that of the first. */
  readonly versions?: readonly { readonly id: string; readonly bytes: number }[];
  /** Whether such a file was deleted. */
  readonly isHidden?: true;
};

export type Content = { readonly length: number; readonly bytes: AsyncIterable<Bytes> | Iterable<Bytes> };

/** The destination's credentials may not delete, or the file is locked. That is its owner's choice, and not an outage. */
export class DeleteDenied extends Fault {}

/** A directory or bucket that holds backup files. Its errors are safe to show. */
export interface Destination {
  /** How many requests may run at once. */
  readonly parallel: number;
  /** Why the earlier versions of files could not be listed, once that was tried. */
  readonly versionsError?: string | undefined;
  /** Lists the first files after the name `after`, in the order of their names. A truncated page has at least one. */
  list(
    prefix: string,
    after: string,
  ): Promise<{ readonly files: readonly StoredFile[]; readonly isTruncated: boolean }>;
  /** Writes a file atomically: it is complete and durable, or absent. */
  put(name: string, content: Content): Promise<void>;
  /** Reads a file, or the oldest intact one of its `versions`. Fails when the destination stops sending. */
  get(file: StoredFile): AsyncIterable<Bytes>;
  /** Deletes a file. Throws DeleteDenied if that is not permitted. */
  delete(name: string): Promise<void>;
}

/** An HTTP request to the isolated copy of a drill or restore test. */
export type CopyRequest = {
  readonly method: string;
  /** Path and query, from `/v1/` on. */
  readonly target: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Bytes;
};

export type CopyResponse = Pick<CopyRequest, 'headers' | 'body'> & { readonly status: number };

/** A temporary file. It has no name and its key is in memory only, so a crash leaves nothing behind. */
export interface ScratchFile {
  append(parts: readonly Bytes[]): Promise<void>;
  /** Reads exactly `length` bytes, synchronously. */
  read(offset: number, length: number): Bytes;
  discard(): Promise<void>;
}

export interface BackupEdge {
  readonly suggestedDirectory: string;
  /** With `withVersions`, a bucket also lists the files that were overwritten or deleted. */
  destination(settings: Settings, signal: Signal, withVersions?: boolean): Promise<Destination>;
  /** Writes `archive` to a temporary file in the snapshot format, and returns its content. */
  pack(archive: Archive): Promise<Content & { discard(): Promise<void> }>;
  /** Opens the bytes of a backup file for reading. */
  unpack(bytes: AsyncIterable<Bytes>): ArchiveFile;
  /** Creates an empty temporary storage for about `bytes` of data. One for a ledger accepts no other rows. */
  scratch(
    bytes: number,
    content?: 'ledger' | 'rows',
  ): Promise<{ readonly engine: StorageEngine; discard(): Promise<void> }>;
  /** Creates an empty temporary file for `bytes` of data. Throws Refusal 507 if there is not enough free space. */
  scratchFile(bytes: number): Promise<ScratchFile>;
  /** Decrypts as a static seal with `key` does. Returns undefined if that is the wrong key. */
  unwrapStatic?(key: Bytes, ciphertext: Bytes): Bytes | undefined;
  /** Parses `request` as a listener would, had it come from the client of `from`. Throws Refusal. */
  readRequest(request: CopyRequest, from: Request | undefined): Promise<Request>;
}

/** A complete, isolated server over a scratch storage. */
export interface IsolatedCopy {
  readonly core: { readonly barrier: BarrierControl; readonly replication: ReplicationControl };
  /** Unseals the copy with `rootKey`. */
  reopen(rootKey: Bytes): Promise<void>;
  handle(request: Request): Promise<CopyResponse>;
  handleUnlimited(request: Request): Promise<CopyResponse>;
  close(): Promise<void>;
}

export type BackupDeps = {
  readonly env: Env;
  readonly barrier: BarrierControl;
  readonly seal: OwnSeal;
  readonly replication: ReplicationControl;
  readonly config: {
    readonly version: string;
    readonly apiAddress: string;
    readonly clusterAddress: string;
    readonly raftNodeId?: string;
    readonly isIsolatedCopy?: boolean;
  };
  readonly identity: () => { readonly clusterId: string; readonly clusterName: string } | undefined;
  readonly edge: BackupEdge | undefined;
  readonly otherNodes: () => readonly Member[];
  readonly audit: Pick<AuditBroker, 'localRecord'>;
  /** Creates a second, stopped broker for the audit devices of this cluster. */
  readonly createAudit: () => AuditBroker;
  readonly createCopy: (ledger: Ledger, isolation: Isolation, audit?: AuditSink) => Promise<IsolatedCopy>;
};

/** Returns the server's I/O for backups and drills. Throws Refusal 400 in an isolated copy, which has none. */
export function requireBackupIo({ edge }: BackupDeps): BackupEdge {
  if (edge === undefined)
    throw new Refusal(400, 'this server is an isolated copy: it has no backups and no drills');
  return edge;
}
