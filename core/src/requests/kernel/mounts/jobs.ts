/**
 * Runs the background jobs of engines and auth methods. Each job has one timer for all mounts of its type. A round visits those
 * mounts in turn, and runs one step of the job for each. By default a job skips mounts whose data this cluster may not write.
 * With `runs: 'everywhere'` it includes them. `runs: 'in-set'` does too, but such a job is dormant while the storage layout is
 * `joined`, that is, until performance replication separates each mount's cluster-local data from its shared data.
 */

import type { Arrivals } from '../../../base/backlog.ts';
import type { Env, Signal } from '../../../base/env.ts';
import { createScope, orAborted, type Scope } from '../../../base/scope.ts';
import { Shares } from '../../../base/shares.ts';
import type { Backend, BackendJob } from '../../../model/logical/backend.ts';
import { type JobContext, ownerOfMount, type PoolSlot } from '../../../model/logical/instance.ts';
import type { Json } from '../../../model/logical/request.ts';
import { holdsNamespace } from '../../../model/mounts/builtin.ts';
import { isWritable, layoutOf } from '../../../model/mounts/layout.ts';
import { type MountEntry, type MountId, mountPrefix } from '../../../model/mounts/mount.ts';
import { heldMounts, membership } from '../../../model/mounts/mount-set.ts';
import { mountsForJob } from '../../../model/mounts/walk.ts';
import type { CopyGuard } from '../../../replication/dr/copy-state.ts';
import { SharedWrite } from '../../../storage/barrier/set-keys.ts';
import type { Store } from '../../../storage/barrier/store.ts';
import { type OutsideDeps, outsideOf } from '../namespaces/outside.ts';
import type { MountInstances } from './instances.ts';

/** What jobs need of performance replication. */
export type JobCluster = {
  id(): string;
  /** The shared data is being resynchronized, and must not be acted on. */
  isPartial(): boolean;
  /** Sends a message to the cluster that writes the mount's shared data. Returns false if that cluster is unavailable. */
  tellWriter(mount: MountId, message: Json): Promise<boolean>;
};

export type MountJobDeps = OutsideDeps & {
  readonly copy?: CopyGuard;
  readonly cluster: JobCluster;
  readonly env: Env;
  readonly store: Store;
  readonly mounts: MountInstances;
  /** The scope of the active role. Its end waits for spawned tasks. */
  readonly scope: Pick<Scope, 'run' | 'signal'>;
  readonly activeSince: number;
  readonly arrivals: Arrivals;
  /** False while no step may begin. */
  readonly mayWrite: () => boolean;
};

/** The pause of a job that has nothing to do before the next role change, ms. */
export const DORMANT_MS: number = 24 * 3_600_000;

/** A round waits this long for the step of one mount. The step then continues in the background, within its tenant's share. */
const STEP_WAIT_MS = 2000;
/** Pause before retrying a round that could not visit every mount. */
const PAUSED_MS = 1000;
const LONG_STEPS_MAX = 1024;
const SPAWNED_MAX = 1024;

/** Tasks and steps give their shares back when their mount ends. */
const SPAWNED: PoolSlot<Shares> = { create: () => new Shares(SPAWNED_MAX), evict: () => undefined };
const LONG_STEPS: PoolSlot<Shares> = { create: () => new Shares(LONG_STEPS_MAX), evict: () => undefined };

/**
 * Runs one step of `job` for every mount of `backend`, and returns the pause before the next round, ms. A mount whose step
 * fails does not keep the others from theirs; the round then throws the first failure.
 */
export async function runRound(
  deps: MountJobDeps,
  backend: Pick<Backend, 'kind' | 'name'>,
  job: BackendJob,
): Promise<number> {
  const { store, env, scope } = deps;
  const table = backend.kind === 'auth' ? 'auth' : 'mounts';
  if (job.runs === 'in-set' && (await store.read(layoutOf)) === 'joined') return DORMANT_MS;
  let pauseMs = job.intervalMs;
  let failed: { readonly failure: unknown } | undefined;
  for await (const mount of mountsForJob(store, env, { table, type: backend.name }, scope.signal)) {
    if (!deps.mayWrite()) return Math.min(pauseMs, PAUSED_MS);
    // A closed mount serves no requests, so nobody could read a password that its job rotates.
    if (mount.closed) continue;
    if (job.changesOutside && deps.copy?.sharesMount({ prefix: mountPrefix(mount) })) continue;
    try {
      const access = await accessTo(deps, mount);
      if (access === 'none' || (access === 'read' && job.runs === undefined)) continue;
      const requestedPauseMs = await runStep(deps, job, { mount, isWritable: access === 'write' });
      if (typeof requestedPauseMs === 'number') pauseMs = Math.min(pauseMs, requestedPauseMs);
    } catch (failure) {
      failed ??= { failure };
    }
  }
  if (failed !== undefined) throw failed.failure;
  return pauseMs;
}

