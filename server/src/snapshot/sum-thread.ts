/** Hashes the entries of large snapshots beside the main thread. */
import { availableParallelism } from 'node:os';
import type { Env } from '@holdfast/core/base/env';
import { Thread } from '../threads/thread.ts';

export type SumOperations = { readonly sum: NonNullable<Env['sumOnThread']> };

/** Each snapshot has a few calls under way, and rests for less than this idle time. */
const LIMITS = { callsMax: 1024, idleMsMax: 5000 };

/** Nothing on a single core: there a thread would take its time from the writers too, unseen by the throttle. */
export function sumThread(): Pick<Env, 'sumOnThread'> {
  if (availableParallelism() < 2) return {};
  const thread = new Thread<SumOperations>('sums', LIMITS);
  return { sumOnThread: (piece) => thread.call('sum', piece) };
}
