/** Asks several seals for the root key in the order of their priority. One that hangs delays the next only briefly. */
import { type Bytes, wipe } from '../../base/bytes.ts';
import type { Signal, Timers } from '../../base/env.ts';
import { createScope } from '../../base/scope.ts';

/** How long a seal has before the next one is asked as well, ms. */
export const NEXT_SEAL_MS = 2000;

/** The first key that an attempt returns. Undefined if all return none. */
export async function firstUnwrap(
  timers: Timers,
  attempts: readonly ((signal: Signal) => Promise<Bytes | undefined>)[],
  signal: Signal,
): Promise<Bytes | undefined> {
  const scope = createScope(signal);
  const keys: Bytes[] = [];
  const failures: unknown[] = [];
  const running: Promise<void>[] = [];
  for (const attempt of attempts) {
    if (scope.signal.aborted) break;
    const ended = attempt(scope.signal).then(
      (key) => {
        if (key === undefined) return;
        keys.push(key);
        void scope.end();
      },
      (failure: unknown) => void failures.push(failure),
    );
    running.push(ended);
    await Promise.race([ended, timers.sleep(NEXT_SEAL_MS, scope.signal).catch(() => undefined)]);
  }
  await Promise.all(running);
  await scope.end();
  const [first, ...others] = keys;
  others.forEach(wipe);
  if (first === undefined && failures.length > 0) throw failures[0];
  if (first === undefined && signal.aborted) throw signal.reason;
  return first;
}
