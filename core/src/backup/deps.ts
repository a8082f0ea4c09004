/** What backups and drills take from the whole, and from the edge (`server/src/backup`). */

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

export type StoredFile = { readonly name: string; readonly bytes: number };

export type Content = { readonly length: number; readonly bytes: AsyncIterable<Bytes> | Iterable<Bytes> };

/** The credentials of a destination may not delete, or the file is locked. That is a choice of its owner, and no outage. */
export class DeleteDenied extends Fault {}

/** A folder or a bucket. Its errors may be shown. */
export interface Destination {
  list(prefix: string): Promise<readonly StoredFile[]>;
  /** The file is whole and durable, or absent. */
  put(name: string, content: Content): Promise<void>;
  get(file: StoredFile): AsyncIterable<Bytes>;
  /** Throws DeleteDenied among others. */
  delete(name: string): Promise<void>;
}

/** An HTTP request to a copy. */
export type CopyQuestion = {
  readonly method: string;
  /** Path and query, from `/v1/` on. */
  readonly target: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Bytes;
};

export type CopyAnswer = Pick<CopyQuestion, 'headers' | 'body'> & { readonly status: number };

/** It has no name, so a crash leaves nothing behind. */
export interface ScratchFile {
  append(parts: readonly Bytes[]): Promise<void>;
  /** Exactly `length` bytes, on this thread. */
  read(offset: number, length: number): Bytes;
  discard(): Promise<void>;
}

export interface BackupEdge {
  readonly suggestedDirectory: string;
  destination(settings: Settings, signal: Signal): Promise<Destination>;
  pack(archive: Archive): Promise<Content & { discard(): Promise<void> }>;
  unpack(bytes: AsyncIterable<Bytes>): ArchiveFile;
  /** An empty storage for about `bytes` of data. That for a ledger takes no other rows. */
  scratch(
    bytes: number,
    content?: 'ledger' | 'rows',
  ): Promise<{ readonly engine: StorageEngine; discard(): Promise<void> }>;
  /** An empty file for `bytes` of data. Refusal 507 without room for them. */
  scratchFile(bytes: number): Promise<ScratchFile>;
  /** As a static seal with `key` does. Undefined if that is the wrong key. */
  unwrapStatic?(key: Bytes, ciphertext: Bytes): Bytes | undefined;
  /** Reads the question as a listener would, had it come from the client of `from`. Throws Refusal. */
  readRequest(question: CopyQuestion, from: Request | undefined): Promise<Request>;
}

/** A whole vault over a scratch storage. */
export interface Copy {
  readonly core: { readonly barrier: BarrierControl; readonly replication: ReplicationControl };
  reopen(rootKey: Bytes): Promise<void>;
  handle(request: Request): Promise<CopyAnswer>;
  handleUnlimited(request: Request): Promise<CopyAnswer>;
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
  /** A further, stopped broker for the audit devices of this cluster. */
  readonly createAudit: () => AuditBroker;
  readonly createCopy: (ledger: Ledger, isolation: Isolation, audit?: AuditSink) => Promise<Copy>;
};

export function edgeOf({ edge }: BackupDeps): BackupEdge {
  if (edge === undefined)
    throw new Refusal(400, 'this server is an isolated copy: it has no backups and no drills');
  return edge;
}
