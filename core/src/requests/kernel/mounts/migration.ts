/**
 * Separates cluster-local data from shared data for performance replication. Some paths of a shared mount must stay on each
 * cluster. This moves them from `shared/` to `local/` in storage, then runs each backend's own `migrate`. Each step is one
 * transaction that also stores the progress, so the work resumes after a crash or a DR failover.
 */

import type { Env, Signal } from '../../../base/env.ts';
import { paceOf } from '../../../base/pace.ts';
import { leaseOfStorage } from '../../../model/leases/owned.ts';
import type { Backend, MigrationStep } from '../../../model/logical/backend.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import { pathOfRemoved } from '../../../model/mounts/deletions.ts';
import { loadMigration, type Migration, storeMigration, storeSplit } from '../../../model/mounts/layout.ts';
import { type MountId, mountPrefix, parseMountPrefix } from '../../../model/mounts/mount.ts';
import { moveEntries, relocationOf } from '../../../model/mounts/split-view.ts';
import { mountByUuid } from '../../../model/mounts/table.ts';
import type { Store, Tx } from '../../../storage/barrier/store.ts';

export type MigrationDeps = {
  readonly env: Env;
  readonly store: Store;
  readonly backends: readonly Backend[];
  /** False while the write lease has lapsed. */
  readonly mayWrite: () => boolean;
};

/** As in `mountPrefix`, sorted. */
const MOUNT_ROOTS: readonly string[] = ['shared/auth/', 'shared/logical/'];
/** Maximum number of mounts that one step examines. */
const MOUNTS_PER_STEP_MAX = 16;

/** Runs the migration. Returns false if it had to stop before the end. */
export async function migrateMounts(deps: MigrationDeps, signal: Signal): Promise<boolean> {
  const { env, store, backends } = deps;
  if ((await store.read(loadMigration)) === undefined) return true;
  const pace = paceOf(env);
  while (!signal.aborted && deps.mayWrite()) {
    const moved = await store.transact((tx) => advanceMigration(tx, backends));
    if (moved !== undefined) {
      env.log.named('replication').write('info', 'migration of cluster-local data finished', { moved });
      return true;
    }
    await pace();
  }
  return false;
}

/** Runs one step. After the last, it returns the number of entries that all steps moved. */
export async function advanceMigration(tx: Tx, backends: readonly Backend[]): Promise<number | undefined> {
  const migration = await loadMigration(tx);
  if (migration === undefined) return 0;
  const movers = backends.filter((backend) => backend.migrate !== undefined);
  const at = movers.findIndex(({ name }) => name === migration.backend);
  const step = await (movers[at]?.migrate?.(tx, migration.cursor) ?? moveMounts(tx, backends, migration));
  const moved = migration.moved + step.moved;
  const next = movers[at + 1];
  if (step.cursor !== undefined) storeMigration(tx, { ...migration, cursor: step.cursor, moved });
  else if (next !== undefined) storeMigration(tx, { backend: next.name, cursor: '', moved });
  else storeSplit(tx);
  return step.cursor === undefined && next === undefined ? moved : undefined;
}

/** Moves the next mounts in storage order, which no remount changes. The cursor is the prefix of the last mount that is done. */
async function moveMounts(tx: Tx, backends: readonly Backend[], from: Migration): Promise<MigrationStep> {
  let { cursor } = from;
  for (const root of MOUNT_ROOTS.filter((one) => cursor < one || cursor.startsWith(one))) {
    const after = cursor.startsWith(root) ? cursor.slice(root.length) : '';
    const names = await tx.list(root, { after, limit: MOUNTS_PER_STEP_MAX });
    for (const name of names) {
      // sys/raw may have written beside the mounts.
      if (name.endsWith('/')) {
        const mount = parseMountPrefix(root + name);
        const moved = await moveEntries(tx, relocationOf(mount, await pathsToMove(tx, backends, mount)));
        if (moved > 0) return { moved, cursor };
      }
      cursor = root + name;
    }
    if (names.length === MOUNTS_PER_STEP_MAX) return { moved: 0, cursor };
  }
  return { moved: 0, cursor: undefined };
}

async function pathsToMove(tx: Tx, backends: readonly Backend[], id: MountId): Promise<readonly string[]> {
  const pathsOf = (type: string) => backendAt(backends, { ...id, type })?.keys.localPaths ?? [];
  const mount = await mountByUuid(tx, id, id.uuid);
  if (mount !== undefined) return pathsOf(mount.type);
  const path = await pathOfRemoved(tx, id);
  if (path === undefined) return [];
  // A removed mount needs its data only to revoke its leases. Without any, all of its data is about to be deleted, so all of it
  // is moved, and none is sent to secondaries.
  const lease = await leaseOfStorage(tx, mountPrefix(id), path);
  return lease === undefined ? [''] : pathsOf(lease.mountType);
}
