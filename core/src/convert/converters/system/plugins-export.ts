/**
 * Exports the plugin catalog and version pins to Vault or OpenBao (the target). The target checks a plugin's file when it is
 * registered, so the CLI registers it there before the snapshot. The export then adds its environment, which is secret. The dry
 * run, which precedes every export, finds the registrations that the CLI must send.
 */
import {
  CATALOG_PREFIX,
  type CatalogEntry,
  PINS_PREFIX,
  type PluginId,
  pluginOfMount,
  resolvePlugin,
} from '../../../model/mounts/external-plugins.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { isBuiltinVersion } from '../../../model/mounts/plugin-version.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { ExportItem, ExportSection } from '../../contract/exporter.ts';
import { fieldsOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { storedAt } from '../engines/entries.ts';
import { PINNED, PLUGIN_CATALOG } from './plugins.ts';

type Call = Pick<ExportItem, 'tx' | 'target'>;

export const PLUGIN_EXPORTS: readonly ExportSection[] = [
  { keys: CATALOG_PREFIX, export: exportCatalogEntry, ifLeftOut: 'nothing' },
  { keys: PINS_PREFIX, export: exportPin, ifLeftOut: 'nothing' },
];

/** Returns the mount with the plugin version that runs it here, because OpenBao has no pinned versions. */
export async function withTargetPlugin(call: Call, entry: MountEntry): Promise<MountEntry> {
  const id = pluginOfMount(entry);
  const version = id && !staysBuiltIn(call, id) ? (await resolved(call, id))?.version : undefined;
  return entry.plugin && version !== undefined ? { ...entry, plugin: { ...entry.plugin, version } } : entry;
}

/**
 * Returns the `plugin_version` for a mount or database connection on the target, or '' if the target's built-in plugin serves it.
 * Throws Unconvertible if the plugin is not in this cluster's catalog. If the target has not registered it, a dry run asks the
 * CLI to do so, and a real run throws Unconvertible.
 */
export async function mustRunOnTarget(item: ExportItem, id: PluginId): Promise<string> {
  if (staysBuiltIn(item, id)) return '';
  const entry = await resolved(item, id);
  if (entry === undefined) throw new Unconvertible(`the plugin ${id.name} is not in the catalog`);
  await register(item, entry);
  return entry.version;
}

/** Whether the plugin was built into the server that it came from, and is built into the target. */
function staysBuiltIn({ target }: Call, { kind, name, version }: PluginId): boolean {
  return isBuiltinVersion(version) && target.has(kind, name);
}

function resolved({ tx }: Call, id: PluginId): Promise<CatalogEntry | undefined> {
  return resolvePlugin(inNamespace(tx, undefined), id);
}

async function exportCatalogEntry(item: ExportItem): Promise<void> {
  const entry = item.json<CatalogEntry>();
  // Skip a plugin that would replace the target's built-in one. It is exported only for a mount or connection that needs it.
  if (item.target.has(entry.kind, entry.name)) return;
  await item.part(`plugins/catalog/${keyOf(entry)}`, () => register(item, entry));
}

/**
 * Adds the plugin's environment to the entry that the target's catalog already has (`own`), unless that has one. Without such an
 * entry, a dry run asks the CLI to register the plugin, and a real run throws Unconvertible.
 */
async function register(item: ExportItem, entry: CatalogEntry): Promise<void> {
  const body = fieldsOf(entry, {
    kind: { omitted: 'in the path' },
    name: { omitted: 'in the path' },
    version: 'version',
    command: 'command',
    args: 'args',
    sha256: 'sha256',
    env: { omitted: 'it is secret, and only the snapshot has it' },
    reportedKind: { omitted: 'the target asks the plugin' },
    isAllowedInNamespaces: { omitted: 'OpenBao has no such setting' },
    predatesConversion: { omitted: 'for a warm standby' },
  });
  const [key, path] = [PLUGIN_CATALOG + keyOf(entry), `/sys/plugins/catalog/${keyOf(entry)}`];
  const own = await storedAt({ source: item.target.initial }, key);
  if (own === undefined && !item.isDryRun)
    throw new Unconvertible(`the plugin ${entry.name} is not registered in the target`);
  if (own === undefined) item.prepare(`sys/plugins/catalog/${entry.kind}/${entry.name}`, body);
  else if (own.texts('env').length === 0) item.put(`/${key}`, { ...own.all(), env: entry.env });
  if (!entry.isAllowedInNamespaces && item.namespaces().length > 1)
    item.report(
      'warning',
      'in OpenBao, whoever may enable a mount in a namespace may use every registered plugin',
      path,
    );
}

async function exportPin(item: ExportItem): Promise<void> {
  const pin = item.json<PluginId>();
  const path = `plugins/pins/${pin.kind}/${pin.name}`;
  if (item.target.product === 'openbao' || item.target.has(pin.kind, pin.name))
    return item.report(
      'note',
      'the pin is not exported; each mount and connection keeps the version that it runs now',
      path,
    );
  await item.part(path, async () => {
    await mustRunOnTarget(item, pin);
    item.put(
      `${PLUGIN_CATALOG}${PINNED}${pin.kind}/${pin.name}`,
      fieldsOf(pin, { kind: 'type', name: 'name', version: 'version' }),
    );
  });
}

function keyOf({ kind, name, version }: PluginId): string {
  return `${kind}/${name}${version && `/${version}`}`;
}
