/** Turns a set of mounts into a key filter (`Selection`) that includes all shared entries except the data of other mounts. */

import { type MountSet, membership } from '../../../model/mounts/mount-set.ts';
import { isSetKey, PER_CLUSTER_RANGES } from '../../../storage/barrier/set-keys.ts';
import { type Entry, prefixEnd } from '../../../storage/engine/engine.ts';
import { compareKeys } from '../../../storage/engine/key-order.ts';
import type { Reading } from '../../../storage/ledger/ledger.ts';
import type { KeyRange, Selection } from '../../../storage/ledger/merkle/filtered-index.ts';

/** The same roots as in `mountPrefix`. */
const MOUNT_ROOTS: readonly string[] = ['shared/auth/', 'shared/logical/'];

export function selectionOf(mounts: MountSet): Selection {
  const isSelected = membership(mounts);
  return {
    includes(key) {
      const uuid = mountOfKey(key);
      return uuid === undefined ? isSetKey(key) : isSelected(uuid);
    },
    excluded: [...PER_CLUSTER_RANGES, ...MOUNT_ROOTS.flatMap((root) => excludedBelow(root, mounts))],
  };
}

/** As `Reading.scan`, for the selected entries. It skips the others itself, so no cursor has to name one of their keys. */
export async function scanSelection(
  ledger: Pick<Reading, 'scan'>,
  { includes, excluded }: Selection,
  after: string,
  bytesMax: number,
): Promise<readonly Entry[]> {
  for (let cursor = compareKeys(after, 'shared/') < 0 ? 'shared/' : after; ;) {
    const page = await ledger.scan(cursor, bytesMax);
    const selected = page.filter(({ key }) => includes(key));
    const last = page.at(-1)?.key;
    if (last === undefined || selected.length > 0) return selected;
    cursor =
      excluded.find(({ from, to }) => compareKeys(from, last) <= 0 && compareKeys(last, to) < 0)?.to ?? last;
  }
}

/** The UUID of the shared mount that stores `key`. */
export function mountOfKey(key: string): string | undefined {
  const root = MOUNT_ROOTS.find((prefix) => key.startsWith(prefix));
  return root && key.slice(root.length, key.indexOf('/', root.length));
}

function excludedBelow(root: string, { kind, uuids }: MountSet): readonly KeyRange[] {
  const listed = uuids.map((uuid) => `${root}${uuid}/`).map((from) => ({ from, to: prefixEnd(from) }));
  if (kind === 'except') return listed;
  const ends = [...listed.map(({ from }) => from), prefixEnd(root)];
  return ends.map((to, at) => ({ from: listed[at - 1]?.to ?? root, to }));
}
