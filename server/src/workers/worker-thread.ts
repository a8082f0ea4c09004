/**
 * One request worker, as the main thread sees it. A connection is passed to it as a file descriptor, which the worker *adopts* by
 * opening a socket on it. The budgets are the limits on requests and body bytes that all threads share.
 *
 * Invariants
 *   -    Each descriptor has one owner: this side until the worker counts it as adopted, the worker from then on.
 *   -    What the worker sent before it exited is processed before its shares of the budgets are freed.
 */
import { closeSync } from 'node:fs';
import { MessageChannel, type Worker } from 'node:worker_threads';
import type { Env } from '@holdfast/core/base/env';
import type { WorkerPool } from '@holdfast/core/requests/workers/pool';
import { Budget } from '../http/budget.ts';
import { startWorker } from '../threads/programs.ts';
import { CorePort } from './core-port.ts';
import { HandedRequests, type ServeHanded } from './handed-requests.ts';
import { MetricsReader } from './metrics-ring.ts';
import { runOffloaded } from './offload.ts';
import {
  ADOPTED,
  CLOSED,
  Outbox,
  type Report,
  type Tick,
  type ToMain,
  type ToWorker,
  type WorkerStart,
} from './protocol.ts';

export type WorkerThreadDeps = {
  readonly env: Pick<Env, 'log' | 'metrics'>;
  readonly writer: WorkerPool;
  readonly mainServes: boolean;
  readonly serve: ServeHanded;
  /** Called before the worker gets its first connection. */
  readonly onReady: (worker: WorkerThread) => void;
};

type State =
  | { readonly kind: 'starting' }
  | { readonly kind: 'running'; readonly detach: () => void }
  | { readonly kind: 'exited' };

/** Connections that may wait for a worker to adopt them. */
const UNADOPTED_MAX = 256;

export class WorkerThread {
  readonly thread: number;
  /** Resolves with the cause when the thread has exited, and all that it held is freed. */
  readonly exited: Promise<string>;
  readonly #deps: WorkerThreadDeps;
  readonly #worker: Worker;
  readonly #outbox: Outbox<ToWorker>;
  readonly #core: CorePort;
  readonly #metrics: MetricsReader;
  readonly #handed: HandedRequests;
  readonly #counts = new Int32Array(new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT));
  readonly #ready = Promise.withResolvers<void>();
  readonly #idle = Promise.withResolvers<void>();
  #state: State = { kind: 'starting' };
  #cause: string | undefined;
  /** The descriptors that were sent last, and the total number sent. */
  readonly #recent: number[] = [];
  #sent = 0;
  #report: Report = { active: 0, answered: 0, adopted: 0, utilization: 0, heapBytes: 0 };
  #silentTicks = 0;

