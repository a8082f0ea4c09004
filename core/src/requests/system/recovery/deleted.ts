/**
 * sys/recovery/deleted: lists the recently deleted mounts and namespaces in the request's namespace and its descendants, as far
 * as the caller may see them. Each namespace keeps its own list of deletions.
 */
import { sysRecoveryDeleted } from '@holdfast/api/endpoints/sys-recovery-deleted';
import type { Deletion, Deletions } from '@holdfast/api/recovery';
import { type Namespace, namespacePath, relativeTo } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import { Refusal } from '../../../base/refusal.ts';
import { rfc3339 } from '../../../base/time.ts';
import { splitTable } from '../../../model/mounts/mount.ts';
import {
  type DeletedItem,
  deletionId,
  existedAt,
  recentlyDeleted,
  seenFromAbove,
} from '../../../model/mounts/recently-deleted.ts';
import { mountAt } from '../../../model/mounts/table.ts';
import { childNamespace, descend, eachDescendant } from '../../../model/namespaces/registry.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';
import { tenantOf } from '../../kernel/snapshots/counterparts.ts';
import { comparisonOf } from './comparison.ts';
import { jobOwnerOf } from './jobs.ts';
import { mountPermit, namespacePermit, Permits } from './permits.ts';

const SHOWN_MAX = 500;

type Call = SystemContext<typeof sysRecoveryDeleted>;

export const recoveryDeletedRoute = systemRoute(sysRecoveryDeleted, {
  read: async (call) => {
    const { tx, core, fields } = call;
    if (!fields.snapshot_id) return { data: await deletionsIn(call, tx) };
    return core.backups.loaded.use(fields.snapshot_id, async (snapshot) => {
      const comparison = comparisonOf(core, snapshot);
      const tenant = await tenantOf(comparison, tx.namespace);
      if (tenant === undefined)
        throw new Refusal(404, 'this namespace did not exist at the time of the snapshot');
      return { data: await deletionsIn(call, inNamespace(comparison.past, tenant.past)) };
    });
  },
});

/** Lists the newest deletions that the caller may see. `top` is the namespace of the request, in the live data or in a snapshot. */
async function deletionsIn(call: Call, top: ReadTx): Promise<Deletions> {
  const pace = paceOf(call.env);
  const permits = new Permits(call.core, jobOwnerOf(call).caller);
  const newest: DeletedItem[] = [];
  const addListOf = async (namespace: Namespace | undefined) => {
    const prefix = relativeTo(top.namespace, namespacePath(namespace));
    for await (const row of recentlyDeleted(inNamespace(top, namespace), pace)) {
      const one = seenFromAbove(row, prefix);
      const position = newest.findLastIndex((other) => !isNewer(one, other)) + 1;
      if (position < SHOWN_MAX && (await isShown(call.tx, permits, one))) newest.splice(position, 0, one);
      newest.splice(SHOWN_MAX);
      await pace();
    }
    await pace();
  };
  await addListOf(top.namespace);
  for await (const below of eachDescendant(top, top.namespace, ({ isDeleting }) => !isDeleting))
    await addListOf(below);
  const deleted: Deletion[] = [];
  for (const one of newest) {
    deleted.push({
      id: deletionId(one),
      path: one.path,
      type: one.type,
      time: rfc3339(one.time),
      existed_at: rfc3339(existedAt(one)),
      in_use: await isInUse(top, one),
    });
    await pace();
  }
  return { deleted };
}

/** Whether `one` was deleted after `other`. Timestamps decide only if neither list order nor WAL index does. */
function isNewer(one: DeletedItem, other: DeletedItem): boolean {
  if (one.list === other.list) return one.number > other.number;
  if (one.afterIndex === undefined || other.afterIndex === undefined) return one.time > other.time;
  return one.afterIndex > other.afterIndex;
}

/**
 * Whether the caller may see a deletion. A caller who may recover a deleted namespace also sees the deletions in it, unless a
 * rule denies that path.
 */
async function isShown(live: ReadTx, permits: Permits, deleted: DeletedItem): Promise<boolean> {
  const { namespace, gone, own } = await locate(live, deleted);
  const { path } =
    deleted.type === 'namespace'
      ? namespacePermit(namespace, own.slice(0, -1))
      : mountPermit(namespace, splitTable(own));
  const at = { namespace, path: gone + path };
  if (await permits.maySee(at)) return true;
  if (gone === '' || (await permits.ruleFor(at))?.capabilities.has('deny')) return false;
  return permits.allow([namespacePermit(namespace, gone.slice(0, gone.indexOf('/')))]);
}

/**
 * Splits a deleted item's path into the innermost namespace that still exists, the path of the deleted namespaces below it
 * (`gone`), and the item's path in its own namespace (`own`).
 */
async function locate(top: ReadTx, { path, within }: DeletedItem) {
  const { chain } = await descend(top, top.namespace, within);
  const namespace = chain.findLast(({ isDeleting }) => !isDeleting) ?? top.namespace;
  const gone = relativeTo(namespace, namespacePath(top.namespace) + within);
  return { namespace, gone, own: path.slice(within.length) };
}

/** Whether a mount or a namespace now occupies the path of the deleted item. */
async function isInUse(top: ReadTx, deleted: DeletedItem): Promise<boolean> {
  const { namespace, gone, own } = await locate(top, deleted);
  if (gone !== '') return false;
  const tx = inNamespace(top, namespace);
  const { table, path } = splitTable(own);
  if ((await mountAt(tx, table, path)) !== undefined) return true;
  const child = await childNamespace(tx, tx.namespace, own.slice(0, own.indexOf('/')));
  return child !== undefined && !child.isDeleting;
}
