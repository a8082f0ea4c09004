/**
 * The status of this node in its cluster. It is computed in one place, so that sys/health, sys/leader, sys/ha-status and
 * sys/seal-status agree in every state.
 */
import type { NodeState } from '@holdfast/api';
import { LEASE_MS } from '../../base/limits.ts';
import { withDeadline } from '../../base/scope.ts';
import { type Core, clusterState } from '../kernel/core.ts';

export type NodeStatus = {
  readonly state: NodeState;
  readonly initialized: boolean;
  /** Also true while the node is unsealed but not ready to serve yet. */
  readonly sealed: boolean;
  /** The node is unsealed, and another node of its cluster serves. */
  readonly standby: boolean;
  /** The node is a standby that serves reads now. */
  readonly servesReads: boolean;
  /**
   * The node reports itself as a performance standby. If standby reads are turned off, a standby node of a DR primary reports
   * this anyway: tools for Vault's replication wait until each such node does, with an advancing position.
   */
  readonly performanceStandby: boolean;
  /**
   * When the node became active, ms since 1970; undefined while it is sealed or a standby. It is also set on a DR secondary and
   * on a fenced cluster, where operators have to find the active node too.
   */
  readonly activeSince: number | undefined;
};

export function nodeStatusOf(core: Core): NodeStatus {
  const state = core.stoppingAs?.() ?? core.nodeState();
  const sealed = state === 'uninitialized' || state === 'sealed';
  const servesReads = state === 'standby' && core.servesReads?.() === true;
  return {
    state,
    initialized: state !== 'uninitialized',
    sealed,
    standby: state === 'standby',
    servesReads,
    performanceStandby: core.config.performanceStandby
      ? servesReads
      : state === 'standby' && isOfDrPrimary(core),
    activeSince: sealed || state === 'standby' ? undefined : core.activeSince(),
  };
}

/** Whether this Raft node has the active role although another may have taken over. It tries briefly to renew its lease. */
export async function mayBeReplaced({ env, ha, raft }: Core): Promise<boolean> {
  const confirming = raft === undefined ? undefined : ha.confirmLease();
  if (confirming === undefined) return false;
  return withDeadline(env.timers, LEASE_MS / 2, 'the lease was not renewed in time', () => confirming).then(
    () => false,
    () => true,
  );
}

function isOfDrPrimary(core: Core): boolean {
  return clusterState(core) === 'active' && core.replication.drMode() === 'primary';
}
