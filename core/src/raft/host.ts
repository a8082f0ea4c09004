/** What the life cycle of a Raft node needs from its machine. `server/src/raft/host.ts` provides it. */
import type { Bytes } from '../base/bytes.ts';
import type { Signal } from '../base/env.ts';
import type { ClusterNode, ClusterNodeDeps } from '../cluster/cluster-node.ts';
import type { Consensus } from '../ha/consensus.ts';
import type { JoinTarget, JoinTls } from '../ha/join-target.ts';
import type { Leaser } from '../ha/lease.ts';
import type { RaftCandidate, RaftCluster } from '../ha/raft.ts';
import type { Json } from '../logical/request.ts';
import type { StorageEngine } from '../storage/engine.ts';

/** This node's part in the consensus. It runs while the node is sealed. */
export interface Member extends Consensus {
  readonly cluster: RaftCluster;
  /** Resolves when the cluster has removed this node. */
  readonly removed: Promise<void>;
  /** After a start their calls fail until the member has seen a quorum. */
  readonly engine: StorageEngine;
  readonly leaser: Leaser;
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
  /** The most that a new cluster can store. */
  readonly clusterBytesMax: number;
  /** The space left on the disk of the storage directory. Infinity when it is unknown. */
  freeBytes(): Promise<number>;
  /** The `node_id` that is configured, or was saved. */
  nodeId(): string | undefined;
  saveNodeId(id: string): Promise<void>;
  /** Refusal 400 names the command that installs etcd when it is missing. */
  etcdVersion(): Promise<string>;

  /** Whether the storage directory holds the files of a member. */
  hasMember(): Promise<boolean>;
  /** Deletes them, and whatever an interrupted attempt left. */
  discardMember(): Promise<void>;
  /** Starts the only member of a new cluster. */
  foundCluster(self: RaftCandidate): Promise<Member>;
  joinCluster(self: RaftCandidate, grant: Bytes): Promise<Member>;
  /** Does not wait for a quorum. */
  resumeMember(self: RaftCandidate): Promise<Member>;
  /** `createClusterNode`, which a lone node never loads. */
  createClusterNode(deps: ClusterNodeDeps): Promise<ClusterNode>;
  /** Gives the disk space of deleted rows of the embedded engine back. */
  compactEmbedded(): Promise<void>;

  /** Refusal 400 for an address, a query or certificates that can never work. */
  checkTarget(target: JoinTarget): Promise<void>;
  /** The API addresses that a target stands for now. */
  addressesOf(target: JoinTarget, signal: Signal): Promise<readonly string[]>;
  /** One request without a token. Rejects when no response comes. */
  call(request: ApiRequest, signal: Signal): Promise<ApiReply>;
}
