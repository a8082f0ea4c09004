/**
 * The membership of a cluster with Raft storage, as sys/storage/raft/* and autopilot see and change it. The consensus itself is
 * etcd's (`server/src/raft`): each node runs an etcd member for the Raft log, and keeps the data in its own embedded store. Every
 * method rejects with a Refusal that an operator can read.
 */

import type { Bytes } from '../../base/bytes.ts';
import type { StoreStatus } from '../../storage/ledger/member/store-status.ts';
import type { Member } from './nodes.ts';

/** The most that the Raft log retains for a node that is behind. */
export const RAFT_LOG_BYTES_MAX: number = 2048 * 1024 * 1024;

/** A node's description of itself, sent when it joins and after each start. */
export type RaftCandidate = {
  /** Its `node_id`. */
  readonly id: string;
  /** Host and port of its cluster address. */
  readonly address: string;
  /** A permanent non-voter. After the join only `setNonVoter` changes it. */
  readonly nonVoter: boolean;
  /** The Holdfast version that it runs, such as 0.2.0. */
  readonly version: string;
  /** `autopilot_upgrade_version` and `autopilot_redundancy_zone`; '' when they are not set. */
  readonly upgradeVersion: string;
  readonly zone: string;
  /** The version of the etcd that it runs. */
  readonly etcdVersion: string;
};

export type RaftServer = RaftCandidate & {
  /** Whether it votes now. */
  readonly voter: boolean;
  /** Whether it should become a voter. It is promoted when it has caught up. */
  readonly wantsVote: boolean;
  /** It is not known to have stored who votes now, so after a crash it may be unable to help elect a leader. */
  readonly hasOldVoters?: boolean | undefined;
  /** False while it waits for etcd's learner slot, as a client of the other members. */
  readonly hasMember: boolean;
  /** The state of its etcd member. Undefined if it has none yet, or that did not respond just now. */
  readonly raft: { readonly term: number; readonly appliedIndex: number } | undefined;
  /** The status of its embedded store. Absent while the cluster keeps its data in etcd, as version 0.2.0 does. */
  readonly store?: StoreStatus | 'unknown' | undefined;
  /** Its etcd member differs from the others. */
  readonly isLogDamaged?: boolean | undefined;
};

export interface RaftCluster {
  /** The `node_id` of this node. */
  readonly nodeId: string;
  /**
   * Returns a number that rises with each quorum rebuild by fewer nodes than a quorum, which may lose commits; 0 before the
   * first.
   */
  lastForcedRecovery(): number;
  /** Like `lastForcedRecovery`, for every recovery with `peers.json`, which is also how disk images start at other addresses. */
  lastRecovery(): number;
  /** The IDs of `servers`, without a call to any node. */
  nodeIds(): readonly string[];
  /** Returns the nodes that respond and have less than `bytes` free above their reserve, as of their last reports. */
  nodesLackingSpace(bytes: number): readonly string[];
  servers(): Promise<readonly RaftServer[]>;
  /**
   * Adds a node as a non-voter, after it has proved that it can unseal the cluster. Returns what it needs to take part, which is
   * secret. Idempotent for a node that lost the response.
   */
  admit(candidate: RaftCandidate): Promise<Bytes>;
  /**
   * Promotes or demotes a server. Refused if the cluster would lose its quorum, or if a majority of the voters would no longer
   * have a complete store.
   */
  setVoter(id: string, voter: boolean): Promise<void>;
  /** Records an operator's promote or demote. The vote itself changes with `setVoter`. */
  setNonVoter(id: string, nonVoter: boolean): Promise<void>;
  /** Removes a server, whose credentials stop working. Refused in the same cases as a demotion. */
  remove(id: string): Promise<void>;
}

/** Finds the heartbeat of `server`. A restarted process may have left an older one under the same address. */
export function heartbeatOf(server: RaftServer, heartbeats: readonly Member[]): Member | undefined {
  return heartbeats
    .filter(({ clusterAddress }) => raftAddressOf(clusterAddress) === server.address)
    .toSorted((one, other) => one.lastEchoAgoMs - other.lastEchoAgoMs)[0];
}

/** Host and port of a cluster address. */
export function raftAddressOf(clusterAddress: string): string {
  return clusterAddress.replace(/^https?:\/\/|\/$/g, '');
}

export function upgradeVersionOf({ upgradeVersion, version }: RaftCandidate): string {
  return upgradeVersion || version;
}

/**
 * The free disk space of a Raft cluster. `isShort` is about this node's disk. With `whyQuorumFull`, the cluster refuses ordinary
 * writes.
 */
export type RaftFreeSpace = { readonly isShort: boolean; readonly whyQuorumFull: string | undefined };
