/**
 * A circuit breaker for request paths whose external system has stopped responding. Each further request there would cost a
 * connection, a stored lease and later a revocation, and all tenants would pay for that in CPU time.
 *
 * A path is stalled, and refuses most new requests, once a call has failed after a long wait in which no other call got a
 * response. A timeout may be a minute away, so a short silence also counts if many calls are waiting. A server that keeps
 * responding is never treated as stalled.
 *
 * Requests for dynamic secrets cost the most, so after an even shorter silence they are held back until an earlier request ends.
 * If the system is merely slow, that only delays them.
 */
import { WrongCredentials } from '../../../backends/auth/lockout/wrong-credentials.ts';
import type { Clock, Env, Log, Signal, Timers } from '../../../base/env.ts';
import { Refusal } from '../../../base/refusal.ts';

/** What a request waits for: work that it may share with others, a call of its own, or one that creates a dynamic secret. */
export type Wait = 'work' | 'call' | 'secret';

/** One request's wait for an external system. */
export type Attempt = {
  /** While true, the request must neither store its provisional lease nor call the external system. */
  isHeld: boolean;
  /** Waits for the hold to end. False means that the request must be refused. */
  awaitTurn(signal: Signal): Promise<boolean>;
  /** Observes the outcome of the call, to update the state of the path. */
  watch<T>(call: Promise<T>): Promise<T>;
  leave(): void;
};

/** The state of one path, which exists while requests wait on it. Times are monotonic. */
type Path = {
  waiting: number;
  admittedAt: number;
  answeredAt: number;
  isStalled: boolean;
  /** Resolves when the next request that is not held ends. */
  ended: PromiseWithResolvers<true> | undefined;
};

const LONG_WAIT_MS = 5000;
/**
 * A stalled path allows this many waiting requests, and admits one more at each interval, because the others may hang on dead
 * connections.
 */
const WAITING_MAX = 32;
const PROBE_INTERVAL_MS = 1000;
/**
 * A short silence stalls a path only with this many waiting calls: more than the users who wait for an MFA push at one time. The
 * silence is longer than a burst of clients takes to arrive.
 */
const STALL_WAITERS_MIN = 100;
const SILENCE_MS = 2000;
const HOLD_AFTER_MS = 500;
/** Maximum hold time. It is longer than the retry of an AWS call whose first connection is dead. */
const HOLD_MS_MAX = 15_000;

export class Stalls {
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #timers: Timers;
  readonly #paths = new Map<string, Path>();

  constructor({ clock, log, timers }: Env) {
    this.#timers = timers;
    this.#log = log;
    this.#clock = clock;
  }

  /** Registers a request that will wait on a path. Returns undefined if it must be refused. */
  enter(name: string, mount: string, wait: Wait): Attempt | undefined {
    const now = this.#clock.monotonic();
    const path = this.#paths.get(name) ?? {
      waiting: 0,
      admittedAt: now,
      answeredAt: now,
      isStalled: false,
      ended: undefined,
    };
    const silentMs = now - path.answeredAt;
    if (wait !== 'work' && path.waiting >= STALL_WAITERS_MIN && silentMs >= SILENCE_MS)
      this.#stall(path, mount);
    const isSurplus = path.waiting >= WAITING_MAX && now - path.admittedAt < PROBE_INTERVAL_MS;
    if (isSurplus && path.isStalled) return undefined;
    this.#paths.set(name, path);
    path.waiting += 1;
    const isHeld = isSurplus && wait === 'secret' && silentMs >= HOLD_AFTER_MS;
    if (isHeld) path.ended ??= Promise.withResolvers();
    else path.admittedAt = now;
    const ended = path.ended?.promise;
    const attempt: Attempt = {
      isHeld,
      awaitTurn: async (signal) => {
        const hasEnded = await Promise.race([ended, this.#timers.sleep(HOLD_MS_MAX, signal)]);
        attempt.isHeld = hasEnded !== true || path.isStalled;
        return !attempt.isHeld;
      },
      watch: (call) => this.#watch(path, mount, call),
      leave: () => {
        if (--path.waiting === 0) this.#paths.delete(name);
        if (attempt.isHeld) return;
        path.ended?.resolve(true);
        path.ended = undefined;
      },
    };
    return attempt;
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
