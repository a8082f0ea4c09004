/** sys/mounts and sys/mounts/<path>: secrets engines. */

import { sysMount, sysMounts } from '@holdfast/api/endpoints/sys-mounts';
import { badRequest } from '../../base/refusal.ts';
import { withSubject } from '../../model/logical/context.ts';
import { withExternalCall } from '../../model/logical/external-call.ts';
import { NO_CONTENT, type Response } from '../../model/logical/request.ts';
import { ignoredInConfig, ignoredPluginName } from '../../model/mounts/ineffective.ts';
import { type MountInput, mountToRemove, planMount, removeMount } from '../../model/mounts/lifecycle.ts';
import type { MountEntry } from '../../model/mounts/mount.ts';
import { mountPath } from '../../model/mounts/mount-path.ts';
import { runningPlugin } from '../../model/mounts/plugin-choice.ts';
import { findMount } from '../../model/mounts/table.ts';
import { type SystemContext, systemRoute } from '../kernel/core.ts';
import { serial } from '../kernel/matrix/serial.ts';
import { mountDeps } from '../kernel/mounts/deps.ts';
import { awaitedOfMount, revokeAwaited } from './leases/awaited.ts';
import { changingMount } from './mount-change.ts';
import { mountInfo } from './mount-info.ts';
import { mountListing } from './mount-listing.ts';
import { subjectInTable } from './mount-subject.ts';
import { checkDurabilityCaller } from './mounts/tune.ts';

type Call = SystemContext<typeof sysMount>;

/** The fields of a mount request for the table of secrets engines or of auth methods. */
export async function mountInput(
  {
    isGrantedByRoot,
    fields,
  }: Pick<Call, 'isGrantedByRoot'> & {
    readonly fields: Omit<Call['fields'], 'path'> & { readonly path: string };
  },
  table: MountEntry['table'],
): Promise<MountInput> {
  await checkDurabilityCaller({ isGrantedByRoot }, fields.config?.['durability']);
  return {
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
  };
}

const readTable = mountListing<typeof sysMounts>(() => ({ tables: 'mounts', shown: mountInfo }));

async function read({ tx, fields }: Call): Promise<Response> {
  const path = mountPath(fields.path);
  const found = await findMount(tx, path);
  if (found === undefined) throw badRequest(`No secret engine mount at ${path}`);
  return { data: mountInfo(found.mount, await runningPlugin(tx, found.mount)), topLevel: true };
}

const update = changingMount(async (call: Call) => ({
  mount: await planMount(call.tx, mountDeps(call.core), await mountInput(call, 'mounts')),
  notices: [
    ...ignoredInConfig(call.fields.config ?? {}, 'mounts'),
    ...ignoredPluginName(
      call.fields.type ?? '',
      call.fields.plugin_name,
      call.fields.config?.['plugin_name'],
    ),
  ],
}));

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
const unmount = withExternalCall({
  // The kernel passes a SystemContext to every sys route.
  async tryLocal(context) {
    const { secrets } = await secretsOfMount(context as Call);
    return secrets.length > 0 ? undefined : remove(context as Call);
  },
  prepare: (context) => secretsOfMount(context as Call),
  async call(removal, external) {
    await revokeAwaited(removal, external, async () => 'stop');
    return { uuid: removal.uuid };
  },
  async handle(context, { uuid }: { readonly uuid: string | undefined }) {
    const call = context as Call;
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
