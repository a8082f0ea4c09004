/**
 * sys/plugins/catalog: lists, registers and removes plugins, built-in and external. Callers outside the root namespace do not see
 * a plugin's command, arguments or state.
 */

import {
  sysPluginsCatalog,
  sysPluginsCatalogEntry,
  sysPluginsCatalogOfType,
} from '@holdfast/api/endpoints/sys-plugins-catalog';
import { sameJson } from '../../../base/json.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest, notFound } from '../../../base/refusal.ts';
import type { Route } from '../../../model/logical/context.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { type Json, NO_CONTENT, type Response, warned } from '../../../model/logical/request.ts';
import {
  CATALOG_KINDS,
  type CatalogEntry,
  type CatalogKind,
  catalogEntries,
  catalogEntry,
  comparePlugins,
  deleteCatalogEntry,
  type PluginId,
} from '../../../model/mounts/external-plugins.ts';
import { runningPlugin } from '../../../model/mounts/plugin-choice.ts';
import { isBuiltinVersion, parsePluginVersion } from '../../../model/mounts/plugin-version.ts';
import { eachPluginMount } from '../../../model/mounts/walk.ts';
import { type Core, type SystemContext, systemRoute, withSystemExternalCall } from '../../kernel/core.ts';
import { builtinNamed, builtins, parseKind } from './builtins.ts';
import { mustBeInRoot, registering, wrongKindText } from './registration.ts';

type Call = SystemContext<typeof sysPluginsCatalogEntry>;
type KindCall = SystemContext<typeof sysPluginsCatalogOfType>;
type CatalogCall = Pick<Call, 'tx' | 'core'>;
type State = { readonly state?: string; readonly reason?: string };
type External = CatalogEntry & State;

const BUILT_IN = { builtin: true, deprecation_status: 'supported' } as const;
const IN_USE =
  'The plugin was in use. Its mounts and database connections keep their data and leases, but need a registered version to work.';

/** A read that shows catalog entries, in the root namespace with their state on this node. */
function catalogReadHandler<C extends CatalogCall>(
  entriesOf: (call: C) => Promise<readonly CatalogEntry[]>,
  shown: (call: C, entries: readonly External[]) => Json,
) {
  return withSystemExternalCall({
    async tryLocal(call: C) {
      const entries = await entriesOf(call);
      return entries.length === 0 || call.tx.namespace ? { data: shown(call, entries) } : undefined;
    },
    prepare: async (call: C) => ({ core: call.core, entries: await entriesOf(call) }),
    async call({ core, entries }, external) {
      const found: External[] = [];
      for (const entry of entries) found.push({ ...entry, ...(await stateOf(core, external, entry)) });
      return found;
    },
    handle: async (call, entries) => ({ data: shown(call, entries) }),
  });
}

async function stateOf(core: Core, { outside }: ExternalContext, entry: CatalogEntry): Promise<State> {
  const problem = outside.plugins
    ? (await outside.plugins.check(entry))?.message
    : 'this node has no plugin_directory';
  if (problem !== undefined) return { state: 'not-installed', reason: problem };
  if (entry.reportedKind) return { state: 'failed', reason: wrongKindText(entry.kind, entry.reportedKind) };
  const users = usersOf(core, entry);
  const reason = users.find(({ error }) => error !== undefined)?.error;
  if (reason !== undefined) return { state: 'failed', reason };
  return { state: users.some(({ isRunning }) => isRunning) ? 'running' : 'idle' };
}

function usersOf(core: Core, { kind, name, version }: PluginId) {
  return core.mounts.plugins
    .status()
    .filter(({ entry }) => entry.name === name && entry.kind === kind && entry.version === version);
}

function namesOf(plugins: readonly PluginId[], kind: CatalogKind): readonly string[] {
  return [...new Set(plugins.filter((one) => one.kind === kind).map(({ name }) => name))].sort();
}

function idIn({ fields }: Call): PluginId {
  return { kind: parseKind(fields.type), name: fields.name, version: parsePluginVersion(fields.version) };
}

