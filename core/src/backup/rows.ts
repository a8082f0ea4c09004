/** What a cluster stores about its backups. DR secondaries get it, so settings and proofs outlive a failover. */
import type { RestoreTestResult } from '@holdfast/api/backup';
import { lastRestoreTime } from '../replication/dr/restores.ts';
import { getJson } from '../storage/barrier/json-entry.ts';
import type { ReadTx } from '../storage/barrier/store.ts';
import type { StoredFile } from './deps.ts';
import type { Settings } from './settings.ts';
import type { ExpectedWindow } from './window.ts';

export const SETTINGS_PREFIX = 'local/backup/settings/';
export const PROOFS_PREFIX = 'local/backup/proofs/';
export const WINDOWS_PREFIX = 'local/backup/windows/';
/** An entry here says that a full backup was requested and is not done. It is in no record, so it changes no root. */
export const ORDERS_PREFIX = 'own/backup/order/';

export type Proofs = {
  readonly newest?: RestoreTestResult;
  /** The time of the newest proof that passed. */
  readonly verified?: number;
  /** The proof of the newest state failed. A proof of an older moment does not make up for that. */
  readonly isOwed?: boolean;
};

export type WindowRecord = ExpectedWindow & {
  /** The `destinationId` of the files. */
  readonly destination: string;
  /** The time of the last restore that this record accounts for. */
  readonly restoredAt: number;
  /** The oldest retained full backup and the newest one, which the other nodes look for. */
  readonly markers: readonly string[];
  readonly corrupt: readonly string[];
  /** Files that have shrunk, with the size that they should have. */
  readonly truncated: readonly StoredFile[];
  readonly writer: { readonly cluster: string; readonly node: string };
};

export type StoredBackup = {
  readonly name: string;
  readonly settings: Settings;
  readonly proofs: Proofs;
  readonly isFullOrdered: boolean;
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
    const proofs = (await getJson<Proofs>(tx, PROOFS_PREFIX + name)) ?? {};
    const isFullOrdered = (await tx.get(ORDERS_PREFIX + name)) !== undefined;
    const window = await getJson<WindowRecord>(tx, WINDOWS_PREFIX + name);
    const restoredAt = await lastRestoreTime(tx);
    if (settings !== undefined) backups.push({ name, settings, proofs, isFullOrdered, window, restoredAt });
  }
  return backups;
}
