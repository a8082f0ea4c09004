/** sys/plugins/pins: the version that all mounts and database connections of an external plugin run. */
import { sysPluginsPin, sysPluginsPins } from '@holdfast/api/endpoints/sys-plugins-catalog';
import { paceOf } from '../../../base/pace.ts';
import { PluginFailure } from '../../../base/plugins.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import type { Route } from '../../../model/logical/context.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import {
  allPins,
  type CatalogEntry,
  catalogEntries,
  deletePin,
  entryToPin,
  type PluginId,
  type PluginName,
  pinnedVersion,
  putPin,
  resolvePlugin,
} from '../../../model/mounts/external-plugins.ts';
import { comparePluginVersions, parsePluginVersion } from '../../../model/mounts/plugin-version.ts';
import { type SystemContext, systemRoute, withSystemExternalCall } from '../../kernel/core.ts';
import { tryPlugin } from '../../kernel/plugins/trial.ts';
import { parseKind } from './builtins.ts';
import { pluginsInUse } from './usage.ts';

type Call = SystemContext<typeof sysPluginsPin>;

const DONE: Response = { status: 200, data: null };

function shown({ kind, name, version }: PluginId): Json {
  return { name, type: kind, version };
}

function named({ fields }: Call): PluginName {
  return { kind: parseKind(fields.type), name: fields.name };
}

async function read(call: Call): Promise<Response> {
  const version = await pinnedVersion(call.tx, named(call));
  if (version === undefined) throw new Refusal(404, 'no pinned version for this plugin');
  return { data: shown({ ...named(call), version }) };
}

async function requestedEntry(call: Call): Promise<CatalogEntry> {
  const version = parsePluginVersion(call.fields.version);
  if (version === '') throw badRequest('missing plugin version');
  return entryToPin(call.tx, { ...named(call), version });
}

/**
 * Pins a version. A pin applies at once, so a version that replaces others must pass a test start. A plugin that only refuses its
 * setup passes, because it may just need a mount's options.
 */
const update = withSystemExternalCall({
  prepare: async (call: Call) => ({ core: call.core, entry: await requestedEntry(call) }),
  call: tryPlugin,
  async handle(call, result) {
    const entry = await requestedEntry(call);
    const displaces = (await catalogEntries(call.tx, entry)).length > 1;
    if (displaces && result.kind !== entry.kind && result.kind !== 'refused') {
      const reason = result instanceof PluginFailure ? result.message : `its type is "${result.kind}"`;
      throw badRequest(`the version was not pinned, because it cannot run: ${reason}`);
    }
    return switching(call, () => putPin(call.tx, entry));
  },
});

async function remove(call: Call): Promise<Response> {
  if ((await pinnedVersion(call.tx, named(call))) === undefined) return DONE;
  return switching(call, () => deletePin(call.tx, named(call)));
}

/** Applies `change`, and warns of each running version that it replaces. */
async function switching(call: Call, change: () => void): Promise<Response> {
  const { tx, core } = call;
  const { kind, name } = named(call);
  const used = await pluginsInUse({ read: (work) => work(tx) }, paceOf(core.env), [kind]);
  const before = new Map<PluginId, CatalogEntry | undefined>();
  for (const id of used) if (id.name === name) before.set(id, await resolvePlugin(tx, id));
  change();
  const users = kind === 'database' ? 'Connections' : 'Mounts';
  const versionOf = ({ version }: PluginId) => version || 'the unversioned entry';
  const warnings = new Set<string>();
  for (const [id, from] of before) {
    const to = await resolvePlugin(tx, id);
    if (from === undefined || from.version === to?.version) continue;
    const verb =
      to?.version && comparePluginVersions(to.version, from.version) < 0 ? 'downgraded' : 'switched';
    warnings.add(
      to
        ? `${users} of "${name}" were ${verb} from ${versionOf(from)} to ${versionOf(to)}.`
        : `${users} of "${name}" that need ${versionOf(id)} are unavailable until it is registered.`,
    );
  }
  return warnings.size === 0 ? DONE : { ...DONE, warnings: [...warnings] };
}

export const pluginsPinsRoutes: readonly Route[] = [
  systemRoute(sysPluginsPins, {
    read: async ({ tx }) => ({ data: { pinned_versions: (await allPins(tx)).map(shown) } }),
  }),
  systemRoute(sysPluginsPin, { read, update, delete: remove }),
];
