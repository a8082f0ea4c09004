/** This node's HA state, as seen by the kernel, sys/* and the replication link. */

import { NotServing } from '../../base/refusal.ts';
import type { StandbyLedger } from '../../storage/ledger/standby-ledger.ts';
import type { Member, NodeInfo } from './nodes.ts';

/** The storage is unreachable. The request was a read, or did not start. */
export class DatabaseUnreachable extends NotServing {
  constructor(problem: string) {
    super(503, problem);
  }
}

/** What a standby node needs to serve reads. */
export type Follower = Pick<StandbyLedger, 'catchUp'> & {
  /** On a DR primary: for how many more ms the active node permits this node to serve reads, or 0. */
  readGrantMs(): number;
};

export interface HaState {
  /** `performance_multiplier`, on a member of a Raft cluster. */
  readonly multiplier?: number | undefined;
  /** The active node, as far as this node knows. */
  leader(): NodeInfo | undefined;
  /** Returns the nodes of the cluster, with their last heartbeats. */
  members(): Promise<readonly Member[]>;
  /** The shared database, or the quorum of the Raft cluster. */
  readonly database: {
    isUnreachable(): boolean;
    /** Rejects with DatabaseUnreachable as soon as an outage is known. */
    orUnreachable<T>(work: Promise<T>): Promise<T>;
    readonly problem: string;
    readonly code: string;
  };
  /** How long ago this node last knew of an active node, ms. Undefined if it never did. */
  activeSeenAgoMs?(): number | undefined;
  /** On a standby node: whether it has caught up with the Raft log, and has its vote unless it is to have none. */
  hasJoined?(): Promise<boolean>;
  /**
   * Confirms that this node is still the leader. Returns undefined while no other node can be active. Otherwise the promise
   * resolves once the leader lease is renewed, and rejects with NotActive if the lease is lost.
   */
  confirmLease(): Promise<void> | undefined;
  /** Returns the time left on the leader lease, ms. Absent where there is no such lease. */
  leaseLeftMs?(): number;
  /** Call it after a read has found damage. True if this node gives up the active role, because another has the data intact. */
  yieldToIntactNode?(): boolean;
  /** Maps a failed or fenced commit to the request's error: NotActive where it ends this node's leadership, else `failure`. */
  commitFailure(failure: unknown): unknown;
}
