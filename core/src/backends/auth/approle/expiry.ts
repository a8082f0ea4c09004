/** Deletes, in bounded steps, secret IDs that have expired or whose role is deleted. They are already invalid by then. */

import { approleTidySecretId } from '@holdfast/api/endpoints/approle';
import { Backlog } from '../../../base/backlog.ts';
import { paceOf } from '../../../base/pace.ts';
import { TIDY_STARTED } from '../../../model/leases/tidy.ts';
import type { BackendJob } from '../../../model/logical/backend.ts';
import { route } from '../../../model/logical/context.ts';
import { isWritable } from '../../../model/mounts/layout.ts';
import { localPrefix } from '../../../model/mounts/mount.ts';
import { heldMounts, includesMount } from '../../../model/mounts/mount-set.ts';
import { isDiscarded, retain, retainableOf, unlistRetained } from '../../../model/mounts/retained.ts';
import { hasTombstone } from '../../../model/mounts/tombstones.ts';
import { loadProgress } from '../../../replication/performance/rows.ts';
import { readUnvalidated, transactInBatches } from '../../../storage/barrier/bulk.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import { getRole, ROLES } from './role.ts';
import {
  clearExpired,
  clearRemovedRole,
  expiredSecretIds,
  hasRemovedRoles,
  removeSecretIdsOf,
  rolesWithSecretIds,
} from './secret-id.ts';

/** Each secret ID has three storage entries. */
const SECRET_IDS_PER_BATCH_MAX = 200;

export const secretIdExpiry: BackendJob = {
  name: 'secret ID cleanup',
  intervalMs: 1000,
  runs: 'everywhere',
  async step({ mount, instance, env, signal, arrivals, isWritable }) {
    const { store } = instance;
    // With many mounts the next round is far off, so this one clears everything that has expired by now.
    const now = env.clock.now();
    const backlog = new Backlog(env, arrivals, signal);
    let hasCleared = false;
    for (const prefix of new Set([localPrefix(mount), ...(isWritable ? [instance.prefix] : [])])) {
      let after: string | undefined;
      const clear = async (batches: number) => {
        const limit = batches * SECRET_IDS_PER_BATCH_MAX;
        const [hasRoles, keys] = await readUnvalidated(store, (tx) => {
          const ids = viewOf(tx, prefix);
          return Promise.all([hasRemovedRoles(ids), expiredSecretIds(ids, now, limit, after)]);
        });
        if (hasRoles)
          await store.transact((tx) => clearRemovedRole(viewOf(tx, prefix), SECRET_IDS_PER_BATCH_MAX));
        await transactInBatches(store, keys, SECRET_IDS_PER_BATCH_MAX, (tx, batch) =>
          clearExpired(viewOf(tx, prefix), batch),
        );
        after = keys.at(-1) ?? after;
        hasCleared ||= hasRoles || keys.length > 0;
        return hasRoles || keys.length === limit;
      };
      while (!signal.aborted && (await backlog.step(clear, (isMore) => isMore)));
    }
    return hasCleared ? 0 : undefined;
  },
};

/**
 * Cleans up the local secret IDs of deleted roles, because the performance primary deletes a role without knowing those on this
 * cluster. It runs only in a performance replication set. A role is known to be deleted if it has a tombstone. The secret IDs of
 * a role that is merely absent are retained, and listed until an operator discards them.
 */
export const orphanedSecretIds: BackendJob = {
  name: 'cleanup of the local secret IDs of deleted roles',
  intervalMs: 60_000,
  runs: 'in-set',
  async step({ mount, instance, env }) {
    await instance.store.transact(async (tx) => {
      const ids = viewOf(tx, localPrefix(mount));
      const orphaned = new Set(mount.local ? [] : await rolesWithSecretIds(ids));
      const item = retainableOf('secret-ids', mount);
      if (orphaned.size === 0) return unlistRetained(tx, item);
      if ((await loadProgress(tx)).partial) return;
      const view = await instance.view(tx);
      const pace = paceOf(env);
      for (const name of await view.list(ROLES)) {
        orphaned.delete((await getRole(view, name))?.uuid ?? '');
        if (orphaned.size === 0) break;
        await pace();
      }
      // A path filter may be removing the roles. The mount's removal then clears its local data.
      if (!includesMount(await heldMounts(tx), mount.uuid)) return;
      const discards = await isDiscarded(tx, item);
      for (const uuid of orphaned) {
        if (!discards && !(await hasTombstone(tx, 'approle', uuid))) continue;
        removeSecretIdsOf(ids, { uuid });
        orphaned.delete(uuid);
      }
      await (orphaned.size > 0 ? retain(tx, env, item) : unlistRetained(tx, item));
    });
  },
};

/** The number of secret IDs that the request deletes itself; the active node's job (expiry.ts) deletes the rest. */
const SECRET_IDS_INLINE_MAX = 100;

/** auth/<mount>/tidy/secret-id: deletes expired secret IDs, and those of deleted roles. */
export const tidyRoute = route(approleTidySecretId, {
  update: async ({ tx, view, mount, env }) => {
    for (const ids of [...((await isWritable(tx, mount)) ? [view] : []), viewOf(tx, localPrefix(mount))]) {
      await clearRemovedRole(ids, SECRET_IDS_INLINE_MAX);
      await clearExpired(ids, await expiredSecretIds(ids, env.clock.now(), SECRET_IDS_INLINE_MAX));
    }
    return { status: 202, warnings: [TIDY_STARTED] };
  },
});
