/** Mount instances and their jobs for tests that run no active scope. */

import { Arrivals } from '../../../base/backlog.ts';
import type { Env, Signal } from '../../../base/env.ts';
import type { Outside } from '../../../base/outside.ts';
import { createScope } from '../../../base/scope.ts';
import { unreachableOutside } from '../../../base/testing/outside.ts';
import type { Backend } from '../../../model/logical/backend.ts';
import type { Store } from '../../../storage/barrier/store.ts';
import { MountInstances } from '../mounts/instances.ts';
import { runRound } from '../mounts/jobs.ts';

type Parts = { readonly env: Env; readonly store: Store; readonly outside?: Outside; readonly role?: Signal };

export function testMounts(parts: Parts): MountInstances {
  const { env, store, outside = unreachableOutside, role = createScope().signal } = parts;
  return new MountInstances({
    env,
    store,
    reachStore: (own) => own,
    outside,
    role,
    epochs: () => [],
    mayWrite: () => true,
    backends: [],
  });
}

/**
 * Runs one round of each job of `backend`, and the tasks that it spawns, on a node that has just become active. Returns the delay
 * until the next round.
 */
export async function runJobs(backend: Backend, parts: Parts): Promise<number> {
  const { env, store, outside = unreachableOutside } = parts;
  const tasks: Promise<void>[] = [];
  const { signal } = createScope();
  const deps = {
    env,
    store,
    outside,
    mounts: testMounts(parts),
    scope: { signal, run: (task: (signal: Signal) => Promise<void>) => void tasks.push(task(signal)) },
    arrivals: new Arrivals(env.timers),
    mayWrite: () => true,
    activeSince: env.clock.now(),
    cluster: { id: () => 'test', isPartial: () => false, tellWriter: async () => false },
  };
  const pauses: number[] = [];
  for (const job of backend.jobs ?? []) pauses.push(await runRound(deps, backend, job));
  await Promise.all(tasks);
  return Math.min(...pauses);
}
