/**
 * The messages of the status exchange, in which Raft nodes poll each other (docs/formats/raft-directory.md). Each has the version
 * (`edition`) of the sender's registry, which is its list of nodes, and a claim that tells the sender from a copy of it. An
 * objection refuses such a copy.
 */
import type { TLSSocket } from 'node:tls';
import { EMPTY, text, utf8 } from '@holdfast/core/base/bytes';
import { Fault } from '@holdfast/core/base/refusal';
import type { Holdings } from '@holdfast/core/cluster/membership/recovery-plan';
import type { StoreStatus } from '@holdfast/core/storage/ledger/member/store-status';
import { FrameSocket } from '../../cluster/frame-socket.ts';
import type { Claim, Objection } from './claim.ts';
import type { Disk } from './disk-space.ts';
import type { Registry, RegistryVersion } from './registry.ts';
import type { LogEnd } from './wal.ts';

/** A node's connections count as half-open after this long without a response, ms. */
export const SILENCE_MS = 3000;
const MESSAGE_BYTES_MAX = 1024 * 1024;

export type Report = {
  readonly active: boolean;
  readonly disk: Disk;
  /** Undefined while its etcd does not respond. */
  readonly raft?: { readonly term: number; readonly appliedIndex: number } | undefined;
  /** The revision of its etcd's keys. */
  readonly revision?: number | undefined;
  readonly hasLeader: boolean;
  /** `votersKey` of the registry on its disk. */
  readonly savedVoters: string;
  /** Undefined until its store has been compared with the log. */
  readonly store?: StoreStatus | undefined;
  /** Set while it recovers with `peers.json`. A node whose data is in etcd has no `holdings`. */
  readonly recovery?:
    | {
        readonly listed: readonly string[];
        readonly end: LogEnd;
        readonly holdings?: Holdings | 'pending' | undefined;
      }
    | undefined;
};

type Message = {
  readonly edition: RegistryVersion;
  readonly claim: Claim;
  readonly registry?: Registry | undefined;
};

export type StatusRequest = Message & { readonly address: string };

/** The response of a status exchange. One with an objection has no report and no registry. */
export type StatusResponse = Message & {
  readonly report?: Report;
  readonly objection?: { readonly kind: Objection; readonly hasLeader: boolean };
};

/** A status request from `operator diagnose`, which has a node's key and is not that node. */
export type Inspection = { readonly inspect: true };

export type Inspected =
  | { readonly kind: 'caller-removed' }
  | { readonly kind: 'report'; readonly report: Report; readonly isSealed: boolean | undefined };

export function statusConnection(socket: TLSSocket): FrameSocket {
  return new FrameSocket(socket, 'the node', EMPTY, MESSAGE_BYTES_MAX);
}

export function send(
  connection: FrameSocket,
  message: StatusRequest | StatusResponse | Inspection | Inspected,
): Promise<void> {
  return connection.send(utf8(JSON.stringify(message)));
}

/** Sends a request and returns the response, or 'late' after the timeout. */
export async function requestStatus<T extends StatusResponse | Inspected = StatusResponse>(
  connection: FrameSocket,
  request: StatusRequest | Inspection,
  multiplier = 1,
): Promise<T | 'late'> {
  const frame = await within(
    send(connection, request).then(() => connection.receive()),
    SILENCE_MS * multiplier,
  );
  if (frame === undefined) throw new Fault('connection closed');
  return frame === 'late' ? frame : JSON.parse(text(frame));
}

/** Whether the sender runs a release before 0.5.0, which omits one of these fields. Such a node gets no tunnels. */
export function isTooOld({ claim, report }: Partial<StatusResponse>): boolean {
  return claim === undefined || (report !== undefined && report.savedVoters === undefined);
}

/** Whether the response means that the other node has removed this one from the cluster. */
export function isRemoval({ report, objection }: StatusResponse): boolean {
  return report === undefined && objection === undefined;
}

export function registryVersionOf({ generation, version }: RegistryVersion): RegistryVersion {
  return { generation, version };
}

/**
 * Waits for `promise` for at most `ms`. It reports 'late' only after pending I/O was read: if this process was busy, the response
 * may already be there.
 */
export function within<T>(promise: Promise<T>, ms: number): Promise<T | 'late'> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => setImmediate(() => resolve('late')), ms);
    promise.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

/** Whether a node could take over as the writer. That needs an etcd leader: without one, handing over would only end the reads. */
export function canTakeWrites({ disk, store, hasLeader }: Partial<Report> = {}): boolean {
  return (
    hasLeader === true &&
    disk?.room === 'enough' &&
    store?.state === 'complete' &&
    store.problem === undefined
  );
}
