/**
 * The server's callbacks for one mount's plugin: storage, identity lookups, password policies, response wrapping and events. None
 * takes a mount or a namespace as an argument, so a plugin reaches only its own. Each write is a transaction of its own. Write
 * admission is the check that this primary may still write.
 */
import type { Signal } from '../../base/env.ts';
import { CALLS_DRAIN_MS_MAX, DURATION_MS_MAX } from '../../base/limits.ts';
import type {
  PluginAlias,
  PluginEntity,
  PluginEvent,
  PluginGroup,
  PluginHost,
  PluginStorage,
} from '../../base/plugins.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import { type Entity, entityOfToken } from '../../model/identity/entity.ts';
import { groupsOfEntity } from '../../model/identity/group.ts';
import type { Hosting } from '../../model/logical/delegate.ts';
import type { MountInstance } from '../../model/logical/instance.ts';
import type { MountEvent } from '../../model/logical/mount-events.ts';
import { removedPluginMount } from '../../model/mounts/deletions.ts';
import { type MountEntry, parseMountPrefix, publicType } from '../../model/mounts/mount.ts';
import { partMountBy } from '../../model/mounts/part-search.ts';
import { mountByAccessor } from '../../model/mounts/table.ts';
import { generatePassword } from '../../model/policy/password-policy.ts';
import { wrapResponse } from '../../model/wrapping/wrap.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import { SharedWrite } from '../../storage/barrier/set-keys.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { passwordPolicy } from '../accounts/password.ts';
import { RAW_ENTRIES } from './entries.ts';
import { READ_ONLY } from './secondary.ts';
import { LOCAL_ENTRIES, type PluginEntries } from './storage-paths.ts';

export type HostDeps = {
  readonly hosting: Hosting;
  readonly instance: MountInstance;
  readonly entries: PluginEntries;
  /** Aborted when the session ends. */
  readonly until: Signal;
  /** Called for each write of the plugin. */
  readonly wrote: () => void;
  /**
   * Whether a call to the plugin is running. Such a call passed write admission before it began, so its writes are not checked
   * again.
   */
  readonly isInCall: () => boolean;
  /** Called when a write is stored here, but the secondaries have not confirmed it. */
  readonly unconfirmed: (refusal: Refusal) => void;
};

type Found = { readonly mount: MountEntry; readonly isDisabled: boolean };

const EVENT_CHARACTERS_MAX = 16 * 1024;
/** Event metadata that only the server sets. Policies are checked against the paths. */
const OWN_METADATA: ReadonlySet<string> = new Set(['path', 'data_path', 'modified', 'vault_index']);
/** Plugins compare this text. */
const NO_IDENTITY_TOKENS = 'plugin workload identity not supported in Vault community edition';

/**
 * Returns the current mount entry of an instance. A disabled mount is still found until its leases are revoked and its data is
 * deleted.
 */
export async function currentMount(tx: ReadTx, { prefix }: MountInstance): Promise<Found> {
  const id = parseMountPrefix(prefix);
  const listed = await partMountBy(tx, id, 'uuid', id.uuid);
  const mount = listed ?? (await removedPluginMount(tx, id));
  if (mount === undefined) throw new Refusal(404, 'the mount has been disabled');
  return { mount, isDisabled: listed === undefined };
}

/** Creates the callbacks for one plugin session. */
export function hostOf(deps: HostDeps): PluginHost {
  const { hosting, instance } = deps;
  const readInNamespace = <T>(work: (tx: ReadTx, found: Found) => Promise<T>): Promise<T> =>
    read(deps, async (tx) => {
      const found = await currentMount(tx, instance);
      return work(inNamespace(tx, found.mount.namespace), found);
    });
  return {
    storage: storageOf(deps),
    mount: () =>
      readInNamespace(async (_tx, { mount, isDisabled }) => ({
        ...hosting.ttlsOf(mount),
        isLocal: mount.local,
        isTainted: isDisabled,
      })),
    async replicationState() {
      mustBeOpen(deps);
      return hosting.replicationState();
    },
    cluster: async () => hosting.cluster(),
    entity: (id) => readInNamespace((tx) => describeEntity(tx, id)),
    groups: (id) => readInNamespace((tx) => describeGroups(tx, id)),
    async password(name) {
      if (name === '') throw badRequest('missing password policy name');
      return generatePassword(hosting.env.entropy, await readInNamespace((tx) => passwordPolicy(tx, name)));
    },
    async wrap(data, ttlMs) {
      if (!(ttlMs >= 1000 && ttlMs <= DURATION_MS_MAX))
        throw badRequest('wrap TTL must be at least one second');
      const creationPath = 'sys/wrapping/wrap';
      const envelope = {
        ...{ request_id: '', lease_id: '', renewable: false, lease_duration: 0 },
        ...{ data, wrap_info: null, warnings: null, auth: null, mount_type: '' },
      };
      const options = {
        envelope,
        ttlMs,
        format: 'token',
        creationPath,
        apiAddress: hosting.apiAddress,
      } as const;
      const { token, accessor } = await write(deps, (tx) => wrapResponse(tx, hosting.tokens(), options));
      return { token, accessor, ttlMs, creationPath, createdAt: hosting.env.clock.now() };
    },
    identityToken: () => Promise.reject(badRequest(NO_IDENTITY_TOKENS)),
    async event(event) {
      mustBeOpen(deps);
      instance.notify(mountEvent(event));
    },
  };
}

