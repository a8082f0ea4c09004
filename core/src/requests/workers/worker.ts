/**
 * A request worker. It serves requests on its own thread while it has a grant, a time-limited permission from the writer (the
 * main thread). It hands all other requests over to the main thread.
 */

import type { Env } from '../../base/env.ts';
import { Jobs } from '../../base/jobs.ts';
import { createScope, type Scope } from '../../base/scope.ts';
import type { AuditBrokerDeps } from '../../model/audit/devices.ts';
import type { Backend } from '../../model/logical/backend.ts';
import type { Request } from '../../model/logical/request.ts';
import type { FileReader } from '../../storage/ledger/pages/shared-index.ts';
import type { HttpResult } from '../kernel/answer.ts';
import { createInFlight, type InFlight } from '../kernel/bulkheads/in-flight.ts';
import { createRouter } from '../kernel/routing/path-router.ts';
import { handOver } from '../kernel/routing/reroute.ts';
import type { WorkerCalls, WriterCalls } from './calls.ts';
import { ChangeRing } from './change-ring.ts';
import { Channel, invoke } from './channel.ts';
import type { Port } from './port.ts';
import { Session, type SessionDeps } from './session.ts';
import { SharedState } from './shared-state.ts';

export type RequestWorkerDeps = {
  /** Its monotonic clock has the same origin as the writer's. */
  readonly env: Env;
  readonly port: Port;
  readonly backends: readonly Backend[];
  readonly loadRegex?: AuditBrokerDeps['loadRegex'];
  /** Without it the writer checks every read against the Merkle index. */
  readonly fileOf?: FileReader;
};

export interface RequestWorker {
  /** Before the body is read: whether `handle` may be able to serve the request. `path` is without `/v1/`. */
  tries(path: string): boolean;
  /** Never rejects. With `handedOver` the request has stored nothing, and the main thread has to run it. */
  handle(request: Request): Promise<HttpResult>;
}

type Attached = { readonly deps: SessionDeps; readonly inFlightCount: Int32Array };

/**
 * How often an idle worker reads the writer's list of changed keys (the ring), so that it keeps no plaintext of a deleted secret,
 * ms.
 */
const HOUSEKEEPING_MS = 1000;

export function createRequestWorker(deps: RequestWorkerDeps): RequestWorker {
  return new Worker(deps);
}

class Worker implements RequestWorker {
  readonly #deps: RequestWorkerDeps;
  readonly #channel: Channel<WorkerCalls, WriterCalls>;
  readonly #inFlight: InFlight;
  /** Sessions whose requests are finishing. */
  readonly #ending = new Set<Promise<void>>();
  #attached: Attached | undefined;
  #current: { readonly session: Session; readonly housekeeping: Scope } | undefined;

  constructor(deps: RequestWorkerDeps) {
    this.#deps = deps;
    this.#inFlight = createInFlight(deps.env.clock);
    const calls: WorkerCalls = {
      attach: async (state, ring, inFlight) => this.#attach(state, ring, inFlight),
      release: () => this.#release(),
      inFlight: async () => this.#inFlight.list(),
    };
    this.#channel = new Channel<WorkerCalls, WriterCalls>(deps.port, (name, input) =>
      invoke(calls, name, input),
    );
  }

  tries(path: string): boolean {
    return !path.startsWith('sys/') && this.#attached?.deps.state.isWithdrawn() === false;
  }

  async handle(request: Request): Promise<HttpResult> {
    const attached = this.tries(request.path) ? this.#attached : undefined;
    const answer = attached === undefined ? handOver(request) : await this.#serve(attached, request);
    this.#deps.env.metrics.increment(
      answer.handedOver ? 'vault.core.worker.handed_over' : 'vault.core.worker.served',
    );
    return answer;
  }

  async #serve({ deps, inFlightCount }: Attached, request: Request): Promise<HttpResult> {
    const work = this.#inFlight.enter(request);
    Atomics.add(inFlightCount, 0, 1);
    try {
      // Handing the request over instead would make a busy writer busier.
      if (!deps.state.isGranted(deps.env.clock)) await this.#channel.call('renew').catch(() => undefined);
      if (!deps.state.isGranted(deps.env.clock)) return handOver(request);
      return await this.#session(deps).serve(work);
    } finally {
      this.#inFlight.leave(work);
      Atomics.sub(inFlightCount, 0, 1);
    }
  }

  #attach(state: SharedArrayBuffer, ring: SharedArrayBuffer, inFlight: SharedArrayBuffer): void {
    const { env, backends, loadRegex, fileOf } = this.#deps;
    const deps = {
      env,
      backends,
      loadRegex,
      fileOf,
      router: createRouter(backends.flatMap(({ routes }) => routes)),
      writer: this.#channel,
      state: new SharedState(state),
      ring: new ChangeRing(ring),
    };
    this.#attached = { deps, inFlightCount: new Int32Array(inFlight) };
  }

  #session(deps: SessionDeps): Session {
    if (this.#current?.session.isCurrent()) return this.#current.session;
    this.#endSession();
    const session = new Session(deps);
    const housekeeping = createScope();
    new Jobs(deps.env, undefined, housekeeping).every(HOUSEKEEPING_MS, {
      name: 'release unused mounts',
      run: async () => (session.isCurrent() ? session.sweep() : this.#endSession()),
      // The next round checks the same mounts again.
      failure: () => undefined,
    });
    this.#current = { session, housekeeping };
    return session;
  }

  #endSession(): void {
    if (this.#current === undefined) return;
    const { session, housekeeping } = this.#current;
    this.#current = undefined;
    void housekeeping.end();
    const ended: Promise<void> = session.end().finally(() => this.#ending.delete(ended));
    this.#ending.add(ended);
  }

  /** The writer has withdrawn the grant, so no new session opens. */
  async #release(): Promise<void> {
    this.#endSession();
    await Promise.all(this.#ending);
  }
}
