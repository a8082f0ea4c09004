/**
 * Local paths are the storage keys of a shared mount that performance replication must not copy to other clusters. The layout
 * says where they are stored (docs/formats/performance-replication.md).
 *
 *   joined     below the mount's `shared/` prefix, with the rest: this cluster has never been in a performance replication set
 *   migrating  each entry is below one of the two prefixes, and every write goes to `local/`
 *   split      below `local/`
 *
 * Every transaction that uses a local path reads the layout, so one that overlaps a change of it runs again.
 */
import { getFrozenJson, getJson, putJson } from '../../storage/barrier/json-entry.ts';
import { isSetReadOnly } from '../../storage/barrier/set-keys.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import type { MountId } from './mount.ts';

export type LocalPathLayout = 'joined' | 'migrating' | 'split';

/** The progress of the migration from `joined` to `split`. */
export type Migration = {
  /** The backend whose own entries are moving; absent while those of the mounts are. */
  readonly backend?: string;
  /** Where the next step begins. */
  readonly cursor: string;
  readonly moved: number;
};

const LAYOUT_KEY = 'local/core/layout/state';
/** Separate from the layout's key, because each step writes it and requests must not conflict with that. */
export const MIGRATION_KEY = 'local/core/layout/migration';

export async function layoutOf(tx: ReadTx): Promise<LocalPathLayout> {
  return (await getFrozenJson<LocalPathLayout>(tx, LAYOUT_KEY)) ?? 'joined';
}

/** Starts the migration from `joined` to `split`. Does nothing on a cluster that has been in a performance replication set before. */
export async function beginMigration(tx: Tx): Promise<void> {
  if ((await layoutOf(tx)) !== 'joined') return;
  putJson(tx, LAYOUT_KEY, 'migrating');
  storeMigration(tx, { cursor: '', moved: 0 });
}

/** Undefined unless the layout is `migrating`. */
export function loadMigration(tx: ReadTx): Promise<Migration | undefined> {
  return getJson<Migration>(tx, MIGRATION_KEY);
}

export function storeMigration(tx: Tx, migration: Migration): void {
  putJson(tx, MIGRATION_KEY, migration);
}

/** Sets the layout to `split`, which ends a migration. A new secondary begins with this layout. */
export function storeSplit(tx: Tx): void {
  putJson(tx, LAYOUT_KEY, 'split');
  tx.delete(MIGRATION_KEY);
}

/** Whether this cluster may write all of a mount's data. Otherwise it may write only the local paths. */
export async function isWritable(tx: ReadTx, { local }: Pick<MountId, 'local'>): Promise<boolean> {
  return local || !(await isSetReadOnly(tx));
}
