/** The pause between two polls of the storage. It has jitter, so that the nodes do not ask for the lease in step. */
import type { Env, Signal } from '../../base/env.ts';
import { LEASE_TRY_MS_MAX, LEASE_TRY_MS_MIN } from '../../base/limits.ts';
import { createScope, type Scope } from '../../base/scope.ts';

export class PollTimer {
  readonly #env: Env;
  #waiting: Scope | undefined;

  constructor(env: Env) {
    this.#env = env;
  }

  /** Rejects when `signal` is aborted. `knownMs` replaces the usual pause. */
  async wait(signal: Signal, knownMs?: number): Promise<void> {
    const [random = 0] = this.#env.entropy.bytes(1);
    const ms = LEASE_TRY_MS_MIN + Math.round(((LEASE_TRY_MS_MAX - LEASE_TRY_MS_MIN) * random) / 255);
    this.#waiting = createScope(signal);
    await this.#env.timers.sleep(knownMs ?? ms, this.#waiting.signal).catch(() => undefined);
    // Ending the scope also removes its listener from `signal`.
    this.wake();
    if (signal.aborted) throw signal.reason;
  }

  /** Cuts the current pause short. */
  wake(): void {
    void this.#waiting?.end();
    this.#waiting = undefined;
  }
}
