/**
 * Keeps a secondary connected to its primary: dials, runs one receiver until its connection ends, and dials again. Each kind of
 * replication defines how to connect, and what a failure means.
 *
 * Invariant: at most one receiver runs, so replicated data has one writer.
 */
import { messageOf } from '@holdfast/api/values';
import { AssertionError, assert } from '../../base/assert.ts';
import type { Env, Signal } from '../../base/env.ts';
import { RECONNECT_MS_MAX } from '../../base/limits.ts';
import { type RetryDecision, reconnect } from './reconnect.ts';

/** A secondary's work on one connection. */
export interface Receiver {
  /** Aborted when the connection has ended. */
  readonly signal: Signal;
  /** Resolves when the primary closes the connection, or throws what ended it. */
  run(): Promise<void>;
}

export abstract class Follower<R extends Receiver> {
  readonly #env: Env;
  readonly #lostMessage: string;
  #latest: R | undefined;
  #problem: string | undefined;

  constructor(env: Env, lostMessage: string) {
    this.#env = env;
    this.#lostMessage = lostMessage;
  }

  protected abstract connect(signal: Signal): Promise<R>;

  /** `error` is undefined when the primary closed the connection. What this throws ends `run`. */
  protected abstract disconnected(error: unknown): RetryDecision | Promise<RetryDecision>;

  /** The receiver of the latest session, connected or not. */
  get lastSession(): R | undefined {
    return this.#latest;
  }

  /** Undefined while there is no connection. */
  get session(): R | undefined {
    return this.#latest?.signal.aborted ? undefined : this.#latest;
  }

  /** Why there is no connection. */
  get problem(): string | undefined {
    return this.session === undefined ? this.#problem : undefined;
  }

  /** Runs until `signal` is aborted, or `disconnected` stops it. */
  run(signal: Signal): Promise<void> {
    const failed = (error: unknown) => {
      this.#report(error instanceof AssertionError ? 'error' : 'warn', error);
      return this.disconnected(error);
    };
    return reconnect(this.#env, { attempt: () => this.#follow(signal), failed }, signal);
  }

  async #follow(signal: Signal): Promise<RetryDecision> {
    const { clock } = this.#env;
    assert(this.session === undefined, 'a secondary has one connection to its primary');
    this.#latest = await this.connect(signal);
    const started = clock.monotonic();
    await this.#latest.run().finally(() => {
      if (clock.monotonic() - started > RECONNECT_MS_MAX) this.#problem = undefined;
    });
    if (signal.aborted) return 'stop';
    this.#report('info', 'the primary closed the connection');
    return this.disconnected(undefined);
  }

  /** Reports a problem only once, until a connection has stayed up. */
  #report(level: 'info' | 'warn' | 'error', error: unknown): void {
    const isRepeated = messageOf(error) === this.#problem;
    this.#problem = messageOf(error);
    this.#env.log
      .named('replication')
      .write(isRepeated ? 'debug' : level, this.#lostMessage, { error: String(error) });
  }
}
