/**
 * The catalog of external plugins, and their pins (docs/formats/plugins.md). A pin forces all mounts and database connections of
 * a plugin to run one version. There is one catalog for all namespaces and for the whole replication set. Storing any of it, or a
 * mount that names a plugin, needs the feature flag `plugins`.
 */
import { howToInstall } from '@holdfast/api/known-plugins';
import type { Signal } from '../../base/env.ts';
import type { BackendProcess, DatabaseProcess, Plugins } from '../../base/plugins.ts';
import { badRequest, type Refusal } from '../../base/refusal.ts';
import { getFrozenJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import type { MountEntry } from './mount.ts';
import { canonicalVersion, comparePluginVersions, isBuiltinVersion } from './plugin-version.ts';

export const CATALOG_KINDS = ['auth', 'database', 'secret'] as const;
export type CatalogKind = (typeof CATALOG_KINDS)[number];

export type PluginName = { readonly kind: CatalogKind; readonly name: string };
/** `version` is canonical (`v1.2.0`), or '' for an unversioned plugin. */
export type PluginId = PluginName & { readonly version: string };

export type CatalogEntry = PluginId & {
  /** The name of a file in `plugin_directory`. */
  readonly command: string;
  readonly args: readonly string[];
  /** `NAME=value`. It is secret: no response, log or report shows it. */
  readonly env: readonly string[];
  /** Lower-case hex. */
  readonly sha256: string;
  /** The type that the binary reported at its registration, if that is not `kind`. */
  readonly reportedKind?: CatalogKind;
  /** Tokens of namespaces may enable it (plugin-admission.ts). */
  readonly isAllowedInNamespaces?: true;
  /** It was registered here before a migration from Vault replaced the data. A warm standby keeps it through every update. */
  readonly predatesConversion?: true;
};

/**
 * The stored type of every mount and lease that an external plugin serves, and the name of their two backends. A check for a
 * built-in type therefore never matches them, whatever the plugin is called.
 */
export const EXTERNAL = 'external-plugin';

/** The version of a migrated mount or connection whose plugin was built into its source. */
export const WAS_BUILT_IN = 'v0.0.0+builtin';

export const PLUGINS_PREFIX = 'shared/core/plugins/';
export const CATALOG_PREFIX = 'shared/core/plugins/catalog/';
export const PINS_PREFIX = 'shared/core/plugins/pins/';
const CATALOG_ENTRIES_MAX = 1000;

/** Whether `name` is a valid plugin name. The rules are strict because it becomes part of storage keys and mount accessors. */
export function isPluginName(name: string): boolean {
  return name.length <= 128 && /^\w[\w.+@-]*(?:\/\w[\w.+@-]*)*$/.test(name) && !name.includes('..');
}

/** The plugin that a mount is configured with. Undefined unless an external plugin serves it. */
export function pluginOfMount({ table, plugin }: Pick<MountEntry, 'table' | 'plugin'>): PluginId | undefined {
  return plugin && { kind: table === 'auth' ? 'auth' : 'secret', name: plugin.name, version: plugin.version };
}

/** Returns the entry of exactly that version, whatever is pinned. */
export async function catalogEntry(tx: ReadTx, id: PluginId): Promise<CatalogEntry | undefined> {
  const version = canonicalVersion(id.version);
  if (!isPluginName(id.name) || version === undefined) return undefined;
  return getFrozenJson<CatalogEntry>(tx, entryKey({ ...id, version }));
}

/** `id` with the pinned version in place of its own, if there is a pin. */
export async function withPin(tx: ReadTx, id: PluginId): Promise<PluginId> {
  return { ...id, version: (await pinnedVersion(tx, id)) ?? id.version };
}

/**
 * Returns the entry that runs an existing mount or database connection. A pin overrides its version. One that was built into
 * Vault has a `+builtin` version, and takes the unversioned entry or else the lowest version, so that registering a newer one
 * upgrades nothing.
 */
export async function resolvePlugin(tx: ReadTx, id: PluginId): Promise<CatalogEntry | undefined> {
  const wanted = await withPin(tx, id);
  if (!isBuiltinVersion(wanted.version)) return catalogEntry(tx, wanted);
  return (await catalogEntry(tx, { ...id, version: '' })) ?? (await catalogEntries(tx, id))[0];
}

/**
 * Like `resolvePlugin`, for a new mount or connection. Without a version or a pin, it gets the unversioned entry, or else the
 * highest version.
 */
export async function selectPlugin(tx: ReadTx, id: PluginId): Promise<CatalogEntry | undefined> {
  const wanted = await withPin(tx, id);
  const entry = await catalogEntry(tx, wanted);
  if (entry !== undefined || wanted.version !== '') return entry;
  return (await catalogEntries(tx, id)).at(-1);
}

/** All entries, or those of one plugin, in order of kind, name and version. */
export async function catalogEntries(tx: ReadTx, of?: PluginName): Promise<readonly CatalogEntry[]> {
  if (of !== undefined && !isPluginName(of.name)) return [];
  const entries = await documents<CatalogEntry>(tx, CATALOG_PREFIX + (of ? `${pathOf(of)}/` : ''));
  return entries.sort(comparePlugins);
}

export function comparePlugins(a: PluginId, b: PluginId): number {
  if (pathOf(a) === pathOf(b)) return comparePluginVersions(a.version, b.version);
  return pathOf(a) < pathOf(b) ? -1 : 1;
}

/** Refusal 400 when the catalog is full and lacks `id`. */
export async function checkCatalogCapacity(tx: ReadTx, id: PluginId): Promise<void> {
  const keys = await tx.scan(CATALOG_PREFIX, CATALOG_ENTRIES_MAX);
  if (keys.length === CATALOG_ENTRIES_MAX && !keys.includes(entryKey(id)))
    throw badRequest(`the catalog is limited to ${CATALOG_ENTRIES_MAX} entries: deregister unused versions`);
}

export function putCatalogEntry(tx: Tx, entry: CatalogEntry): void {
  putJson(tx, entryKey(entry), entry);
}

/** Deletes a catalog entry. Refusal 400 if its version is pinned. */
export async function deleteCatalogEntry(tx: Tx, entry: CatalogEntry): Promise<void> {
  if ((await pinnedVersion(tx, entry)) === entry.version)
    throw badRequest(
      `cannot delete a pinned version: delete sys/plugins/pins/${entry.kind}/${entry.name} first`,
    );
  tx.delete(entryKey(entry));
}

export async function pinnedVersion(tx: ReadTx, of: PluginName): Promise<string | undefined> {
  if (!isPluginName(of.name)) return undefined;
  return (await getFrozenJson<PluginId>(tx, PINS_PREFIX + pathOf(of)))?.version;
}

export function allPins(tx: ReadTx): Promise<readonly PluginId[]> {
  return documents<PluginId>(tx, PINS_PREFIX);
}

/** Returns the catalog entry that a new pin refers to. Refusal 400 unless that version is registered. */
export async function entryToPin(tx: ReadTx, id: PluginId): Promise<CatalogEntry> {
  const entry = await catalogEntry(tx, id);
  if (entry !== undefined) return entry;
  throw badRequest(
    `plugin not found in the catalog; ${id.kind} plugin "${id.name}" version ${id.version} does not exist`,
  );
}

export function putPin(tx: Tx, { kind, name, version }: PluginId): void {
  putJson(tx, PINS_PREFIX + pathOf({ kind, name }), { kind, name, version });
}

export function deletePin(tx: Tx, of: PluginName): void {
  tx.delete(PINS_PREFIX + pathOf(of));
}

export function notInCatalog({ name, version }: PluginId): Refusal {
  return badRequest(`plugin not found in the catalog: ${name}${version && `, version=${version}`}`);
}

/** The version as clients see it. Vault shows none for a built-in plugin. */
export function shownVersion(version: string): string {
  return isBuiltinVersion(version) ? '' : version;
}

/** Returns the error message for an existing mount or database connection that cannot be used until its plugin is registered. */
export function notRegistered(id: PluginId): string {
  const wanted = { ...id, version: shownVersion(id.version) };
  return `${notInCatalog(wanted).message}; ${howToInstall(wanted)}`;
}

/** Starts the process of a plugin, which is killed when `until` is aborted. A database plugin has a handshake of its own. */
export function startPlugin(
  plugins: Plugins,
  entry: CatalogEntry,
  until: Signal,
): Promise<BackendProcess | DatabaseProcess> {
  return entry.kind === 'database' ? plugins.startDatabase(entry, until) : plugins.startBackend(entry, until);
}

async function documents<T>(tx: ReadTx, prefix: string): Promise<T[]> {
  const found: T[] = [];
  for (const key of await tx.scan(prefix, CATALOG_ENTRIES_MAX)) {
    const document = await getFrozenJson<T>(tx, key);
    if (document !== undefined) found.push(document);
  }
  return found;
}

function pathOf({ kind, name }: PluginName): string {
  return `${kind}/${name.replaceAll('/', '%2F')}`;
}

function entryKey(id: PluginId): string {
  return `${CATALOG_PREFIX}${pathOf(id)}/${id.version || 'unversioned'}`;
}
