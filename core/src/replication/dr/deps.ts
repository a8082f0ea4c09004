/** The dependencies that the node provides to DR replication. */

import type { Outside } from '../../base/outside.ts';
import type { DrainThenStop } from '../../model/ha/drain.ts';
import type { Cause } from '../../model/ha/fitness.ts';
import type { Member } from '../../model/ha/nodes.ts';
import type { RaftCluster } from '../../model/ha/raft.ts';
import type { Backend } from '../../model/logical/backend.ts';
import type { Json } from '../../model/logical/request.ts';
import type { BarrierControl } from '../../storage/barrier/barrier.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import type { Feature } from '../../storage/ledger/features.ts';
import type { Head } from '../../storage/ledger/ledger.ts';
import type { QuorumSubmissions } from '../../storage/seal/key-proofs.ts';
import type { SkeletonDeps } from '../skeleton/deps.ts';
import type { WalFollower } from '../sync/retention.ts';
import type { SiteBinaries } from './protocol/heartbeat.ts';
import type { SafetySettings } from './safety/settings.ts';
import type { SourceReader } from './source/follower.ts';
import type { WitnessStore } from './witness/store.ts';

/** A write request that arrived over the cluster port. `from` is a `host:port`. */
export type Relayed = {
  readonly path: string;
  readonly body: Json;
  readonly token?: string;
  readonly from: string;
};

export interface Relay {
  /** Runs it as a client's request, with policies and audit. Resolves with its `data`, or throws its Refusal. */
  request(relayed: Relayed): Promise<Json>;
  /** Writes it to the local log of DR operations. */
  record(relayed: Relayed): Promise<void>;
}

export type ReplicationDeps = SkeletonDeps & {
  readonly config: { readonly safety?: SafetySettings };
  /**
   * Runs requests that a peer sends over the cluster port. Absent where replication runs without the request pipeline (the
   * kernel).
   */
  readonly relay?: Relay;
  /** The backends, which declare which of their entries are key material. Absent without a kernel. */
  readonly backends?: () => readonly Backend[];
  /** Prepares what a restore in place keeps of the live data. `restored` is the staged data. Absent without a kernel. */
  readonly prepareKeeping?: (restored: BarrierControl, options: KeepOptions) => Promise<Keep>;
  /** Asks the APIs of other clusters for their status. */
  readonly outside?: Pick<Outside, 'http'>;
  /** Tracks when a quorum of key holders last used the key shares. */
  readonly keyProofs?: QuorumSubmissions | undefined;
  /** Absent without a `witness` block, and in an isolated copy. */
  readonly witness?: WitnessStore | undefined;
  readonly raft?: Pick<RaftCluster, 'lastRecovery' | 'nodesLackingSpace'> | undefined;
  readonly leadership?: {
    /** Whether no other node of this cluster can be active now. */
    isCertain(): boolean;
    /** How long this cluster may be without an active node when one dies; 0 for a single node. */
    electionMs(): number;
    /** On a standby node: asks the active node to disarm automatic failover. Resolves with false unless it confirms. */
    announceSeal(): Promise<boolean>;
  };
  /**
   * Keeps a new storage feature unused until the other nodes and clusters support it. `createReplication` supplies it, because it
   * is built on this layer.
   */
  readonly versionGate?: () => {
    useIfSupported(tx: Tx, feature: Feature): Promise<void>;
    use(tx: Tx, feature: Feature): Promise<void>;
    nodesLack(): readonly string[];
  };
  /** Returns the nodes of this cluster that lack a plugin binary. */
  readonly siteBinaries?: () => SiteBinaries | undefined;
  /** Loads the code that reads the snapshots of a warm standby's source. Absent in an isolated copy, such as a drill. */
  readonly loadSourceReader?: (() => Promise<SourceReader>) | undefined;
  /** Cluster addresses of the other nodes of this cluster. */
  readonly otherAddresses?: () => readonly string[];
  /** The last heartbeats of those nodes. */
  readonly otherNodes?: () => readonly Member[];
  /** The causes for which this node's self-tests find it unfit to be active. */
  readonly unfitCauses?: () => readonly Cause[];
  /** True from the first failed commit, before the failures make the node unfit. */
  readonly commitsFail?: () => boolean;
  /** Why this active node has been unable to write or audit for seconds, while no other node of its cluster can take over. */
  readonly whySiteUnfit?: () => string | undefined;
  /** Reports to the node's fitness check whether automatic failover's periodic commit is overdue. */
  readonly commitChecked?: (isOverdue: boolean) => void;
  /** The WAL positions that backups still need. */
  readonly logReaders?: () => Promise<readonly WalFollower[]>;
  /** The IDs of the backup destinations that `tx` has configured. */
  readonly backupDestinations?: (tx: ReadTx) => Promise<readonly string[]>;
  /** Deletes the mounts that a paths filter withholds from the stranded sets. Returns whether there were any. */
  readonly purgeStranded?: () => Promise<boolean>;
  /** Identity of this cluster, known while it is unsealed. */
  readonly identity: () => { readonly clusterId: string; readonly clusterName?: string } | undefined;
  /** Runs a stop after requests and external calls have drained. Absent without a kernel. */
  readonly drain?: DrainThenStop;
};

/** Writes to the restored data what a restore in place does not undo. No role runs meanwhile. */
export type Keep = () => Promise<{
  readonly warnings: readonly string[];
  readonly hasUnread: boolean;
}>;

/** `point` is the last WAL entry of the restored data. */
export type KeepOptions = { readonly point: Head; readonly revivesCredentials: boolean };
