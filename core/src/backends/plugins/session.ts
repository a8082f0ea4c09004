/**
 * A session is the backend of one mount, set up in the plugin's process. The plugin supervisor opens it on demand, and again
 * after a crash, a reload or a tune.
 */
import { assert } from '../../base/assert.ts';
import type { Signal } from '../../base/env.ts';
import { uuid } from '../../base/ids.ts';
import type { Slot } from '../../base/memory.ts';
import type { BackendProcess, PluginBackend, PluginReply, PluginRequest } from '../../base/plugins.ts';
import { Fault, Refusal } from '../../base/refusal.ts';
import type { Hosting } from '../../model/logical/delegate.ts';
import type { MountInstance } from '../../model/logical/instance.ts';
import type { Json } from '../../model/logical/request.ts';
import type { OpenSessionContext, PluginUser } from '../../model/logical/supervision.ts';
import { pluginOfMount } from '../../model/mounts/external-plugins.ts';
import { type MountEntry, mountRequestPath, publicType } from '../../model/mounts/mount.ts';
import { explained } from './errors.ts';
import { currentMount, hostOf } from './host.ts';
import { Invalidations, isReplica, mustHaveData, needsPrimary } from './secondary.ts';
import { PluginEntries, storedPaths } from './storage-paths.ts';

export type Session = {
  readonly backend: PluginBackend;
  /** Aborted when the session ends. */
  readonly until: Signal;
  readonly entries: PluginEntries;
  /** How many writes the plugin has made. */
  readonly writes: () => number;
  /** Set by a write that the secondaries have not confirmed. The plugin may have cached it, so the session serves no more calls. */
  readonly unconfirmed: () => Refusal | undefined;
  /**
   * Notifies the plugin of the keys that the performance primary has changed. Set only for a shared mount on a performance
   * secondary.
   */
  readonly invalidations: Invalidations | undefined;
  isInitialized: boolean;
  /** The number of calls that are still running after their deadline. */
  lateCalls: number;
  /** The number of running calls that resolve a login's role. */
  roleCalls: number;
  openApi?: Json;
};

const LATEST: Slot<{ session?: Session }> = { create: () => ({}) };

/** Returns the mount's open session, or undefined. It does not start one. */
export function runningSession(instance: MountInstance): Session | undefined {
  const { session } = instance.memory(LATEST);
  return session?.until.aborted ? undefined : session;
}

/** Returns the services that run plugins. Throws Refusal 503 unless this is the active node. */
export function hostingOf({ hosting }: MountInstance): Hosting {
  if (hosting === undefined) throw new Refusal(503, 'only the active node runs plugins; try again');
  return hosting;
}

/**
 * Runs `work` in the mount's session. It rereads the mount: with an older row, a slow caller would bring back the options or the
 * version from before a tune.
 */
export async function inSession<T>(
  instance: MountInstance,
  signal: Signal,
  work: (session: Session, mount: MountEntry) => Promise<T>,
): Promise<T> {
  const { mount } = await instance.store.read((tx) => currentMount(tx, instance));
  await mustHaveData(hostingOf(instance), instance);
  const plugin = pluginOfMount(mount);
  assert(plugin !== undefined, 'the mount names its plugin');
  const user: PluginUser<Session> = {
    plugin,
    // A new namespace means a new session, so that the plugin's memory does not follow the mount to another tenant.
    revision: JSON.stringify([mount.options, mount.namespace?.id]),
    openBackend: (running, opening) => open(instance, running, opening),
    close: ({ backend }, closing) => backend.cleanup(closing),
  };
  try {
    return await instance.plugins.use(user, signal, async (session) => {
      await session.invalidations?.done();
      return work(session, mount);
    });
  } catch (failure) {
    throw explained(mount, failure);
  }
}

/** Sends a request that the server itself originates. */
export function send(instance: MountInstance, signal: Signal, request: PluginRequest): Promise<PluginReply> {
  return inSession(instance, signal, ({ backend }, mount) =>
    backend.handle({ id: uuid(hostingOf(instance).env.entropy), ...mountFields(mount), ...request }, signal),
  );
}

export function mountFields(
  mount: MountEntry,
): Pick<PluginRequest, 'mountPoint' | 'mountType' | 'mountAccessor'> {
  return { mountPoint: mountRequestPath(mount), mountType: publicType(mount), mountAccessor: mount.accessor };
}

/**
 * Initializes the plugin. After an error the mount still serves, so that its configuration can be repaired, and the periodic job
 * tries again.
 */
export async function initialize(
  instance: MountInstance,
  session: Session,
  mount: MountEntry,
  signal: Signal,
): Promise<void> {
  const error = await session.backend.initialize(signal);
  session.isInitialized = error === undefined;
  if (error === undefined || needsPrimary(instance, { error })) return;
  const fields = { mount: mountRequestPath(mount), reason: error.message };
  hostingOf(instance)
    .env.log.named('plugins')
    .write('error', 'plugin initialization failed; retrying', fields);
}

async function open(
  instance: MountInstance,
  running: BackendProcess,
  { entry, withTimeout: briefly, until }: OpenSessionContext,
): Promise<Session> {
  const hosting = hostingOf(instance);
  const { mount } = await instance.store.read((tx) => currentMount(tx, instance));
  const paths = await instance.store.read(async (tx) => storedPaths(await instance.view(tx)));
  const entries = new PluginEntries(instance, paths);
  const invalidations = isReplica(instance) ? new Invalidations(hosting, instance, until) : undefined;
  let [writes, calls] = [0, 0];
  let unconfirmed: Refusal | undefined;
  const host = hostOf({
    ...{ hosting, instance, until, entries },
    wrote: () => void writes++,
    isInCall: () => calls > 0,
    unconfirmed(refusal) {
      if (unconfirmed === undefined && !until.aborted) void instance.plugins.release();
      unconfirmed = refusal;
    },
  });
  const config = {
    ...mount.options,
    plugin_name: entry.name,
    plugin_type: entry.kind,
    plugin_version: entry.version,
  };
  const plugin = await briefly((signal) =>
    running.setup({ uuid: mount.plugin?.backendAwareUuid ?? '', config, host }, signal),
  );
  const counted = <T>(call: Promise<T>) => {
    calls += 1;
    return call.finally(() => calls--);
  };
  const backend: PluginBackend = {
    ...plugin,
    initialize: (signal) => counted(plugin.initialize(signal)),
    handle: (request, signal) => counted(plugin.handle(request, signal)),
    cleanup: (signal) => counted(plugin.cleanup(signal)),
  };
  invalidations?.start(backend);
  const session: Session = {
    backend,
    until,
    entries,
    writes: () => writes,
    unconfirmed: () => unconfirmed,
    invalidations,
    isInitialized: false,
    lateCalls: 0,
    roleCalls: 0,
  };
  try {
    if (backend.type !== 'unknown' && backend.type !== entry.kind)
      throw new Fault(`it is of type "${backend.type}", and was registered as "${entry.kind}"`);
    if (entries.declare(backend.paths))
      await instance.store.transact((tx) => currentMount(tx, instance).then(() => entries.storePaths(tx)));
    await initialize(instance, session, mount, until);
  } catch (failure) {
    await Promise.allSettled([briefly((signal) => backend.cleanup(signal))]);
    throw failure;
  }
  if (!until.aborted) instance.memory(LATEST).session = session;
  return session;
}
