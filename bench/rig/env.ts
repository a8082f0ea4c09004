/** An `Env` with the system's clock and entropy, for product code that runs without a server. It discards logs and metrics. */

import { BackgroundBudget } from '@holdfast/core/base/budget';
import type { Env } from '@holdfast/core/base/env';
import { nodeCrypto } from '@holdfast/server/crypto/node-crypto';
import { directLibraries } from '@holdfast/server/libraries/direct';
import { systemClock, systemEntropy, systemTimers } from '@holdfast/server/process/system-env';

const silent = { write: () => undefined, named: () => silent };

export const env: Env = {
  clock: systemClock(),
  entropy: systemEntropy(),
  timers: systemTimers(),
  crypto: nodeCrypto(directLibraries),
  libraries: directLibraries,
  budget: new BackgroundBudget(),
  jobs: new Set(),
  log: silent,
  metrics: {
    increment: () => undefined,
    gauge: () => undefined,
    sample: () => undefined,
    withdraw: () => undefined,
  },
};
