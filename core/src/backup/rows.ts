/** What a cluster stores about its backups. DR secondaries get it, so settings and proofs outlive a failover. */
import type { BackupProof } from '@holdfast/api/backup';
import { getJson } from '../storage/barrier/json-entry.ts';
import type { ReadTx } from '../storage/barrier/store.ts';
import type { Settings } from './settings.ts';

export const SETTINGS_PREFIX = 'local/backup/settings/';
export const PROOFS_PREFIX = 'local/backup/proofs/';
/** An entry here says that a full backup was requested and is not done. It is in no record, so it changes no root. */
export const ORDERS_PREFIX = 'own/backup/order/';

export type Proofs = {
  readonly newest?: BackupProof;
  /** The time of the newest proof that passed. */
  readonly verified?: number;
  /** The proof of the newest state failed. A proof of an older moment does not make up for that. */
  readonly isOwed?: boolean;
};

export type StoredBackup = {
  readonly name: string;
  readonly settings: Settings;
  readonly proofs: Proofs;
  readonly isFullOrdered: boolean;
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
    if (settings !== undefined) backups.push({ name, settings, proofs, isFullOrdered });
  }
  return backups;
}
