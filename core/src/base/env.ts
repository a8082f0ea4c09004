/**
 * The environment that core receives as an argument: time, randomness, cryptography, logs and metrics. Only composition roots
 * (server/src/main.ts, sim) create a real one.
 */

import type { BackgroundBudget } from './budget.ts';
import type { Bytes } from './bytes.ts';
import type { Charges } from './charge.ts';
import type { Crypto } from './crypto.ts';
import type { JobStatus } from './jobs.ts';
import type { Libraries } from './libraries.ts';
import type { Owner } from './shares.ts';

export interface Clock {
  /** Wall clock time in ms since 1970. It may jump, so use it only for display and for TTLs. */
  now(): number;
  /** Monotonic time in fractional ms. Only differences are meaningful. */
  monotonic(): number;
  /**
   * The backward steps that this clock has made, if any. Only a clock that tracks jumps of the system time (`steadyClock`) has
   * it. Each new step returns a new object.
   */
  stepBack?(): StepBack | undefined;
}

/**
 * The timelines that a clock left when it was set back, sorted by `until`. Each showed the monotonic time plus `offsetMs`, and
 * had reached `until`.
 */
export type StepBack = readonly { readonly offsetMs: number; readonly until: number }[];

export interface Entropy {
  /** `length` unpredictable bytes. */
  bytes(length: number): Bytes;
}

/** Stops a wait or a task. Structural subset of the platform's AbortSignal. */
export interface Signal {
  readonly aborted: boolean;
  readonly reason?: unknown;
  addEventListener(type: 'abort', listener: () => void, options?: { once?: boolean }): void;
  removeEventListener(type: 'abort', listener: () => void): void;
}

export interface Timers {
  /** Resolves after `ms`; rejects with the signal's reason when it is aborted first. */
  sleep(ms: number, signal?: Signal): Promise<void>;
}

export type LogLevel = 'trace' | 'debug' | 'info' | 'warn' | 'error';

export interface Log {
  /** `fields` never hold secrets: ids, paths, counts, durations only. */
  write(level: LogLevel, message: string, fields?: Readonly<Record<string, string | number | boolean>>): void;
  /** A log whose lines carry Vault's subsystem name, such as "core" or "replication". */
  named(subsystem: string): Log;
}

export type Labels = Readonly<Record<string, string>>;

export interface Metrics {
  /** Names are dotted with the "vault." prefix, as in Vault's telemetry docs. */
  increment(name: string, by?: number, labels?: Labels): void;
  gauge(name: string, value: number, labels?: Labels): void;
  /** Records a duration in milliseconds or a size in a summary. `count` records that many equal samples at the cost of one. */
  sample(name: string, value: number, labels?: Labels, count?: number): void;
  /** Removes the gauges that match `names` and have these labels, so that stale values are not reported as current. */
  withdraw(names: RegExp, labels?: Labels): void;
}

export type Env = {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly timers: Timers;
  readonly crypto: Crypto;
  readonly libraries: Libraries;
  readonly log: Log;
  readonly metrics: Metrics;
  /** The names of the alert conditions that the metrics show now. Absent where metrics cannot be read. */
  readonly faults?: () => readonly string[];
  /** Whether this uninitialized node is the one through which an operator initializes a site that is behind a service. */
  readonly awaitsInitialization?: () => boolean;
  /** Divides the node's time between client requests and background work. */
  readonly budget: BackgroundBudget;
  /** The main thread's budgets for the memory and the steps of requests. Absent where no client connects. */
  readonly charges?: Charges;
  /** The background jobs of this node. `Jobs` keeps it current. */
  readonly jobs: Set<Readonly<JobStatus>>;
  /**
   * Computes the order-independent checksum of a chunk of snapshot entries on another thread. Absent if the host has no spare CPU
   * core.
   */
  readonly sumOnThread?: (piece: Bytes) => Promise<Int32Array>;
  /**
   * Returns `crypto` and `libraries` with their threaded work charged to `owner`, a namespace or mount. Absent where there are no
   * threads.
   */
  readonly threadsOf?: (owner: Owner) => Pick<Env, 'crypto' | 'libraries'>;
  /** `max_entry_size` of the storage, where it is set. */
  readonly entryBytesMax?: number;
  /**
   * When the isolated copy of a drill or restore test was made, in ms since 1970. Anything older also exists in the original.
   * Absent on a real cluster.
   */
  readonly copiedAt?: number;
  /** Only in tests: sees each entry that is written through the barrier. */
  readonly checkWrite?: (key: string, value: Bytes) => void;
};
