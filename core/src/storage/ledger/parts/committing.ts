/**
 * Builds the part of the `Ledger` interface that commits this cluster's own writes and truncates the WAL. `machine` holds the
 * ledger's in-memory state, and `upkeep` is the maintenance that depends on the storage engine. A frozen ledger refuses
 * replicated writes.
 */

import { Committer } from '../commit/committer.ts';
import { Transaction } from '../commit/transaction.ts';
import type { Upkeep } from '../layout/layout.ts';
import type { Committing } from '../ledger.ts';
import { type StateMachine, WRITE_TEST_BYTES } from '../state-machine.ts';
import type { WriterAccess } from '../writer-access.ts';

export type CommittingDeps = Pick<Committing, 'compact'> & {
  readonly machine: StateMachine;
  readonly upkeep: Pick<Upkeep, 'inbox' | 'truncate'>;
};

export function committing({ machine, upkeep, compact }: CommittingDeps): Committing {
  const committer = new Committer(machine, upkeep.inbox);
  return {
    commit: (transaction, passesFreeze) =>
      committer.commit(Transaction.of(transaction), undefined, passesFreeze),
    onCreate: (matches, listener) => machine.onIndexChange((changes) => listener(changes.created(matches))),
    useClock(clock) {
      committer.clock = clock;
    },
    idleSequence: () => machine.idleSequence(),
    hasFreeSpace: async (bytes = 4 * WRITE_TEST_BYTES) =>
      (await machine.engine.folders?.hasFreeSpace(bytes)) ?? true,
    wasRefused: () => machine.wasRefused,
    diskWait: () => machine.diskWait(),
    writerAccess: () => writerAccess(machine, committer),
    openEpoch: (epoch, transaction) => committer.commit(Transaction.of(transaction), epoch),
    freeze: (reason) => committer.freeze(reason),
    resume: () => committer.resume(),
    frozen: () => committer.frozen(),
    async truncateBefore(index) {
      for (let isDone = false; !isDone;) isDone = await upkeep.truncate(index);
    },
    compact,
  };
}

/** Builds the interface through which request workers on other threads read and commit. */
function writerAccess(machine: StateMachine, committer: Committer): WriterAccess {
  return {
    sequence: () => machine.sequence,
    trailsStorage: () => machine.trailsStorage,
    settled: () => machine.settled(),
    resume(sequence, keys, ranges) {
      const transaction = new Transaction(machine);
      transaction.observeSince(sequence, keys, ranges);
      return transaction;
    },
    sharedIndex: () => machine.index.shared(),
    getUnchecked: (key) => machine.engine.get(machine.content.rows.dataRow(key)),
    watch(watcher) {
      machine.recent.onNote = watcher?.writing;
      committer.onFreeze = watcher?.frozen;
    },
  };
}
