/**
 * The host interface that the life cycle of a Raft node requires. `server/src/raft/host.ts` provides it. A member is the etcd
 * process, with its files, through which a node takes part in the consensus. A replica is the node's copy of the data, which
 * follows the commit log.
 */
import type { Bytes } from '../../base/bytes.ts';
import type { Signal } from '../../base/env.ts';
import type { JoinTarget, JoinTls } from '../../model/ha/join-target.ts';
import type { RaftCandidate, RaftCluster } from '../../model/ha/raft.ts';
import type { Json } from '../../model/logical/request.ts';
import type { Key, RowEngine } from '../../storage/engine/engine.ts';
import type { ClusterNode, ClusterNodeDeps } from '../election/cluster-node.ts';
import type { Consensus } from '../election/consensus.ts';
import type { Leaser } from '../lease/lease.ts';
import type { CommitLog } from '../replica/commit-log.ts';
import type { Peers } from '../replica/peers.ts';
import type { Replica, ReplicaDeps } from '../replica/replica.ts';
import type * as upgrade from './upgrade/upgrade.ts';

/** The data of a cluster that version 0.2.0 created, which is stored as rows in etcd. */
export interface OldRows {
  readonly engine: RowEngine;
  /**
   * Starts the commit log, unless it exists. Call it once the rows are frozen (marked as no longer in use). The engine is
   * read-only afterwards.
   */
  raise(): Promise<void>;
  /** Deletes a range of rows, once there is a commit log. Afterwards the values of the other rows may be incomplete. */
  delete(from: Key, to: Key): Promise<void>;
  /** Reclaims the disk space of the deleted rows. */
  compact(): Promise<void>;
}

/** This node's part in the consensus. It runs while the node is sealed. */
export interface Member extends Consensus {
  readonly multiplier: number;
  readonly cluster: RaftCluster;
  /** Resolves when the cluster has removed this node. */
  readonly removed: Promise<void>;
  /** After a start, calls to these fail until the member has seen a quorum. */
  readonly log: CommitLog;
  readonly leaser: Leaser;
  readonly peers: Peers;
  /** Returns the rows of 0.2.0, or undefined if the cluster never had them or has deleted them. Needs a quorum. */
  oldRows(): Promise<OldRows | undefined>;
  /** For a node that is stopping. Resolves when too few voters respond, which is long before a call would time out. */
  quorumLost(): Promise<void>;
  /** Also closes the storage. */
  close(): Promise<void>;
}

export type ApiRequest = {
  readonly address: string;
  readonly tls: JoinTls;
  readonly path: string;
  /** With a body it is a PUT, otherwise a GET. */
  readonly body?: Json;
  readonly timeoutMs: number;
};

export type ApiReply = { readonly status: number; readonly json: unknown };

export interface RaftHost {
  readonly hostname: string;
  /** Whether the member would still take writes with `bytes` less on its disk. */
  hasFreeSpace(bytes: number): Promise<boolean>;
  /** The `node_id` that is configured, or was saved. */
  nodeId(): string | undefined;
  saveNodeId(id: string): Promise<void>;
  /** Returns the installed etcd version. If etcd is missing, throws Refusal 400 with the command that installs it. */
  etcdVersion(): Promise<string>;

  /** Whether the storage directory holds the files of a member. */
  hasMember(): Promise<boolean>;
  /** Deletes the member's files, and whatever an interrupted attempt left. */
  discardMember(): Promise<void>;
  /** Starts the only member of a new cluster, with an empty commit log. */
  foundCluster(self: RaftCandidate): Promise<Member>;
  /** Starts a member of an existing cluster, with the `grant` that its active node has returned for the join. */
  joinCluster(self: RaftCandidate, grant: Bytes): Promise<Member>;
  /** Starts the existing member. It does not wait for a quorum. */
  resumeMember(self: RaftCandidate): Promise<Member>;
  /** These three load their modules on demand, so a node without a cluster never does. */
  createClusterNode(deps: ClusterNodeDeps): Promise<ClusterNode>;
  startReplica(deps: ReplicaDeps): Promise<Replica>;
  loadUpgrade(): Promise<typeof upgrade>;

  /** Throws Refusal 400 for an address, a query or certificates that can never work. */
  checkTarget(target: JoinTarget): Promise<void>;
  /** Resolves a target to its current API addresses. */
  addressesOf(target: JoinTarget, signal: Signal): Promise<readonly string[]>;
  /** One request without a token. Rejects when no response comes. */
  call(request: ApiRequest, signal: Signal): Promise<ApiReply>;
}
