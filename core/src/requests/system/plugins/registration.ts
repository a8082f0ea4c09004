/** Adding an external plugin to the catalog. The binary is started once, to learn its type and version. */
import type { sysPluginsCatalogOfType } from '@holdfast/api/endpoints/sys-plugins-catalog';
import { sameJson } from '../../../base/json.ts';
import { PluginFailure, WRONG_PROTOCOL } from '../../../base/plugins.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { type Response, warned } from '../../../model/logical/request.ts';
import { checkedCatalogEntry } from '../../../model/mounts/catalog-entry.ts';
import {
  CATALOG_KINDS,
  type CatalogEntry,
  type CatalogKind,
  catalogEntry,
  checkCatalogCapacity,
  putCatalogEntry,
} from '../../../model/mounts/external-plugins.ts';
import {
  canonicalVersion,
  isBuiltinVersion,
  parsePluginVersion,
} from '../../../model/mounts/plugin-version.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { type Core, type SystemContext, withSystemExternalCall } from '../../kernel/core.ts';
import { type PluginTrial, pluginsOf, tryPlugin } from '../../kernel/plugins/trial.ts';
import { builtinNamed } from './builtins.ts';

type Call = Pick<SystemContext<typeof sysPluginsCatalogOfType>, 'tx' | 'core' | 'fields' | 'useFeature'>;
/** Without a kind, the plugin is asked for it. */
type Named = { readonly kind?: CatalogKind; readonly name: string };
type Inspected = {
  readonly entry: CatalogEntry;
  readonly failure?: PluginFailure;
  readonly reportedKind?: CatalogKind;
};

/** Throws Refusal 404 outside the root namespace. */
export function mustBeInRoot(tx: ReadTx): void {
  if (tx.namespace !== undefined)
    throw new Refusal(404, 'changing the plugin catalog is only available in root namespace');
}

/** Builds the handler that registers a plugin. `namedBy` reads its name and type from the request. */
export function registering<C extends Call>(namedBy: (call: C) => Named): (call: C) => Promise<Response> {
  return withSystemExternalCall({
    async prepare(call: C) {
      mustBeInRoot(call.tx);
      const named = namedBy(call);
      const entry = parseEntry(named, call.fields);
      return { core: call.core, entry, detects: named.kind === undefined };
    },
    async call(trial, external) {
      const inspected = await inspect(trial, external);
      await keepWorkingEntry(trial.core, external, inspected);
      return inspected;
    },
    handle: (call: C, inspected: Inspected) => register(call, inspected),
  });
}

function parseEntry({ kind, name }: Named, fields: Call['fields']): CatalogEntry {
  if (kind === undefined && CATALOG_KINDS.some((one) => one === name))
    throw badRequest('missing plugin name');
  const version = parsePluginVersion(fields.version);
  const sha256 = (fields.sha256 || fields.sha_256 || '').toLowerCase();
  const [command = '', ...inline] = (fields.command ?? '').split(' ').filter((word) => word !== '');
  const { args = [], env = [] } = fields;
  if (inline.length > 0 && args.length > 0)
    throw badRequest('must not specify args in command and args field');
  return checkedCatalogEntry({
    kind: kind ?? 'secret',
    name,
    version,
    command,
    args: [...inline, ...args],
    env,
    sha256,
    ...(fields.allow_in_namespaces && { isAllowedInNamespaces: true }),
  });
}

async function inspect(
  { core, entry, detects }: PluginTrial & { readonly detects: boolean },
  external: ExternalContext,
): Promise<Inspected> {
  const problem = await pluginsOf(external).check(entry);
  if (problem !== undefined && problem.kind !== 'checksum')
    throw badRequest(`error while validating the command path: ${problem.message}`);
  let found = await tryPlugin({ core, entry }, external);
  if (detects && found instanceof PluginFailure) {
    const database = await tryPlugin({ core, entry: { ...entry, kind: 'database' } }, external);
    if (database instanceof PluginFailure)
      throw badRequest(`unable to determine plugin type: ${found.message}`);
    found = database;
  }
  const isDatabase = entry.kind === 'database';
  if (
    found instanceof PluginFailure &&
    found.message === WRONG_PROTOCOL[isDatabase ? 'database' : 'backend']
  ) {
    const other = await tryPlugin(
      { core, entry: { ...entry, kind: isDatabase ? 'secret' : 'database' } },
      external,
    );
    if (!(other instanceof PluginFailure)) found = other;
  }
  if (found instanceof PluginFailure) return { entry, failure: found };
  const kind = detects ? found.kind : entry.kind;
  if (kind !== found.kind)
    return {
      entry,
      failure: new PluginFailure('unreached', wrongKindText(kind, found.kind)),
      reportedKind: found.kind,
    };
  return { entry: { ...entry, kind, version: agreedVersion(entry, found.version) } };
}

/** The error text for a plugin that was registered with another type than it reports. */
export function wrongKindText(kind: CatalogKind, reported: CatalogKind): string {
  return `its type is "${reported}", not "${kind}": register it with the type "${reported}" instead`;
}

function agreedVersion({ name, version }: CatalogEntry, reported: string): string {
  if (reported === '' || isBuiltinVersion(reported)) return version;
  const own = canonicalVersion(reported);
  if (own === undefined) throw badRequest('plugin self-reported version is not a valid semantic version');
  if (version !== '' && version !== own)
    throw badRequest(
      `plugin version mismatch: ${name} reported version (${own}) did not match requested version (${version})`,
    );
  return own;
}

/** Mounts switch to a new entry at once, so one that cannot start must not replace one that works. */
async function keepWorkingEntry(
  core: Core,
  external: ExternalContext,
  { entry, failure }: Inspected,
): Promise<void> {
  // A plugin that refuses its setup may just need a mount's options, so that does not count as a failure.
  if (failure === undefined || failure.kind === 'refused') return;
  const before = await external.readAll((tx) => catalogEntry(tx, entry));
  if (before === undefined || before.reportedKind || sameJson(before, entry)) return;
  const isRunning = core.mounts.plugins
    .status()
    .some((user) => user.isRunning && sameJson(user.entry, before));
  if (isRunning || (await pluginsOf(external).check(before)) === undefined)
    throw badRequest(
      `the registered plugin was not replaced, because the new one cannot run: ${failure.message}`,
    );
}

async function register(
  { tx, core, useFeature }: Call,
  { entry, failure, reportedKind }: Inspected,
): Promise<Response> {
  await checkCatalogCapacity(tx, entry);
  await useFeature('plugins');
  putCatalogEntry(tx, { ...entry, ...(reportedKind && { reportedKind }) });
  const warnings = [];
  if (failure) warnings.push(`The plugin is registered, but failed to start: ${failure.message}`);
  if (builtinNamed(core.backends, entry))
    warnings.push(`"${entry.name}" is also built in. ${howToUse(entry)}`);
  return warned(warnings);
}

/** A usage hint for an entry with the name of a built-in plugin. */
function howToUse({ kind, name, version }: CatalogEntry): string {
  if (kind === 'database') return 'Existing connections of the built-in plugin keep it.';
  const kept = 'Existing mounts of the built-in plugin keep it.';
  if (version !== '') return `${kept} To use this one, enable a mount with -plugin-version=${version}.`;
  if (name !== 'kv') return `${kept} New mounts use this one, unless a version is given or pinned.`;
  return 'This unversioned entry cannot be mounted. Register it under another name, or register it with -version and enable it with -plugin-version.';
}
