/**
 * A simulated environment for tests: time advances only on request, entropy is derived from a seed, and logs and metrics are
 * recorded.
 */

import { directCiphers } from '../../../../server/src/crypto/ciphers.ts';
import { directKeys } from '../../../../server/src/crypto/keys.ts';
import { nodeCrypto } from '../../../../server/src/crypto/node-crypto.ts';
import { directLibraries } from '../../../../server/src/libraries/direct.ts';
import { BackgroundBudget } from '../budget.ts';
import { type Bytes, concat, utf8 } from '../bytes.ts';
import type { Clock, Entropy, Env, Labels, Log, LogLevel, Metrics, Signal, Timers } from '../env.ts';

export type LogLine = {
  readonly level: LogLevel;
  readonly subsystem: string;
  readonly message: string;
  readonly fields: Readonly<Record<string, string | number | boolean>>;
};

export type Measurement = {
  readonly kind: 'counter' | 'gauge' | 'sample';
  readonly name: string;
  readonly value: number;
  readonly labels: Labels;
};

export type TestClock = Clock & {
  /** Moves both clocks on by `ms` and runs the sleeps that end by then, in order. */
  advance(ms: number): Promise<void>;
  /** Sets the wall clock only, as a correction of the system time does. */
  setNow(ms: number): void;
  /** The number of pending sleeps. */
  sleeping(): number;
};

export type TestEnv = Env & {
  readonly clock: TestClock;
  readonly log: Log & { readonly lines: LogLine[] };
  readonly metrics: Metrics & {
    readonly measurements: Measurement[];
    /** Sum of a counter or last value of a gauge or sample; undefined when never reported. */
    value(name: string): number | undefined;
  };
};

/** 2024-01-01T00:00:00Z. */
const START_MS = 1_704_067_200_000;

/** Creates a test environment. Two with the same `seed` give the same bytes. */
export function testEnv(seed?: string): TestEnv {
  // Real I/O takes real time, during which this clock is either paused or runs past every timeout.
  if (process.env['HOLDFAST_TEST_TIER'] === 'system')
    throw new Error('a system test must not use the simulated clock: use systemEnv() in place of testEnv()');
  return envWith(settableTime(), seed);
}

/** An environment with the given clock and timers. Its entropy, log and metrics are its own. */
export function envWith({ clock, timers }: Pick<TestEnv, 'clock' | 'timers'>, seed = 'holdfast'): TestEnv {
  return {
    clock,
    timers,
    entropy: seededEntropy(seed),
    crypto: testCrypto(),
    libraries: inNoTime(directLibraries),
    budget: new BackgroundBudget(),
    jobs: new Set(),
    log: recordingLog(),
    metrics: recordingMetrics(),
  };
}

export function testCrypto(): Env['crypto'] {
  return { ...inNoTime(nodeCrypto(directLibraries)), keys: directKeys(), ciphers: directCiphers() };
}

/** Deterministic entropy from `seed`: SHA-256 in counter mode. It is not secure. */
export function seededEntropy(seed: string): Entropy {
  const crypto = nodeCrypto();
  let counter = 0;
  return {
    bytes(length: number): Bytes {
      let out = new Uint8Array(0);
      while (out.length < length) {
        out = new Uint8Array(concat(out, crypto.sha256(utf8(`${seed}/${counter++}`))));
      }
      return out.slice(0, length);
    },
  };
}

/** Calls that wait for another thread or for a module to load. Clusters with an `Env` each may share one clock. */
const realWork = new Set<Promise<unknown>>();

/**
 * Wraps functions so that no test clock advances while one runs. A test then behaves the same on a fast machine and on a busy
 * one.
 */
export function inNoTime<Functions extends object>(functions: Functions): Functions {
  const tracked =
    (call: (...input: unknown[]) => unknown) =>
    (...input: unknown[]) => {
      const result = call(...input);
      if (result instanceof Promise) {
        const ended: Promise<unknown> = Promise.allSettled([result]).then(() => realWork.delete(ended));
        realWork.add(ended);
      }
      return result;
    };
  const members = Object.entries(functions).map(([name, member]) => [
    name,
    typeof member === 'function' ? tracked(member) : member,
  ]);
  return Object.fromEntries(members);
}

