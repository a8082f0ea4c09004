/**
 * The two layouts of a ledger, on disks in memory. The embedded store has WAL segments and index pages. Raft, PostgreSQL, etcd
 * and `inmem` have rows. Code that moves data between two storages needs a test with each layout on each side.
 */

import type { StorageEngine } from '../storage/engine/engine.ts';
import { memoryEngine } from '../storage/engine/memory.ts';
import { VolumeDisk } from '../storage/engine/testing/memory-volume.ts';
import type { FolderEnv } from '../storage/ledger/folder/engine.ts';
import { openFolderEngine } from '../storage/ledger/folder/testing/store.ts';

export const LAYOUTS = ['embedded', 'rows'] as const;

export type Layout = (typeof LAYOUTS)[number];

export const LAYOUT_PAIRS: readonly (readonly [Layout, Layout])[] = LAYOUTS.flatMap((from) =>
  LAYOUTS.map((to) => [from, to] as const),
);

/** Rows are stored in `disk.root`. */
export async function openStore(
  layout: Layout,
  env: FolderEnv,
  disk = new VolumeDisk(),
): Promise<StorageEngine> {
  return layout === 'embedded' ? openFolderEngine(disk, env) : memoryEngine('inmem', disk.root);
}
