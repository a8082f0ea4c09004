/** sys/recovery/deleted: the deletions in the namespace and its descendants that the caller may know of. */
import { sysRecoveryDeleted } from '@holdfast/api/endpoints/sys-recovery-deleted';
import type { Deletion } from '@holdfast/api/recovery';
import { type Namespace, namespacePath, relativeTo } from '../../../base/namespace.ts';
import { type Pace, paceOf } from '../../../base/pace.ts';
import { rfc3339 } from '../../../base/time.ts';
import { splitTable } from '../../../model/mounts/mount.ts';
import {
  type Deleted,
  deletionId,
  existedAt,
  recentlyDeleted,
} from '../../../model/mounts/recently-deleted.ts';
import { mountAt } from '../../../model/mounts/table.ts';
import { childNamespace, descend, eachDescendant } from '../../../model/namespaces/registry.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { systemRoute } from '../../kernel/core.ts';
import { askerOf } from './jobs.ts';
import { mountPermit, namespacePermit, type Permit, Permits } from './permits.ts';

const SHOWN_MAX = 500;

type Found = Deleted & { readonly at: ReadTx };

export const recoveryDeletedRoute = systemRoute(sysRecoveryDeleted, {
  read: async (call) => {
    const { tx, env, core } = call;
    const pace = paceOf(env);
    const permits = new Permits(core, askerOf(call).caller);
    const newest: Found[] = [];
    await addShown(newest, tx, permits, pace);
    for await (const below of eachDescendant(
      tx,
      tx.namespace,
      ({ isDeleting, lock }) => !isDeleting && !lock,
    )) {
      await addShown(newest, inNamespace(tx, below), permits, pace);
      await pace();
    }
    const deleted: Deletion[] = [];
    for (const one of newest) {
      deleted.push({
        id: deletionId(one),
        path: relativeTo(tx.namespace, namespacePath(one.at.namespace) + one.path),
        type: one.type,
        time: rfc3339(one.time),
        existed_at: rfc3339(existedAt(one)),
        in_use: await isInUse(one.at, one),
      });
      await pace();
    }
    return { data: { deleted } };
  },
});

/** Inserts the list of one namespace into `newest`. */
async function addShown(newest: Found[], at: ReadTx, permits: Permits, pace: Pace): Promise<void> {
  for await (const one of recentlyDeleted(at, pace)) {
    const place = newest.findLastIndex((other) => !isNewer(one, other)) + 1;
    if (place < SHOWN_MAX && (await permits.show(permitOf(at.namespace, one)))) {
      newest.splice(place, 0, { ...one, at });
      newest.splice(SHOWN_MAX);
    }
    await pace();
  }
}

/** The clock decides only where nothing else does. */
function isNewer(one: Deleted, other: Deleted): boolean {
  if (one.list === other.list) return one.number > other.number;
  if (one.afterIndex === undefined || other.afterIndex === undefined) return one.time > other.time;
  return one.afterIndex > other.afterIndex;
}

/** A deleted namespace has no policies, so the rules of `namespace` for the paths below it decide. */
function permitOf(namespace: Namespace | undefined, { path, type, within }: Deleted): Permit {
  const own = path.slice(within.length);
  const permit =
    type === 'namespace'
      ? namespacePermit(namespace, own.slice(0, -1))
      : mountPermit(namespace, splitTable(own));
  return { ...permit, path: within + permit.path };
}

async function isInUse(at: ReadTx, deleted: Deleted): Promise<boolean> {
  const { chain, rest } = await descend(at, at.namespace, deleted.within);
  if (rest !== '' || chain.some(({ isDeleting }) => isDeleting)) return false;
  const tx = inNamespace(at, chain.at(-1) ?? at.namespace);
  const own = deleted.path.slice(deleted.within.length);
  const { table, path } = splitTable(own);
  if ((await mountAt(tx, table, path)) !== undefined) return true;
  const child = await childNamespace(tx, tx.namespace, own.slice(0, own.indexOf('/')));
  return child !== undefined && !child.isDeleting;
}