function storageOf(deps: HostDeps): PluginStorage {
  const { hosting, instance, entries } = deps;
  const { clock } = hosting.env;
  let confirmedAt = Number.NEGATIVE_INFINITY;
  const store = async (work: (tx: Tx) => Promise<void>) => {
    // A plugin may also write from its own timer, outside any call. The first such write goes through admission: it may be a
    // write-ahead entry, and refusing it prevents the external change.
    const isAdmitted = deps.isInCall() || clock.monotonic() - confirmedAt < CALLS_DRAIN_MS_MAX;
    try {
      await write(deps, work, isAdmitted);
      if (!isAdmitted || deps.isInCall()) confirmedAt = clock.monotonic();
    } catch (failure) {
      if (failure instanceof SharedWrite) throw badRequest(READ_ONLY);
      // The write is stored, but unconfirmed. Do not report an error to the plugin, which might undo its external change.
      if (isAdmitted && failure instanceof Refusal && failure.status === 504)
        return deps.unconfirmed(failure);
      if (!(failure instanceof Refusal) || failure.status >= 500) hosting.interrupted(instance);
      throw failure;
    }
  };
  return {
    async get(key) {
      const value = await read(deps, (tx) => entries.get(tx, key));
      // A write that timed out is stored all the same.
      await hosting.awaitKeys(deps.instance, [RAW_ENTRIES + key, LOCAL_ENTRIES + RAW_ENTRIES + key]);
      return value;
    },
    list: (prefix, page) => read(deps, (tx) => entries.list(tx, prefix, page)),
    put: (key, value) => store((tx) => entries.put(tx, hosting.env, key, value)),
    delete: (key) => store((tx) => entries.delete(tx, key)),
  };
}

function mustBeOpen({ until }: HostDeps): void {
  if (until.aborted) throw new Refusal(503, 'the plugin no longer serves this mount');
}

async function read<T>(deps: HostDeps, work: (tx: ReadTx) => Promise<T>): Promise<T> {
  mustBeOpen(deps);
  return deps.instance.store.read(work).catch((failure: unknown) => throwWithoutDetails(deps, failure));
}

/** Runs a write. It reads the mount in its transaction, so nothing is stored after the mount's data is deleted. */
async function write<T>(deps: HostDeps, work: (tx: Tx) => Promise<T>, isAdmitted = false): Promise<T> {
  const { hosting, instance, wrote } = deps;
  mustBeOpen(deps);
  return (isAdmitted ? hosting.admittedStore : hosting.store)
    .transact(async (tx) => {
      const { mount } = await currentMount(tx, instance);
      const result = await work(inNamespace(tx, mount.namespace));
      mustBeOpen(deps);
      if (!isAdmitted && !hosting.mayWrite())
        throw new Refusal(503, 'the write lease of this primary has lapsed');
      wrote();
      return result;
    })
    .catch((failure: unknown) => throwWithoutDetails(deps, failure));
}

/** A plugin passes errors on to its clients, so the details of a storage failure go only to the log. */
function throwWithoutDetails({ hosting, instance }: HostDeps, failure: unknown): never {
  if (failure instanceof Refusal) throw failure;
  hosting.env.log
    .named('plugins')
    .write('error', 'storage call of a plugin failed', { mount: instance.uuid, reason: String(failure) });
  throw new Refusal(500, 'internal error');
}

async function findEntity(tx: ReadTx, id: string): Promise<Entity | undefined> {
  return /^[\w.-]{1,128}$/.test(id) ? entityOfToken(tx, id) : undefined;
}

function described(
  tx: ReadTx,
  { id, name, metadata }: Pick<Entity, 'id' | 'name' | 'metadata'>,
): PluginGroup {
  return { id, name, metadata: metadata ?? undefined, namespaceId: tx.namespace?.id ?? 'root' };
}

async function describeEntity(tx: ReadTx, id: string): Promise<PluginEntity | undefined> {
  const entity = await findEntity(tx, id);
  if (entity === undefined) return undefined;
  const aliases: PluginAlias[] = [];
  for (const alias of entity.aliases) {
    const { mountAccessor, customMetadata, local } = alias;
    const mount = await mountByAccessor(tx, mountAccessor);
    const mountType = mount && publicType(mount);
    aliases.push({
      ...described(tx, alias),
      mountAccessor,
      mountType,
      customMetadata: customMetadata ?? undefined,
      local,
    });
  }
  return { ...described(tx, entity), aliases, disabled: entity.disabled };
}

async function describeGroups(tx: ReadTx, id: string): Promise<readonly PluginGroup[]> {
  const entity = await findEntity(tx, id);
  if (entity === undefined) return [];
  const { direct, inherited } = await groupsOfEntity(tx, entity.id);
  return [...direct, ...inherited].map((group) => described(tx, group));
}

function mountEvent({ type, metadata = {} }: PluginEvent): MountEvent {
  if (type === '' || type.length + JSON.stringify(metadata).length > EVENT_CHARACTERS_MAX)
    throw badRequest(`an event needs a type, and may have ${EVENT_CHARACTERS_MAX} characters`);
  const { path, data_path: dataPath, modified } = metadata;
  const details = Object.entries(metadata)
    .filter(([name]) => !OWN_METADATA.has(name))
    .map(([name, value]) => [name, typeof value === 'string' ? value : JSON.stringify(value)]);
  return {
    type,
    path: typeof path === 'string' ? path : '',
    ...(typeof dataPath === 'string' && { dataPath }),
    modified: modified === 'true' || modified === true,
    details: Object.fromEntries(details),
  };
}
