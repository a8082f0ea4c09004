/**
 * Forwards lease renewals and revocations from a performance secondary's plugin to the primary's plugin. The secondary keeps its
 * own leases, but only the primary can write the shared data that such a call may change.
 */
import { isObject } from '@holdfast/api/values';
import { refusalIn } from '../../../backends/plugins/errors.ts';
import type { PluginReply, PluginRequest } from '../../../base/plugins.ts';
import { badRequest } from '../../../base/refusal.ts';
import { loggedCause } from '../../../model/leases/revoke.ts';
import type { MountInstance } from '../../../model/logical/instance.ts';
import type { Json } from '../../../model/logical/request.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import { removedPluginMount } from '../../../model/mounts/deletions.ts';
import { mountRequestPath, parseMountPrefix } from '../../../model/mounts/mount.ts';
import { includesMount } from '../../../model/mounts/mount-set.ts';
import { mountByUuid } from '../../../model/mounts/table.ts';
import type { PeerCall } from '../../../replication/performance/deps.ts';
import type { Core } from '../core.ts';
import { demandOfMount } from '../durability/mount-demands.ts';
import { walWaitMs } from '../forwarding/freshness.ts';
import { FORWARDING_TEXT } from '../forwarding/texts.ts';

export const PLUGIN_LEASE_CALL = 'plugin-lease';

/** On a secondary: has the primary's plugin renew or revoke a lease. */
export async function forwardLeaseCall(
  core: Core,
  { prefix }: MountInstance,
  request: PluginRequest,
): Promise<PluginReply> {
  const { table, uuid } = parseMountPrefix(prefix);
  const { performance } = core.replication;
  return (await performance.call(PLUGIN_LEASE_CALL, { table, uuid, request }, walWaitMs(core))).body;
}

/**
 * On the primary: serves a secondary's lease call. The secondary forgets a revoked lease, so the writes are as durable as a
 * client's.
 */
export async function servePluginLease(core: Core, { body, mounts, secondaryId }: PeerCall): Promise<Json> {
  const { table, uuid, request } = body;
  const { operation, path, ...rest } = isObject(request) ? request : ({} as Json);
  if (
    (table !== 'mounts' && table !== 'auth') ||
    (operation !== 'renew' && operation !== 'revoke') ||
    typeof uuid !== 'string' ||
    typeof path !== 'string'
  )
    throw badRequest('malformed message');
  const id = { table, local: false, uuid } as const;
  const mount = await core.store.read(
    async (tx) => (await mountByUuid(tx, id, uuid)) ?? removedPluginMount(tx, id),
  );
  const delegate = mount && backendAt(core.backends, mount)?.delegate;
  // A paths filter that excludes a mount ends the secondary's leases of it, so the secondary may still revoke those.
  const isFiltered = !includesMount(mounts, uuid);
  if (!mount || !delegate || (isFiltered && (operation !== 'revoke' || table !== 'mounts')))
    throw badRequest(FORWARDING_TEXT.notReplicated);
  const { guard } = core.replication;
  const demands = [demandOfMount(core, mount)];
  await guard.admit(demands);
  const reply = await core.mounts
    .of(mount)
    .runExternal(({ instance, signal }) => delegate.send(instance, signal, { ...rest, operation, path }));
  await guard.confirm(demands, operation === 'renew');
  if (!isFiltered) return reply;
  // The plugin's response may contain data of the mount.
  const refusal = refusalIn(reply);
  if (refusal === undefined) return {};
  const fields = { mount: mountRequestPath(mount), secondary: secondaryId, reason: loggedCause(refusal) };
  core.env.log.named('plugins').write('error', 'failed to revoke a lease of a performance secondary', fields);
  throw badRequest('the plugin on the performance primary failed to revoke the secret; see the log there');
}
