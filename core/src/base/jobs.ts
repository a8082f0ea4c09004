/**
 * Named background jobs. They run in a scope, which aborts them and waits for them when it ends. A failure is logged and does not
 * end a repeating job, and its status is in `env.jobs` until the scope ends.
 */
import { backoffMs } from '@holdfast/api/retry';
import { assert } from './assert.ts';
import type { Env, LogLevel, Signal } from './env.ts';
import { FailureLog } from './failure-log.ts';
import { isSealedRefusal } from './refusal.ts';
import { createScope, type Scope, ScopeEnded } from './scope.ts';
import { Wakeup } from './wakeup.ts';

export type Job<Result = unknown> = {
  /** The job's name. It becomes a metric label, so it holds no IDs or paths. */
  readonly name: string;
  /** The log line for a failure. A function may choose it, or handle the failure and return nothing. */
  readonly failure: FailureLine | ((error: unknown) => FailureLine | undefined);
  /** Failures in the first this many ms are logged only at debug level, and later lines are at least this far apart. */
  readonly quietMs?: number;
  run(signal: Signal): Promise<Result>;
};

type FailureLine = readonly [level: LogLevel, message: string];

/** The backoff after failures, or a pause for each kind of error. */
type Retried = { readonly retryMs: readonly [first: number, max: number] | ((error: unknown) => number) };

/** The status of a job, as operators see it. Times are ms since 1970. */
export type JobStatus = {
  readonly name: string;
  running: number;
  /** Counts the failures since the last success. */
  failures: number;
  lastSuccess?: number;
  lastError?: { readonly time: number; readonly error: unknown };
};

type JobsEnv = Pick<Env, 'clock' | 'timers' | 'log' | 'jobs'>;
type State = JobStatus & { readonly log: FailureLog; dueAt: number };

export class Jobs {
  readonly #env: JobsEnv;
  readonly #logField: 'reason' | 'error';
  readonly #states = new Map<string, State>();
  readonly #wakeups = new Set<Wakeup>();
  #scope: Scope | undefined;

  /** Without `scope`, jobs run between `start` and `stop`. */
  constructor(env: JobsEnv, subsystem?: string, scope?: Scope) {
    this.#env = subsystem === undefined ? env : { ...env, log: env.log.named(subsystem) };
    // Log queries depend on the field that each subsystem was released with.
    this.#logField = subsystem === 'replication' ? 'error' : 'reason';
    this.#scope = scope;
  }

  /** `parent` aborts the jobs, and `stop` then waits for them. */
  start(parent?: Signal): void {
    assert(this.#scope === undefined, 'jobs stop before they start again');
    this.#scope = createScope(parent);
  }

  async stop(): Promise<void> {
    const scope = this.#scope;
    this.#scope = undefined;
    await scope?.end();
  }

  /** Runs `job` once. Like the other ways to run a job, it does nothing after the scope has ended. */
  once(job: Job): void {
    this.#spawn(job, async (state, signal) => void (await this.#attempt(job, state, signal)));
  }

  /** Runs `job` after each interval. */
  every(intervalMs: number, job: Job): void {
    assert(this.#scope !== undefined, 'a periodic job is added after the start');
    this.#spawn(job, async (state, signal) => {
      for (;;) {
        await this.#env.timers.sleep(intervalMs, signal);
        await this.#attempt(job, state, signal);
      }
    });
  }

  /** Runs `job` now, and again after the pause that it returns. `wakeup` cuts that pause short. */
  loop(job: Job<number | 'done'> & Retried, wakeup: Wakeup = new Wakeup(this.#env.timers)): void {
    // Two loops with one name keep separate states, so the success of one hides no failure of the other.
    this.#states.delete(job.name);
    this.#spawn(job, async (state, signal) => {
      this.#wakeups.add(wakeup);
      for (;;) {
        const pauseMs = (await this.#attempt(job, state, signal)) ?? retryMsOf(job, state);
        if (pauseMs === 'done') return;
        await wakeup.sleep(pauseMs, signal);
      }
    });
  }

