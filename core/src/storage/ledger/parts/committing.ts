/** The `Committing` part of a ledger. */

import { Committer } from '../commit/committer.ts';
import { Transaction } from '../commit/transaction.ts';
import type { Journal } from '../journal.ts';
import type { Upkeep } from '../layout/layout.ts';
import type { Committing } from '../ledger.ts';
import { writerAccess } from '../writer-access.ts';

export type CommittingDeps = Pick<Committing, 'compact'> & {
  readonly journal: Journal;
  readonly upkeep: Pick<Upkeep, 'inbox' | 'truncate'>;
};

export function committing({ journal, upkeep, compact }: CommittingDeps): Committing {
  const committer = new Committer(journal, upkeep.inbox);
  return {
    commit: (transaction) => committer.commit(Transaction.of(transaction)),
    idleSequence: () => journal.idleSequence(),
    writerAccess: () => writerAccess(journal, committer),
    openEpoch: (epoch, transaction) => committer.commit(Transaction.of(transaction), epoch),
    freeze: (reason) => committer.freeze(reason),
    resume: () => committer.resume(),
    frozen: () => committer.frozen(),
    async truncateBefore(index) {
      for (let isDone = false; !isDone; ) isDone = await upkeep.truncate(index);
    },
    compact,
  };
}
