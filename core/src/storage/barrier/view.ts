/** A transaction narrowed to one prefix, as an engine sees its own storage. */
import type { Bytes } from '../../base/bytes.ts';
import { type ReadTx, type Tx, withoutWrites } from './store.ts';

/**
 * Returns a view of `tx` whose keys are relative to `prefix` (which ends with "/"). It passes on `isOutsideSet`, which says that
 * the cluster has never been in a performance replication set.
 */
export function viewOf(tx: Tx, prefix: string): Tx;
export function viewOf(tx: ReadTx, prefix: string): ReadTx;
export function viewOf(whole: ReadTx, prefix: string): Tx {
  const tx = withoutWrites(whole);
  if (prefix === '' && tx.namespace !== undefined) return tx;
  return {
    isOutsideSet: tx.isOutsideSet,
    get: (key: string): Promise<Bytes | undefined> => tx.get(prefix + key),
    parsed: (key, parse) => tx.parsed(prefix + key, parse),
    put: (key, value, form) => tx.put(prefix + key, value, form),
    delete: (key) => tx.delete(prefix + key),
    list: (below, page) => tx.list(prefix + below, page),
    scan: async (below, limit, after) => {
      const keys = await tx.scan(prefix + below, limit, after === undefined ? undefined : prefix + after);
      return keys.map((key) => key.slice(prefix.length));
    },
    afterCommit: (effect) => tx.afterCommit(effect),
  };
}