  /** Ends the pauses of all loops. One that is running repeats without a pause. */
  wake(): void {
    for (const wakeup of this.#wakeups) wakeup.wake();
  }

  /** Runs `job` once, unless it is running, or in the pause or backoff after its last run. */
  ifDue(job: Job & Retried & { readonly pauseMs: number }): void {
    const { clock } = this.#env;
    this.#spawn(job, async (state, signal) => {
      if (clock.monotonic() < state.dueAt) return;
      state.dueAt = Number.POSITIVE_INFINITY;
      await this.#attempt(job, state, signal);
      state.dueAt = clock.monotonic() + (state.failures > 0 ? retryMsOf(job, state) : job.pauseMs);
    });
  }

  /** Records the outcome of work that its caller schedules, awaits and logs. */
  track<Result>(name: string, work: () => Promise<Result>): Promise<Result> {
    const signal = this.#scope?.signal;
    if (signal === undefined || signal.aborted) return work();
    return record(this.#env.clock, this.#states.get(name) ?? this.#register({ name }, signal), work);
  }

  #spawn(job: Job, task: (state: State, signal: Signal) => Promise<void>): void {
    const scope = this.#scope;
    if (scope === undefined || scope.signal.aborted) return;
    const state = this.#states.get(job.name) ?? this.#register(job, scope.signal);
    scope.run(
      (signal) => task(state, signal),
      (error) => state.log.failed('error', `${job.name} stopped after an error`, error),
    );
  }

  #register({ name, quietMs }: Pick<Job, 'name' | 'quietMs'>, signal: Signal): State {
    const { clock, log, jobs } = this.#env;
    const state = {
      name,
      running: 0,
      failures: 0,
      dueAt: clock.monotonic(),
      log: new FailureLog(clock, log, quietMs, this.#logField),
    };
    this.#states.set(name, state);
    jobs.add(state);
    signal.addEventListener('abort', () => {
      this.#states.delete(name);
      this.#wakeups.clear();
      jobs.delete(state);
    });
    return state;
  }

  /** Resolves with undefined after a failure. */
  async #attempt<Result>(job: Job<Result>, state: State, signal: Signal): Promise<Result | undefined> {
    try {
      const result = await record(this.#env.clock, state, () => job.run(signal));
      state.log.succeeded();
      return result;
    } catch (error) {
      if (signal.aborted && error instanceof ScopeEnded) throw error;
      const line = typeof job.failure === 'function' ? job.failure(error) : job.failure;
      const isStopping = signal.aborted || error instanceof ScopeEnded || isSealedRefusal(error);
      if (line !== undefined) state.log.failed(isStopping ? 'debug' : line[0], line[1], error);
      return undefined;
    }
  }
}

/** The environment of a job tracker. Without `jobs`, no status is listed. */
export type TrackerEnv = Pick<Env, 'clock'> & Partial<Pick<Env, 'jobs'>>;
export type Tracker = <Result>(work: () => Promise<Result>) => Promise<Result>;

/** Like `Jobs.track`, for one job whose owner has only a signal. The job is listed from its first run until `signal` is aborted. */
export function trackerOf({ clock, jobs }: TrackerEnv, name: string, signal: Signal): Tracker {
  const status: JobStatus = { name, running: 0, failures: 0 };
  return (work) => {
    if (!signal.aborted && jobs?.has(status) === false) {
      jobs.add(status);
      signal.addEventListener('abort', () => jobs.delete(status), { once: true });
    }
    return record(clock, status, work);
  };
}

/** `trackerOf` for a loop that ends by itself, and is then no longer listed. */
export async function withTracker<Result>(
  env: TrackerEnv,
  name: string,
  signal: Signal,
  loop: (track: Tracker) => Promise<Result>,
): Promise<Result> {
  const scope = createScope(signal);
  try {
    return await loop(trackerOf(env, name, scope.signal));
  } finally {
    void scope.end();
  }
}

async function record<Result>(
  clock: Env['clock'],
  status: JobStatus,
  work: () => Promise<Result>,
): Promise<Result> {
  status.running += 1;
  try {
    const result = await work();
    status.failures = 0;
    status.lastSuccess = clock.now();
    return result;
  } catch (error) {
    status.failures += 1;
    status.lastError = { time: clock.now(), error };
    throw error;
  } finally {
    status.running -= 1;
  }
}

function retryMsOf({ retryMs }: Retried, { failures, lastError }: JobStatus): number {
  return typeof retryMs === 'function' ? retryMs(lastError?.error) : backoffMs(failures - 1, ...retryMs);
}
