/** sys/plugins/catalog: the backends that can be mounted. */

import { DATABASE_PLUGINS } from '@holdfast/api/endpoints/database';
import {
  sysPluginsCatalog,
  sysPluginsCatalogEntry,
  sysPluginsCatalogOfType,
} from '@holdfast/api/endpoints/sys-plugins-catalog';
import { badRequest, notFound } from '../../../base/refusal.ts';
import type { Route } from '../../../model/logical/context.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import { type Catalog, CORE_PLUGIN_VERSION, mountable, type Plugin } from '../../../model/mounts/catalog.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';

const KINDS: readonly string[] = ['auth', 'database', 'secret'];

type Listed = Pick<Plugin, 'name' | 'version'> & { readonly kind: string };

function ofKind(catalog: Catalog, kind: string): readonly Listed[] {
  if (!KINDS.includes(kind)) throw badRequest(`${JSON.stringify(kind)} is not a supported plugin type`);
  if (kind === 'database')
    return DATABASE_PLUGINS.toSorted().map((name) => ({ name, kind, version: CORE_PLUGIN_VERSION }));
  return mountable(catalog).filter((plugin) => plugin.kind === kind);
}

function shown(plugin: Listed): Json {
  return {
    builtin: true,
    deprecation_status: 'supported',
    name: plugin.name,
    type: plugin.kind,
    version: plugin.version,
  };
}

async function readAll({ backends }: SystemContext): Promise<Response> {
  const data: Record<string, unknown> = {
    detailed: KINDS.flatMap((kind) => ofKind(backends, kind)).map(shown),
  };
  for (const kind of KINDS) {
    const names = ofKind(backends, kind).map((plugin) => plugin.name);
    if (names.length > 0) data[kind] = names;
  }
  return { data };
}

async function readKind({
  fields,
  backends,
}: SystemContext<typeof sysPluginsCatalogOfType>): Promise<Response> {
  return { data: { keys: ofKind(backends, fields.type).map((plugin) => plugin.name) } };
}

async function readOne({
  fields,
  backends,
}: SystemContext<typeof sysPluginsCatalogEntry>): Promise<Response> {
  const plugin = ofKind(backends, fields.type).find((one) => one.name === fields.name);
  if (plugin === undefined) throw notFound();
  return {
    data: {
      args: null,
      builtin: true,
      command: '',
      deprecation_status: 'supported',
      name: plugin.name,
      sha256: '',
      version: plugin.version,
    },
  };
}

export const pluginsCatalogRoutes: readonly Route[] = [
  systemRoute(sysPluginsCatalog, { read: readAll, list: readAll }),
  systemRoute(sysPluginsCatalogOfType, {
    list: readKind,
    read: readKind,
  }),
  systemRoute(sysPluginsCatalogEntry, { read: readOne }),
];
