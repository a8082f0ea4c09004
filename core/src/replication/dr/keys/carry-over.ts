/**
 * The primary's part in a lost rekey. A rekey changes only what the root key is sealed with, and all clusters of a set have one
 * root key, so the stored result of the ceremony is valid on each of them. No share travels.
 */

import { assert } from '../../../base/assert.ts';
import { EMPTY, equalConstantTime, fromHex, toBase64, toHex, utf8 } from '../../../base/bytes.ts';
import { badRequest } from '../../../base/refusal.ts';
import { type BarrierControl, SEAL_CONFIG_KEY, SEALED_ROOT_KEY } from '../../../storage/barrier/barrier.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import {
  copyRekeyBackup,
  type RekeyBackup,
  readRekeyBackup,
} from '../../../storage/seal/ceremonies/rekey-backup.ts';
import { readSealConfig, replacing, type SealConfig } from '../../../storage/seal/seal-config.ts';
import { loadBytes } from '../../link/enroll/credentials.ts';
import { listSecondaries, saveSecondary } from '../known-secondaries.ts';
import type { DrParts } from '../parts.ts';
import type { CarriedRekey } from '../peer-rpc.ts';
import { TEXT } from '../texts.ts';
import { canCarryOver, haveSameShares } from './lost-rekey.ts';
import { KEY_TEXT } from './texts.ts';

type Rekey = { readonly config: SealConfig; readonly sealedRootKey: string; readonly backup?: RekeyBackup };

const LABEL = 'holdfast carried rekey v1\n';

export function packRekey(barrier: BarrierControl): Promise<CarriedRekey> {
  return barrier.read(async (tx) => {
    const config = await getJson<SealConfig>(tx, SEAL_CONFIG_KEY);
    const sealedRootKey = await tx.get(SEALED_ROOT_KEY);
    assert(config !== undefined && sealedRootKey !== undefined, 'a cluster with a lost rekey has a seal');
    const backup = await readRekeyBackup(tx);
    const rekey = JSON.stringify({ config, sealedRootKey: toBase64(sealedRootKey), backup });
    return { rekey, proof: toHex(barrier.lineageMac(utf8(LABEL + rekey))) };
  });
}

/** Makes the carried shares those of this primary. Gives the clusters that lack them still. */
export async function takeRekey(dr: DrParts, { rekey, proof }: CarriedRekey): Promise<readonly string[]> {
  const { barrier, env } = dr.deps;
  if (dr.state.role() !== 'primary') throw badRequest(TEXT.notPrimary);
  if (!equalConstantTime(barrier.lineageMac(utf8(LABEL + rekey)), fromHex(proof) ?? EMPTY))
    throw badRequest(KEY_TEXT.notOfThisSet);
  // Only `packRekey` of a cluster with this keyring makes what passes the MAC.
  const { config, sealedRootKey, backup } = JSON.parse(rekey) as Rekey;
  const isTaken = await barrier.transact(async (tx) => {
    const present = await getJson<SealConfig>(tx, SEAL_CONFIG_KEY);
    assert(present !== undefined, 'an unsealed cluster has a seal configuration');
    if (haveSameShares(config, present)) return false;
    if (!canCarryOver({ mine: config, theirs: present })) throw badRequest(KEY_TEXT.rekeyedSince);
    putJson(tx, SEAL_CONFIG_KEY, config.replaces ? config : replacing(config, present, env.clock.now()));
    tx.put(SEALED_ROOT_KEY, loadBytes(sealedRootKey));
    if (backup !== undefined) copyRekeyBackup(tx, backup);
    return true;
  });
  if (isTaken) {
    dr.log.write('warn', KEY_TEXT.tookRekey);
    dr.observer.event('rekey-carried-over', 'warn', KEY_TEXT.tookRekey);
  }
  await dr.keys.awaitShares(dr.guard.settings.durabilityTimeoutMs);
  return (await dr.keys.sharesLackedBy()) ?? [];
}

/** Keeps with the secondary of `pin` that it has stopped at a rekey which this primary lacks, or that it has no longer. */
export async function noteLostRekey(
  { deps }: DrParts,
  pin: string,
  { isOpen, time }: { readonly isOpen: boolean; readonly time?: number | undefined },
): Promise<void> {
  const against = (await readSealConfig(deps.barrier.ledger))?.nonce;
  await deps.barrier.transact(async (tx) => {
    const known = (await listSecondaries(tx)).find((secondary) => secondary.pin === pin);
    if (known === undefined) throw badRequest('it does not know this secondary');
    saveSecondary(tx, { ...known, lostRekey: isOpen && against ? { against, time } : undefined });
  });
}
