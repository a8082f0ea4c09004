/** Hashes the entries of large snapshots on a worker thread. */
import { availableParallelism } from 'node:os';
import type { Env } from '@holdfast/core/base/env';
import { Thread } from '../threads/thread.ts';

export type SumOperations = { readonly sum: NonNullable<Env['sumOnThread']> };

/** Each snapshot has a few calls in progress, and its throttling pauses are shorter than this idle time. */
const LIMITS = { callsMax: 1024, idleMsMax: 5000 };

/** Provides the hashing thread, except on a single core. There it would also take time from the writers, unseen by the throttle. */
export function sumThread(): Pick<Env, 'sumOnThread'> {
  if (availableParallelism() < 2) return {};
  const thread = new Thread<SumOperations>('sums', LIMITS);
  return { sumOnThread: (piece) => thread.call('sum', piece) };
}
