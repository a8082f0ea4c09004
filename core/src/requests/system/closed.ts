/**
 * sys/closed: lists the mounts, database connections and other items that the conversion of a Vault or OpenBao snapshot left
 * closed (stored but unusable), with the reason for each.
 */
import { sysClosed, sysClosedItem } from '@holdfast/api/endpoints/sys-closed';
import { paceOf } from '../../base/pace.ts';
import { type Json, NO_CONTENT, type Response } from '../../model/logical/request.ts';
import {
  closedItems,
  deleteSomeOfClosedItem,
  shownType,
  whyUnregistered,
} from '../../model/mounts/closed.ts';
import { pluginOfMount } from '../../model/mounts/external-plugins.ts';
import { mountRequestPath } from '../../model/mounts/mount.ts';
import { MOUNT_TABLES } from '../../model/mounts/part-search.ts';
import { eachMountInCluster } from '../../model/mounts/walk.ts';
import type { Store } from '../../storage/barrier/store.ts';
import { type SystemContext, systemRoute, withSystemExternalCall } from '../kernel/core.ts';
import { eachUse } from './plugins/usage.ts';

const PAGE_ITEMS_MAX = 1000;

async function read({ tx, env, fields: { after } }: SystemContext<typeof sysClosed>): Promise<Response> {
  const store: Pick<Store, 'read'> = { read: (work) => work(tx) };
  const pace = paceOf(env);
  const mounts: Json[] = [];
  for (const table of after === '' ? MOUNT_TABLES : []) {
    for await (const mount of eachMountInCluster(store, pace, table)) {
      const reasons = [
        mount.closed?.reason ?? [],
        (await whyUnregistered(tx, pluginOfMount(mount))) ?? [],
      ].flat();
      if (reasons.length === 0) continue;
      mounts.push({
        path: mountRequestPath(mount),
        type: shownType(mount),
        accessor: mount.accessor,
        converted: mount.plugin === undefined,
        reason: reasons.join('; '),
      });
    }
  }
  const connections: Json[] = [];
  for await (const { path, plugin } of after === '' ? eachUse(store, pace, 'database') : []) {
    const reason = await whyUnregistered(tx, plugin);
    if (reason !== undefined) connections.push({ path, reason });
  }
  const items = await closedItems(tx, after, PAGE_ITEMS_MAX);
  return {
    data: { mounts, connections, items, ...(items.length === PAGE_ITEMS_MAX && { next: items.at(-1)?.id }) },
  };
}

export const closedRoute = systemRoute(sysClosed, { read });

/** Deletes an item that the conversion of a Vault or OpenBao snapshot left closed (stored but unusable). */
export const closedItemRoute = systemRoute(sysClosedItem, {
  // A closed namespace can have more entries than one transaction deletes.
  delete: withSystemExternalCall({
    prepare: async ({ fields }: SystemContext<typeof sysClosedItem>) => fields.id,
    async call(id, { writeAll }) {
      for (let isLeft = true; isLeft;) isLeft = await writeAll((tx) => deleteSomeOfClosedItem(tx, id));
    },
    handle: async () => NO_CONTENT,
  }),
});
