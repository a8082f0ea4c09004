/**
 * The steps of a node's life cycle that differ between a single node and a node of an HA cluster
 * (`cluster/election/cluster-mode.ts`). A node that loses its leadership is "retired": its `Vault` instance stops, and a new one
 * reopens the storage as a standby node.
 */

import type { Bytes } from '../base/bytes.ts';
import { RAFT_LEASE_MS } from '../base/limits.ts';
import type { Fitness } from '../model/ha/fitness.ts';
import type { Member } from '../model/ha/nodes.ts';
import type { RaftFreeSpace } from '../model/ha/raft.ts';
import { SingleNode, type SingleNodeDeps } from '../model/ha/single-node.ts';
import type { Follower, HaState } from '../model/ha/state.ts';
import type { ReplicationDeps } from '../replication/dr/deps.ts';
import type { NodeMaterial } from '../replication/link/enroll/node-material.ts';
import type { BarrierControl } from '../storage/barrier/barrier.ts';

export interface HaMode extends HaState {
  /** Lets a standby node read what the active node has written. Absent where no other node may use the storage. */
  readonly follower?: Follower | undefined;
  /** What an unsealed node reports while it does not serve. */
  readonly idleState: 'sealed' | 'standby';
  /** Cluster addresses of the other nodes. Undefined where there can be none. */
  readonly otherAddresses: (() => readonly string[]) | undefined;
  /** The last heartbeats of the other nodes. Absent where there can be none. */
  readonly otherNodes?: () => readonly Member[];
  /** Notifies the other nodes that this node is being sealed. Absent where there can be no other node. */
  readonly announceSeal?: () => Promise<boolean>;
  /** The root key that the entry HANDOVER_KEY holds for this node. Wipe it after use. Absent where there can be no other node. */
  readonly handedRootKey?: (stored: Bytes) => Bytes | undefined;
  /** This node's health as its self-tests found it. Present where the node can rebuild its `Vault` without a restart. */
  readonly fitness?: Fitness | undefined;
  /** Returns the free space of the Raft storage. Undefined outside of a Raft cluster. */
  raftFreeSpace?(): RaftFreeSpace | undefined;
  /** On the active node: whether a healthier node that could take over is known, or may still reply. */
  mayHandOver?(): boolean;
  /** As `Consensus.readConsensus`. */
  readConsensus?(): Promise<void>;
  /** Called when a self-test has ended. */
  tested?(): void;
  /** Whether this node has given up or lost its leadership, so that it is about to be retired. */
  isSteppingDown(): boolean;
  /** Stores the TLS material for traffic between nodes, if they need any. */
  ensureTls(barrier: BarrierControl): Promise<NodeMaterial | undefined>;
  /** Runs the init, which writes although the node is sealed. */
  withWriteAccess<T>(work: () => Promise<T>): Promise<T>;
  /** Called when the barrier was opened. It chooses the node's next step. */
  unsealed(next: { start(): Promise<void>; standBy(): Promise<void> }): Promise<void>;
  /** Called when the barrier was closed. Resolves when another node may take over and this one can be unsealed again. */
  sealed(): Promise<void>;
  /** For sys/step-down. */
  stepDown(restartRole: () => Promise<void>): Promise<void>;
}

/**
 * The time for a dead node's leader lease to expire, and for another node to win it and take over. Times
 * `performance_multiplier`.
 */
const ELECTION_MS: number = 2 * RAFT_LEASE_MS;

/** Returns what replication needs to know about this node's leadership. */
export function leadershipOf(ha: HaMode): NonNullable<ReplicationDeps['leadership']> {
  return {
    isCertain: () => ha.leaseLeftMs === undefined || ha.leaseLeftMs() > 0,
    electionMs: () => (ha.otherNodes?.().length ? ELECTION_MS * (ha.multiplier ?? 1) : 0),
    announceSeal: async () => (await ha.announceSeal?.()) === true,
  };
}

/** Returns the mode of a single node. It starts as soon as it is unsealed, and a step-down only restarts its role. */
export function singleNodeMode(deps: SingleNodeDeps): HaMode {
  return new SingleNodeMode(deps);
}

class SingleNodeMode extends SingleNode implements HaMode {
  readonly idleState = 'sealed';
  readonly otherAddresses = undefined;
  isSteppingDown = () => false;
  ensureTls = async () => undefined;
  withWriteAccess: HaMode['withWriteAccess'] = (work) => work();
  unsealed: HaMode['unsealed'] = (next) => next.start();
  sealed = async () => undefined;
  stepDown: HaMode['stepDown'] = (restartRole) => restartRole();
}
