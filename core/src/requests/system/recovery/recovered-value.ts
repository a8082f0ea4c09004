/**
 * Computes what a recovery from a snapshot would store for one key, without storing it. A key family is a group of storage keys
 * that a backend declares, with the rule that recovers them.
 */

import { type Bytes, sameValue } from '../../../base/bytes.ts';
import { sameJson } from '../../../base/json.ts';
import type { KeyFamily } from '../../../model/logical/key-table.ts';
import type { RecoveryContext } from '../../../model/logical/recovery.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import type { Tx } from '../../../storage/barrier/store.ts';

/** Runs the recovery rule of the key's family against an empty in-memory mount, and returns the value that it writes. */
export async function recoveredValue(
  at: RecoveryContext & { readonly isCopy?: boolean },
  { recover }: KeyFamily,
  key: string,
): Promise<Bytes | undefined> {
  const entries = new Map<string, Bytes>();
  const view: Tx = {
    get: async (one) => entries.get(one),
    async parsed(one, parse) {
      const value = entries.get(one);
      return value && parse(value);
    },
    list: async () => [],
    scan: async () => [],
    put: (one, value) => void entries.set(one, value),
    delete: (one) => void entries.delete(one),
    afterCommit: () => undefined,
  };
  await recover?.({ isCopy: false, ...at, view }, key, await at.past.view.get(key));
  return entries.get(key);
}

/** Whether two stored values are equal, ignoring the order of JSON fields. */
export function sameEntry(a: Bytes | undefined, b: Bytes | undefined): boolean {
  if (sameValue(a, b)) return true;
  try {
    return a !== undefined && b !== undefined && sameJson(parseJsonEntry(a), parseJsonEntry(b));
  } catch {
    // Key material need not be JSON.
    return false;
  }
}
