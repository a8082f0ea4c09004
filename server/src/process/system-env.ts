/** The real clock, timers and entropy, behind core's interfaces. */
import { randomFillSync } from 'node:crypto';
import type { Clock, Entropy, Signal, Timers } from '@holdfast/core/base/env';

export function systemClock(): Clock {
  return { now: () => Date.now(), monotonic: () => performance.now() };
}

/** A call of the generator costs the same for 12 bytes as for thousands, so ids and nonces come from a pool. */
const POOL_BYTES = 4096;
const POOLED_BYTES_MAX = 64;

/** The kernel's random generator (getrandom through OpenSSL). The pool keeps no byte that it has given out. */
export function systemEntropy(): Entropy {
  const pool = new Uint8Array(POOL_BYTES);
  let at = POOL_BYTES;
  return {
    bytes(length) {
      const bytes = new Uint8Array(length);
      if (length > POOLED_BYTES_MAX) return randomFillSync(bytes);
      if (at + length > POOL_BYTES) {
        randomFillSync(pool);
        at = 0;
      }
      for (let i = 0; i < length; i++, at++) {
        bytes[i] = pool[at] as number;
        pool[at] = 0;
      }
      return bytes;
    },
  };
}

/** Longest delay of the platform's timers, ms (a signed 32-bit number). */
const DELAY_MS_MAX = 2 ** 31 - 1;

/**
 * Yields to the event loop, as a zero-length sleep in work that has to finish. A timer would idle for a millisecond. The first
 * immediate may run before the event loop polls its sockets, and the second runs after.
 */
async function yieldToEventLoop(signal: Signal | undefined): Promise<void> {
  await new Promise((resolve) => setImmediate(() => setImmediate(resolve)));
  if (signal?.aborted) throw signal.reason;
}

/** Timers that do not keep the process alive. Work that must finish is awaited by the server's shutdown. */
export function systemTimers(): Timers {
  const nap = (ms: number, signal: Signal | undefined): Promise<void> =>
    new Promise((resolve, reject) => {
      if (signal?.aborted) {
        reject(signal.reason);
        return;
      }
      const abort = (): void => {
        clearTimeout(timer);
        reject(signal?.reason);
      };
      const timer = setTimeout(() => {
        signal?.removeEventListener('abort', abort);
        resolve();
      }, ms);
      timer.unref();
      signal?.addEventListener('abort', abort, { once: true });
    });
  // Not async: most sleeps are deadlines that are aborted, and each `await` would throw the reason again.
  const sleep: Timers['sleep'] = (ms, signal) => {
    if (ms <= 0) return yieldToEventLoop(signal);
    if (ms > DELAY_MS_MAX) return nap(DELAY_MS_MAX, signal).then(() => sleep(ms - DELAY_MS_MAX, signal));
    return nap(ms, signal);
  };
  return { sleep };
}
