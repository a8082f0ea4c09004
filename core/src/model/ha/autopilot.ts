/** A node's interface to the autopilot of its Raft cluster. `cluster/autopilot` implements it. */
import type { Check } from '@holdfast/api/failover';
import type { RaftState } from '@holdfast/api/raft-state';
import type { Env } from '../../base/env.ts';
import type { Store } from '../../storage/barrier/store.ts';
import type { RaftCluster } from './raft.ts';
import type { HaState } from './state.ts';

/** `autopilot_update_interval` and `autopilot_reconcile_interval`; undefined when they are not set. */
export type AutopilotIntervals = {
  readonly updateIntervalMs?: number | undefined;
  readonly reconcileIntervalMs?: number | undefined;
};

export type AutopilotDeps = {
  readonly intervals?: AutopilotIntervals | undefined;
  readonly env: Env;
  readonly store: Store;
  readonly raft: RaftCluster;
  readonly ha: Pick<HaState, 'members' | 'confirmLease' | 'multiplier'>;
  /** A failover, switchover or rejoin is running, which a step-down would interrupt. */
  readonly isChangingRole: () => boolean;
  readonly stepDown: () => Promise<void>;
};

export interface AutopilotControl {
  /** Starts autopilot. `isServing` says whether the cluster serves clients. */
  start(isServing: boolean): void;
  /** Stops autopilot. It does not wait for Raft requests in flight, which take long without a quorum. */
  stop(): Promise<void>;
  /** Observes the servers now. `apiLevel` is shown as the version of a server that has sent no heartbeat. */
  state(apiLevel: string): Promise<RaftState>;
  /** Observes the servers now, for `checks`. If that fails or takes long, the last observation stands until it is too old. */
  refresh(): Promise<void>;
  /** Returns autopilot's checks for failover readiness. Only the active node has any. */
  checks(): readonly Check[];
}
