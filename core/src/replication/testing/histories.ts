/** Epochs and histories of the clusters A, B and C of one replication set, and of an unrelated cluster X. */
import type { Epoch, Head } from '../../storage/ledger/ledger.ts';
import type { History } from '../sync/lineage.ts';

const ZERO = '0'.repeat(64);
export const epoch = (id: string, clusterId: string, fromIndex: number, counter: number): Epoch => ({
  id,
  clusterId,
  fromIndex,
  counter,
  fromHash: ZERO,
  time: 0,
});
export const history = (index: number, ...epochs: readonly Epoch[]): History => {
  const last = epochs.at(-1);
  const head: Head = {
    epoch: { counter: last?.counter ?? 0, id: last?.id ?? '' },
    index,
    hash: ZERO,
    root: ZERO,
    sharedRoot: ZERO,
    localRoot: ZERO,
    time: 0,
  };
  return { epochs, head };
};

export const E1: Epoch = epoch('e1', 'A', 1, 1);
export const E2A: Epoch = epoch('e2a', 'A', 101, 2);
export const E2B: Epoch = epoch('e2b', 'B', 91, 2);
export const E2C: Epoch = epoch('e2c', 'C', 96, 2);
export const E3B: Epoch = epoch('e3b', 'B', 150, 3);
export const OTHER: Epoch = epoch('x1', 'X', 1, 1);