/** Runs one step, and returns the pause that the mount asks for. A mount never runs two steps of a job at once. */
async function runStep(
  deps: MountJobDeps,
  job: BackendJob,
  facts: Pick<JobContext, 'mount' | 'isWritable'>,
): Promise<unknown> {
  const { env, scope, mounts } = deps;
  const long = mounts.of(facts.mount).pool(LONG_STEPS);
  const owner = ownerOfMount(facts.mount, job.name);
  if (long.held(owner) > 0 || long.available(owner) === 0) return undefined;
  const step = runTask<unknown>(deps, job, facts, job.step);
  const waiting = createScope(scope.signal);
  const continueInBackground = () => {
    scope.run(
      async () => {
        const requestedPauseMs = await step.finally(long.add(owner));
        if (typeof requestedPauseMs === 'number' && requestedPauseMs < job.intervalMs)
          mounts.wakeJobs(facts.mount);
      },
      (failure) => warn(env, job, failure),
    );
  };
  try {
    return await Promise.race([
      step,
      env.timers.sleep(STEP_WAIT_MS, waiting.signal).then(continueInBackground, () => step),
    ]);
  } finally {
    void waiting.end();
  }
}

function warn({ log }: Env, job: BackendJob, failure: unknown): void {
  log.write('warn', `${job.name} failed; retrying`, { reason: String(failure) });
}

/** What this cluster may do with the mount's shared data. */
async function accessTo(
  { store, cluster }: MountJobDeps,
  mount: MountEntry,
): Promise<'none' | 'read' | 'write'> {
  const { namespace } = mount;
  // A local mount whose namespace this cluster does not serve runs no jobs: nobody could read a password that it rotates.
  if (mount.local)
    return !namespace || (await store.read((tx) => holdsNamespace(tx, namespace))) ? 'write' : 'none';
  if (cluster.isPartial()) return 'none';
  return store.read(async (tx) => {
    if (!membership(await heldMounts(tx))(mount.uuid)) return 'none';
    return (await isWritable(tx, mount)) ? 'write' : 'read';
  });
}

/** Runs a task of a job. Returns undefined if the task was aborted, or this cluster ceased to write the shared data meanwhile. */
function runTask<T>(
  deps: MountJobDeps,
  job: BackendJob,
  facts: Pick<JobContext, 'mount' | 'isWritable'>,
  task: (context: JobContext) => Promise<T>,
): Promise<T | undefined> {
  const { env, scope, activeSince, cluster } = deps;
  const { mount } = facts;
  const instance = deps.mounts.of(mount);
  const spawnUnless = (ended: Signal) => (spawned: (context: JobContext) => Promise<void>) => {
    if (ended.aborted) return;
    scope.run(
      () => runTask(deps, job, facts, spawned).finally(instance.pool(SPAWNED).add(ownerOfMount(mount))),
      (failure) => warn(env, job, failure),
    );
  };
  return instance
    .runJob((signal, reach) =>
      task({
        ...facts,
        instance,
        env,
        outside: outsideOf(deps, mount.namespace === undefined),
        signal,
        activeSince,
        arrivals: deps.arrivals,
        runExternal: reach,
        spawn: spawnUnless(signal),
        spawnCapacity: () => instance.pool(SPAWNED).available(ownerOfMount(mount)),
        clusterId: cluster.id(),
        sendToWriter: (message) => orAborted(cluster.tellWriter(mount, message), signal),
      }),
    )
    .catch((failure: unknown) => {
      if (failure instanceof SharedWrite && facts.isWritable) return undefined;
      throw failure;
    });
}
