/** Compares the live data with the restored data by their Merkle indexes, so the cost depends on the differences alone. */

import { FETCH_KEYS_MAX } from '../../../../base/limits.ts';
import type { Pace } from '../../../../base/pace.ts';
import { compareAt, pairsBelow } from '../../../../replication/sync/compare.ts';
import type { Reading } from '../../../../storage/ledger/ledger.ts';

/** Returns the storage keys whose ciphertext differs, or that only one of the two has. */
export async function differingKeys(
  live: Reading,
  restored: Reading,
  pace: Pace,
): Promise<readonly string[]> {
  const keys: string[] = [];
  for (const keyClass of ['shared', 'local'] as const) {
    const addKeys = async (ledger: Reading, hashes: readonly string[]) => {
      for (let at = 0; at < hashes.length; at += FETCH_KEYS_MAX) {
        // A damaged entry must not prevent the restore that replaces it.
        const entries = await ledger.fetch(keyClass, hashes.slice(at, at + FETCH_KEYS_MAX), () => undefined);
        for (const { key } of entries) keys.push(key);
        await pace();
      }
    };
    const inRestored = (path: string) => restored.node(keyClass, path);
    const frontier = [''];
    for (let path = frontier.pop(); path !== undefined; path = frontier.pop()) {
      const { descend, ranges, fetch, drop } = compareAt(path, inRestored(path), (at) =>
        live.node(keyClass, at),
      );
      const deleted = ranges.flatMap((range) =>
        [...pairsBelow(range.path, inRestored)].map(({ key }) => key),
      );
      frontier.push(...descend);
      await addKeys(restored, [...fetch, ...deleted]);
      await addKeys(live, drop);
    }
  }
  return keys;
}
