/**
 * Starts, shares and health-checks the processes of one external plugin (a catalog entry). A session is the use of the plugin by
 * one mount or database connection. A plugin that multiplexes serves all sessions in one process, and any other needs a process
 * for each.
 */
import { messageOf } from '@holdfast/api/values';
import { Backoff } from '../../../base/backoff.ts';
import type { Env, Labels, Log, Signal } from '../../../base/env.ts';
import { FailureLog } from '../../../base/failure-log.ts';
import type { BackendProcess, DatabaseProcess, PluginProcess, Plugins } from '../../../base/plugins.ts';
import { Fault } from '../../../base/refusal.ts';
import { createScope, orAborted, type Scope, withDeadline } from '../../../base/scope.ts';
import type { Owner, Shares } from '../../../base/shares.ts';
import { type CatalogEntry, startPlugin } from '../../../model/mounts/external-plugins.ts';

export type ProcessDeps = {
  readonly env: Env;
  readonly plugins: Plugins;
  /** Ending this scope kills every process, and waits until they have exited. */
  readonly scope: Scope;
  /** The per-tenant limits on all plugin processes. */
  readonly shares: Shares;
  readonly count: (entry: CatalogEntry, change: 1 | -1) => void;
};

/** One plugin process and its sessions. */
export type PluginRun = {
  readonly life: Scope;
  readonly process: Promise<BackendProcess | DatabaseProcess>;
  /** The scopes of its sessions. They end with the process, and it ends with the last of them. */
  readonly sessions: Set<Scope>;
  failure?: string;
};

const PAUSE_MS_FIRST = 250;
const PAUSE_MS_MAX = 15_000;
/** A call waits out a pause up to this long, so that a single crash fails only the calls in progress. */
const WAIT_MS_MAX = 1000;
/** This long after the end of a pause, the backoff starts over. */
const STABLE_MS = 60_000;
const PING_INTERVAL_MS = 3000;
const PING_MS_MAX = 5000;
/** A stall of this server can cause one missed ping. */
const MISSED_PINGS_MAX = 2;

/** The exponential backoff between attempts to start a plugin, with the reason for the last failure. */
export class Restarts {
  readonly #env: Env;
  readonly #backoff = new Backoff(PAUSE_MS_FIRST, PAUSE_MS_MAX);
  #last: { readonly reason: string; readonly dueAt: number } | undefined;

  constructor(env: Env) {
    this.#env = env;
  }

