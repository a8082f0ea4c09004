/**
 * Plans where each namespace and mount is stored in Vault or OpenBao (the target), and writes the target's mount and namespace
 * tables. `own` always refers to the rows that the target had before the export, which `target.initial` holds. The backend-aware
 * UUID is a mount's second ID, which its plugin sees.
 */
import type { Env } from '../../../base/env.ts';
import { base62, uuid } from '../../../base/ids.ts';
import { namespaceId } from '../../../base/namespace.ts';
import type { Pace } from '../../../base/pace.ts';
import type { Json } from '../../../model/logical/request.ts';
import { SINGLETON_TYPES } from '../../../model/mounts/catalog.ts';
import { pluginOfMount } from '../../../model/mounts/external-plugins.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { eachMountInCluster } from '../../../model/mounts/walk.ts';
import { eachDescendant, type NamespaceEntry, namespaceById } from '../../../model/namespaces/registry.ts';
import type { ReadTx, Store } from '../../../storage/barrier/store.ts';
import type {
  ExportedMount,
  ExportedNamespace,
  Exporter,
  ExportItem,
  Target,
} from '../../contract/exporter.ts';
import { fieldsOf } from '../../contract/fields.ts';
import { type SourceStorage, Unconvertible } from '../../source/storage.ts';
import { storedAt } from '../engines/entries.ts';
import { TOKEN_ROLES } from '../tokens/role.ts';
import { TOKENS } from '../tokens/source-token.ts';
import { type MountRow, readMountRows, TABLE_KEYS } from './mount-rows.ts';
import { AGENT_REGISTRY, prefixOf } from './mounts.ts';
import { mountRowOf } from './mounts-export.ts';
import { NAMESPACE_ROWS } from './namespaces.ts';
import { mustRunOnTarget, withTargetPlugin } from './plugins-export.ts';

/** A mount in the export plan. The run removes the exporter from one that it leaves out. */
export type PlannedMount = Omit<ExportedMount, 'exporter'> & { exporter: Exporter | undefined };

type PlanCall = {
  readonly env: Env;
  readonly store: Store;
  readonly tx: ReadTx;
  readonly pace: Pace;
  readonly target: Target;
  exporterOf(entry: MountEntry): Exporter | undefined;
};

/** The policies that both products create themselves. */
const OWN_POLICIES: readonly string[] = ['control-group', 'default', 'default-ceiling', 'response-wrapping'];
const UNLOCK_KEY_LENGTH = 24;

/** Names something that the target has and a new server lacks, such as `the mount secret/`. */
export async function whyNotEmpty(env: Env, initial: SourceStorage): Promise<string | undefined> {
  if ((await initial.list(NAMESPACE_ROWS)).length > 0) return 'a namespace';
  const policy = (await initial.list('sys/policy/')).find((name) => !OWN_POLICIES.includes(name));
  if (policy !== undefined) return `the policy ${policy}`;
  const [role] = await initial.list(TOKEN_ROLES);
  if (role !== undefined) return `the token role ${role}`;
  // It would get the exported policies of the same names.
  for (const name of await initial.list(TOKENS)) {
    const token = await storedAt({ source: initial }, TOKENS + name);
    if (!token?.texts('policies').includes('root')) return 'a token that is not a root token';
  }
  for (const { table, type, stored } of await readMountRows(env, initial, '')) {
    if (!SINGLETON_TYPES.has(type) && type !== AGENT_REGISTRY)
      return `the mount ${table === 'auth' ? 'auth/' : ''}${stored.text('path')}`;
    const packed = `${prefixOf({ prefix: '' }, { table, uuid: stored.text('uuid') })}packer/`;
    if (type === 'identity' && (await initial.list(packed)).length > 0) return 'entities or groups';
  }
  return undefined;
}

/**
 * Plans the target's namespaces, parents first. The built-in mounts of the root namespace are the target's, which has stored
 * entries in them.
 */
export async function planTables(call: PlanCall): Promise<readonly ExportedNamespace[]> {
  const { env, store, tx, pace, target } = call;
  const planned = new Map<string, ExportedNamespace & { readonly mounts: ExportedMount[] }>([
    ['root', { namespace: undefined, prefix: '', mounts: [] }],
  ]);
  for await (const { id, path } of eachDescendant(
    tx,
    undefined,
    (one) => target.product === 'openbao' && !one.isDeleting,
  )) {
    planned.set(id, { namespace: { id, path }, prefix: `namespaces/${uuid(env.entropy)}/`, mounts: [] });
    await pace();
  }
  const own = await readMountRows(env, target.initial, '');
  for (const table of ['mounts', 'auth'] as const) {
    for await (const entry of eachMountInCluster(store, pace, table)) {
      const home = planned.get(namespaceId(entry.namespace));
      home?.mounts.push(planMount(call, home, await withTargetPlugin(call, entry), ownRowFor(own, entry)));
    }
  }
  return [...planned.values()];
}

