/** The context in which a restore in place carries parts of the live data over into the restored data. */

import type { Pace } from '../../../../base/pace.ts';
import type { Tx } from '../../../../storage/barrier/store.ts';
import { viewOf } from '../../../../storage/barrier/view.ts';
import type { Core } from '../../../kernel/core.ts';
import type { LaterWrites } from '../../recovery/later-writes.ts';

export type Restoring = {
  readonly core: Core;
  /** The node over the restored data. It runs no role. */
  readonly staged: Core;
  /** The restored and the live data, for reading. Each read is a transaction of its own. */
  readonly past: Tx;
  readonly live: Tx;
  /** The storage keys at which the two differ. */
  readonly differing: readonly string[];
  /** The writes since the restore point, if all are known. */
  readonly history: LaterWrites | undefined;
  /** What former primaries have revoked in the mounts that the live data lacks. */
  readonly lostRevocations: Awaited<ReturnType<LaterWrites['readLostRevocations']>> | undefined;
  /** The operator wants the later revocations undone too. */
  readonly revives: boolean;
  readonly pace: Pace;
  /** Adds a warning to the response. */
  readonly warn: (text: string) => void;
};

/** A transaction ends after the item that reaches one of these limits. */
const WRITES_MAX = 256;
const BYTES_MAX = 256 * 1024;
const ITEMS_MAX = 256;

/** Runs `write` for each item, in order, in bounded transactions on the restored data. Returns whether any has written. */
export async function writeEach<T>(
  { staged, pace }: Restoring,
  items: readonly T[],
  write: (tx: Tx, item: T) => Promise<void>,
): Promise<boolean> {
  const before = staged.barrier.ledger.head().index;
  for (let next = 0; next < items.length;) {
    next += await staged.store.transact(async (tx) => {
      let [done, writes, bytes] = [0, 0, 0];
      const counted: Tx = {
        ...viewOf(tx, ''),
        put(key, value, form) {
          writes += 1;
          bytes += value.length;
          tx.put(key, value, form);
        },
        delete(key) {
          writes += 1;
          tx.delete(key);
        },
      };
      for (const item of items.slice(next, next + ITEMS_MAX)) {
        await write(counted, item);
        done += 1;
        if (writes >= WRITES_MAX || bytes >= BYTES_MAX) break;
        await pace();
      }
      return done;
    });
  }
  return staged.barrier.ledger.head().index > before;
}
