/** Logs the failure of something that is retried every few seconds: when its reason changes, and otherwise once a minute. */
import { messageOf } from '@holdfast/api/values';
import type { Env, LogLevel, Signal } from '../../base/env.ts';
import { orAborted } from '../../base/scope.ts';

const REPEAT_MS = 60_000;
const RETRY_MS = 200;
/** An election or a start may take so long, and failures meanwhile are no news, ms. */
const QUIET_MS = 5000;

/** Repeats `work` until it succeeds, or `signal` is aborted. */
export async function retried<T>(
  env: Env,
  message: string,
  signal: Signal,
  work: () => Promise<T>,
): Promise<T> {
  const problem = new RepeatedProblem(env, 'warn', message);
  for (const since = env.clock.monotonic(); ; await env.timers.sleep(RETRY_MS, signal)) {
    try {
      return await orAborted(work(), signal);
    } catch (error) {
      if (signal.aborted) throw signal.reason;
      if (env.clock.monotonic() - since >= QUIET_MS) problem.note(error);
    }
  }
}

export class RepeatedProblem {
  readonly #env: Env;
  readonly #level: LogLevel;
  readonly #message: string;
  #logged: { readonly reason: string; readonly at: number } | undefined;

  constructor(env: Env, level: LogLevel, message: string) {
    this.#env = env;
    this.#level = level;
    this.#message = message;
  }

  get last(): string | undefined {
    return this.#logged?.reason;
  }

  note(error: unknown, level: LogLevel = this.#level): void {
    const [reason, at] = [messageOf(error), this.#env.clock.monotonic()];
    if (reason === this.#logged?.reason && at - this.#logged.at < REPEAT_MS) return;
    this.#logged = { reason, at };
    this.#env.log.named('raft').write(level, this.#message, { reason });
  }

  solved(): void {
    this.#logged = undefined;
  }
}
