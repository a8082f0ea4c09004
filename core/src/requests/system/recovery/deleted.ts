/** sys/recovery/deleted: those of the namespace and its descendants. */
import { sysRecoveryDeleted } from '@holdfast/api/endpoints/sys-recovery-deleted';
import type { Deletion } from '@holdfast/api/recovery';
import { namespacePath } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import { rfc3339 } from '../../../base/time.ts';
import { splitTable } from '../../../model/mounts/mount.ts';
import { type Deleted, recentlyDeleted } from '../../../model/mounts/recently-deleted.ts';
import { mountAt } from '../../../model/mounts/table.ts';
import { childNamespace, eachDescendant } from '../../../model/namespaces/registry.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { systemRoute } from '../../kernel/core.ts';

const SHOWN_MAX = 500;

type Found = Deleted & { readonly at: ReadTx };

export const recoveryDeletedRoute = systemRoute(sysRecoveryDeleted, {
  read: async ({ tx, env }) => {
    const pace = paceOf(env);
    let newest = await deletedIn(tx);
    for await (const below of eachDescendant(
      tx,
      tx.namespace,
      ({ isDeleting, lock }) => !isDeleting && !lock,
    )) {
      const more = await deletedIn(inNamespace(tx, below));
      newest = [...newest, ...more].sort((a, b) => b.time - a.time).slice(0, SHOWN_MAX);
      await pace();
    }
    const deleted: Deletion[] = [];
    for (const { at, path, type, time } of newest) {
      deleted.push({
        path: namespacePath(at.namespace).slice(namespacePath(tx.namespace).length) + path,
        type,
        time: rfc3339(time),
        existed_at: rfc3339(time - 1),
        in_use: await isInUse(at, path),
      });
      await pace();
    }
    return { data: { deleted } };
  },
});

async function deletedIn(at: ReadTx): Promise<readonly Found[]> {
  return (await recentlyDeleted(at)).map((deleted) => ({ ...deleted, at }));
}

async function isInUse(tx: ReadTx, given: string): Promise<boolean> {
  const { table, path } = splitTable(given);
  if ((await mountAt(tx, table, path)) !== undefined) return true;
  const child = await childNamespace(tx, tx.namespace, given.slice(0, given.indexOf('/')));
  return child !== undefined && !child.isDeleting;
}
