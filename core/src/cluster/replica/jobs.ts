/** The background work of a replica. Each job runs once at a time, and one that fails is retried ever more slowly. */

import { messageOf } from '@holdfast/api/values';
import type { Env, Signal } from '../../base/env.ts';
import type { Scope } from '../../base/scope.ts';

export type Job = {
  /** Completes "could not". */
  readonly name: string;
  /** The pause after a run, and the longest after failures, ms. */
  readonly pauseMs: number;
  readonly retryMsMax: number;
};

const RETRY_MS_MIN = 100;
/** A start, an election and a step-down make jobs fail for a moment. */
const QUIET_MS = 10_000;
const REPEAT_LOG_MS = 60_000;

type Failing = { readonly retryMs: number; readonly logAt: number };

export class Jobs {
  readonly #env: Env;
  readonly #scope: Scope;
  readonly #notBefore = new Map<Job, number>();
  readonly #failing = new Map<Job, Failing>();

  constructor(env: Env, scope: Scope) {
    this.#env = env;
    this.#scope = scope;
  }

  /** Does nothing while the job runs or pauses. */
  start(job: Job, work: (signal: Signal) => Promise<void>): void {
    const { clock } = this.#env;
    if (
      this.#scope.signal.aborted ||
      clock.monotonic() < (this.#notBefore.get(job) ?? Number.NEGATIVE_INFINITY)
    )
      return;
    this.#notBefore.set(job, Number.POSITIVE_INFINITY);
    this.#scope.run(
      async (signal) => {
        await work(signal).catch((error: unknown) => {
          throw signal.aborted ? signal.reason : new Error(messageOf(error));
        });
        this.#failing.delete(job);
        this.#notBefore.set(job, clock.monotonic() + job.pauseMs);
      },
      (error) => this.#failed(job, error),
    );
  }

  #failed(job: Job, error: unknown): void {
    const now = this.#env.clock.monotonic();
    const { retryMs, logAt } = this.#failing.get(job) ?? { retryMs: RETRY_MS_MIN, logAt: now + QUIET_MS };
    const isNews = now >= logAt;
    this.#env.log.write(isNews ? 'warn' : 'debug', `could not ${job.name}; retrying`, {
      reason: messageOf(error),
    });
    this.#failing.set(job, {
      retryMs: Math.min(2 * retryMs, job.retryMsMax),
      logAt: isNews ? now + REPEAT_LOG_MS : logAt,
    });
    this.#notBefore.set(job, now + retryMs);
  }
}
