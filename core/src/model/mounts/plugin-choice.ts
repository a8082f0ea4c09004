/**
 * Which plugin serves a mount. Whether it is built in or external is decided once, when it is enabled: the two store their data
 * differently, so no registration, pin or tune turns one into the other.
 */
import { badRequest } from '../../base/refusal.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { type Catalog, findPlugin, type PluginKind } from './catalog.ts';
import {
  type CatalogEntry,
  catalogEntry,
  notInCatalog,
  pinnedVersion,
  pluginOfMount,
  resolvePlugin,
  selectPlugin,
} from './external-plugins.ts';
import type { MountEntry } from './mount.ts';
import { quoted } from './mount-path.ts';
import { isBuiltinVersion, parsePluginVersion } from './plugin-version.ts';

/** Returns the catalog entry that serves `mount`. Undefined for a built-in backend, and while the plugin is not registered. */
export async function runningPlugin(tx: ReadTx, mount: MountEntry): Promise<CatalogEntry | undefined> {
  const id = pluginOfMount(mount);
  return id && resolvePlugin(tx, id);
}

/**
 * Returns the catalog entry for a new mount. Undefined unless an external plugin serves it. Refusal 400 for a version that cannot
 * run.
 */
export async function pluginToMount(
  tx: ReadTx,
  catalog: Catalog,
  kind: PluginKind,
  name: string,
  wanted: unknown,
): Promise<CatalogEntry | undefined> {
  const version = parsePluginVersion(wanted ?? '');
  const id = { kind, name, version };
  const builtin = findPlugin(catalog, kind, name);
  // As in Vault, nothing overrides kv by default.
  if (builtin && (version === builtin.version || (version === '' && name === 'kv'))) return undefined;
  const pinned = await pinnedVersion(tx, id);
  if (pinned !== undefined && version !== '' && version !== pinned)
    throw badRequest(
      `cannot specify plugin_version for ${kind} plugin "${name}", as it is pinned to version ${pinned}`,
    );
  const entry = await (builtin
    ? catalogEntry(tx, { ...id, version: pinned ?? version })
    : selectPlugin(tx, id));
  if (entry !== undefined || version === '') return entry;
  if (builtin)
    throw badRequest(
      `cannot select non-builtin version of ${kind === 'auth' ? kind : 'secrets'} plugin ${name}`,
    );
  if (isBuiltinVersion(version)) return undefined;
  throw notInCatalog(id);
}

/** The entry that a tune moves `mount` to; undefined when its version stays. Refusal 400. */
export async function pluginToTune(
  tx: ReadTx,
  catalog: Catalog,
  mount: MountEntry,
  wanted: string = '',
): Promise<CatalogEntry | undefined> {
  if (wanted === '') return undefined;
  const present = pluginOfMount(mount);
  if (present === undefined) {
    const kind = mount.table === 'auth' ? 'auth' : 'secret';
    if (findPlugin(catalog, kind, mount.type)?.version === wanted.replace(/^v?/, 'v')) return undefined;
    throw badRequest(
      (await catalogEntry(tx, { kind, name: mount.type, version: wanted }))
        ? 'a built-in mount cannot switch to an external plugin, which stores its data differently: enable a new mount'
        : `plugin ${quoted(mount.type)}, version ${quoted(wanted)} not found in the catalog`,
    );
  }
  const id = { ...present, version: parsePluginVersion(wanted) };
  if (id.version === present.version) return undefined;
  const pinned = await pinnedVersion(tx, id);
  if (pinned !== undefined && pinned !== id.version)
    throw badRequest(
      `plugin_version cannot be set for ${id.kind} plugin "${id.name}" as a pinned version ${pinned} is in effect.`,
    );
  const entry = await catalogEntry(tx, id);
  if (entry === undefined) throw notInCatalog(id);
  return entry;
}

/** Returns a warning if a pin overrides the configured version of `mount`. */
export async function pinWarnings(tx: ReadTx, mount: MountEntry): Promise<readonly string[]> {
  const id = pluginOfMount(mount);
  const pinned = id && (await pinnedVersion(tx, id));
  if (id === undefined || pinned === undefined || pinned === id.version) return [];
  return [
    `The mount runs the pinned version ${pinned}. To run ${id.version}, change or delete sys/plugins/pins/${id.kind}/${id.name}.`,
  ];
}
