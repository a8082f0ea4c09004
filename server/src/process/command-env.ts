/** The `Env` of a command that works on a server's files or storage, and is not a server itself. */

import { BackgroundBudget } from '@holdfast/core/base/budget';
import type { Env, Log } from '@holdfast/core/base/env';
import { nodeCrypto } from '../crypto/node-crypto.ts';
import { threadLibraries } from '../libraries/threaded.ts';
import { createMetrics } from './metrics.ts';
import { systemClock, systemEntropy, systemTimers } from './system-env.ts';

export function commandEnv(log: Log): Env {
  const clock = systemClock();
  return {
    log,
    clock,
    timers: systemTimers(),
    entropy: systemEntropy(),
    crypto: nodeCrypto(),
    libraries: threadLibraries,
    budget: new BackgroundBudget(),
    jobs: new Set(),
    metrics: createMetrics({ clock }),
  };
}
