/**
 * Salts for the passwords that secrets engines rotate. Such a password is derived from a seed in its mount, and an old root key
 * can decrypt that seed, so a salt is mixed in. Each is derived from a rotated root key, so all clusters of a replication set
 * compute the same ones, and a restore of older data brings no old one back.
 */

import { getJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
export const PASSWORD_SALTS_KEY = 'own/core/password-salts';
/**
 * Where an active salt is stored that is too old for the other clusters to try by themselves: the local key on a performance
 * secondary, the shared one on a primary.
 */
export const LOCAL_SALT_KEY = 'local/core/password-salt';
export const SHARED_SALT_KEY = 'shared/core/password-salt';

export type PasswordSalts = {
  /** The salts that any cluster of the replication set may have used, newest first. */
  readonly known: readonly string[];
  /** The salt for new passwords. Every secondary has its root key, and so can derive them after a failover. */
  readonly active?: string | undefined;
};

/** Returns all salts to try for an existing password, and the salt for new ones. */
export async function loadPasswordSalts(tx: ReadTx): Promise<PasswordSalts> {
  const { known, active } = await loadOwnSalts(tx);
  if (known.length === 0) return { known };
  const older = [
    await getJson<string>(tx, SHARED_SALT_KEY),
    await getJson<string>(tx, LOCAL_SALT_KEY),
    active,
  ];
  return { known: [...new Set([...known, ...older.flatMap((salt) => salt ?? [])])], active };
}

/** Returns only the salts that this cluster has derived from root keys. */
export async function loadOwnSalts(tx: ReadTx): Promise<PasswordSalts> {
  return (await getJson<PasswordSalts>(tx, PASSWORD_SALTS_KEY)) ?? { known: [] };
}
