/**
 * Handles a restore from a snapshot that has other key shares than this cluster. Bringing those shares back counts as a rekey,
 * for this cluster and for its secondaries. `present` is the current data, and `restored` the snapshot's.
 */

import type { Env } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import { SEAL_CONFIG_KEY, SEALED_ROOT_KEY } from '../../../storage/barrier/barrier.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { Store } from '../../../storage/barrier/store.ts';
import type { Reading } from '../../../storage/ledger/ledger.ts';
import {
  copyRekeyBackup,
  deleteRekeyBackup,
  readRekeyBackup,
} from '../../../storage/seal/ceremonies/rekey-backup.ts';
import { readSealConfig, replacing, type SealConfig } from '../../../storage/seal/seal-config.ts';
import { haveSameShares } from './lost-rekey.ts';
import { putNote, SHARES_ID } from './notes.ts';

/**
 * Records the shares in `restored` as a new rekey that replaces the shares in `present`, and notes that no secondary has
 * confirmed it yet.
 */
export async function noteRestoredShares(env: Env, present: Reading, restored: Store): Promise<void> {
  const before = await readSealConfig(present);
  const nonce = uuid(env.entropy);
  await restored.transact(async (tx) => {
    const config = await getJson<SealConfig>(tx, SEAL_CONFIG_KEY);
    if (config === undefined) return;
    putJson(tx, SEAL_CONFIG_KEY, replacing({ ...config, nonce }, before, env.clock.now()));
    putNote(tx, SHARES_ID, { names: ['sys/rekey'], keys: [SEALED_ROOT_KEY] });
  });
}

/**
 * Copies the current rekey backup (the stored, encrypted key shares) into `restored`, because it must hold the shares that stay
 * valid.
 */
export async function keepRekeyBackup(present: Store, restored: Store): Promise<void> {
  const backup = await present.read(readRekeyBackup);
  await restored.transact(async (tx) => {
    if ((await readRekeyBackup(tx))?.nonce === backup?.nonce) return;
    if (backup === undefined) deleteRekeyBackup(tx);
    else copyRekeyBackup(tx, backup);
  });
}

export async function wasRekeyed(present: Reading, restored: Reading): Promise<boolean> {
  const [now, then] = await Promise.all([present, restored].map(readSealConfig));
  return now === undefined || then === undefined ? now !== then : !haveSameShares(now, then);
}

/**
 * Whether the cluster has left the strict mode, in which recovery keys cannot open the data, since the snapshot. Clusters with a
 * Shamir seal could not be unsealed with the snapshot's shares.
 */
export async function hasLeftStrictMode(present: Reading, restored: Reading): Promise<boolean> {
  const [now, then] = await Promise.all([present, restored].map(readSealConfig));
  return then?.strict === true && now?.strict !== true;
}
