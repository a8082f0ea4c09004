/**
 * The quotas that were deleted with a mount or a namespace return with their last limits, in the commit that recovers it.
 * Existing quotas are not changed.
 */

import { type Namespace, namespacePath, sameNamespace } from '../../../base/namespace.ts';
import { type MountEntry, mountRequestPath } from '../../../model/mounts/mount.ts';
import { quoted } from '../../../model/mounts/mount-path.ts';
import { getQuota, listQuotas, QUOTA_TYPES, type Quota, quotaFolder } from '../../../model/mounts/quotas.ts';
import { liveChain } from '../../../model/namespaces/registry.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { inNamespace, storedKey } from '../../../storage/barrier/namespace-view.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import type { Pair } from '../../kernel/snapshots/counterparts.ts';
import { conflictingQuota, storeQuota } from '../quotas/scope.ts';
import { Permits } from './permits.ts';
import type { RecoveryRun } from './task.ts';

/**
 * Recovers the quotas of the mount in `mounts`, or without it those of the namespace `home` and of its built-in mounts. In both
 * pairs, `past` is the state in the snapshot and `now` the recovered one.
 */
export async function recoverQuotas(
  run: RecoveryRun,
  tx: Tx,
  home: Pair<Namespace | undefined>,
  mounts?: Pair<MountEntry>,
): Promise<void> {
  const from = mounts ? mountRequestPath(mounts.past) : namespacePath(home.past);
  const to = mounts ? mountRequestPath(mounts.now) : namespacePath(home.now);
  const isCovered = ({ namespace, path }: Quota) =>
    sameNamespace(namespace, home.past) &&
    path.startsWith(from) &&
    (mounts !== undefined || /^(?:$|(?:sys|identity|cubbyhole|auth\/token)\/)/.test(path.slice(from.length)));
  const permits = new Permits(run.core, run.caller);
  const owners = [undefined, ...((await liveChain(tx, home.now)) ?? [])];
  for (const [depth, owner] of [undefined, ...((await liveChain(run.past, home.past)) ?? [])].entries()) {
    const owned = inNamespace(tx, owners[depth]);
    for (const type of QUOTA_TYPES) {
      for (const then of (await listQuotas(inNamespace(run.past, owner), type)).filter(isCovered)) {
        const folder = quotaFolder(type, then.localMount !== undefined);
        const stored = run.history.quotas.get(storedKey(owner, folder + then.name));
        const last = stored && parseJsonEntry<typeof then>(stored);
        const past = last?.path === then.path ? last : then;
        const quota = {
          ...past,
          path: to + past.path.slice(from.length),
          namespace: home.now && { id: home.now.id, path: home.now.path },
          ...(past.caselessIn && { caselessIn: to + past.caselessIn.slice(from.length) }),
          ...(past.localMount && mounts && { localMount: mounts.now.uuid }),
        };
        if (!(await permits.areGrantedBy(owned.namespace, { namespace: home.now, mount: mounts?.now })))
          run.note(to, 'A quota that a parent namespace had set for it is not recovered.');
        else if ((await getQuota(owned, type, quota.name)) || (await conflictingQuota(owned, type, quota)))
          run.note(
            to,
            `The quota ${quoted(quota.name)} is not recovered: another one has its name or its path.`,
          );
        else await storeQuota(run.core, owned, type, quota);
      }
    }
  }
}
