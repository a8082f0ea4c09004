/** The `Following` part of a ledger. */

import { applyRecords, patch, patchRecords } from '../apply/from-primary.ts';
import { BulkFilling } from '../copy/filling.ts';
import { beginRepair, settle } from '../copy/repair.ts';
import type { Journal } from '../journal.ts';
import type { Following, Inbox } from '../ledger.ts';
import type { StoredLog } from '../wal/stored-log.ts';

export type FollowingDeps = {
  readonly journal: Journal;
  readonly log: StoredLog;
  readonly inbox: Inbox | undefined;
  /** Only a staged ledger can be filled. */
  readonly isFillable: boolean;
  sweep(): void;
};

export function following({ journal, log, inbox, isFillable, sweep }: FollowingDeps): Following {
  let filling = isFillable ? new BulkFilling(journal) : undefined;
  return {
    inbox,
    async apply(records) {
      if (inbox !== undefined) await inbox.drain();
      return journal.applying(records.length, () => applyRecords(journal, records));
    },

    async beginRepair() {
      await inbox?.drain();
      return journal.exclusive(() => beginRepair(journal));
    },
    patch: (writes) => journal.exclusive(() => patch(journal, writes)),
    filling() {
      const { shared, local } = journal.content;
      if (shared.count + local.count > 0 || filling?.isFinished) filling = undefined;
      return filling;
    },
    patchRecords: (records) => journal.exclusive(() => patchRecords(journal, records)),
    async settle(head) {
      await journal.exclusive(() => settle(journal, head));
      log.beginAnew();
      sweep();
    },
  };
}
