/**
 * What this node is to its cluster, decided once: sys/health, sys/leader, sys/ha-status and sys/seal-status tell the
 * same, whatever state the node is in.
 */
import type { NodeState } from '@holdfast/api';
import { LEASE_MS } from '../../base/limits.ts';
import { withDeadline } from '../../base/scope.ts';
import { type Core, clusterState } from '../kernel/core.ts';

export type Standing = {
  readonly state: NodeState;
  readonly initialized: boolean;
  /** Also while it is open and not yet ready to answer. */
  readonly sealed: boolean;
  /** It is open, and another node of its cluster answers. */
  readonly standby: boolean;
  /** It is a standby that serves reads now. */
  readonly servesReads: boolean;
  /**
   * It serves reads. Where that is turned off, a standby of a DR primary reports this all the same: tools for Vault's
   * replication wait until each such node does, with a position that moves.
   */
  readonly performanceStandby: boolean;
  /**
   * Since when it leads its cluster, ms since 1970; undefined while it is sealed or stands by. On a DR secondary, and after
   * another cluster took its place, operators have to find the node that leads, too.
   */
  readonly activeSince: number | undefined;
};

export function standingOf(core: Core): Standing {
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
