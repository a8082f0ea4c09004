/**
 * Converts the mounts of one namespace from Vault or OpenBao (the source). They keep their accessors, which aliases and policy
 * templates name. A mount that cannot be converted stops the restore, or with `keepsClosed` is kept as closed: stored, but
 * serving nothing. A tainted mount is one that the source was disabling or moving. `part` converts one API object unless the
 * operator has excluded it; if that fails, it undoes the writes and reports the path. `mustBeTaken` fails if a stored field is
 * set and was never read.
 */

import { MOUNT_ALIASES } from '@holdfast/api/mount-aliases';
import { BACKENDS } from '../../../backends/backends.ts';
import { isUuid } from '../../../base/ids.ts';
import { BUILTIN_TYPES, type BuiltinType, namespacePath, parseBuiltinUuid } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import { builtinMount, newRootMount } from '../../../model/mounts/builtin.ts';
import { backendAt, CORE_PLUGIN_VERSION, SINGLETON_TYPES } from '../../../model/mounts/catalog.ts';
import {
  EXTERNAL,
  isPluginName,
  type PluginId,
  pinnedVersion,
  pluginOfMount,
  WAS_BUILT_IN,
} from '../../../model/mounts/external-plugins.ts';
import {
  type MountEntry,
  type MountPlugin,
  mountRequestPath,
  pathInNamespace,
} from '../../../model/mounts/mount.ts';
import { checkMountPath, quoted } from '../../../model/mounts/mount-path.ts';
import {
  conflictingMount,
  DEFAULT_CONFIG,
  mountByAccessorInCluster,
  mountByUuid,
  storeMount,
} from '../../../model/mounts/table.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { Converter, Item, SourceMount, SourceNamespace } from '../../contract/converter.ts';
import { Unconvertible } from '../../source/storage.ts';
import { pluginConverter } from '../plugin.ts';
import { LEASES } from '../tokens/source-lease.ts';
import { mountConfigOf } from './mount-config.ts';
import type { MountRow } from './mount-rows.ts';
import { type CatalogCall, externalVersion } from './plugins.ts';

/** The context for converting the mount tables. It is in the root namespace, to which all paths are relative. */
export type TablesCall = CatalogCall &
  Pick<Item, 'env'> & {
    whyNotRunnable(plugin: PluginId): Promise<string | undefined>;
    converterOf(entry: MountEntry): Converter | undefined;
    readonly keepsClosed: boolean;
    /** For a mount that is stored as closed, or waits for its plugin. */
    reportClosed(path: string, reason: string): void;
    /** If the part at `path` has just failed, and `keepsClosed`, it becomes a closed item with these folders of the source. */
    keep(path: string, folders: readonly string[], isUnenforced?: boolean): Promise<void>;
  };

type OwningNamespace = Omit<SourceNamespace, 'mounts'>;

/** Every Vault 2.0 has this mount. */
export const AGENT_REGISTRY = 'agent_registry';

const TAINTED =
  'the mount was being disabled or moved; exclude it if it was being disabled, or else take a snapshot after the move. If that is stuck, run "lease revoke -force -prefix" for the mount on the source server, and repeat it';
const HALF_DISABLED = 'the mount was being disabled, and still has leases to revoke; repeat the disable';

/**
 * Converts the built-in mounts of a namespace, and then all others. Returns the namespace with its mounts, including those that
 * are left out.
 */
export async function convertMounts(
  call: TablesCall,
  owner: OwningNamespace,
  rows: readonly MountRow[],
): Promise<SourceNamespace> {
  const mounts: SourceMount[] = [];
  const others = new Set(rows);
  for (const type of BUILTIN_TYPES) {
    const row = rows.find((one) => one.type === type);
    if (row !== undefined) others.delete(row);
    mounts.push(await convertBuiltin(call, owner, type, row));
  }
  for (const row of others) mounts.push(await convertMount(call, owner, row));
  return { namespace: owner.namespace, prefix: owner.prefix, mounts };
}

