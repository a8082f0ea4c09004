/**
 * Builds the part of the `Ledger` interface that replicates another ledger: by applying its WAL entries, or by a repair (Merkle
 * sync). A patch is a write of a repair, without a WAL entry. `settle` ends a repair at the source's WAL position, where the
 * local WAL then restarts. A staged repair stores the differences beside the data until they are complete. The inbox holds WAL
 * entries that were received but not yet applied.
 */

import { Mutex } from '../../../base/mutex.ts';
import { applyWalEntries, patch, patchFromWal } from '../apply/from-primary.ts';
import { BulkLoader } from '../copy/bulk-load.ts';
import { beginRepair, settle } from '../copy/repair.ts';
import { abandonOldHead, Differences, dropDifferences, endRepair } from '../copy/staged-repair.ts';
import type { Following, Inbox } from '../ledger.ts';
import type { StateMachine } from '../state-machine.ts';
import type { StoredLog } from '../wal/stored-log.ts';

export type FollowingDeps = {
  readonly machine: StateMachine;
  readonly log: StoredLog;
  readonly inbox: Inbox | undefined;
  /** Whether a bulk load is allowed, which is only in a staged ledger: a copy of the data that is not in use yet. */
  readonly isFillable: boolean;
  sweep(): void;
};

export function following({ machine, log, inbox, isFillable, sweep }: FollowingDeps): Following {
  let loader = isFillable ? new BulkLoader(machine) : undefined;
  const endings = new Mutex();
  function beginLogAnew(): void {
    log.beginAnew();
    sweep();
  }
  async function end(): Promise<void> {
    if (await endings.run(() => endRepair(machine))) beginLogAnew();
  }
  return {
    inbox,
    async apply(records, own) {
      if (inbox !== undefined) await inbox.drain();
      return machine.applying(records.length, () => applyWalEntries(machine, records, own));
    },

    async beginRepair() {
      await inbox?.drain();
      // A staged ledger has had no earlier sync.
      if (!isFillable) await endings.run(() => machine.exclusive(() => abandonOldHead(machine)));
      return machine.exclusive(() => beginRepair(machine));
    },
    patch: (writes) => machine.exclusive(() => patch(machine, writes)),
    bulkLoad() {
      const { shared, local } = machine.content;
      if (shared.count + local.count > 0 || loader?.isFinished) loader = undefined;
      return loader;
    },
    patchFromWal: (records) => machine.exclusive(() => patchFromWal(machine, records)),
    async settle(head) {
      await machine.exclusive(() => settle(machine, head));
      beginLogAnew();
    },

    async stageRepair() {
      await inbox?.drain();
      await end();
      return Differences.open(machine);
    },
    endRepair: end,
    dropDifferences: () => endings.run(() => dropDifferences(machine)),
  };
}