  constructor(given: Omit<WorkerStart, 'counts' | 'metrics' | 'core'>, deps: WorkerThreadDeps) {
    this.thread = given.thread;
    this.#deps = deps;
    const { port1, port2 } = new MessageChannel();
    // `setImmediate` batches more replies, but if the main thread serves requests too, the replies would wait for a whole round
    // of those.
    this.#core = new CorePort(
      port1,
      (task) => void (deps.mainServes ? process.nextTick(task) : setImmediate(task)),
    );
    this.#metrics = new MetricsReader(deps.env.metrics);
    const start: WorkerStart = {
      ...given,
      counts: this.#counts,
      metrics: this.#metrics.channel,
      core: port2,
    };
    this.#worker = startWorker('requests', start, [start.core, start.metrics.port]);
    this.#outbox = new Outbox(this.#worker);
    this.#handed = new HandedRequests(this.#outbox, deps.serve);
    this.#worker.on('message', (messages: readonly ToMain[]) => {
      for (const message of messages) this.#receive(message);
    });
    this.#worker.on('error', (error: unknown) => {
      this.#cause ??= (error instanceof Error && error.stack) || String(error);
    });
    this.exited = new Promise((resolve) => {
      this.#worker.once('exit', (code) => {
        this.#release(start);
        resolve(this.#cause ?? `exit code ${code}`);
      });
    });
  }

  /** Resolves when it is running, or has exited. */
  started(): Promise<void> {
    return this.#ready.promise;
  }

  isRunning(): boolean {
    return this.#state.kind === 'running' && this.#cause === undefined;
  }

  /** Ticks since its last sign of life. */
  silentTicks(): number {
    return this.#silentTicks;
  }

  /** The worker's last load report. */
  report(): Report {
    return this.#report;
  }

  connections(): number {
    return (this.#sent - Atomics.load(this.#counts, CLOSED)) | 0;
  }

  /** Connections in use as of its last report, and those that it got since. */
  load(): number {
    return Math.min(this.connections(), this.#report.active + ((this.#sent - this.#report.adopted) | 0));
  }

  hasCapacity(): boolean {
    return this.#unadopted() < UNADOPTED_MAX;
  }

  /** Passes a connection to the worker. Call it only while `hasCapacity` is true. */
  assign(listener: number, descriptor: number): void {
    this.#sent = (this.#sent + 1) | 0;
    if (this.#recent.push(descriptor) > UNADOPTED_MAX) this.#recent.shift();
    this.#outbox.send({ kind: 'connection', listener, descriptor });
  }

  send(message: Extract<ToWorker, { kind: 'chains' | 'reload' }>): void {
    this.#outbox.send(message);
  }

  /** Sends the periodic message that the worker answers with a load report. */
  tick(tick: Tick): void {
    this.#silentTicks += 1;
    this.#outbox.send({ kind: 'tick', ...tick });
  }

  /** Moves the worker's pending measurements into the main thread's registry. */
  drainMetrics(): void {
    if (this.#state.kind !== 'exited') this.#metrics.drain();
  }

  /** Tells the worker to close its connections within `graceMs`. Resolves when it has done so, or has exited. */
  drain(graceMs: number): Promise<void> {
    this.#outbox.send({ kind: 'drain', graceMs });
    return this.#idle.promise;
  }

  async terminate(cause: string): Promise<void> {
    this.#cause ??= cause;
    void this.#worker.terminate();
    await this.exited;
  }

  #unadopted(): number {
    return (this.#sent - Atomics.load(this.#counts, ADOPTED)) | 0;
  }

  #receive(message: ToMain): void {
    switch (message.kind) {
      case 'ready':
        this.#attach();
        break;
      case 'report':
        this.#report = message;
        this.#silentTicks = 0;
        break;
      case 'log': {
        const { log } = this.#deps.env;
        const { subsystem, level, fields } = message;
        (subsystem === '' ? log : log.named(subsystem)).write(level, message.message, fields);
        break;
      }
      case 'offload':
        void runOffloaded(message.work).then((outcome) =>
          this.#outbox.add({ kind: 'outcome', id: message.id, outcome }),
        );
        break;
      case 'idle':
        this.#idle.resolve();
        break;
      default:
        this.#handed.receive(message);
    }
  }

  #attach(): void {
    const detach = this.#deps.writer.attach(this.#core, () => this.terminate('it did not release its keys'));
    this.#state = { kind: 'running', detach };
    this.#silentTicks = 0;
    this.#deps.onReady(this);
    this.#ready.resolve();
  }

  #release({ requestsInFlight }: WorkerStart): void {
    const state = this.#state;
    this.#state = { kind: 'exited' };
    this.#core.close();
    if (state.kind === 'running') state.detach();
    this.#metrics.close();
    this.#handed.close();
    for (const descriptor of this.#recent.slice(this.#recent.length - this.#unadopted()))
      closeSync(descriptor);
    new Budget(requestsInFlight, this.thread).clear();
    this.#ready.resolve();
    this.#idle.resolve();
  }
}
