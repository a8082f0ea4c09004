/**
 * Builds the part of the `Ledger` interface that verifies the stored data and repairs damage. `salvage` repairs entries from the
 * storage itself. `repairIndex` rewrites the stored Merkle index without changing a hash, whereas `reindex` rebuilds it from the
 * data and so accepts any damage.
 */

import type { Signal } from '../../../base/env.ts';
import { Fault } from '../../../base/refusal.ts';
import { discardDamaged, repairEntries, salvage } from '../integrity/repair-entries.ts';
import { isIntact } from '../integrity/sum-check.ts';
import { verify } from '../integrity/verify.ts';
import type { Upkeep } from '../layout/layout.ts';
import type { Progress, Repairing } from '../ledger.ts';
import type { ReadingDeps } from './reading.ts';

export type RepairingDeps = Pick<ReadingDeps, 'machine' | 'indexRepair'> & {
  readonly upkeep: Pick<Upkeep, 'repairIndex' | 'reindex'>;
  readonly closed: Signal;
};

export function repairing({ machine, upkeep, closed, indexRepair }: RepairingDeps): Repairing {
  function untilClosed(progress: Progress): Progress {
    return (done, total) => {
      if (closed.aborted) throw new Fault('the ledger is closed');
      progress(done, total);
    };
  }
  return {
    async verify() {
      await indexRepair();
      return verify(machine);
    },
    async isIntact(step) {
      await indexRepair();
      return isIntact(machine, step);
    },
    repairEntries: (candidates) => repairEntries(machine, candidates),
    salvage: (keep) => salvage(machine, keep),
    repairIndex: (progress) => upkeep.repairIndex(untilClosed(progress)),
    async reindex(progress, isUseless) {
      if (isUseless !== undefined) await discardDamaged(machine, isUseless);
      await upkeep.reindex(untilClosed(progress));
      machine.integrity.compared([], false);
    },
  };
}
