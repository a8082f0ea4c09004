/** A restore that brings back earlier key shares is a rekey like any other, for this cluster and for its secondaries. */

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

/** Makes the shares in `restored` the successors of those in `present`, under a new nonce. */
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

/** Keeps the current rekey backup: the stored copies must be of the shares that stay valid. */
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

/** Whether the cluster has left the strict mode since `restored`. Its clusters with a Shamir seal could not open those shares. */
export async function hasLeftStrictMode(present: Reading, restored: Reading): Promise<boolean> {
  const [now, then] = await Promise.all([present, restored].map(readSealConfig));
  return then?.strict === true && now?.strict !== true;
}
