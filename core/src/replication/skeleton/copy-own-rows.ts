/**
 * Copies the entries under `own/`, which are never replicated, so that a cluster keeps them when an initial sync replaces its
 * data.
 */

import type { Bytes } from '../../base/bytes.ts';
import { type BarrierControl, KEPT_ROOT_KEYS_KEY } from '../../storage/barrier/barrier.ts';
import type { Store } from '../../storage/barrier/store.ts';
import { rootKeyIdsOf } from './root-key/entries.ts';
import { isRotationLost, noteRetired } from './root-key/lost-rotation.ts';
import { putOwn } from './rows.ts';

/**
 * The `own/` rows that describe the old data, its root key or the old role, and so are not copied. Stranded sets are copied,
 * because they are the only copy of their writes.
 */
const NOT_COPIED =
  /^own\/(replication\/(?!dr\/stranded\/)|core\/(encryptions$|wrapped-root-key$|key-handover$|kept-root-keys$|dr-operation-token$|restore-(marker|outcome)$|restores\/))/;
const OWN_ROWS_PER_PAGE = 200;
/** The chunks of stranded WAL entries are large. */
const OWN_ROWS_PER_COMMIT = 8;

export async function copyOwnRows(from: Store, to: Store): Promise<void> {
  for (let after: string | undefined; ;) {
    const keys = await from.read((tx) => tx.scan('own/', OWN_ROWS_PER_PAGE, after));
    const keysToCopy = keys.filter((key) => !NOT_COPIED.test(key));
    for (let at = 0; at < keysToCopy.length; at += OWN_ROWS_PER_COMMIT) {
      const batch = keysToCopy.slice(at, at + OWN_ROWS_PER_COMMIT);
      const values = await from.read((tx) => Promise.all(batch.map((key) => tx.get(key))));
      await to.transact(async (tx) => {
        for (const [n, key] of batch.entries()) {
          const value = values[n];
          if (value !== undefined) tx.put(key, value);
        }
      });
    }
    if (keys.length < OWN_ROWS_PER_PAGE) return;
    after = keys.at(-1);
  }
}

/**
 * Copies this cluster's current and former root keys into `to`, encrypted under its `rootKey`. A former member of the replication
 * set needs them, because its stranded sets may be under keys that its primary lacks. It also records if the primary has lost a
 * root key rotation.
 */
export async function copyRootKeys(from: BarrierControl, to: BarrierControl, rootKey: Bytes): Promise<void> {
  const [mine, theirs] = [rootKeyIdsOf(from), rootKeyIdsOf(to)];
  const hasOthers = mine.length > 1 || (await from.ledger.begin().get(KEPT_ROOT_KEYS_KEY)) !== undefined;
  if (!hasOthers || mine.at(-1) !== theirs.at(-1)) return;
  await putOwn(to.ledger, [from.keptRootKeys(rootKey)]);
  if (isRotationLost(theirs, mine)) await noteRetired(to, { id: to.rootKeyInfo().id, isLost: true });
}
