/**
 * Opens, restarts and closes the sessions of external plugins. A session is the use of a plugin process by one mount or database
 * connection, its user (docs/decisions/0144-plugin-processes-and-databases.md).
 *
 * Invariants
 *   -  Only the active role has a supervisor, and its end waits until every process is gone.
 *   -  No call begins without the write lease. Within TICK_MS of its lapse, database plugins end, and mounts are closed.
 *   -  A mount whose session ends without its cleanup is recorded as interrupted.
 *   -  A mount has one session at a time, because a plugin caches the mount's storage.
 *   -  Without a user there is no timer.
 */

import { messageOf } from '@holdfast/api/values';
import { assert } from '../../../base/assert.ts';
import { DatabaseFailure, failedAs } from '../../../base/databases.ts';
import type { Env, Signal } from '../../../base/env.ts';
import { sameJson } from '../../../base/json.ts';
import { CALLS_DRAIN_MS_MAX } from '../../../base/limits.ts';
import { PluginFailure, type Plugins } from '../../../base/plugins.ts';
import {
  allEnded,
  createScope,
  orAborted,
  type Scope,
  ScopeEnded,
  withDeadline,
} from '../../../base/scope.ts';
import { Shares } from '../../../base/shares.ts';
import { Wakeup } from '../../../base/wakeup.ts';
import { type MountInstance, ownerOfMount } from '../../../model/logical/instance.ts';
import {
  type MountPlugins,
  type OpenSessionContext,
  type PluginStatus,
  PluginUnavailable,
  type PluginUser,
  type ReloadResult,
  type Supervision,
} from '../../../model/logical/supervision.ts';
import { type CatalogEntry, notRegistered, resolvePlugin } from '../../../model/mounts/external-plugins.ts';
import { parseMountPrefix } from '../../../model/mounts/mount.ts';
import { COPY_TEXT, type CopyGuard } from '../../../replication/dr/copy-state.ts';
import { UnconfirmedWrite } from '../../../replication/dr/safety/write-guard.ts';
import type { Store } from '../../../storage/barrier/store.ts';
import { roleChangeRefusal } from '../bulkheads/external-runner.ts';
import type { ExternalCallTracker } from '../bulkheads/outside-calls.ts';
import { GlobalReloads } from './global-reloads.ts';
import { labelsOf, type PluginRun, Processes, Restarts } from './processes.ts';

export type SupervisorDeps = {
  readonly env: Env;
  readonly store: Store;
  /** Absent without `plugin_directory`, and in the copy of a drill or restore test. */
  readonly plugins: Plugins | undefined;
  readonly mayWrite: () => boolean;
  readonly copy?: CopyGuard;
  readonly calls: ExternalCallTracker;
};

type Mount = Pick<MountInstance, 'uuid' | 'prefix' | 'namespace'>;

type Session = {
  readonly life: Scope;
  readonly idle: Wakeup;
  /** The number of callers that use the session or wait for it to open. It is closed after the last of them. */
  callers: number;
  /** A plugin has the mount's storage and has not cleaned up, so it may be changing an external system. */
  mayAct?: boolean | undefined;
  run?: PluginRun;
  opened?: { readonly value: unknown };
};

/** The binding of one plugin user (a mount or database connection) to a catalog entry and revision. */
type Binding = {
  readonly mount: Mount;
  readonly user: PluginUser<unknown>;
  readonly processes: Processes;
  readonly restarts: Restarts;
  current?: { readonly session: Session; readonly ready: Promise<unknown> } | undefined;
  error?: string | undefined;
};

const PROCESSES_MAX = 1024;
const TICK_MS = 250;
/** Interval between the rounds that restart plugins and compare the idle ones with the catalog. */
const ROUND_MS = 2000;
const OPEN_MS_MAX = 60_000;
const CLOSE_MS_MAX = 2000;
/**
 * How long the calls of a closed session may take to finish. The next session of a mount waits for them; that of a connection
 * does not.
 */
const DRAIN_MS_MAX = { auth: CALLS_DRAIN_MS_MAX, secret: CALLS_DRAIN_MS_MAX, database: 90_000 } as const;

