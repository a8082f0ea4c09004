/** What the kernel, sys/* and the replication link know about this node's position in its HA cluster. */
import { Refusal } from '../base/refusal.ts';
import type { DatabaseMonitor } from './database-monitor.ts';
import type { Member, NodeInfo } from './lease.ts';

/** This node is not, or is no longer, the active node. The request had no effect here. */
export class NotActive extends Refusal {
  constructor() {
    super(503, 'this node is not the active one of its cluster');
  }
}

export interface HaState {
  /** `performance_multiplier`, on a member of a Raft cluster. */
  readonly multiplier?: number | undefined;
  /** The active node, as far as this node knows. */
  leader(): NodeInfo | undefined;
  members(): Promise<readonly Member[]>;
  readonly database: Pick<DatabaseMonitor, 'isUnreachable' | 'orUnreachable' | 'problem'>;
  /** How long ago this node last knew of an active node, ms. Undefined if it never did. */
  activeSeenAgoMs?(): number | undefined;
  /**
   * Undefined while no other node can be active. Otherwise it resolves once the leader lease is renewed, and rejects with
   * NotActive if the lease is lost.
   */
  confirmLease(): Promise<void> | undefined;
  /** How long no other node can be active, ms. Absent where there is no leader lease. */
  leaseLeftMs?(): number;
  /** After a read has met damage. True if this node gives up the active role, because another has the data intact. */
  yieldToIntactNode?(): boolean;
  /** What a failed or fenced commit means to a request: NotActive where it ends this node's leadership, else `failure`. */
  commitFailure(failure: unknown): unknown;
}
