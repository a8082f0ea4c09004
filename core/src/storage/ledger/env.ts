/** A ledger's dependencies on its host. */
import type { Crypto } from '../../base/crypto.ts';
import type { Clock, Entropy, Env, Log, Metrics, Timers } from '../../base/env.ts';

export type LedgerEnv = {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly crypto: Crypto;
  readonly log: Log;
  readonly metrics: Metrics;
  /** For yielding between the steps of a large WAL entry. An offline tool blocks no requests, and needs no timers. */
  readonly timers?: Partial<Timers>;
  readonly budget?: Env['budget'];
  readonly jobs?: Env['jobs'];
  readonly entryBytesMax?: number;
  readonly checkWrite?: Env['checkWrite'];
};
