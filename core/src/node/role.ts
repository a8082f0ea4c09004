/**
 * The components that a serving node runs for the role of its cluster. The active role serves requests, runs the background jobs
 * and tracks calls to external systems; the passive role does none of that. Whatever `startRole` starts, `stopRole` stops.
 */

import type { Outside } from '../base/outside.ts';
import { detachCopy } from '../replication/performance/restore.ts';
import { type ActiveScope, enterActive } from '../requests/kernel/active-scope.ts';
import { ExternalCallTracker } from '../requests/kernel/bulkheads/outside-calls.ts';
import { type Core, roleState } from '../requests/kernel/core.ts';
import { hostingOf } from '../requests/kernel/plugins/hosting.ts';
import { Supervisor } from '../requests/kernel/plugins/supervisor.ts';
import type { RateLimits } from '../requests/kernel/quotas/rate-limits.ts';
import { loadEpochs } from '../requests/serving/epochs.ts';
import { ServingScope } from '../requests/serving/serving-scope.ts';
import { reviewNewSets } from '../requests/system/replication/stranded/review.ts';
import { recordVersion } from '../requests/system/version-history.ts';
import type { Tx } from '../storage/barrier/store.ts';
import { NoFreeSpace } from '../storage/engine/engine.ts';

export type ActiveRole = {
  readonly kind: 'active';
  readonly serving: ServingScope;
  /** The background jobs. */
  readonly scope: ActiveScope;
  readonly calls: ExternalCallTracker;
};

export type Role =
  | ActiveRole
  /** A DR secondary, a fenced primary, or a cluster with a pending restore. Replication runs its own tasks; the node runs only autopilot. */
  | { readonly kind: 'passive' };

export type RoleDeps = {
  readonly core: Core;
  readonly rateLimits: RateLimits;
  readonly outside: Outside;
  /** False in the isolated copy of a drill or restore test. */
  readonly runsBackups: boolean;
};

/** Starts the role that replication has now. If that fails, nothing of it is left running. */
export async function startRole(deps: RoleDeps): Promise<Role> {
  const { core } = deps;
  const { roles } = core.replication.performance;
  const isServing = roleState(core.replication) === 'active' && !core.conversions?.isPending();
  core.autopilot?.start(isServing);
  if (!isServing) {
    await roles.load();
    return { kind: 'passive' };
  }
  const calls = new ExternalCallTracker(core.env, core.store);
  const started: { serving?: ServingScope; scope?: ActiveScope; calls: ExternalCallTracker } = { calls };
  try {
    await detachCopy(roles.deps);
    await core.replication.copyState.settle(core.identity()?.clusterId ?? '');
    await roles.load();
    started.serving = await startServing(deps, calls);
    core.leaseQuotas.start();
    await storeVersion(core);
    if (core.barrier.ledger.features().includes('plugins')) await calls.recordUncleanStop();
    started.scope = enterActive({
      core,
      outside: deps.outside,
      mounts: started.serving.mounts,
      mayWrite: () => core.replication.guard.mayAct() && !calls.isStopping,
      reviewStranded: (signal) => reviewNewSets(core, signal),
    });
    if (deps.runsBackups) await core.backups.start();
    await roles.start();
    return { kind: 'active', serving: started.serving, scope: started.scope, calls };
  } catch (failure) {
    await stop(core, started);
    throw failure;
  }
}

/** Resolves when every job of the role has ended. A node without a role still has cached policies to drop. */
export function stopRole(core: Core, role: Role | undefined): Promise<void> {
  return stop(core, role?.kind === 'active' ? role : {});
}

async function stop(core: Core, { serving, scope, calls }: Partial<ActiveRole>): Promise<void> {
  await core.replication.performance.roles.stop();
  core.memory.clear();
  core.backups.stop();
  core.drills.stop();
  await Promise.all([
    calls?.end(),
    scope?.end(),
    serving?.end(),
    core.leaseQuotas.stop(),
    core.autopilot?.stop(),
  ]);
}

/** On a full disk reads must keep working, so the version and the marks then go with the next write. */
async function storeVersion(core: Core): Promise<void> {
  const record = (tx: Tx) => recordVersion(tx, core);
  try {
    await core.store.transact(record);
  } catch (error) {
    if (!(error instanceof NoFreeSpace)) throw error;
    core.barrier.addToNextWrite(record);
  }
}

async function startServing(
  { core, rateLimits, outside }: RoleDeps,
  calls: ExternalCallTracker,
): Promise<ServingScope> {
  const { guard, keys } = core.replication;
  const mayWrite = () => guard.mayAct();
  return ServingScope.start({
    core,
    rateLimits,
    outside,
    sharesCredentials: core.config.sharesCredentials,
    caching: true,
    events: core.events,
    hosting: hostingOf(core, calls),
    calls,
    epochs: await loadEpochs(core, 'active'),
    mayWrite,
    copy: core.replication.copyState,
    supervisor: new Supervisor({
      env: core.env,
      store: core.store,
      plugins: outside.plugins,
      mayWrite,
      copy: core.replication.copyState,
      calls,
    }),
    reachStore: (own, coverage) => keys.awaiting(own, coverage),
    areKeysReplicated: () => keys.areReplicated(),
  });
}
