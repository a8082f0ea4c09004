/** Logs the failure of something that is retried every few seconds: when its reason changes, and otherwise once a minute. */
import { messageOf } from '@holdfast/api/values';
import type { Env, LogLevel } from '../base/env.ts';

const REPEAT_MS = 60_000;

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