/** Converts a built-in mount. A namespace needs it, so it cannot be excluded. Vault also creates one that is missing. */
async function convertBuiltin(
  call: TablesCall,
  owner: OwningNamespace,
  type: BuiltinType,
  row: MountRow | undefined,
): Promise<SourceMount> {
  const own = owner.namespace ? builtinMount(owner.namespace, type) : newRootMount(call.env, type);
  const reasons: string[] = [];
  const theirs = row ? tuned(call, untuned(owner, row), row, (reason) => reasons.push(reason)) : own;
  if (reasons.length > 0) {
    const failure = new Unconvertible(reasons.join('; '));
    if (!call.keepsClosed) throw failure;
    const path = `${namespacePath(owner.namespace)}sys/mounts/${pathInNamespace(own)}tune`;
    if (!(await call.part(path, () => Promise.reject(failure)))) await call.keep(path, [], true);
  }
  // Vault adds the headers that a built-in mount needs whenever it loads the table.
  const headers = new Set([
    ...own.config.passthroughRequestHeaders,
    ...theirs.config.passthroughRequestHeaders,
  ]);
  const entry: MountEntry = {
    ...own,
    uuid: owner.namespace ? own.uuid : checkedUuid(theirs.uuid),
    local: type === 'cubbyhole' && owner.namespace === undefined,
    accessor: theirs.accessor,
    description: theirs.description,
    config: { ...theirs.config, passthroughRequestHeaders: [...headers] },
  };
  await store(call, entry);
  const prefix = type === 'system' || type === 'token' ? owner.prefix : prefixOf(owner, theirs);
  return { entry, prefix, backendAwareUuid: '', converter: call.converterOf(entry) };
}

async function convertMount(call: TablesCall, owner: OwningNamespace, row: MountRow): Promise<SourceMount> {
  const { stored } = row;
  let entry = untuned(owner, row);
  const path = mountRequestPath(entry);
  const prefix = prefixOf(owner, entry);
  const leftOut = {
    entry,
    prefix,
    backendAwareUuid: stored.text('backend_aware_uuid'),
    converter: undefined,
  };
  if (entry.type === AGENT_REGISTRY && (await call.source.list(prefix)).length === 0) return leftOut;
  const isTainted = stored.flag('tainted');
  // Vault gives an auth method this state during a move too.
  const isUnmounting = entry.table === 'mounts' && isTainted && stored.text('mount_state') === 'unmounting';
  if (isUnmounting && (await call.source.list(owner.prefix + LEASES + entry.path)).length === 0) {
    call.note(path, 'the mount was being disabled, and is not restored');
    return leftOut;
  }
  const reasons: string[] = [];
  const isConverted = await call.part(path, async () => {
    const refuse = (reason: string) => {
      if (!call.keepsClosed) throw new Unconvertible(reason);
      reasons.push(reason);
    };
    // The data of a move must not be dropped, nor that of a disable revived. A failed revocation leaves the flag permanently.
    if (isTainted) refuse(isUnmounting ? HALF_DISABLED : TAINTED);
    const plugin = await pluginOf(call, entry, row, refuse);
    checkMountPath(entry.path);
    entry = {
      ...tuned(call, entry, row, refuse),
      uuid: checkedUuid(entry.uuid),
      ...(plugin && { type: EXTERNAL, plugin, runningVersion: '' }),
    };
    if (reasons.length > 0) entry = { ...entry, closed: { reason: reasons.join('; ') } };
    const wanted = pluginOfMount(entry);
    if (wanted !== undefined) {
      await call.useFeature('plugins');
      // The row does not have this reason, so the mount serves as soon as its plugin can run.
      const missing = await call.whyNotRunnable(wanted);
      if (missing !== undefined) refuse(missing);
    }
    await store(call, entry);
  });
  const ran = entry.plugin?.version === WAS_BUILT_IN && stored.raw('running_plugin_version');
  if (ran)
    call.note(path, `the source ran version ${ran} of its plugin; an older one may ignore stored settings`);
  if (!isConverted) {
    await call.keep(path, [prefix]);
    return leftOut;
  }
  if (reasons.length > 0) call.reportClosed(path, reasons.join('; '));
  return {
    ...leftOut,
    entry,
    isTainted,
    converter: entry.plugin ? pluginConverter : call.converterOf(entry),
  };
}