function planMount(
  { env, exporterOf }: PlanCall,
  home: ExportedNamespace,
  entry: MountEntry,
  own: MountRow | undefined,
): ExportedMount {
  // The UUID of a namespace's built-in mount is derived from its ID.
  const id = own?.stored.text('uuid') ?? (SINGLETON_TYPES.has(entry.type) ? uuid(env.entropy) : entry.uuid);
  const isNamespaceWide = entry.type === 'system' || entry.type === 'token';
  return {
    entry,
    uuid: id,
    prefix: isNamespaceWide ? home.prefix : prefixOf(home, { table: entry.table, uuid: id }),
    backendAwareUuid:
      own?.stored.text('backend_aware_uuid') ?? entry.plugin?.backendAwareUuid ?? uuid(env.entropy),
    exporter: exporterOf(entry),
  };
}

/** Runs before a mount's items, and fails the mount unless the target can serve it. */
export async function exportMountRow(item: ExportItem): Promise<void> {
  const { mount, target } = item;
  const { table, type, path, plugin, namespace } = mount.entry;
  if (mount.exporter === undefined) throw new Unconvertible('this version cannot export its type');
  mountRowOf(mount, undefined);
  if (SINGLETON_TYPES.has(type)) return;
  const external = pluginOfMount(mount.entry);
  if (external !== undefined) await mustRunOnTarget(item, external);
  // No catalog lists the database engine itself.
  if (plugin === undefined && type !== 'database' && !target.has(table === 'auth' ? 'auth' : 'secret', type))
    throw new Unconvertible(
      `the target has no built-in ${table === 'auth' ? 'auth method' : 'secrets engine'} of type ${type}`,
    );
  for (const own of namespace === undefined ? await ownRows(item) : []) {
    if (own.table === table && path.startsWith(own.stored.text('path')))
      throw new Unconvertible(
        `the target has its own mount at ${own.stored.text('path')}: move this one first`,
      );
  }
  item.verify(`/${namespace?.path ?? ''}sys/${table}/${path}tune`, { except: ['options'] });
}

/** Writes the tables. It runs after all items, with the system mount of the root namespace. */
export async function exportTables(item: ExportItem): Promise<void> {
  const own = await ownRows(item);
  for (const home of item.namespaces()) {
    const mounts = home.mounts.filter(({ exporter }) => exporter !== undefined);
    const rows = mounts.map((mount) => mountRowOf(mount, ownRowFor(own, mount.entry)));
    if (home.namespace === undefined)
      rows.push(...own.filter(({ type }) => type === AGENT_REGISTRY).map(({ stored }) => stored.all()));
    else await exportNamespace(item, home);
    for (const [key, table] of TABLE_KEYS) {
      const entries = rows.filter((row) => row['table'] === table && row['local'] === key.includes('local'));
      if (item.target.product === 'vault') item.put(key, { type: table, entries });
      else for (const row of entries) item.put(`${home.prefix}${key}/${row['uuid']}`, row);
    }
  }
  if (item.target.product === 'openbao') return;
  for await (const { path } of eachDescendant(item.tx, undefined, (one) => !one.isDeleting))
    item.report('loss', 'the namespace is not exported: only OpenBao takes namespaces', `/${path}`);
}

async function exportNamespace(item: ExportItem, { namespace, prefix }: ExportedNamespace): Promise<void> {
  const entry = await namespaceById(item.tx, namespaceId(namespace));
  const parent = entry && item.namespaceOf(entry.parentId);
  if (entry === undefined || parent === undefined)
    throw new Unconvertible('a namespace was deleted meanwhile');
  const id = prefix.split('/')[1];
  const row = fieldsOf<NamespaceEntry>(entry, {
    id: 'id',
    path: 'path',
    customMetadata: 'custom_metadata',
    lock: (lock) => lockFields(item, entry.path, lock),
    parentId: { omitted: 'the parent stores the row' },
    isDeleting: 'tainted',
    originId: { omitted: 'for recoveries' },
    source: { omitted: 'for recoveries' },
  });
  item.put(`${parent.prefix}${NAMESPACE_ROWS}${id}`, { ...row, uuid: id });
  if (!item.config.sharesCredentials)
    item.report(
      'warning',
      "in OpenBao, whoever may configure a mount in the namespace can make it use the server's own credentials, files and Unix sockets",
      `/${entry.path}`,
    );
}

/** Locks the namespace in the target with a random key, because Holdfast has only the hash of the unlock key. */
function lockFields(item: ExportItem, path: string, lock: string | undefined): Json {
  if (lock === undefined) return {};
  item.report(
    'note',
    'the namespace arrives locked, and its unlock key no longer works: unlock it with a root token',
    `/${path}`,
  );
  return { unlock_key: base62(item.env.entropy, UNLOCK_KEY_LENGTH) };
}

function ownRows({ env, target }: ExportItem): Promise<readonly MountRow[]> {
  return readMountRows(env, target.initial, '');
}

function ownRowFor(own: readonly MountRow[], { namespace, type }: MountEntry): MountRow | undefined {
  return namespace === undefined && SINGLETON_TYPES.has(type)
    ? own.find((row) => row.type === type)
    : undefined;
}
