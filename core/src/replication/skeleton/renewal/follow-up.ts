/** Work that follows each root key rotation. It compares stored state with the root key, so any active node continues it. */

import type { Signal } from '../../../base/env.ts';
import { isSealedRefusal } from '../../../base/refusal.ts';
import { createScope, orAborted, type Scope } from '../../../base/scope.ts';
import { rotationOf } from '../../link/rotation.ts';
import type { SkeletonDeps } from '../deps.ts';

const RETRY_FIRST_MS = 100;
const RETRY_MS_MAX = 2000;

export type RenewalDeps = Pick<SkeletonDeps, 'env' | 'barrier'>;

/** Resolves with whether all is done for this rotation. Otherwise, or when it throws, it runs again. */
type Step = (rotation: string | undefined, signal: Signal) => Promise<boolean>;

/** Runs `step` now, after each rotation, and when the result is called, until `scope` ends. */
export function followRotations(
  { env, barrier }: RenewalDeps,
  scope: Scope,
  what: string,
  step: Step,
): () => void {
  let woken = Promise.withResolvers<void>();
  let pauseMs = RETRY_FIRST_MS;
  let problem: string | undefined;
  const wake = () => {
    pauseMs = RETRY_FIRST_MS;
    woken.resolve();
  };
  const failed = (error: unknown) => {
    const isNews = problem !== String(error) && !scope.signal.aborted && !isSealedRefusal(error);
    problem = String(error);
    env.log
      .named('replication')
      .write(isNews ? 'warn' : 'debug', `could not renew ${what}; retrying`, { error: problem });
    return false;
  };
  const attempt = async () => step(rotationOf(barrier), scope.signal);
  const loop = async (signal: Signal) => {
    while (!signal.aborted) {
      woken = Promise.withResolvers();
      const isDone = await attempt().catch(failed);
      const pause = createScope(signal);
      if (!isDone) env.timers.sleep(pauseMs, pause.signal).then(woken.resolve, () => undefined);
      pauseMs = Math.min(2 * pauseMs, RETRY_MS_MAX);
      await orAborted(woken.promise, signal).finally(() => pause.end());
    }
  };
  const unwatch = barrier.onRootKey(wake);
  scope.run((signal) => loop(signal).finally(unwatch), failed);
  return wake;
}
