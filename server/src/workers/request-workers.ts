/**
 * The request workers of a server: it starts and replaces them, and shares the connections out among the threads
 * (docs/decisions/0072-request-workers.md). A connection that no worker can take stays on the main thread. On each tick, a
 * periodic timer, it collects the threads' loads, rebalances the connections and adds workers if needed. A connection moves to a
 * worker as a duplicate of its file descriptor.
 */

import type { Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { messageOf } from '@holdfast/api/values';
import { assert } from '@holdfast/core/base/assert';
import { Backoff } from '@holdfast/core/base/backoff';
import type { Env, Log } from '@holdfast/core/base/env';
import { WorkerPool } from '@holdfast/core/requests/workers/pool';
import type { ConnectionPool } from '../http/connection-pool.ts';
import type { Front } from '../http/front.ts';
import type { Listener } from '../http/listener.ts';
import type { Duplicate } from '../process/duplicate.ts';
import type { MetricsRegistry } from '../process/metrics.ts';
import { transientDiskProblem } from '../storage/free-space.ts';
import { CONNECTIONS_PER_THREAD_MIN, chooseWorker, type Loads, movesOf, workersFor } from './balance.ts';
import { FreeCores } from './free-cores.ts';
import { LoadMeter, TICK_MS } from './load-meter.ts';
import type { Plan } from './plan.ts';
import type { Tick, WorkerStart } from './protocol.ts';
import { SharedChains } from './shared-chains.ts';
import { WorkerThread } from './worker-thread.ts';

export type RequestWorkersDeps = Pick<WorkerStart, 'requestMsMax' | 'requestsInFlight' | 'memory'> & {
  readonly env: Env;
  readonly registry: MetricsRegistry;
  readonly front: Front;
  /** The connections of the main thread, and the limit of the process. */
  readonly pool: ConnectionPool;
  readonly connectionsMax: number;
  /** The array is complete by the time `start` is called. */
  readonly listeners: readonly Listener[];
  readonly nodeHeaders: () => Tick['nodeHeaders'];
};

type State =
  /** Before the server has started, and from its shutdown on. */
  | { readonly kind: 'off' }
  /** No load has asked for a worker yet. */
  | { readonly kind: 'waiting' }
  | { readonly kind: 'loading' }
  | { readonly kind: 'running'; readonly duplicate: Duplicate };

/**
 * Workers are added only if some thread is busy for at least this fraction of its time throughout a measurement of the free
 * cores.
 */
const SATURATED = 0.7;
/** A tick with fewer requests than this is too small a sample of the load. */
const ANSWERED_MIN = 32;
/** A worker that has not responded for LATE_TICKS gets no connections, and after HUNG_TICKS it is replaced. */
const LATE_TICKS = 4;
const HUNG_TICKS = 30;
const START_TICKS_MAX = 240;
/** The pause before a replacement doubles up to this while workers keep exiting, ms. */
const RESTART_MS_MAX = 30_000;
/** How long `start` waits for the workers. It is shorter than the time that a request waits for a starting server. */
const START_WAIT_MS_MAX = 1000;
/**
 * Workers hold at most this fraction of the connection limit. With the rest, the main thread can evict connections for new
 * clients.
 */
const WORKERS_FRACTION = 3 / 4;

export class RequestWorkers {
  /** Core's interface to the workers. */
  readonly writer: WorkerPool;
  readonly #plan: Plan;
  readonly #deps: RequestWorkersDeps;
  readonly #log: Log;
  readonly #meter: LoadMeter;
  readonly #freeCores = new FreeCores();
  readonly #workers = new Set<WorkerThread>();
  readonly #chains: SharedChains[] = [];
  #state: State = { kind: 'off' };
  #timer: NodeJS.Timeout | undefined;
  #targetCount = 0;
  #mainLoad = 0;
  #writes = { headIndex: 0, share: 0 };
  #fetches = 0;
  readonly #backoff = new Backoff(TICK_MS / 4, RESTART_MS_MAX);
  #restartAt = 0;

  constructor(plan: Plan, deps: RequestWorkersDeps) {
    this.#plan = plan;
    this.#deps = deps;
    this.#log = deps.env.log.named('workers');
    this.#meter = new LoadMeter(deps.pool);
    this.writer = new WorkerPool(deps.env);
    deps.registry.onRead(() => this.#publishMetrics());
  }

  /**
   * Returns the hooks for the listener at this index of the configuration: its cache of client certificate chains, `dispatch` to
   * offer a new connection to the workers, and `renewed` to call when its certificate has changed.
   */
  forListener(index: number): {
    readonly chains: SharedChains;
    dispatch(socket: Socket): boolean;
    renewed(): void;
  } {
    const chains = new SharedChains(index);
    this.#chains[index] = chains;
    return { chains, dispatch: (socket) => this.#dispatch(index, socket), renewed: () => this.reload() };
  }

  /**
   * Resolves when the workers that `request_workers` asks for are running, or have failed. On a slow host the main thread serves
   * until then.
   */
  async start(): Promise<void> {
    this.#state = { kind: 'waiting' };
    if (this.#plan.onDemand) return;
    const started = this.#scaleTo(this.#plan.workersMax).then(() =>
      Promise.all([...this.#workers].map((worker) => worker.started())),
    );
    await Promise.race([started, pause(START_WAIT_MS_MAX, undefined, { ref: false })]);
  }

  connections(): number {
    let count = 0;
    for (const worker of this.#workers) count += worker.connections();
    return count;
  }

  /** Call it after the listeners have reloaded. Later connections get the new settings on every thread. */
  reload(): void {
    const listeners = this.#deps.listeners.map((listener) => listener.settings());
    for (const worker of this.#workers) worker.send({ kind: 'reload', listeners });
  }

  /** Lets the requests on workers finish, for up to `graceMs`. */
  async drain(graceMs: number): Promise<void> {
    this.#state = { kind: 'off' };
    clearInterval(this.#timer);
    // A worker that hangs cannot close its connections.
    const late = setTimeout(() => void this.#terminateAll(), graceMs + TICK_MS);
    await Promise.all([...this.#workers].map((worker) => worker.isRunning() && worker.drain(graceMs)));
    clearTimeout(late);
  }

  /** Terminates the workers. Call it after `drain`, and after core has sealed. */
  async close(): Promise<void> {
    await this.#terminateAll();
    for (const chains of this.#chains) chains.close();
  }

  #terminateAll(): Promise<unknown> {
    return Promise.all([...this.#workers].map((worker) => worker.terminate('shutdown')));
  }

  /** True when a worker has taken the connection, of which nothing has been read yet. */
  #dispatch(listener: number, socket: Socket): boolean {
    const state = this.#state;
    if (state.kind === 'waiting' && this.#deps.pool.size() >= CONNECTIONS_PER_THREAD_MIN)
      this.#startTicking();
    if (state.kind !== 'running') return false;
    const worker = this.#choose();
    const descriptor = worker && state.duplicate(socket);
    if (worker === undefined || descriptor === undefined) {
      this.#mainLoad += 1;
      return false;
    }
    socket.destroy();
    worker.assign(listener, descriptor);
    return true;
  }

  #choose(): WorkerThread | undefined {
    const { pool, connectionsMax } = this.#deps;
    if (!this.#areUseful() || pool.isFull() || this.connections() >= WORKERS_FRACTION * connectionsMax)
      return undefined;
    const available = this.#available().filter((worker) => worker.hasCapacity());
    // `chooseWorker` picks the first of two equally loaded workers. Put the one with fewer connections first, because idle
    // connections may become active again.
    available.sort((a, b) => a.connections() - b.connections());
    return available[chooseWorker(this.#plan, this.#loadsOf(available)) ?? -1];
  }

  /** Whether workers help. On a node that does not serve, they would only hand every request over. */
  #areUseful(): boolean {
    return !this.#plan.onDemand || this.writer.isServing();
  }

  #available(): readonly WorkerThread[] {
    return [...this.#workers].filter((worker) => worker.isRunning() && worker.silentTicks() < LATE_TICKS);
  }

  #loadsOf(workers: readonly WorkerThread[]): Loads {
    const main = Math.min(this.#mainLoad, this.#deps.pool.size());
    return {
      main,
      workers: workers.map((worker) => worker.load()),
      writeShare: this.#writes.share,
      fetches: this.#fetches,
    };
  }

  #startTicking(): void {
    if (this.#timer !== undefined) return;
    this.#meter.read();
    this.#freeCores.reset();
    this.#timer = setInterval(() => this.#tick(), TICK_MS).unref();
  }

  #tick(): void {
    const { env, pool, nodeHeaders } = this.#deps;
    const own = this.#meter.read();
    this.#mainLoad = own.active;
    if (this.#state.kind === 'waiting' && pool.size() < CONNECTIONS_PER_THREAD_MIN) {
      clearInterval(this.#timer);
      this.#timer = undefined;
      return;
    }
    const available = this.#available();
    const answered = available.reduce((sum, worker) => sum + worker.report().answered, 0);
    this.#noteWrites(answered + own.answered);
    this.#noteFetches(answered);
    env.budget.noteRequests(env.clock.monotonic(), answered);
    const loads = this.#loadsOf(available);
    const moves = this.#areUseful() ? movesOf(this.#plan, loads) : { main: 0, workers: loads.workers };
    const hasCapacity = this.connections() < WORKERS_FRACTION * this.#deps.connectionsMax;
    pool.move(hasCapacity ? moves.main : 0);
    for (const worker of this.#workers) {
      worker.drainMetrics();
      if (worker.silentTicks() >= (worker.isRunning() ? HUNG_TICKS : START_TICKS_MAX)) {
        void worker.terminate('it stopped responding');
      }
      const ofWorker = moves.workers[available.indexOf(worker)] ?? 0;
      worker.tick({ nodeHeaders: nodeHeaders(), moves: ofWorker, isCrowded: pool.isFull() });
    }
    const busiest = Math.max(own.utilization, ...available.map((worker) => worker.report().utilization));
    const isNeeded =
      busiest >= SATURATED && this.#areUseful() && workersFor(this.#plan, loads) > this.#targetCount;
    if (!isNeeded) this.#freeCores.reset();
    const freeCores = isNeeded ? this.#freeCores.tick() : undefined;
    void this.#scaleTo(workersFor(this.#plan, loads, freeCores ?? 0));
  }

  /**
   * Updates the fraction of requests that write. A tick with too few requests leaves it unchanged, so that the next connections
   * are placed as the last ones were.
   */
  #noteWrites(answered: number): void {
    const headIndex = this.writer.headIndex();
    const written = Math.max(0, headIndex - this.#writes.headIndex);
    const share = answered < ANSWERED_MIN ? this.#writes.share : Math.min(1, written / answered);
    this.#writes = { headIndex, share };
  }

  /**
   * Updates the number of rows that workers fetch from the main thread for each request. It is a moving average, because the
   * workers' reports are one tick late.
   */
  #noteFetches(answered: number): void {
    const fetches = this.writer.takeFetches();
    if (answered >= ANSWERED_MIN) this.#fetches = (this.#fetches + fetches / answered) / 2;
  }

  /** Starts workers until there are `count`, or as many as were wanted before. Never rejects. */
  async #scaleTo(count: number): Promise<void> {
    this.#targetCount = Math.max(this.#targetCount, count);
    if (this.#targetCount > 0 && this.#state.kind === 'waiting') await this.#loadDuplicate();
    if (this.#state.kind !== 'running' || performance.now() < this.#restartAt) return;
    try {
      while (this.#workers.size < this.#targetCount) this.#add();
    } catch (error) {
      this.#failed('could not start a request worker', messageOf(error));
    }
  }

  async #loadDuplicate(): Promise<void> {
    const loading: State = { kind: 'loading' };
    this.#state = loading;
    try {
      const duplicate = (await import('../process/duplicate.ts')).openDuplicate();
      if (this.#state !== loading) return;
      this.#state = { kind: 'running', duplicate };
      this.#startTicking();
    } catch (error) {
      if (this.#state === loading && transientDiskProblem(error) !== undefined) {
        // The next tick tries again.
        this.#state = { kind: 'waiting' };
        return this.#startTicking();
      }
      this.#state = { kind: 'off' };
      clearInterval(this.#timer);
      this.#log.write('warn', 'request workers are not available; one thread serves all requests', {
        reason: messageOf(error),
      });
    }
  }

  #add(): void {
    const { env, front, listeners, requestMsMax, requestsInFlight, memory } = this.#deps;
    const usedIndexes = [...this.#workers].map(({ thread }) => thread);
    let thread = 1;
    while (usedIndexes.includes(thread)) thread += 1;
    const settings = listeners.map((listener) => listener.settings());
    const worker = new WorkerThread(
      { thread, listeners: settings, requestMsMax, requestsInFlight, memory },
      {
        env,
        writer: this.writer,
        mainServes: this.#plan.mainServes,
        serve(request, response, { listener, ingress }) {
          const rules = listeners[listener]?.settings().config;
          assert(rules !== undefined, 'a request of an unknown listener');
          front.serve(request, response, rules, ingress);
        },
        onReady: (ready) => this.#sendInitialState(ready),
      },
    );
    this.#workers.add(worker);
    void worker.exited.then((cause) => {
      this.#workers.delete(worker);
      if (this.#state.kind === 'running') this.#failed('a request worker exited and will be replaced', cause);
    });
  }

  #sendInitialState(worker: WorkerThread): void {
    for (const [listener, chains] of this.#chains.entries()) {
      worker.send({ kind: 'chains', listener, chains: chains.all() });
    }
    worker.tick({ nodeHeaders: this.#deps.nodeHeaders(), moves: 0, isCrowded: false });
    this.#log.write('info', 'request worker started', { worker: worker.thread });
  }

  #failed(message: string, cause: string): void {
    const now = performance.now();
    if (now >= this.#restartAt + RESTART_MS_MAX) this.#backoff.reset();
    this.#restartAt = now + this.#backoff.next();
    this.#deps.registry.increment('vault.core.worker.failures');
    this.#log.write('error', message, { cause });
  }

  #publishMetrics(): void {
    const { registry } = this.#deps;
    const running = [...this.#workers].filter((worker) => worker.isRunning());
    for (const worker of this.#workers) worker.drainMetrics();
    if (this.#targetCount === 0) return;
    registry.gauge('vault.core.worker.running', running.length);
    registry.increment('vault.core.worker.failures', 0);
    for (const worker of running) {
      const labels = { worker: String(worker.thread) };
      registry.gauge('vault.core.worker.connections', worker.connections(), labels);
      registry.gauge('vault.core.worker.heap_bytes', worker.report().heapBytes, labels);
    }
  }
}
