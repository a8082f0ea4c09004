/** The background tasks of one component. They run only between `start` and `stop`, and a failure is logged. */

import { assert } from '../../base/assert.ts';
import type { Env, Signal } from '../../base/env.ts';
import { isSealedRefusal } from '../../base/refusal.ts';
import { repeat } from '../../base/repeat.ts';
import { createScope, type Scope } from '../../base/scope.ts';

type Task = {
  /** The log line for a failure. */
  readonly failure: readonly [level: 'debug' | 'error', message: string];
  run(signal: Signal): Promise<unknown>;
};

export class Tasks {
  readonly #env: Env;
  #scope: Scope | undefined;

  constructor(env: Env) {
    this.#env = env;
  }

  /** `sealed` aborts the tasks as soon as sealing begins. `stop` then waits for them. */
  start(sealed: Signal): void {
    assert(this.#scope === undefined, 'tasks start once for each unseal');
    this.#scope = createScope(sealed);
  }

  async stop(): Promise<void> {
    const scope = this.#scope;
    this.#scope = undefined;
    await scope?.end();
  }

  /** Runs `task` in the background. Does nothing once sealing has begun. */
  once(task: Task): void {
    if (this.#scope === undefined || this.#scope.signal.aborted) return;
    this.#scope.run(async (signal) => void (await task.run(signal)), this.#logFailure(task));
  }

  /** Runs `task` after each interval, also after a failure. */
  every(intervalMs: number, task: Task): void {
    assert(this.#scope !== undefined, 'a periodic task is added after the start');
    repeat(this.#scope, this.#env.timers, intervalMs, {
      run: async (signal) => void (await task.run(signal)),
      failed: this.#logFailure(task),
    });
  }

  #logFailure({ failure: [level, message] }: Task): (error: unknown) => void {
    const log = this.#env.log.named('replication');
    return (error) => log.write(isSealedRefusal(error) ? 'debug' : level, message, { error: String(error) });
  }
}
