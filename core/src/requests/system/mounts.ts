/** sys/mounts and sys/mounts/<path>: secrets engines. */

import { sysMount, sysMounts } from '@holdfast/api/endpoints/sys-mounts';
import { badRequest } from '../../base/refusal.ts';
import { withSubject } from '../../model/logical/context.ts';
import { NO_CONTENT, type Response } from '../../model/logical/request.ts';
import { ignoredInConfig, ignoredPluginName } from '../../model/mounts/ineffective.ts';
import { mountToRemove, planMount, removeMount } from '../../model/mounts/lifecycle.ts';
import type { MountEntry } from '../../model/mounts/mount.ts';
import { mountPath } from '../../model/mounts/mount-path.ts';
import { runningPlugin } from '../../model/mounts/plugin-choice.ts';
import { findMount } from '../../model/mounts/table.ts';
import { type SystemContext, systemRoute, withSystemExternalCall } from '../kernel/core.ts';
import { serial } from '../kernel/matrix/serial.ts';
import { mountDeps } from '../kernel/mounts/deps.ts';
import { awaitedOfMount, revokeAwaited } from './leases/awaited.ts';
import { changingMount, type MountChange } from './mount-change.ts';
import { mountInfo } from './mount-info.ts';
import { mountListing } from './mount-listing.ts';
import { subjectInTable } from './mount-subject.ts';
import { checkDurabilityCaller } from './mounts/tune.ts';

type Call = SystemContext<typeof sysMount>;

/** Plans the mount that a request to enable a secrets engine or auth method asks for. */
export async function planEnabling(
  {
    tx,
    core,
    isGrantedByRoot,
    fields,
  }: Pick<Call, 'tx' | 'core' | 'isGrantedByRoot'> & {
    readonly fields: Omit<Call['fields'], 'path'> & { readonly path: string };
  },
  table: MountEntry['table'],
): Promise<MountChange> {
  await checkDurabilityCaller({ isGrantedByRoot }, fields.config?.['durability']);
  const mount = await planMount(tx, mountDeps(core), {
    table,
    path: fields.path,
    type: fields.type ?? '',
    pluginName: fields.plugin_name ?? '',
    description: fields.description ?? '',
    local: fields.local,
    sealWrap: fields.seal_wrap,
    externalEntropyAccess: fields.external_entropy_access,
    options: fields.options ?? null,
    config: { ...fields.config, ...(fields.plugin_version && { plugin_version: fields.plugin_version }) },
  });
  const notices = [
    ...ignoredInConfig(fields.config ?? {}, table),
    ...ignoredPluginName(fields.type ?? '', fields.plugin_name, fields.config?.['plugin_name']),
  ];
  return { mount, notices };
}

const readTable = mountListing<typeof sysMounts>(() => ({ tables: 'mounts', shown: mountInfo }));

async function read({ tx, fields }: Call): Promise<Response> {
  const path = mountPath(fields.path);
  const found = await findMount(tx, path);
  if (found === undefined) throw badRequest(`No secret engine mount at ${path}`);
  return { data: mountInfo(found.mount, await runningPlugin(tx, found.mount)), topLevel: true };
}

const update = changingMount((call: Call) => planEnabling(call, 'mounts'));

async function remove({ tx, fields, core }: Call): Promise<Response> {
  await removeMount(tx, mountDeps(core), 'mounts', fields.path);
  return NO_CONTENT;
}

async function secretsOfMount({ tx, fields, core }: Call) {
  const mount = await mountToRemove(tx, 'mounts', fields.path);
  return {
    core,
    uuid: mount?.uuid,
    secrets: mount ? await awaitedOfMount(tx, mount) : [],
  };
}

/** The secrets are revoked before the response, as in Vault. An engine that cannot revoke keeps its data for the expiry job. */
const unmount = withSystemExternalCall({
  // The kernel passes a SystemContext to every sys route.
  async tryLocal(call: Call) {
    const { secrets } = await secretsOfMount(call);
    return secrets.length > 0 ? undefined : remove(call);
  },
  prepare: secretsOfMount,
  async call(removal, external) {
    await revokeAwaited(removal, external, async () => 'stop');
    return { uuid: removal.uuid };
  },
  async handle(call, { uuid }: { readonly uuid: string | undefined }) {
    // Another request may have removed the mount during the wait, and a third one created a new one at its path.
    const mount = await mountToRemove(call.tx, 'mounts', call.fields.path);
    return mount?.uuid === uuid ? remove(call) : NO_CONTENT;
  },
});

export const mountsRoute = systemRoute(sysMounts, { read: readTable });
export const mountRoute = withSubject(
  systemRoute(sysMount, { read, update, delete: serial(unmount) }),
  subjectInTable('mounts'),
);