/** Returns the mount's plugin, or undefined if a built-in backend of Holdfast serves it. */
async function pluginOf(
  call: TablesCall,
  entry: MountEntry,
  { table, type: name, stored }: MountRow,
  refuse: (reason: string) => void,
): Promise<MountPlugin | undefined> {
  if (SINGLETON_TYPES.has(name) || name === AGENT_REGISTRY || !isPluginName(name))
    throw new Unconvertible(`Holdfast does not support the type ${quoted(name)}`);
  const id = { kind: table === 'auth' ? 'auth' : 'secret', name } as const;
  const version = await externalVersion(call.source, id, stored);
  if (version === undefined && call.converterOf(entry) !== undefined) return undefined;
  if (
    stored.object('config').flag('override_pinned_version') &&
    ((await pinnedVersion(call.tx, id)) ?? version) !== version
  )
    refuse('the mount overrides the pinned version of its plugin, which Holdfast would run');
  return {
    name,
    version: version ?? WAS_BUILT_IN,
    backendAwareUuid: stored.text('backend_aware_uuid') || entry.uuid,
  };
}

/** Builds a mount entry from a row, with the default tuning. */
function untuned({ namespace }: OwningNamespace, { table, type, stored }: MountRow): MountEntry {
  return {
    table,
    ...(namespace && { namespace }),
    path: stored.text('path'),
    type,
    ...(MOUNT_ALIASES.has(stored.text('type')) && { typeAlias: stored.text('type') }),
    description: stored.text('description'),
    uuid: stored.text('uuid'),
    accessor: stored.text('accessor'),
    local: stored.flag('local'),
    sealWrap: stored.flag('seal_wrap'),
    externalEntropyAccess: stored.flag('external_entropy_access'),
    options: stored.has('options') ? stored.pairs('options') : null,
    config: DEFAULT_CONFIG,
    runningVersion: backendAt(BACKENDS, { table, type })?.version ?? CORE_PLUGIN_VERSION,
  };
}

/** Applies the rest of the row as tuning. `refuse` is called for what Holdfast cannot honor. */
function tuned(
  call: TablesCall,
  entry: MountEntry,
  { stored }: MountRow,
  refuse: (reason: string) => void,
): MountEntry {
  const config = mountConfigOf(
    stored.object('config'),
    (text) => call.note(mountRequestPath(entry), text),
    refuse,
  );
  stored.ignore(
    'table',
    'backend_aware_uuid',
    'mount_state',
    'plugin_version',
    'running_plugin_version',
    'running_sha256',
  );
  try {
    stored.mustBeTaken();
  } catch (error) {
    if (!(error instanceof Unconvertible)) throw error;
    refuse(error.message);
  }
  return { ...entry, config };
}

/** Returns the storage prefix of a mount in Vault or OpenBao. */
export function prefixOf(
  { prefix }: Pick<OwningNamespace, 'prefix'>,
  { table, uuid }: Pick<MountEntry, 'table' | 'uuid'>,
): string {
  return `${prefix}${table === 'auth' ? 'auth' : 'logical'}/${uuid}/`;
}

/** Validates a mount's UUID. It names the mount's storage, so it must not look like one derived for a namespace's built-in mount. */
function checkedUuid(uuid: string): string {
  if (isUuid(uuid) && parseBuiltinUuid(uuid) === undefined) return uuid;
  throw new Unconvertible('the UUID of the mount is malformed');
}

async function store({ tx, env }: TablesCall, entry: MountEntry): Promise<void> {
  const { table, uuid, accessor, namespace, path } = entry;
  if (!/^[\w.-]+$/.test(accessor)) throw new Unconvertible('the accessor of the mount is malformed');
  const rival =
    (await mountByAccessorInCluster(tx, accessor)) ??
    (await mountByUuid(tx, { table, local: false }, uuid)) ??
    (await mountByUuid(tx, { table, local: true }, uuid)) ??
    (await conflictingMount(inNamespace(tx, namespace), entry, path));
  if (rival !== undefined)
    throw new Unconvertible(
      `its path, UUID or accessor conflicts with the mount ${quoted(mountRequestPath(rival))}`,
    );
  await storeMount(tx, entry, paceOf(env));
}
