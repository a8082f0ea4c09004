/** The request workers of one process, all in this thread: for tests and the simulation. Messages are really cloned. */

import { BACKENDS } from '../backends/backends.ts';
import type { Env } from '../base/env.ts';
import { Fault } from '../base/refusal.ts';
import type { Backend } from '../model/logical/backend.ts';
import type { Request } from '../model/logical/request.ts';
import type { HttpResult, RequestHandler } from '../requests/kernel/answer.ts';
import { WorkerPool } from '../requests/workers/pool.ts';
import type { Port } from '../requests/workers/port.ts';
import { createRequestWorker, type RequestWorker } from '../requests/workers/worker.ts';
import { memoryFileOf } from '../storage/engine/testing/memory-volume.ts';

export type WorkersOptions = {
  readonly count: number;
  /** Size of the change ring, a power of two. With 4096, some thirty keys lap a worker. */
  readonly ringUnits?: number;
  /** How long the next message travels, ms. Absent or 0: no time passes. The order of messages is kept. */
  readonly latencyMs?: () => number;
  readonly backends?: readonly Backend[];
};

/** The client's connection broke, so it cannot know what became of its request. */
export class WorkerDied extends Fault {}

/** One direction of a port. */
class Wire {
  receive: (message: unknown) => void = () => undefined;
  isCut = false;
  readonly #travel: () => Promise<void> | undefined;
  #last: Promise<void> = Promise.resolve();

  constructor(travel: () => Promise<void> | undefined) {
    this.#travel = travel;
  }

  send(message: unknown): void {
    if (this.isCut) return;
    const copy = structuredClone(message);
    this.#last = Promise.all([this.#last, this.#travel()]).then(() => this.receive(copy));
  }

  /** Later messages wait until the returned function is called. */
  hold(): () => void {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#last = this.#last.then(() => promise);
    return resolve;
  }
}

export class SimulatedWorker {
  readonly toWriter: Wire;
  readonly toWorker: Wire;
  /** Requests that it has answered itself. */
  served = 0;
  isAlive = true;
  readonly #worker: RequestWorker;
  readonly #detach: () => void;
  readonly #connections = new Set<(died: WorkerDied) => void>();

  constructor(env: Env, pool: WorkerPool, { latencyMs, backends = BACKENDS }: WorkersOptions) {
    const travel = () => {
      const ms = latencyMs?.() ?? 0;
      return ms > 0 ? env.timers.sleep(ms) : undefined;
    };
    this.toWriter = new Wire(travel);
    this.toWorker = new Wire(travel);
    const sleep: Env['timers']['sleep'] = async (ms, signal) => {
      await env.timers.sleep(ms, signal);
      if (!this.isAlive) await new Promise(() => undefined);
    };
    const port = portOf(this.toWriter, this.toWorker);
    this.#worker = createRequestWorker({
      env: { ...env, timers: { sleep } },
      port,
      backends,
      fileOf: memoryFileOf,
    });
    this.#detach = pool.attach(portOf(this.toWorker, this.toWriter), async () => this.kill());
  }

  /** Handles a request as the edge does: `main` gets what the worker does not serve. Rejects with WorkerDied. */
  async handle(request: Request, main: RequestHandler['handle']): Promise<HttpResult> {
    if (!this.isAlive) throw new WorkerDied('the worker has ended');
    if (!this.#worker.tries(request.path)) return main(request);
    const broken = Promise.withResolvers<never>();
    this.#connections.add(broken.reject);
    const answer = await Promise.race([this.#worker.handle(request), broken.promise]);
    this.#connections.delete(broken.reject);
    if (answer.handedOver) return main({ ...request, handedOver: answer.handedOver });
    this.served += 1;
    return answer;
  }

  /** The thread ends at once. Its last messages may have been dispatched or not. */
  kill(): void {
    this.isAlive = false;
    this.toWriter.isCut = true;
    this.toWorker.receive = () => undefined;
    this.#detach();
    for (const breakOff of this.#connections) breakOff(new WorkerDied('the worker has ended'));
    this.#connections.clear();
  }
}

export class SimulatedWorkers {
  /** The pool to pass as `VaultDeps.workers`. */
  readonly pool: WorkerPool;
  readonly all: SimulatedWorker[] = [];
  /** While set, it gets every request. */
  chosen: SimulatedWorker | undefined;
  readonly #env: Env;
  readonly #options: WorkersOptions;
  #turn = 0;

  constructor(env: Env, options: WorkersOptions) {
    this.#env = env;
    this.#options = options;
    this.pool = new WorkerPool(env, options.ringUnits);
    for (let n = 0; n < options.count; n++) this.add();
  }

  get served(): number {
    return this.all.reduce((sum, { served }) => sum + served, 0);
  }

  add(): SimulatedWorker {
    const worker = new SimulatedWorker(this.#env, this.pool, this.#options);
    this.all.push(worker);
    return worker;
  }

  /** Passes each request to the next live worker. */
  handle(request: Request, main: RequestHandler['handle']): Promise<HttpResult> {
    const living = this.all.filter(({ isAlive }) => isAlive);
    return (this.chosen ?? living[this.#turn++ % living.length])?.handle(request, main) ?? main(request);
  }
}

function portOf(outgoing: Wire, incoming: Wire): Port {
  return {
    send: (message) => outgoing.send(message),
    listen(receive) {
      incoming.receive = receive;
    },
    later: (task) => void Promise.resolve().then(task),
  };
}
