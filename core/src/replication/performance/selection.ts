/** The entries that a set of mounts selects: those of the replication set, without the data of other mounts. */

import { type MountSet, membership } from '../../model/mounts/mount-set.ts';
import { isSetKey, RANGES_OF_EACH_CLUSTER } from '../../storage/barrier/set-keys.ts';
import { prefixEnd } from '../../storage/engine/engine.ts';
import type { KeyRange, Selection } from '../../storage/ledger/merkle/partial-index.ts';

/** As in `mountPrefix`. */
const MOUNT_ROOTS: readonly string[] = ['shared/auth/', 'shared/logical/'];

export function selectionOf(mounts: MountSet): Selection {
  const isSelected = membership(mounts);
  return {
    includes(key) {
      const uuid = mountOfKey(key);
      return uuid === undefined ? isSetKey(key) : isSelected(uuid);
    },
    excluded: [...RANGES_OF_EACH_CLUSTER, ...MOUNT_ROOTS.flatMap((root) => excludedBelow(root, mounts))],
  };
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