/** Runs all woken tasks until they wait for the clock or for I/O again. */
export async function untilIdle(): Promise<void> {
  for (;;) {
    await new Promise((resolve) => setImmediate(resolve));
    if (realWork.size === 0) return;
    await Promise.all(realWork);
  }
}

type Sleep = { readonly at: number; readonly order: number; readonly wake: () => void };

function settableTime(): { clock: TestClock; timers: Timers } {
  let now = START_MS;
  let monotonic = 1000;
  let order = 0;
  const sleeps = new Set<Sleep>();

  const clock: TestClock = {
    now: () => Math.floor(now),
    monotonic: () => monotonic,
    setNow: (ms) => {
      now = ms;
    },
    sleeping: () => sleeps.size,
    async advance(ms) {
      const end = monotonic + ms;
      const move = (to: number) => {
        now += to - monotonic;
        monotonic = to;
      };
      await untilIdle();
      for (;;) {
        const due = [...sleeps]
          .filter((sleep) => sleep.at <= end)
          .sort((a, b) => a.at - b.at || a.order - b.order)[0];
        if (due === undefined) break;
        move(Math.max(due.at, monotonic));
        due.wake();
        await untilIdle();
      }
      move(end);
      await untilIdle();
    },
  };
  const timers: Timers = {
    sleep: (ms: number, signal?: Signal) =>
      new Promise<void>((resolve, reject) => {
        if (signal?.aborted) {
          reject(signal.reason);
          return;
        }
        const abort = () => {
          sleeps.delete(sleep);
          reject(signal?.reason);
        };
        const sleep: Sleep = {
          at: monotonic + ms,
          order: order++,
          wake: () => {
            sleeps.delete(sleep);
            signal?.removeEventListener('abort', abort);
            resolve();
          },
        };
        sleeps.add(sleep);
        signal?.addEventListener('abort', abort, { once: true });
      }),
  };
  return { clock, timers };
}

function recordingLog(lines: LogLine[] = [], subsystem = ''): Log & { readonly lines: LogLine[] } {
  return {
    lines,
    write: (level, message, fields = {}) => {
      lines.push({ level, subsystem, message, fields });
    },
    named: (name) => recordingLog(lines, subsystem === '' ? name : `${subsystem}.${name}`),
  };
}

function recordingMetrics(): TestEnv['metrics'] {
  const measurements: Measurement[] = [];
  const record = (kind: Measurement['kind'], name: string, value: number, labels: Labels = {}) => {
    measurements.push({ kind, name, value, labels });
  };
  return {
    measurements,
    increment: (name, by = 1, labels) => record('counter', name, by, labels),
    gauge: (name, value, labels) => record('gauge', name, value, labels),
    sample(name, value, labels, count = 1) {
      for (let i = 0; i < count; i++) record('sample', name, value, labels);
    },
    withdraw(names, labels = {}) {
      const wanted = Object.entries(labels);
      for (const one of measurements.splice(0)) {
        const isNamed = one.kind === 'gauge' && names.test(one.name);
        if (!isNamed || wanted.some(([label, value]) => one.labels[label] !== value)) measurements.push(one);
      }
    },
    value: (name) => {
      const found = measurements.filter((measurement) => measurement.name === name);
      const last = found.at(-1);
      if (last?.kind !== 'counter') return last?.value;
      return found.reduce((sum, measurement) => sum + measurement.value, 0);
    },
  };
}

/** Advances the clock until `work` ends. A fake that waits for a thread must be wrapped with `inNoTime`. */
export async function waitedFor<T>({ clock }: TestEnv, work: Promise<T>): Promise<T> {
  let isOver = false;
  void Promise.allSettled([work]).then(() => {
    isOver = true;
  });
  for (await untilIdle(); !isOver;) await clock.advance(500);
  return work;
}
