/**
 * Converts the plugin catalog of Vault or OpenBao (the source), and determines which plugin ran a mount. No plugin is started.
 * Restoring a snapshot already gives root access, so the snapshot's registrations grant nothing more: they must pass the checks
 * of the API, and can only name files in `plugin_directory`. `mustBeTaken` fails if a stored field is set and was never read.
 */
import { builtInPlugin } from '../../../backends/engines/database/plugins.ts';
import { toHex } from '../../../base/bytes.ts';
import { Refusal } from '../../../base/refusal.ts';
import { checkedCatalogEntry } from '../../../model/mounts/catalog-entry.ts';
import {
  CATALOG_KINDS,
  type CatalogEntry,
  catalogEntry,
  checkCatalogCapacity,
  isPluginName,
  type PluginName,
  putCatalogEntry,
  putPin,
  WAS_BUILT_IN,
} from '../../../model/mounts/external-plugins.ts';
import {
  canonicalVersion,
  comparePluginVersions,
  isBuiltinVersion,
  parsePluginVersion,
} from '../../../model/mounts/plugin-version.ts';
import type { Item, Reporter } from '../../contract/converter.ts';
import { type SourceStorage, Unconvertible } from '../../source/storage.ts';
import { jsonOf, Stored } from '../../source/stored.ts';
import { storedAt } from '../engines/entries.ts';

export type CatalogCall = Reporter &
  Pick<Item, 'source' | 'tx' | 'useFeature'> & {
    readonly registered: readonly CatalogEntry[];
    whyNotInstalled(entry: CatalogEntry): Promise<string | undefined>;
  };

export const PLUGIN_CATALOG = 'core/plugin-catalog/';

export const PINNED = 'pinned/';
/** OpenBao resolves this version at each start of the plugin. Here it becomes a fixed one. */
const LATEST = 'latest';

/**
 * Converts the catalog. An entry that cannot be converted restricts nothing, so it only gets a note. Whatever uses it stops the
 * restore by itself.
 */
export async function convertCatalog(call: CatalogCall): Promise<void> {
  const { source, tx, registered } = call;
  const put = async (entry: CatalogEntry) => {
    await checkCatalogCapacity(tx, entry);
    await call.useFeature('plugins');
    putCatalogEntry(tx, entry);
  };
  for (const entry of registered) await put({ ...entry, predatesConversion: true });
  for await (const key of keysBelow(source, '')) {
    const isPin = key.startsWith(PINNED);
    const path = `sys/plugins/${isPin ? `pins/${key.slice(PINNED.length)}` : `catalog/${key}`}`;
    await call.part(path, async () => {
      try {
        const stored = new Stored(jsonOf((await source.get(PLUGIN_CATALOG + key)) ?? new Uint8Array()));
        if (isPin) return await convertPin(call, stored);
        const entry = entryOf(stored);
        if (await catalogEntry(tx, entry))
          return call.note(path, "this cluster's own registration of the plugin applies instead");
        // Without its binary, it would only keep connections from using the built-in plugin.
        const missing =
          entry.kind === 'database' && builtInPlugin(entry.name) && (await call.whyNotInstalled(entry));
        if (missing) throw new Unconvertible(missing);
        await put(entry);
      } catch (error) {
        if (!(error instanceof Unconvertible || error instanceof Refusal)) throw error;
        call.note(path, `not restored: ${error.message}`);
      }
    });
  }
}

/**
 * Returns the version of the external plugin that runs a mount or database connection. It is undefined if the source runs its
 * built-in plugin. A plugin that is registered without a version, or is pinned, replaces the built-in one with its name. It may
 * be a fork with other entries and restrictions, so Holdfast's own backend never takes over its mount.
 */
export async function externalVersion(
  root: SourceStorage,
  { kind, name }: PluginName,
  row: Stored,
): Promise<string | undefined> {
  const at = (key: string) => storedAt({ source: root }, PLUGIN_CATALOG + key);
  const pin = (await at(`${PINNED}${kind}/${name}`))?.text('version');
  const asked = row.text('plugin_version');
  const own = asked === LATEST ? await highestVersion(root, { kind, name }) : parsePluginVersion(asked);
  const isPinnedBuiltin = isBuiltinVersion(pin ?? '');
  if (own !== '' && !isBuiltinVersion(own) && !isPinnedBuiltin) return own;
  // Before Vault 1.0, the key of an entry had no type.
  if ((await at(`${kind}/${name}`)) || (await at(name))) return '';
  const isExternal = (pin !== undefined && !isPinnedBuiltin) || row.text('running_sha256') !== '';
  return isExternal ? WAS_BUILT_IN : undefined;
}

async function highestVersion(root: SourceStorage, { kind, name }: PluginName): Promise<string> {
  const names = await root.list(`${PLUGIN_CATALOG}${kind}/${name}/`);
  return (
    names
      .flatMap((one) => canonicalVersion(one) ?? [])
      .sort(comparePluginVersions)
      .at(-1) ?? ''
  );
}

async function convertPin({ tx, useFeature }: CatalogCall, stored: Stored): Promise<void> {
  const version = parsePluginVersion(stored.text('version'));
  if (isBuiltinVersion(version)) throw new Unconvertible('it pins a built-in version of the source');
  putPin(tx, { ...nameOf(stored), version });
  await useFeature('plugins');
}

function entryOf(stored: Stored): CatalogEntry {
  if (stored.text('oci_image') !== '')
    throw new Unconvertible('Holdfast runs no plugin in a container; register its binary');
  const entry = {
    ...nameOf(stored),
    version: parsePluginVersion(stored.text('version')),
    command: stored.text('command'),
    args: stored.texts('args'),
    env: stored.texts('env'),
    sha256: toHex(stored.bytes('sha256')),
  };
  // They say where the source got the binary.
  stored.ignore('tier', 'download', 'oci', 'declarative').mustBeTaken();
  return checkedCatalogEntry(entry);
}

/** The type is a name, or a number from 1 in the order of the kinds. */
function nameOf(stored: Stored): PluginName {
  const [type, name] = [stored.raw('type'), stored.text('name')];
  const kind = CATALOG_KINDS.find((one, at) => type === one || type === at + 1);
  if (kind === undefined) throw new Unconvertible('it is no secrets, auth or database plugin');
  if (!isPluginName(name)) throw new Unconvertible('Holdfast does not accept its name');
  return { kind, name };
}

async function* keysBelow(source: SourceStorage, folder: string): AsyncGenerator<string> {
  for (const name of await source.list(PLUGIN_CATALOG + folder)) {
    if (name.endsWith('/')) yield* keysBelow(source, folder + name);
    else yield folder + name;
  }
}
