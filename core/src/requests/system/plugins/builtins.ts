/** The built-in backends as the catalog lists them. */
import { DATABASE_PLUGINS } from '@holdfast/api/endpoints/database';
import { badRequest } from '../../../base/refusal.ts';
import { type Catalog, CORE_PLUGIN_VERSION, mountable } from '../../../model/mounts/catalog.ts';
import {
  CATALOG_KINDS,
  type CatalogKind,
  type PluginId,
  type PluginName,
} from '../../../model/mounts/external-plugins.ts';

/** Parses a plugin type: `auth`, `database` or `secret`. Throws Refusal 400 for any other. */
export function parseKind(given: string): CatalogKind {
  const kind = CATALOG_KINDS.find((one) => one === given);
  if (kind === undefined) throw badRequest(`${JSON.stringify(given)} is not a supported plugin type`);
  return kind;
}

export function builtins(catalog: Catalog): readonly PluginId[] {
  const databases = DATABASE_PLUGINS.map(
    (name): PluginId => ({ kind: 'database', name, version: CORE_PLUGIN_VERSION }),
  );
  return [...mountable(catalog), ...databases];
}

export function builtinNamed(catalog: Catalog, { kind, name }: PluginName): PluginId | undefined {
  return builtins(catalog).find((one) => one.kind === kind && one.name === name);
}
