/** The environment of a test with real I/O. Time is real. Entropy, log and metrics are those of `testEnv`. */
import type { TestContext } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { envWith, type TestClock, type TestEnv } from '@holdfast/core/base/testing/env';
import { systemClock, systemTimers } from '../process/system-env.ts';

export type SystemEnv = TestEnv & {
  readonly clock: {
    /** Adds `ms` to the wall clock and the monotonic clock, as a suspended machine would. No sleep ends earlier. */
    skip(ms: number): void;
  };
};

/** Its `clock.advance` waits in real time. Its timers, as those of a server, keep no process alive. */
export function systemEnv(seed?: string): SystemEnv {
  const [real, timers] = [systemClock(), systemTimers()];
  let origin = real.now() - real.monotonic();
  let skippedMs = 0;
  const monotonic = () => real.monotonic() + skippedMs;
  const clock: TestClock & SystemEnv['clock'] = {
    now: () => Math.floor(origin + monotonic()),
    monotonic,
    advance: (ms) => pause(ms),
    setNow(ms) {
      origin = ms - monotonic();
    },
    skip(ms) {
      skippedMs += ms;
    },
    sleeping() {
      throw new Error('only the simulated clock counts its sleeps');
    },
  };
  return { ...envWith({ clock, timers }, seed), clock };
}

/** For code that reads `performance.now` itself: until the test ends, it runs ahead of real time by `ms`. */
export function skippedTime(t: TestContext): { ms: number } {
  const now = performance.now.bind(performance);
  const skipped = { ms: 0 };
  t.mock.method(performance, 'now', () => now() + skipped.ms);
  return skipped;
}
