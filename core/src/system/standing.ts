/**
 * What this node is to its cluster, decided once: sys/health, sys/leader, sys/ha-status and sys/seal-status tell the
 * same, whatever state the node is in.
 */
import type { NodeState } from '@holdfast/api';
import { type Core, clusterState } from '../kernel/core.ts';

export type Standing = {
  readonly state: NodeState;
  readonly initialized: boolean;
  /** Also while it is open and not yet ready to answer. */
  readonly sealed: boolean;
  /** It is open, and another node of its cluster answers. */
  readonly standby: boolean;
  /**
   * A standby of a DR primary, which applies the active node's log. Tools for Vault's replication wait until each such node
   * reports this, with a position that moves. It forwards every request all the same.
   */
  readonly performanceStandby: boolean;
  /**
   * Since when it leads its cluster, ms since 1970; undefined while it is sealed or stands by. On a DR secondary, and after
   * another cluster took its place, operators have to find the node that leads, too.
   */
  readonly activeSince: number | undefined;
};

export function standingOf(core: Core): Standing {
  const state = core.nodeState();
  const sealed = state === 'uninitialized' || state === 'sealed';
  return {
    state,
    initialized: state !== 'uninitialized',
    sealed,
    standby: state === 'standby',
    performanceStandby:
      state === 'standby' && clusterState(core) === 'active' && core.replication.drMode() === 'primary',
    activeSince: sealed || state === 'standby' ? undefined : core.activeSince(),
  };
}
