/** sys/plugins/reload/backend: reloads within one namespace. */

import { sysPluginsReloadBackend } from '@holdfast/api/endpoints/sys-plugins-catalog';
import { withoutTrailingSlashes } from '@holdfast/api/text';
import { badRequest } from '../../../../base/refusal.ts';
import { withSubject } from '../../../../model/logical/context.ts';
import { quoted } from '../../../../model/mounts/mount-path.ts';
import { findMount } from '../../../../model/mounts/table.ts';
import { type SystemContext, systemRoute } from '../../../kernel/core.ts';
import { type Reloaded, reloading } from '../reload.ts';

async function reloadedBy({ tx, fields }: SystemContext<typeof sysPluginsReloadBackend>): Promise<Reloaded> {
  const { plugin, mounts: paths = [] } = fields;
  if (plugin !== '' && paths.length > 0) throw badRequest('plugin and mounts cannot be set at the same time');
  if (plugin === '' && paths.length === 0) throw badRequest('plugin or mounts must be provided');
  const namespaceId = tx.namespace?.id ?? '';
  if (plugin !== '') return { namespaceId, name: plugin };
  const mounts = [];
  for (const given of paths) {
    const path = `${withoutTrailingSlashes(given.replace(/^sys\/(?=auth\/)/, ''))}/`;
    const found = await findMount(tx, path);
    if (found === undefined) throw badRequest(`cannot fetch mount entry on ${quoted(path)}`);
    mounts.push(found.mount);
  }
  return { namespaceId, mounts };
}

const { update, subject } = reloading(reloadedBy);

export const pluginsReloadBackendRoute = withSubject(
  systemRoute(sysPluginsReloadBackend, { update }),
  subject,
);
