/** A cluster's stored backup state. It is replicated to DR secondaries, so settings and restore test results survive a failover. */
import type { RestoreTestResult } from '@holdfast/api/backup';
import { lastRestoreTime } from '../replication/dr/restores.ts';
import { getJson } from '../storage/barrier/json-entry.ts';
import type { ReadTx } from '../storage/barrier/store.ts';
import type { StoredFile } from './deps.ts';
import type { Settings } from './settings.ts';
import type { ExpectedWindow } from './window.ts';

export const SETTINGS_PREFIX = 'local/backup/settings/';
export const RESTORE_TESTS_PREFIX = 'local/backup/proofs/';
export const WINDOWS_PREFIX = 'local/backup/windows/';
/**
 * An entry here means that a full backup was requested and is not done. It is not in the WAL, so it does not change the Merkle
 * root.
 */
export const FULL_REQUESTED_PREFIX = 'own/backup/order/';

/** The stored results of a backup's restore tests. */
export type RestoreTestResults = {
  readonly newest?: RestoreTestResult;
  /** The time of the newest restore test that passed. */
  readonly verified?: number;
  /** The restore test of the newest state failed. A test of an older time does not make up for that. */
  readonly isOwed?: boolean;
};

/** The stored record of a backup's recovery window: the times that should be restorable, and what is known about its files. */
export type WindowRecord = ExpectedWindow & {
  /** Identifies the directory or bucket that holds the files. */
  readonly destination: string;
  /** The time of the last restore that this record accounts for. */
  readonly restoredAt: number;
  /** The names of the oldest retained full backup and the newest one, which the other nodes probe. */
  readonly markers: readonly string[];
  /** The names of files that failed their checks when they were read. */
  readonly corrupt: readonly string[];
  /** Files that have shrunk, with the size that they should have. */
  readonly truncated: readonly StoredFile[];
  /** The cluster and node that stored this record. A change shows a failover or an election. */
  readonly writer: { readonly cluster: string; readonly node: string };
};

export type StoredBackup = {
  readonly name: string;
  readonly settings: Settings;
  readonly restoreTests: RestoreTestResults;
  readonly isFullRequested: boolean;
  /** Undefined before the first full backup. */
  readonly window: WindowRecord | undefined;
  /** When this cluster was last restored; 0 for never. */
  readonly restoredAt: number;
};

export function backupNames(tx: ReadTx): Promise<readonly string[]> {
  return tx.list(SETTINGS_PREFIX);
}

export function readSettings(tx: ReadTx, name: string): Promise<Settings | undefined> {
  return getJson<Settings>(tx, SETTINGS_PREFIX + name);
}

export async function readBackups(tx: ReadTx): Promise<readonly StoredBackup[]> {
  const backups: StoredBackup[] = [];
  for (const name of await backupNames(tx)) {
    const settings = await readSettings(tx, name);
    const restoreTests = (await getJson<RestoreTestResults>(tx, RESTORE_TESTS_PREFIX + name)) ?? {};
    const isFullRequested = (await tx.get(FULL_REQUESTED_PREFIX + name)) !== undefined;
    const window = await getJson<WindowRecord>(tx, WINDOWS_PREFIX + name);
    const restoredAt = await lastRestoreTime(tx);
    if (settings !== undefined)
      backups.push({ name, settings, restoreTests, isFullRequested, window, restoredAt });
  }
  return backups;
}
