/** Logs a failure that repeats: when its message or reason changes, and otherwise once a minute. */
import { messageOf } from '@holdfast/api/values';
import { AssertionError } from './assert.ts';
import type { Clock, Log, LogLevel } from './env.ts';

const REPEAT_MS = 60_000;

export class FailureLog {
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #quietMs: number;
  readonly #field: string;
  #failingSince: number | undefined;
  #logged:
    | { readonly level: LogLevel; readonly message: string; readonly reason: string; readonly at: number }
    | undefined;

  /** A start or an election causes brief failures. Those of the first `quietMs` are debug lines, and later lines are at least that far apart. */
  constructor(clock: Clock, log: Log, quietMs = 0, field: 'reason' | 'error' = 'reason') {
    this.#clock = clock;
    this.#log = log;
    this.#quietMs = quietMs;
    this.#field = field;
  }

  /** Why the last attempt failed. Undefined after a success. */
  get reason(): string | undefined {
    return this.#logged?.reason;
  }

  failed(wanted: LogLevel, message: string, error: unknown): void {
    const [at, last] = [this.#clock.monotonic(), this.#logged];
    this.#failingSince ??= at;
    const level = at - this.#failingSince < this.#quietMs ? 'debug' : wanted;
    const isBug = [AssertionError, TypeError, RangeError].some((kind) => error instanceof kind);
    const reason = isBug ? String(error) : messageOf(error);
    const gapMs = reason === last?.reason ? REPEAT_MS : level === 'debug' ? 0 : this.#quietMs;
    if (level === last?.level && message === last.message && at - last.at < gapMs) return;
    this.#logged = { level, message, reason, at };
    this.#log.write(level, message, { [this.#field]: reason });
  }

  /** Records a success. Logs `message` if the failure was logged above debug level. */
  succeeded(message?: string): void {
    if (message !== undefined && this.#logged && this.#logged.level !== 'debug')
      this.#log.write('info', message);
    this.#failingSince = undefined;
    this.#logged = undefined;
  }
}
