/**
 * Runs a background job after each root key rotation, and retries it until it is done. The job compares stored state with the
 * current root key, so any active node can continue it.
 */

import { Backoff } from '../../../base/backoff.ts';
import type { Signal } from '../../../base/env.ts';
import { Jobs } from '../../../base/jobs.ts';
import type { Scope } from '../../../base/scope.ts';
import { FOREVER, Wakeup } from '../../../base/wakeup.ts';
import { rotationOf } from '../../link/rotation.ts';
import type { SkeletonDeps } from '../deps.ts';

const RETRY_FIRST_MS = 100;
const RETRY_MS_MAX = 2000;

export type RenewalDeps = Pick<SkeletonDeps, 'env' | 'barrier'>;

/** Resolves with whether the work for this rotation is done. Otherwise, or when it throws, it runs again. */
type Step = (rotation: string | undefined, signal: Signal) => Promise<boolean>;

/** Runs `step` now, after each rotation, and when the returned function is called, until `scope` ends. */
export function followRotations(
  { env, barrier }: RenewalDeps,
  scope: Scope,
  what: string,
  step: Step,
): () => void {
  const wakeup = new Wakeup(env.timers);
  const backoff = new Backoff(RETRY_FIRST_MS, RETRY_MS_MAX);
  const wake = () => {
    backoff.reset();
    wakeup.wake();
  };
  if (!scope.signal.aborted) scope.signal.addEventListener('abort', barrier.onRootKey(wake));
  new Jobs(env, 'replication', scope).loop(
    {
      name: `renew ${what}`,
      failure: ['warn', `could not renew ${what}; retrying`],
      retryMs: () => backoff.next(),
      run: async (signal) => ((await step(rotationOf(barrier), signal)) ? FOREVER : backoff.next()),
    },
    wakeup,
  );
  return wake;
}
