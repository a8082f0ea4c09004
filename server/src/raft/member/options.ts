/** The options with which a node takes part in a Raft cluster, and the interface that it gets. */
import type { Env } from '@holdfast/core/base/env';
import type { QuorumLeaser } from '@holdfast/core/cluster/lease/quorum/leaser';
import type { Peers } from '@holdfast/core/cluster/replica/peers';
import type { RaftCandidate, RaftCluster, RaftFreeSpace } from '@holdfast/core/model/ha/raft';
import type { SpacePriority, StorageEngine } from '@holdfast/core/storage/engine/engine';
import type { ClusterPort } from '../../cluster/port.ts';
import type { EtcdClient } from '../../storage/etcd/client.ts';
import type { EtcdProgram } from './find-etcd.ts';

export type MemberOptions = {
  readonly env: Env;
  /** `<path>/raft`. Its files are described in docs/formats/raft-directory.md. */
  readonly folder: string;
  /** The node's embedded store, which a recovery examines. */
  readonly embedded?: StorageEngine | undefined;
  readonly port: ClusterPort;
  readonly etcd: EtcdProgram;
  readonly self: Omit<RaftCandidate, 'etcdVersion'>;
  /** For `operator diagnose` on the other nodes. */
  readonly isSealed?: () => boolean;
  /** `performance_multiplier`. */
  readonly performanceMultiplier?: number | undefined;
  /** Hosts at which other nodes may run, such as those of `retry_join`. Called while no other node can be reached. */
  readonly seeds?: (signal: AbortSignal) => Promise<readonly string[]>;
};

export interface RaftMember {
  /** Its calls fail while no member with a quorum has started: etcd serves nothing until it has seen one. */
  readonly client: EtcdClient;
  readonly cluster: RaftCluster;
  /** The leader lease. It responds to the other nodes from the start, even while this one is sealed. */
  readonly leaser: QuorumLeaser;
  /** `performance_multiplier`, which scales timeouts. */
  readonly multiplier: number;
  /** Whether this node's disk is short of space, and why the cluster refuses writes for lack of space, if it does. */
  freeSpace(): RaftFreeSpace;
  canTakeOver(nodeId: string): boolean;
  readonly replicaPeers: Peers;
  /**
   * Compares this node's etcd member with the others. `confirm` rejects if it differs, and `suspect` requests a comparison after
   * a failed checksum.
   */
  readonly logCheck: { confirm(): Promise<void>; suspect(from?: number): void };
  /** Whether this node votes and is meant to go on voting, and so may be active. */
  isVoter(): boolean;
  /** As `Consensus.awaitsVote`. */
  awaitsVote(): boolean;
  /** Reports whether this node is active. etcd's leadership follows the active node. */
  setActive(active: boolean): void;
  /** Returns the reason if the cluster should accept no writes now, because too few voters have disk space. */
  whyDiskFull(need: SpacePriority): string | undefined;
  /** Whether a node's disk has space for `bytes` more, as defragmentation needs. */
  hasDiskSpace(nodeId: string, bytes: number): boolean;
  /** Resolves when this node has been removed from the cluster, also after every later start. */
  readonly removed: Promise<void>;
  /**
   * For a node that is stopping. Resolves when too few voters respond. It polls the other nodes often, from the first call until
   * the member is closed.
   */
  quorumLost(): Promise<void>;
  /** Hands etcd's leadership over, then stops etcd and closes the client. */
  close(): Promise<void>;
}
