import { BACKENDS } from '../backends/backends.ts';
import { testEnv } from '../base/testing/env.ts';
import { createDefaultMounts } from '../model/mounts/builtin.ts';
import {
  addMount,
  type MountDeps,
  type MountInput,
  moveMount,
  removeMount,
} from '../model/mounts/lifecycle.ts';
import { mountRequestPath } from '../model/mounts/mount.ts';
import { tuneMount } from '../model/mounts/testing/mounts.ts';
import type { MountTuning } from '../model/mounts/tune.ts';
import { mapStore } from '../storage/engine/testing/map-store.ts';

/** A store with the default mounts. `revoked` collects the mounts whose leases were revoked. */
export async function mountWorld() {
  const store = mapStore();
  const env = testEnv();
  const revoked: string[] = [];
  const deps: MountDeps = {
    removed: () => undefined,
    env,
    catalog: BACKENDS,
    maxLeaseTtlMs: 24 * 3_600_000,
    revokeLeases: async (_tx, mount) => {
      revoked.push(mountRequestPath(mount));
    },
  };
  await store.transact((tx) => createDefaultMounts(tx, env));
  const add = (path: string, type: string, more: Partial<MountInput> = {}) =>
    store.transact((tx) => addMount(tx, deps, { table: 'mounts', path, type, ...more }));
  const remove = (path: string, table: 'mounts' | 'auth' = 'mounts') =>
    store.transact((tx) => removeMount(tx, deps, table, path));
  const move = (from: string, to: string) => store.transact((tx) => moveMount(tx, deps, from, to));
  const tune = (path: string, tuning: MountTuning) =>
    store.transact((tx) => tuneMount(tx, deps, path, tuning));
  return { store, env, deps, revoked, add, remove, move, tune };
}