const NO_LEASE = 'the write lease of this primary has lapsed: it runs no plugin';

/** The stand-in for a node, thread or instance that runs no plugins. */
export const NO_PLUGINS: MountPlugins & Supervision = {
  use: () => Promise.reject(roleChangeRefusal()),
  keys: () => [],
  release: async () => undefined,
  status: () => [],
  reload: () => Promise.reject(roleChangeRefusal()),
  reloaded: () => Promise.reject(roleChangeRefusal()),
  closeSessions: async () => undefined,
};

export class Supervisor implements Supervision {
  readonly #deps: SupervisorDeps;
  readonly #scope = createScope();
  readonly #shares = new Shares(PROCESSES_MAX);
  /** By mount UUID and key. */
  readonly #bindings = new Map<string, Map<string, Binding>>();
  /** All sessions, including transient ones and those that are being closed. */
  readonly #sessions = new Map<Session, Binding>();
  readonly #entries = new Set<Processes>();
  /** Running processes, by their labels. */
  readonly #counts = new Map<string, number>();
  readonly #reloads: GlobalReloads;
  #isWatching = false;

  constructor(deps: SupervisorDeps) {
    this.#deps = deps;
    this.#reloads = new GlobalReloads(deps, this);
  }

  /**
   * Returns the plugin access of one mount. `hasEnded` reports that the mount's instance has ended, so nothing would release a
   * new session.
   */
  of(mount: Mount, hasEnded: () => boolean): MountPlugins {
    return {
      use: async (user, signal, work) => {
        // Mark earlier reload requests as done now, while there is no session for them to restart.
        if (this.#bindings.size === 0) await this.#reloads.follow();
        const entry = await this.#resolve(user);
        if (hasEnded()) throw roleChangeRefusal();
        return this.#use(this.#bind(mount, user, entry), signal, work);
      },
      keys: () => [...(this.#bindings.get(mount.uuid)?.keys() ?? [])],
      release: async (key = '') => {
        const binding = this.#bindings.get(mount.uuid)?.get(key);
        if (binding !== undefined) await this.#release(binding);
      },
    };
  }

  /** Returns the state of the plugin users of the mount with this UUID, or of all mounts. */
  status(uuid?: string): readonly PluginStatus[] {
    return (uuid === undefined ? this.#all() : [...(this.#bindings.get(uuid)?.values() ?? [])]).map(statusOf);
  }

  /** Restarts the sessions that `selects` accepts, and waits until the new ones are open. */
  async reload(selects: (user: PluginStatus) => boolean): Promise<void> {
    const bindings = this.#all().filter((binding) => selects(statusOf(binding)));
    const entries: (CatalogEntry | undefined)[] = [];
    for (const { user } of bindings) entries.push(await this.#resolve(user));
    const chosen = new Set(bindings.filter((binding) => this.#holds(binding)));
    for (const binding of chosen) void this.#release(binding);
    const inUse = new Set(this.#all().map(({ processes }) => processes));
    for (const { processes } of chosen) processes.reset(!inUse.has(processes));
    await allEnded(
      bindings.map(async (binding, at) => {
        if (chosen.has(binding)) await this.#open(this.#bind(binding.mount, binding.user, entries[at])).ready;
      }),
    );
  }

  /** Returns this node's result of the global reload `id`, or undefined if no such reload is stored. */
  async reloaded(id: string): Promise<ReloadResult | undefined> {
    return (await this.#reloads.follow()).get(id);
  }

  /** Closes all sessions. Their calls and cleanup have until the monotonic time `end`, and are aborted shortly after. */
  async closeSessions(end: number): Promise<void> {
    const { clock, timers } = this.#deps.env;
    for (const binding of this.#all()) void this.#release(binding, end);
    // This includes the sessions that were already being closed.
    const lives = [...this.#sessions.keys()].map(({ life }) => life);
    const ms = Math.max(0, end - clock.monotonic()) + CLOSE_MS_MAX;
    await withDeadline(timers, ms, 'timed out', () => Promise.all(lives.map(endOf))).catch(() =>
      Promise.all(lives.map((life) => life.end())),
    );
  }

  async end(): Promise<void> {
    this.#bindings.clear();
    await this.#scope.end();
    this.#entries.clear();
    if (this.#counts.size > 0) this.#deps.env.metrics.withdraw(/^vault\.plugin\.processes$/);
  }

  async #use<S, T>(binding: Binding, signal: Signal, work: (session: S) => Promise<T>): Promise<T> {
    const { session, ready } = this.#open(binding);
    let endCall: (() => void) | undefined;
    const leave = enter(session);
    try {
      const value = session.opened ? session.opened.value : await orAborted(ready, signal);
      this.#mustBeActive();
      endCall = this.#deps.calls.begin(binding.mount);
      // The user with this key has opened it.
      return await work(value as S);
    } catch (failure) {
      const reason = session.run?.failure;
      // A call knows only that its connection has ended.
      if (reason && failedAs(failure, 'lost'))
        throw new DatabaseFailure('lost', `the plugin failed: ${reason}`);
      if (reason && failure instanceof PluginFailure && failure.kind !== 'refused')
        throw new PluginFailure(failure.kind, reason);
      throw failure;
    } finally {
      endCall?.();
      leave();
      if (binding.user.isTransient) void this.#release(binding);
    }
  }

  #resolve({ plugin }: PluginUser<unknown>): Promise<CatalogEntry | undefined> {
    return this.#deps.store.read((tx) => resolvePlugin(tx, plugin));
  }

  #mustBeActive(): void {
    if (this.#scope.signal.aborted || this.#deps.calls.isClosed) throw roleChangeRefusal();
    if (!this.#deps.mayWrite()) throw new UnconfirmedWrite(503, NO_LEASE);
  }

  #bind(mount: Mount, user: PluginUser<unknown>, entry: CatalogEntry | undefined): Binding {
    const { env, plugins } = this.#deps;
    const { plugin, key = '', isTransient } = user;
    this.#mustBeActive();
    const old = isTransient ? undefined : this.#bindings.get(mount.uuid)?.get(key);
    if (old !== undefined) {
      const isSame = old.user.revision === user.revision && old.user.plugin.version === plugin.version;
      if (isSame && isOf(old.processes, entry)) return old;
      void this.#release(old);
    }
    if (env.copiedAt !== undefined)
      throw new PluginUnavailable(plugin, 'this server is an isolated copy, which runs no plugins');
    // A secrets engine may rotate passwords as soon as it starts, and nothing tells its requests apart.
    if (
      'openBackend' in user &&
      this.#deps.copy?.sharesMount(mount) &&
      parseMountPrefix(mount.prefix).table === 'mounts'
    )
      throw new PluginUnavailable(plugin, COPY_TEXT.refuses('run the plugins of secrets engines'));
    if (entry === undefined) throw new PluginUnavailable(plugin, notRegistered(plugin));
    if (plugins === undefined) throw new PluginUnavailable(entry, 'this node has no plugin_directory');
    const processes =
      [...this.#entries].find((known) => isOf(known, entry)) ??
      new Processes({ env, plugins, scope: this.#scope, shares: this.#shares, count: this.#count }, entry);
    this.#entries.add(processes);
    const binding: Binding = { mount, user, processes, restarts: new Restarts(env) };
    if (!isTransient) this.#bindings.getOrInsertComputed(mount.uuid, () => new Map()).set(key, binding);
    return binding;
  }

  #open(binding: Binding): NonNullable<Binding['current']> {
    if (binding.current?.session.life.signal.aborted === false) return binding.current;
    const life = createScope(this.#scope.signal);
    const session: Session = { life, idle: new Wakeup(this.#deps.env.timers), callers: 0 };
    const former = [...this.#sessions].filter(
      ([, { mount, user }]) => mount.uuid === binding.mount.uuid && 'openBackend' in user,
    );
    this.#sessions.set(session, binding);
    life.signal.addEventListener('abort', () => {
      this.#sessions.delete(session);
      binding.error = session.run?.failure;
      if (session.mayAct) this.#deps.calls.interrupted(binding.mount);
    });
    const ready = Promise.all(former.map(([one]) => endOf(one.life)))
      .then(() => this.#setUp(binding, session))
      .catch((failure: unknown) => {
        void life.end();
        this.#mustBeActive();
        binding.error =
          session.run?.failure ?? (failure instanceof ScopeEnded ? 'it was stopped' : messageOf(failure));
        throw new PluginUnavailable(binding.processes.entry, binding.error);
      });
    // A restart has no caller.
    ready.catch(() => undefined);
    binding.current = { session, ready };
    if (!this.#isWatching) this.#spawn((signal) => this.#watch(signal));
    return binding.current;
  }

  async #setUp({ mount, user, processes, restarts }: Binding, session: Session): Promise<unknown> {
    const {
      env: { timers, log },
      calls,
    } = this.#deps;
    const { entry } = processes;
    const until = session.life.signal;
    await restarts.due(until);
    session.run = await processes.join(session.life, ownerOfMount(mount));
    const process = await session.run.process;
    if (until.aborted) throw until.reason;
    const withSetupTimeout: OpenSessionContext['withTimeout'] = (call) =>
      withDeadline(timers, OPEN_MS_MAX, 'its setup timed out', call);
    const endings: (() => void)[] = [];
    const open = () => {
      if ('openBackend' in user && 'setup' in process) {
        // Its initialization may write as any other call does.
        endings.push(calls.begin(mount), enter(session));
        session.mayAct = true;
        return calls
          .markRunning()
          .then(() => user.openBackend(process, { entry, withTimeout: withSetupTimeout, until }));
      }
      assert('openDatabase' in user && 'open' in process, 'a user asks for a plugin of its own kind');
      return user.openDatabase(process, { entry, withTimeout: withSetupTimeout, until });
    };
    try {
      const value = await orAborted(open(), until);
      session.opened = { value };
      return value;
    } catch (failure) {
      // A planned stop may have begun while the process started.
      if (until.aborted || (calls.isClosed && !session.mayAct)) throw failure;
      session.mayAct &&= failure instanceof PluginFailure && failure.kind === 'unknown';
      const reason = messageOf(failure);
      restarts.failed(reason);
      log
        .named('plugins')
        .write('error', 'plugin setup failed', { ...labelsOf(entry), mount: mount.uuid, reason });
      throw failure;
    } finally {
      for (const end of endings) end();
    }
  }

  /** Removes a binding and closes its session. Never rejects. */
  #release(binding: Binding, end?: number): Promise<void> {
    const { mount, user } = binding;
    const ofMount = this.#bindings.get(mount.uuid);
    if (this.#holds(binding)) ofMount?.delete(user.key ?? '');
    if (ofMount?.size === 0) this.#bindings.delete(mount.uuid);
    return this.#close(binding, end);
  }

  /** Closes the session. Its calls and then its cleanup have until the monotonic time `end`. Never rejects. */
  async #close(binding: Binding, end?: number): Promise<void> {
    const { clock, timers, log } = this.#deps.env;
    const { mount, user, current } = binding;
    if (current === undefined) return;
    binding.current = undefined;
    const { session } = current;
    const leftMs = (least: number) => Math.max(least, (end ?? 0) - clock.monotonic());
    try {
      const drainMs = leftMs(end === undefined ? DRAIN_MS_MAX[user.plugin.kind] : 0);
      await session.idle.until(() => session.callers === 0, drainMs, session.life.signal);
      const { opened, callers, mayAct } = session;
      // A plugin ends the work of its own timers in its cleanup.
      const closeMs = mayAct ? leftMs(CLOSE_MS_MAX) : CLOSE_MS_MAX;
      if (opened)
        await withDeadline(timers, closeMs, 'timed out', (signal) => user.close(opened.value, signal));
      session.mayAct &&= callers > 0;
    } catch {
      // The plugin's error text may contain a secret from its configuration.
      if (!session.life.signal.aborted)
        log
          .named('plugins')
          .write('warn', 'plugin cleanup failed', { name: user.plugin.name, mount: mount.uuid });
    } finally {
      await session.life.end();
    }
  }

  async #watch(signal: Signal): Promise<void> {
    const { env, mayWrite } = this.#deps;
    this.#isWatching = true;
    let roundAt = env.clock.monotonic() + ROUND_MS;
    while (this.#bindings.size + this.#sessions.size > 0) {
      await env.timers.sleep(TICK_MS, signal);
      if (!mayWrite()) this.#endWithoutLease();
      else if (env.clock.monotonic() >= roundAt) {
        roundAt = Number.POSITIVE_INFINITY;
        // Slow storage must not delay the next check of the write lease.
        this.#spawn(() =>
          this.#round().finally(() => {
            roundAt = env.clock.monotonic() + ROUND_MS;
          }),
        );
      }
    }
    this.#entries.clear();
    this.#isWatching = false;
  }

  /**
   * Ends the sessions after the write lease has lapsed. A mount's call may have changed an external system already. A database
   * plugin's change is stored before its call.
   */
  #endWithoutLease(): void {
    const { clock, log } = this.#deps.env;
    const open = [...this.#sessions].filter(
      ([session, binding]) => !session.mayAct || binding.current?.session === session,
    );
    if (open.length > 0) log.named('plugins').write('warn', NO_LEASE);
    for (const [{ mayAct, life }, binding] of open)
      void (mayAct ? this.#close(binding, clock.monotonic() + CALLS_DRAIN_MS_MAX) : life.end());
  }

  /**
   * Runs new global reloads, and applies catalog changes. It also restarts the plugins of engines and auth methods without
   * waiting for a request, because they may have timers of their own.
   */
  async #round(): Promise<void> {
    await this.#reloads.follow();
    for (const binding of this.#all()) {
      const entry = await this.#resolve(binding.user);
      if (!this.#holds(binding) || !this.#deps.mayWrite() || this.#deps.calls.isStopping) continue;
      if (entry && 'openBackend' in binding.user) this.#open(this.#bind(binding.mount, binding.user, entry));
      else if (!isOf(binding.processes, entry)) void this.#release(binding);
    }
    const inUse = new Set([...this.#all(), ...this.#sessions.values()].map(({ processes }) => processes));
    for (const processes of this.#entries) if (!inUse.has(processes)) this.#entries.delete(processes);
  }

  #spawn(task: (signal: Signal) => Promise<void>): void {
    this.#scope.run(task, (failure) =>
      this.#deps.env.log
        .named('plugins')
        .write('warn', 'checking plugins failed; retrying', { reason: String(failure) }),
    );
  }

  #holds(binding: Binding): boolean {
    return this.#bindings.get(binding.mount.uuid)?.get(binding.user.key ?? '') === binding;
  }

  #all(): readonly Binding[] {
    return [...this.#bindings.values()].flatMap((ofMount) => [...ofMount.values()]);
  }

  readonly #count = (entry: CatalogEntry, change: number): void => {
    const labels = labelsOf(entry);
    const count = (this.#counts.get(JSON.stringify(labels)) ?? 0) + change;
    this.#counts.set(JSON.stringify(labels), count);
    this.#deps.env.metrics.gauge('vault.plugin.processes', count, labels);
  };
}

/** Counts a caller until the returned function is called. */
function enter(session: Session): () => void {
  session.callers += 1;
  return () => {
    session.callers -= 1;
    session.idle.wake();
  };
}

function isOf({ entry }: Processes, other: CatalogEntry | undefined): boolean {
  return entry === other || sameJson(entry, other);
}

function endOf({ signal }: Scope): Promise<void> {
  return new Promise((resolve) => signal.addEventListener('abort', resolve));
}

function statusOf({ mount, user, processes, current, error }: Binding): PluginStatus {
  const isRunning = current?.session.opened !== undefined && !current.session.life.signal.aborted;
  return {
    uuid: mount.uuid,
    namespaceId: mount.namespace?.id ?? '',
    key: user.key ?? '',
    entry: processes.entry,
    isRunning,
    error: isRunning ? undefined : error,
  };
}