const readAll = catalogReadHandler(
  ({ tx }: CatalogCall) => catalogEntries(tx),
  ({ core }, entries) => {
    const all: readonly (PluginId & Partial<External>)[] = [...builtins(core.backends), ...entries].sort(
      comparePlugins,
    );
    const detailed = all.map(({ kind, name, version, sha256, state }) => ({
      ...(sha256 === undefined ? BUILT_IN : { builtin: false, sha256 }),
      name,
      ...(state && { state }),
      type: kind,
      version,
    }));
    return { detailed, ...Object.fromEntries(CATALOG_KINDS.map((kind) => [kind, namesOf(all, kind)])) };
  },
);

async function readKind({ tx, fields, backends }: KindCall): Promise<Response> {
  return {
    data: { keys: namesOf([...builtins(backends), ...(await catalogEntries(tx))], parseKind(fields.type)) },
  };
}

/**
 * Returns the external entry that the request names. Empty if the built-in plugin applies, which it does for any version unless
 * an external plugin has its name.
 */
async function requestedEntries({
  tx,
  fields: { type, name, version },
}: Call): Promise<readonly CatalogEntry[]> {
  const id = { kind: parseKind(type), name, version };
  const entry = await catalogEntry(tx, id);
  if (entry !== undefined) return [entry];
  if (version !== '' && !isBuiltinVersion(version) && (await catalogEntries(tx, id)).length > 0)
    throw notFound();
  return [];
}

const readOne = catalogReadHandler(requestedEntries, (call, [entry]) => {
  if (entry !== undefined) {
    const { name, sha256, version, state, reason } = entry;
    const { args, command } = call.tx.namespace ? { args: [], command: '' } : entry;
    return {
      ...(entry.isAllowedInNamespaces && { allow_in_namespaces: true }),
      args,
      builtin: false,
      command,
      name,
      sha256,
      version,
      ...(state && { state }),
      ...(reason && { state_reason: reason }),
    };
  }
  const id = { kind: parseKind(call.fields.type), name: call.fields.name };
  const builtin = builtinNamed(call.backends, id);
  if (builtin === undefined) throw notFound();
  return { args: null, ...BUILT_IN, command: '', name: id.name, sha256: '', version: builtin.version };
});

/** Removes a catalog entry, even of a plugin in use: this is how an operator stops one that is no longer trusted. */
async function deregister(call: Call): Promise<Response> {
  mustBeInRoot(call.tx);
  const entry = await catalogEntry(call.tx, idIn(call));
  if (entry === undefined) return NO_CONTENT;
  const warnings = (await isInUse(call, entry)) ? [IN_USE] : [];
  await deleteCatalogEntry(call.tx, entry);
  return warned(warnings);
}

async function isInUse({ tx, core }: CatalogCall, entry: CatalogEntry): Promise<boolean> {
  if (entry.kind === 'database') return usersOf(core, entry).length > 0;
  const table = entry.kind === 'auth' ? 'auth' : 'mounts';
  for await (const mount of eachPluginMount({ read: (work) => work(tx) }, paceOf(core.env), table))
    if (sameJson(await runningPlugin(tx, mount), entry)) return true;
  return false;
}

async function deregisterUntyped({ tx, fields }: KindCall): Promise<Response> {
  mustBeInRoot(tx);
  throw badRequest(
    `nothing was deregistered: name the type of the plugin, as in sys/plugins/catalog/secret/${fields.type}`,
  );
}

export const pluginsCatalogRoutes: readonly Route[] = [
  systemRoute(sysPluginsCatalog, { read: readAll, list: readAll }),
  systemRoute(sysPluginsCatalogOfType, {
    list: readKind,
    read: readKind,
    update: registering(({ fields }: KindCall) => ({ name: fields.type })),
    delete: deregisterUntyped,
  }),
  systemRoute(sysPluginsCatalogEntry, { read: readOne, update: registering(idIn), delete: deregister }),
];
