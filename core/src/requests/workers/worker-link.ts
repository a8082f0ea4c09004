/** The main thread's (the writer's) connection to one request worker: it serves the worker's calls, and makes it release its keys. */
import type { Env } from '../../base/env.ts';
import { NeedsWriter } from '../../base/refusal.ts';
import { withDeadline } from '../../base/scope.ts';
import type { Json } from '../../model/logical/request.ts';
import type { WorkerCalls, WriterCalls } from './calls.ts';
import { Channel, invoke } from './channel.ts';
import type { Port } from './port.ts';
import type { SharedMemory } from './publisher.ts';

export type WorkerLinkDeps = {
  readonly env: Pick<Env, 'timers' | 'log'>;
  readonly port: Port;
  readonly memory: SharedMemory;
  /** Resolves when the thread has ended. */
  terminate(): Promise<void>;
  /** Undefined while the workers serve no node. */
  calls(): WriterCalls | undefined;
};

/** How long a seal or a role change waits for a worker that makes no call. */
export const RELEASE_MS_MAX = 10_000;
/** How long sys/in-flight-req waits for a worker. */
const LISTING_MS_MAX = 1000;

export class WorkerLink {
  readonly #deps: WorkerLinkDeps;
  readonly #channel: Channel<WriterCalls, WorkerCalls>;
  readonly #inFlight = new Int32Array(new SharedArrayBuffer(4));
  /** The numbers of the worker's calls that have begun here, and that have ended. */
  #begun = 0;
  #ended = 0;
  #idle: PromiseWithResolvers<void> | undefined;
  #mayHoldKeys = false;
  #fetches = 0;

  constructor(deps: WorkerLinkDeps) {
    const { state, ring } = deps.memory;
    this.#deps = deps;
    this.#channel = new Channel<WriterCalls, WorkerCalls>(deps.port, (name, input) => {
      const calls = deps.calls();
      if (calls === undefined) return Promise.reject(new NeedsWriter());
      this.#mayHoldKeys ||= name === 'open';
      if (name === 'getUnchecked') this.#fetches += 1;
      this.#begun += 1;
      const result = invoke(calls, name, input);
      result.then(this.#callEnded, this.#callEnded);
      return result;
    });
    // It fails only when the worker has ended.
    this.#channel.call('attach', state.buffer, ring.buffer, this.#inFlight.buffer).catch(() => undefined);
  }

  /** Returns the number of unchecked row reads since the last call. */
  takeFetches(): number {
    const fetches = this.#fetches;
    this.#fetches = 0;
    return fetches;
  }

  countInFlight(): number {
    return Atomics.load(this.#inFlight, 0);
  }

  async listInFlight(): Promise<Json> {
    if (this.countInFlight() === 0) return {};
    return (await this.#within(LISTING_MS_MAX, this.#channel.call('inFlight'))) ?? {};
  }

  /** Resolves when the worker has ended its requests and dropped its keys, or has ended itself. */
  async release(): Promise<void> {
    if (this.#mayHoldKeys) await this.#releaseOrTerminate();
    this.#mayHoldKeys = false;
    await this.idle();
  }

  /** Resolves when no call of the worker runs here. A commit goes on although its worker has ended. */
  async idle(): Promise<void> {
    if (this.#begun === this.#ended) return;
    this.#idle ??= Promise.withResolvers();
    await this.#idle.promise;
  }

  /** Called when the thread has ended. */
  close(): void {
    this.#channel.close();
    Atomics.store(this.#inFlight, 0, 0);
  }

  /**
   * Waits for the worker to drop its keys, and terminates it if it does not. The time limit restarts while the worker has calls
   * running here, for example to a slow audit device.
   */
  async #releaseOrTerminate(): Promise<void> {
    const released = this.#channel.call('release').then(
      () => true,
      () => false,
    );
    for (let ended = -1; ended !== this.#begun;) {
      ended = this.#ended;
      const outcome = await this.#within(RELEASE_MS_MAX, released);
      if (outcome === true || this.#channel.isClosed) return;
      if (outcome === false) break;
    }
    this.#deps.env.log
      .named('core')
      .write('error', 'a request worker did not release its keys; terminating it');
    this.close();
    await this.#deps.terminate();
  }

  /** Undefined after `ms`, and when `work` fails. */
  #within<T>(ms: number, work: Promise<T>): Promise<T | undefined> {
    return withDeadline(this.#deps.env.timers, ms, 'the worker did not respond', () => work).catch(
      () => undefined,
    );
  }

  readonly #callEnded = (): void => {
    this.#ended += 1;
    if (this.#ended < this.#begun) return;
    this.#idle?.resolve();
    this.#idle = undefined;
  };
}
