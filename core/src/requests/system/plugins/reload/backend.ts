/** sys/plugins/reload/backend: engines are part of the server and never lag behind their settings, so a reload is always done. */
import { sysPluginsReloadBackend } from '@holdfast/api/endpoints/sys-plugins-catalog';
import { uuid } from '../../../../base/ids.ts';
import { badRequest } from '../../../../base/refusal.ts';
import type { Response } from '../../../../model/logical/request.ts';
import { quoted } from '../../../../model/mounts/mount-path.ts';
import { findMount } from '../../../../model/mounts/table.ts';
import { type SystemContext, systemRoute } from '../../../kernel/core.ts';

async function update({ tx, fields, env }: SystemContext<typeof sysPluginsReloadBackend>): Promise<Response> {
  const { plugin, scope } = fields;
  const mounts = fields.mounts ?? [];
  if (scope !== '' && scope !== 'global') throw badRequest("reload scope must be omitted or 'global'");
  if (plugin !== '' && mounts.length > 0) {
    throw badRequest('plugin and mounts cannot be set at the same time');
  }
  if (plugin === '' && mounts.length === 0) throw badRequest('plugin or mounts must be provided');
  for (const mount of mounts) {
    const path = `${mount.replace(/^sys\/(?=auth\/)/, '').replace(/\/+$/, '')}/`;
    if ((await findMount(tx, path)) === undefined) {
      throw badRequest(`cannot fetch mount entry on ${quoted(path)}`);
    }
  }
  return { data: { reload_id: uuid(env.entropy) }, ...(scope === 'global' && { status: 202 }) };
}

export const pluginsReloadBackendRoute = systemRoute(sysPluginsReloadBackend, { update });
