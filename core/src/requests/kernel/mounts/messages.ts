/**
 * Delivers messages from a mount's background job to the cluster that writes the mount's shared data: this one, or the
 * performance primary.
 */
import { isObject } from '@holdfast/api/values';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import type { Json } from '../../../model/logical/request.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import { isWritable } from '../../../model/mounts/layout.ts';
import type { MountId } from '../../../model/mounts/mount.ts';
import { membership } from '../../../model/mounts/mount-set.ts';
import { mountView } from '../../../model/mounts/split-view.ts';
import { mountByUuid } from '../../../model/mounts/table.ts';
import type { PeerCall } from '../../../replication/performance/deps.ts';
import type { Core } from '../core.ts';
import { demandOfMount } from '../durability/mount-demands.ts';
import type { JobCluster } from './jobs.ts';

export const MOUNT_MESSAGE_CALL = 'mount-message';

/** How long a secondary waits for the effects of a message to come back, ms. */
const EFFECTS_WAIT_MS = 2000;

/** Gives background jobs their view of performance replication, including the sending of such messages. */
export function jobCluster(core: Core): JobCluster {
  const { performance } = core.replication;
  return {
    id: () => core.identity()?.clusterId ?? '',
    isPartial: () => performance.isPartial(),
    async tellWriter({ table, local, uuid }, message) {
      try {
        if (await core.store.read((tx) => isWritable(tx, { local })))
          await deliver(core, { table, local, uuid }, message);
        else await performance.call(MOUNT_MESSAGE_CALL, { table, uuid, message }, EFFECTS_WAIT_MS);
        return true;
      } catch (failure) {
        // The replication status reports these.
        if (failure instanceof Refusal && (failure.status === 503 || failure.status === 504)) return false;
        throw failure;
      }
    },
  };
}

/** On the primary: serves a message from a mount's job on a secondary. */
export async function serveMountMessage(core: Core, { body, mounts }: PeerCall): Promise<Json> {
  const { table, uuid, message } = body;
  if ((table !== 'mounts' && table !== 'auth') || typeof uuid !== 'string' || !isObject(message))
    throw badRequest('malformed message');
  if (!membership(mounts)(uuid)) throw noMount();
  await deliver(core, { table, local: false, uuid }, message);
  return {};
}

/** Delivers a message to its mount. The sender discards it afterwards, so it must be as durable as a client's write to the mount. */
async function deliver(core: Core, id: MountId, message: Json): Promise<void> {
  const { env, store, backends } = core;
  const { guard } = core.replication;
  const mount = await store.read((tx) => mountByUuid(tx, id, id.uuid));
  const { receive, keys } = (mount && backendAt(backends, mount)) ?? {};
  if (mount === undefined || receive === undefined) throw noMount();
  const demands = [demandOfMount(core, mount)];
  await guard.admit(demands);
  await store.transact(async (tx) => {
    if ((await mountByUuid(tx, id, id.uuid)) === undefined) throw noMount();
    await receive({ env, view: await mountView(tx, id, keys?.localPaths) }, message);
  });
  await guard.confirm(demands);
}

function noMount(): Refusal {
  return new Refusal(404, 'the performance primary does not replicate this mount to this secondary');
}
