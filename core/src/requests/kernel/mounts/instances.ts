/**
 * The mount instances of a serving node. An instance is the in-memory state of one mount: its caches, connection pools, running
 * jobs and external calls. An idle instance is one small object, without a timer or a task.
 *
 * An instance can be created after its mount was disabled: by a request or a job that read the mount table just before, or to
 * revoke a remaining lease. So each new instance is checked against the table once, by `sweep`.
 */

import { assert } from '../../../base/assert.ts';
import type { Signal } from '../../../base/env.ts';
import { Memory, type Slot } from '../../../base/memory.ts';
import { type Namespace, sameNamespace } from '../../../base/namespace.ts';
import { createScope, type Scope } from '../../../base/scope.ts';
import type { Wakeup } from '../../../base/wakeup.ts';
import type { Backend } from '../../../model/logical/backend.ts';
import type { Hosting } from '../../../model/logical/delegate.ts';
import type { ExternalContext, ExternalOptions, RunExternal } from '../../../model/logical/external-call.ts';
import type { MountInstance, Mounts, PoolSlot } from '../../../model/logical/instance.ts';
import type { MountEvent } from '../../../model/logical/mount-events.ts';
import type { MountPlugins, Supervision } from '../../../model/logical/supervision.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import { type MountEntry, type MountId, mountPrefix, parseMountPrefix } from '../../../model/mounts/mount.ts';
import { mountView } from '../../../model/mounts/split-view.ts';
import { mountByUuid } from '../../../model/mounts/table.ts';
import { storeInNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { Store, Tx } from '../../../storage/barrier/store.ts';
import {
  createExternalRunner,
  type ExternalRunnerDeps,
  roleChangeRefusal,
} from '../bulkheads/external-runner.ts';
import type { EventBus } from '../events/bus.ts';
import { NO_PLUGINS, type Supervisor } from '../plugins/supervisor.ts';
import { SYSTEM_MOUNT } from '../routing/system-mount.ts';

export type MountInstancesDeps = ExternalRunnerDeps & {
  /** Holds the mount tables and the data of every mount. */
  readonly store: Store;
  /** Aborted when this node stops serving. */
  readonly role: Signal;
  readonly backends: readonly Backend[];
  /** Only on the main thread of the active node. */
  readonly events?: EventBus;
  readonly hosting?: Hosting;
  /** Only on the main thread of the active node. */
  readonly supervisor?: Supervisor;
};

type TypedId = MountId & Pick<MountEntry, 'type' | 'namespace'>;
type LeaseOrigin = Parameters<Mounts['at']>[0];

/** New instances that one sweep looks up in the mount table. */
const SWEPT_MAX = 100;

type Running = {
  readonly kind: 'running';
  readonly deps: MountInstancesDeps;
  /** The pools of all mounts. */
  readonly pools: Memory;
  /** The mount's caches and pools. Undefined until it needs any; most mounts never do. */
  kept: { readonly memory: Memory; readonly pools: Set<PoolSlot<unknown>> } | undefined;
  jobs: readonly Scope[];
  /** The number of external calls in progress. */
  calls: number;
};
type State = Running | { readonly kind: 'ended' };

const ENDED: State = { kind: 'ended' };

export class Instance implements MountInstance {
  readonly table: MountId['table'];
  readonly uuid: string;
  readonly local: boolean;
  readonly prefix: string;
  readonly hosting: Hosting | undefined;
  namespace: Namespace | undefined;
  store: Store;
  readonly #localPaths: Backend['keys']['localPaths'];
  #state: State;

  constructor(
    id: TypedId,
    { store, backends, hosting }: Pick<MountInstancesDeps, 'store' | 'backends' | 'hosting'>,
    state: State,
  ) {
    this.table = id.table;
    this.local = id.local;
    this.#localPaths = backendAt(backends, id)?.keys.localPaths;
    this.uuid = id.uuid;
    this.hosting = hosting;
    this.prefix = mountPrefix(id);
    this.namespace = id.namespace;
    this.store = storeInNamespace(store, id.namespace);
    this.#state = state;
  }

  view(tx: Tx): Promise<Tx> {
    return mountView(tx, this, this.#localPaths);
  }

  memory<T>(slot: Slot<T>): T {
    const state = this.#state;
    return state.kind === 'ended' ? slot.create() : cachesOf(state).memory.of(slot);
  }

  /**
   * Returns a resource that all mounts share, such as a connection pool. This mount's part of it is evicted when the instance is
   * retired.
   */
  pool<T>(slot: PoolSlot<T>): T {
    const state = this.#state;
    if (state.kind === 'ended') return slot.create();
    cachesOf(state).pools.add(slot);
    return state.pools.of(slot);
  }

  /** Runs `work`, which calls an external service, outside any transaction. Throws if the instance has ended. */
  async runExternal<T>(
    work: (external: ExternalContext) => Promise<T>,
    options?: ExternalOptions,
  ): Promise<T> {
    const state = this.#state;
    if (state.kind === 'ended') throw roleChangeRefusal();
    state.calls += 1;
    try {
      return await createExternalRunner(state.deps, this, state.deps.role)(work, options);
    } finally {
      state.calls -= 1;
    }
  }

  get plugins(): MountPlugins {
    const supervisor = this.#state.kind === 'running' ? this.#state.deps.supervisor : undefined;
    return supervisor?.of(this, () => this.#state.kind === 'ended') ?? NO_PLUGINS;
  }

  notify(event: MountEvent): void {
    if (this.#state.kind === 'running') this.#state.deps.events?.notify(this.prefix, event);
  }

  /** Runs `task` with a signal that a disable aborts. Undefined when the task was aborted, or the instance has ended. */
  async runJob<T>(task: (signal: Signal, reach: RunExternal) => Promise<T>): Promise<T | undefined> {
    const state = this.#state;
    if (state.kind === 'ended') return undefined;
    const scope = createScope(state.deps.role);
    state.jobs = [...state.jobs, scope];
    try {
      return await task(scope.signal, createExternalRunner(state.deps, this, scope.signal));
    } catch (failure) {
      if (scope.signal.aborted) return undefined;
      throw failure;
    } finally {
      state.jobs = state.jobs.filter((job) => job !== scope);
      void scope.end();
    }
  }

  /**
   * Aborts the jobs and ends the instance. Returns false while external calls are in progress: they hold locks in its memory,
   * which the revocation of the mount's remaining leases has to see.
   */
  retire(): boolean {
    const state = this.#state;
    assert(state.kind === 'running', 'an instance ends once');
    for (const job of state.jobs) void job.end();
    if (state.calls > 0) return false;
    for (const slot of state.kept?.pools ?? []) slot.evict(state.pools.of(slot), this.uuid);
    for (const key of this.plugins.keys()) void this.plugins.release(key);
    this.end();
    return true;
  }

  end(): void {
    if (this.#state.kind === 'running') this.#state.kept = undefined;
    this.#state = ENDED;
  }
}

export class MountInstances implements Mounts {
  readonly #deps: MountInstancesDeps;
  readonly #byUuid = new Map<string, Instance>();
  /** Instances whose mount may be missing from the table, oldest first. */
  readonly #unconfirmed = new Map<Instance, MountId>();
  readonly #pools = new Memory();
  /** The wakeups that end the pauses of the jobs, by mount type. */
  readonly #wakeups = new Map<string, Wakeup[]>();

  constructor(deps: MountInstancesDeps) {
    this.#deps = deps;
    deps.role.addEventListener('abort', () => this.#endAll(), { once: true });
  }

  get plugins(): Supervision {
    return this.#deps.supervisor ?? NO_PLUGINS;
  }

  /** Returns the instance of a mount, and creates it if necessary. */
  of(mount: TypedId): Instance {
    const instance = this.#byUuid.get(mount.uuid) ?? this.#create(mount);
    // A remount may have moved it.
    if (!sameNamespace(instance.namespace, mount.namespace)) {
      instance.namespace = mount.namespace;
      instance.store = storeInNamespace(this.#deps.store, mount.namespace);
    }
    return instance;
  }

  /** Returns the instance of the mount that issued a lease. The mount may no longer exist. */
  at(lease: LeaseOrigin): Instance {
    const id = idOf(lease);
    return this.#byUuid.get(id.uuid) ?? this.#create(id);
  }

  /** Lets the mounts of this type wake a job. */
  addWakeup(type: string, wakeup: Wakeup): void {
    this.#wakeups.getOrInsert(type, []).push(wakeup);
  }

  wakeJobs({ type }: MountEntry): void {
    for (const wakeup of this.#wakeups.get(type) ?? []) wakeup.wake();
  }

  /** Ends the instance of a mount that was disabled. If it still has external calls, a later sweep ends it. */
  disabled(mount: MountId): void {
    const instance = this.#byUuid.get(mount.uuid);
    if (instance === undefined) return;
    this.#unconfirmed.delete(instance);
    if (instance.retire()) this.#byUuid.delete(mount.uuid);
    else this.#unconfirmed.set(instance, mount);
  }

  /** Makes the next sweeps check every instance, after another node has changed the mount tables. */
  recheck(): void {
    for (const instance of this.#byUuid.values()) {
      if (instance.uuid !== SYSTEM_MOUNT.uuid)
        this.#unconfirmed.set(instance, parseMountPrefix(instance.prefix));
    }
  }

  /** Ends the instances of mounts that no longer exist. One bounded step. */
  async sweep(): Promise<void> {
    for (const [instance, id] of [...this.#unconfirmed].slice(0, SWEPT_MAX)) {
      // Taken off the list before the read: a disable during the read puts it back, and must not be overruled.
      if (!this.#unconfirmed.delete(instance)) continue;
      try {
        const mount = await instance.store.read((tx) => mountByUuid(tx, id, id.uuid));
        if (mount === undefined) this.disabled(id);
      } catch (failure) {
        if (this.#byUuid.get(id.uuid) === instance) this.#unconfirmed.set(instance, id);
        throw failure;
      }
    }
  }

  #create({ table, local, uuid, type, namespace }: TypedId): Instance {
    const deps = this.#deps;
    const id = { table, local, uuid, type, namespace };
    if (deps.role.aborted) return new Instance(id, deps, ENDED);
    const running: Running = {
      kind: 'running',
      deps,
      pools: this.#pools,
      kept: undefined,
      jobs: [],
      calls: 0,
    };
    const instance = new Instance(id, deps, running);
    this.#byUuid.set(uuid, instance);
    // No table has a row with the UUID of sys/.
    if (uuid !== SYSTEM_MOUNT.uuid) this.#unconfirmed.set(instance, id);
    return instance;
  }

  #endAll(): void {
    for (const instance of this.#byUuid.values()) instance.end();
    this.#byUuid.clear();
    this.#unconfirmed.clear();
    this.#pools.clear();
  }
}

/**
 * The mounts of a node that is not active. Its sys/ endpoints get an instance that retains nothing and cannot call external
 * services.
 */
export function inactiveMounts(deps: Pick<MountInstancesDeps, 'store' | 'backends'>): Mounts {
  return {
    of: (mount) => new Instance(mount, deps, ENDED),
    at: (lease) => new Instance(idOf(lease), deps, ENDED),
    plugins: NO_PLUGINS,
    wakeJobs: () => undefined,
    disabled: () => undefined,
  };
}

function idOf({ storage, mountType, namespace }: LeaseOrigin): TypedId {
  return { ...parseMountPrefix(storage), type: mountType, namespace };
}

function cachesOf(state: Running): NonNullable<Running['kept']> {
  state.kept ??= { memory: new Memory(), pools: new Set() };
  return state.kept;
}