  failed(reason: string): void {
    const now = this.#env.clock.monotonic();
    if (this.#last && now > this.#last.dueAt + STABLE_MS) this.#backoff.reset();
    this.#last = { reason, dueAt: now + this.#backoff.next() };
  }

  /** Waits until the next attempt is due. Throws Fault during a long pause. */
  async due(signal: Signal): Promise<void> {
    if (this.#last === undefined) return;
    const leftMs = this.#last.dueAt - this.#env.clock.monotonic();
    if (leftMs > WAIT_MS_MAX)
      throw new Fault(`${this.#last.reason}; next attempt in ${Math.ceil(leftMs / 1000)} s`);
    if (leftMs > 0) await this.#env.timers.sleep(leftMs, signal);
  }
}

/** Returns the labels that identify a plugin in logs and metrics. */
export function labelsOf({ kind, name, version }: CatalogEntry): Labels {
  return { type: kind, name, version };
}

export class Processes {
  readonly entry: CatalogEntry;
  readonly #deps: ProcessDeps;
  readonly #log: Log;
  readonly #failures: FailureLog;
  #restarts: Restarts;
  /** The process that multiplexes, or that is starting and may do so. */
  #shared: PluginRun | undefined;
  #multiplexes = true;

  constructor(deps: ProcessDeps, entry: CatalogEntry) {
    this.entry = entry;
    this.#deps = deps;
    this.#log = deps.env.log.named('plugins');
    this.#failures = new FailureLog(deps.env.clock, this.#log);
    this.#restarts = new Restarts(deps.env);
  }

  /** Returns a started process for `session`. */
  async join(session: Scope, owner: Owner): Promise<PluginRun> {
    const { signal } = session;
    if (this.#shared === undefined) {
      // The check starts no process, so it needs no backoff: the plugin works as soon as the file is installed.
      const problem = await orAborted(this.#deps.plugins.check(this.entry), signal);
      if (problem !== undefined) {
        this.#failures.failed('error', `plugin ${this.entry.name} cannot run on this node`, problem.message);
        throw new Fault(problem.message);
      }
      await this.#restarts.due(signal);
    }
    if (signal.aborted) throw signal.reason;
    const shared = this.#shared;
    const run = shared ?? this.#start(owner);
    const leave = () => {
      if (run.sessions.delete(session) && run.sessions.size === 0) void run.life.end();
    };
    run.sessions.add(session);
    signal.addEventListener('abort', leave);
    const { multiplexes } = await run.process;
    if (multiplexes || shared === undefined) return run;
    leave();
    return this.join(session, owner);
  }

  /** Ends the backoff. With `replaces`, later sessions get a new process. */
  reset(replaces: boolean): void {
    this.#restarts = new Restarts(this.#deps.env);
    if (replaces) this.#shared = undefined;
  }

  #start(owner: Owner): PluginRun {
    const { plugins, scope, shares } = this.#deps;
    if (shares.available(owner) === 0) throw new Fault('too many plugin processes are running');
    const life = createScope(scope.signal);
    const process = startPlugin(plugins, this.entry, life.signal);
    const run: PluginRun = { life, process, sessions: new Set() };
    if (this.#multiplexes) this.#shared = run;
    life.signal.addEventListener('abort', () => {
      if (this.#shared === run) this.#shared = undefined;
      for (const session of [...run.sessions]) void session.end();
    });
    scope.run(
      () => this.#supervise(run).finally(shares.add(owner)),
      (failure) => this.#fail(run, 'start', messageOf(failure)),
    );
    return run;
  }

  async #supervise(run: PluginRun): Promise<void> {
    const { env, count } = this.#deps;
    const labels = labelsOf(this.entry);
    let child: PluginProcess;
    try {
      child = await run.process;
    } catch (failure) {
      return this.#fail(run, 'start', messageOf(failure));
    }
    this.#multiplexes = child.multiplexes;
    if (!child.multiplexes && this.#shared === run) this.#shared = undefined;
    this.#failures.succeeded();
    this.#log.write('info', 'plugin started', labels);
    const variables = this.#deps.plugins.withheldProxies(this.entry).join(', ');
    if (variables !== '') {
      const message = 'plugin does not get the proxy variables of the server; add them to plugin_environment';
      this.#log.write('warn', message, { ...labels, variables });
    }
    env.metrics.increment('vault.plugin.starts', 1, labels);
    count(this.entry, 1);
    const exited = child.exited.then((reason) => this.#fail(run, 'exit', reason));
    try {
      await this.#untilSilent(child, run.life.signal);
      this.#fail(run, 'hang', 'it did not answer health checks, and was killed');
    } finally {
      await Promise.all([child.kill(), exited]);
      count(this.entry, -1);
      if (run.failure === undefined) this.#log.write('info', 'plugin stopped', labels);
    }
  }

  async #untilSilent(child: PluginProcess, signal: Signal): Promise<void> {
    const { timers } = this.#deps.env;
    for (let missed = 0; missed < MISSED_PINGS_MAX;) {
      await timers.sleep(PING_INTERVAL_MS, signal);
      const isAlive = await withDeadline(timers, PING_MS_MAX, 'no answer', (late) => child.ping(late)).then(
        () => true,
        () => false,
      );
      missed = isAlive ? 0 : missed + 1;
    }
  }

  #fail(run: PluginRun, cause: 'start' | 'exit' | 'hang', reason: string): void {
    if (run.life.signal.aborted) return;
    run.failure = reason;
    this.#restarts.failed(reason);
    this.#failures.failed('error', `plugin ${this.entry.name} failed`, reason);
    this.#deps.env.metrics.increment('vault.plugin.failures', 1, { ...labelsOf(this.entry), cause });
    void run.life.end();
  }
}
