/**
 * Finds the paths whose external system has stopped answering. Each further request there would cost a connection, a stored
 * intent and later a revocation, and all tenants would pay for that in CPU time.
 *
 * A path is stalled once a call has failed after a long wait in which no other got an answer. A timeout may be a minute
 * away, so a short silence also counts where many requests have calls of their own. A server that keeps answering stalls nothing.
 */
import { WrongCredentials } from '../auth/lockout/wrong-credentials.ts';
import type { Clock, Env, Log } from '../base/env.ts';
import { Refusal } from '../base/refusal.ts';

export type Attempt = {
  /** Learns from the outcome of the call. */
  watch<T>(call: Promise<T>): Promise<T>;
  leave(): void;
};

/** It exists while requests wait there. Times are monotonic. */
type Path = { waiting: number; admittedAt: number; answeredAt: number; isStalled: boolean };

const LONG_WAIT_MS = 5000;
/** A stalled path keeps so many requests, and admits one more at each interval: the others may hang on dead connections. */
const WAITING_MAX = 32;
const PROBE_INTERVAL_MS = 1000;
/** More than the people who wait for an MFA push at one time, and longer than a burst of clients takes to arrive. */
const CROWD = 100;
const SILENCE_MS = 2000;

export class Stalls {
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #paths = new Map<string, Path>();

  constructor({ clock, log }: Env) {
    this.#log = log;
    this.#clock = clock;
  }

  /** Undefined refuses the request. */
  enter(name: string, mount: string, callsPerRequest: boolean): Attempt | undefined {
    const now = this.#clock.monotonic();
    const path = this.#paths.get(name) ?? { waiting: 0, admittedAt: now, answeredAt: now, isStalled: false };
    if (callsPerRequest && path.waiting >= CROWD && now - path.answeredAt >= SILENCE_MS)
      this.#stall(path, mount);
    if (path.isStalled && path.waiting >= WAITING_MAX && now - path.admittedAt < PROBE_INTERVAL_MS)
      return undefined;
    this.#paths.set(name, path);
    path.waiting += 1;
    path.admittedAt = now;
    return {
      watch: (call) => this.#watch(path, mount, call),
      leave: () => {
        if (--path.waiting === 0) this.#paths.delete(name);
      },
    };
  }

  #stall(path: Path, mount: string): void {
    if (!path.isStalled)
      this.#log.write('warn', 'requests of a mount are timing out', { mount, waiting: path.waiting });
    path.isStalled = true;
  }

  async #watch<T>(path: Path, mount: string, call: Promise<T>): Promise<T> {
    const begun = this.#clock.monotonic();
    const answered = () => {
      path.answeredAt = this.#clock.monotonic();
      path.isStalled = false;
    };
    try {
      const found = await call;
      answered();
      return found;
    } catch (failure) {
      const now = this.#clock.monotonic();
      if (now - Math.max(begun, path.answeredAt) >= LONG_WAIT_MS && !(failure instanceof WrongCredentials)) {
        this.#stall(path, mount);
      } else if (failure instanceof Refusal && failure.status < 500) answered();
      throw failure;
    }
  }
}
