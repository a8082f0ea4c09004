/** A ledger's dependencies on its host. */
import type { Env, Timers } from '../../base/env.ts';

export type LedgerEnv = Pick<Env, 'clock' | 'entropy' | 'crypto' | 'log' | 'metrics'> &
  Partial<Pick<Env, 'budget' | 'jobs' | 'entryBytesMax' | 'checkWrite'>> & {
    /** For yielding between the steps of a large WAL entry. An offline tool blocks no requests, and needs no timers. */
    readonly timers?: Partial<Timers>;
  };
