/**
 * The HTTP layer of a request worker: it adopts connections, serves the requests that core allows on a worker, and hands the rest
 * to the main thread.
 */

import { Socket } from 'node:net';
import { getHeapStatistics } from 'node:v8';
import type { MessagePort } from 'node:worker_threads';
import { BACKENDS } from '@holdfast/core/backends/backends';
import { assert } from '@holdfast/core/base/assert';
import { BackgroundBudget } from '@holdfast/core/base/budget';
import { Charges } from '@holdfast/core/base/charge';
import type { Env, Log } from '@holdfast/core/base/env';
import { paceOf } from '@holdfast/core/base/pace';
import { createRequestWorker, type RequestWorker } from '@holdfast/core/requests/workers/worker';
import { loadRegex } from '../audit/regex.ts';
import { hasSmallBody } from '../http/api-call.ts';
import { Budget } from '../http/budget.ts';
import { ConnectionPool } from '../http/connection-pool.ts';
import { createFront, type Front } from '../http/front.ts';
import { createHttpServer, type HttpServer, type HttpSettings, socketOptions } from '../http/http-server.ts';
import { API_PREFIX } from '../http/read-request.ts';
import { systemClock, systemEntropy, systemTimers } from '../process/system-env.ts';
import { borrowedFile } from '../storage/disk-file.ts';
import { CorePort } from './core-port.ts';
import { HandOver } from './hand-over.ts';
import { LoadMeter } from './load-meter.ts';
import { MetricsWriter } from './metrics-ring.ts';
import { Offloader } from './offload.ts';
import {
  ADOPTED,
  CLOSED,
  Outbox,
  type Tick,
  type ToMain,
  type ToWorker,
  type WorkerStart,
} from './protocol.ts';
import { SharedChains } from './shared-chains.ts';

/** Idle connections that a worker closes in one tick, while the process is at its connection limit. */
const CLOSED_PER_TICK_MAX = 64;

type Served = {
  readonly front: Front;
  readonly http: HttpServer;
  readonly chains: SharedChains;
  readonly settings: HttpSettings;
};

export class WorkerEdge {
  readonly #start: WorkerStart;
  readonly #outbox: Outbox<ToMain>;
  readonly #handOver: HandOver;
  readonly #offloader: Offloader;
  readonly #pool: ConnectionPool;
  readonly #meter: LoadMeter;
  readonly #listeners: readonly Served[];
  #nodeHeaders: Tick['nodeHeaders'] = {};

  constructor(start: WorkerStart, port: MessagePort) {
    this.#start = start;
    this.#outbox = new Outbox(port);
    this.#handOver = new HandOver(this.#outbox);
    this.#offloader = new Offloader((id, work) => this.#outbox.send({ kind: 'offload', id, work }));
    const env: Env = {
      clock: systemClock(),
      entropy: systemEntropy(),
      timers: systemTimers(),
      ...this.#offloader.env(),
      budget: new BackgroundBudget(),
      jobs: new Set(),
      log: this.#log(''),
      metrics: new MetricsWriter(start.metrics),
    };
    // The main thread enforces the connection limit.
    this.#pool = new ConnectionPool(Number.POSITIVE_INFINITY, env.log, env.clock);
    this.#meter = new LoadMeter(this.#pool);
    const core = createRequestWorker({
      env,
      port: new CorePort(start.core, (task) => process.nextTick(task)),
      backends: BACKENDS,
      loadRegex,
      fileOf: borrowedFile,
    });
    const charges = new Charges(env.clock, start.memory.nodeBytes, start.memory.workerBytes);
    this.#listeners = start.listeners.map((settings, listener) =>
      this.#serve(listener, settings, env, core, charges),
    );
    port.on('message', (messages: readonly ToWorker[]) => {
      for (const message of messages) this.#receive(message);
    });
    this.#outbox.send({ kind: 'ready' });
  }

  #serve(listener: number, settings: HttpSettings, env: Env, core: RequestWorker, charges: Charges): Served {
    const { thread, requestMsMax, requestsInFlight } = this.#start;
    const log = env.log.named('http');
    const front = createFront({
      entropy: env.entropy,
      log,
      metrics: env.metrics,
      pace: () => paceOf(env),
      handler: () => core,
      started: Promise.resolve(),
      ui: undefined,
      nodeHeaders: () => this.#nodeHeaders,
      requestMsMax,
      requestsInFlight: new Budget(requestsInFlight, thread),
      charges,
      worker: {
        // `tries` decides whether this worker attempts a request itself. Requests with an Origin header go to the main thread,
        // which has the CORS rules. So do large bodies, to keep the heaps of workers small.
        tries: (request, path) =>
          path.startsWith(API_PREFIX) &&
          request.headers.origin === undefined &&
          hasSmallBody(request) &&
          core.tries(path.slice(API_PREFIX.length)),
        handOver: (request, response, ingress, body) =>
          this.#handOver.begin(listener, { request, response }, ingress, body),
      },
    });
    const chains = new SharedChains(listener);
    const http = createHttpServer(settings, {
      front,
      log,
      clock: env.clock,
      metrics: env.metrics,
      pool: this.#pool,
      chains,
    });
    return { front, http, chains, settings };
  }

  #receive(message: ToWorker): void {
    switch (message.kind) {
      case 'connection':
        this.#adopt(message.listener, message.descriptor);
        break;
      case 'chains':
        for (const chain of message.chains) this.#listeners[message.listener]?.chains.learn(chain);
        break;
      case 'reload':
        for (const [at, settings] of message.listeners.entries()) this.#listeners[at]?.http.reload(settings);
        break;
      case 'tick':
        this.#tick(message);
        break;
      case 'outcome':
        this.#offloader.settle(message.id, message.outcome);
        break;
      case 'drain':
        void this.#drain(message.graceMs);
        break;
      default:
        this.#handOver.receive(message);
    }
  }

  #adopt(listener: number, fd: number): void {
    const { counts } = this.#start;
    const served = this.#listeners[listener];
    assert(served !== undefined, 'a connection of an unknown listener');
    // Count the connection before opening the socket. If the thread dies in between, one descriptor leaks. In the other order,
    // both threads would close it.
    Atomics.add(counts, ADOPTED, 1);
    const socket = new Socket({
      fd,
      readable: true,
      writable: true,
      ...socketOptions(served.settings.config),
    });
    socket.once('close', () => Atomics.add(counts, CLOSED, 1));
    served.http.accept(socket);
  }

  #tick({ nodeHeaders, moves, isCrowded }: Tick): void {
    this.#nodeHeaders = nodeHeaders;
    this.#pool.move(moves);
    if (isCrowded) this.#pool.closeIdle(CLOSED_PER_TICK_MAX);
    this.#outbox.send({
      kind: 'report',
      ...this.#meter.read(),
      adopted: Atomics.load(this.#start.counts, ADOPTED),
      heapBytes: getHeapStatistics().used_heap_size,
    });
  }

  async #drain(graceMs: number): Promise<void> {
    for (const { front } of this.#listeners) front.closeConnections();
    await Promise.all(this.#listeners.map(({ http }) => http.close(graceMs)));
    this.#outbox.send({ kind: 'idle' });
  }

  /** Returns a logger that sends every message to the main thread. That thread filters by log level, which can change at any time. */
  #log(subsystem: string): Log {
    return {
      write: (level, message, fields) =>
        this.#outbox.send({ kind: 'log', subsystem, level, message, fields }),
      named: (name) => this.#log(subsystem === '' ? name : `${subsystem}.${name}`),
    };
  }
}
