/** What DR replication needs from the node. */

import type { Env } from '../../base/env.ts';
import type { Member } from '../../model/ha/nodes.ts';
import type { Backend } from '../../model/logical/backend.ts';
import type { Json } from '../../model/logical/request.ts';
import type { BarrierControl } from '../../storage/barrier/barrier.ts';
import type { KeyProofs } from '../../storage/seal/key-proofs.ts';
import type { UnwrapAtPrimary } from '../link/enroll/unwrap.ts';
import type { ReplicationNetwork } from '../link/network.ts';
import type { Follower } from '../sync/retention.ts';
import type { OwnSeal } from './own-seal.ts';
import type { SafetySettings } from './safety/settings.ts';

/** A write that came over the cluster port, `from` a `host:port`. */
export type Relayed = {
  readonly path: string;
  readonly body: Json;
  readonly token?: string;
  readonly from: string;
};

export interface Relay {
  /** Runs it as a client's request, with policies and audit. Resolves with its `data`, or throws its Refusal. */
  request(relayed: Relayed): Promise<Json>;
  /** Writes it into the local record of DR operations. */
  record(relayed: Relayed): Promise<void>;
}

export type ReplicationConfig = {
  readonly apiAddress: string;
  /** `https://host:8201`, '' when the node has none. */
  readonly clusterAddress: string;
  readonly version: string;
  /** The version with its commit: `0.2.0+1a2b3c4d`. */
  readonly build?: string;
  /** Bytes per second that a sync may fetch; 0 or absent is unlimited. */
  readonly syncBytesPerSecond?: number;
  /** Bound of the log that is kept for secondaries, bytes. */
  readonly logRetainedBytesMax?: number;
  readonly safety?: SafetySettings;
  /** Bounds the grace of tokens. */
  readonly maxLeaseTtlMs?: number;
};

export type ReplicationDeps = {
  readonly env: Env;
  readonly barrier: BarrierControl;
  readonly network: ReplicationNetwork;
  readonly unwrapAtPrimary: UnwrapAtPrimary;
  readonly config: ReplicationConfig;
  /** Absent where replication runs without a kernel. */
  readonly relay?: Relay;
  /** For their declarations of key material. Absent where replication runs without a kernel. */
  readonly backends?: () => readonly Backend[];
  /** Absent where replication runs without a node. It then behaves as under a Shamir seal. */
  readonly seal?: OwnSeal;
  readonly keyProofs?: KeyProofs | undefined;
  /** Cluster addresses of the other nodes of this cluster. */
  readonly otherAddresses?: () => readonly string[];
  /** Their last heartbeats. */
  readonly otherNodes?: () => readonly Member[];
  /** What backups still need of the log. */
  readonly logReaders?: () => Promise<readonly Follower[]>;
  /** Deletes the mounts that a paths filter withholds from the stranded sets. Whether they had any. */
  readonly purgeStranded?: () => Promise<boolean>;
  /** Identity of this cluster, known while it is unsealed. */
  readonly identity: () => { readonly clusterId: string; readonly clusterName?: string } | undefined;
  /** Closes the gate and ends the node's jobs, runs `change`, then starts the jobs of the new role and opens the gate. */
  readonly changeRole: <T>(reason: string, change: () => Promise<T>) => Promise<T>;
  /** Holds new requests, waits a bounded time for all that have begun, then runs `work`. Absent without a kernel. */
  readonly drainRequests?: <T>(work: () => Promise<T>) => Promise<T>;
};
