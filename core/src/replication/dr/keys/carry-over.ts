/**
 * Transfers a lost rekey, which the former primary made but a failover lost, to the new primary. The primary receives the public
 * key of the shares and seals a fresh root key to it, so the rekey retires the old root key a second time. A MAC (the `proof`)
 * shows that the sender has the replication set's keys. Neither a share nor the lost root key is sent.
 */

import { assert } from '../../../base/assert.ts';
import {
  type Bytes,
  EMPTY,
  equalConstantTime,
  fromHex,
  toBase64,
  toHex,
  utf8,
  wipe,
} from '../../../base/bytes.ts';
import { CONNECT_MS_MAX } from '../../../base/limits.ts';
import { badRequest } from '../../../base/refusal.ts';
import { SEAL_CONFIG_KEY } from '../../../storage/barrier/barrier.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import {
  copyRekeyBackup,
  type RekeyBackup,
  readRekeyBackup,
} from '../../../storage/seal/ceremonies/rekey-backup.ts';
import { readSealConfig, type SealConfig } from '../../../storage/seal/seal-config.ts';
import { loadBytes } from '../../link/enroll/credentials.ts';
import { holdsPin } from '../../link/enroll/registry.ts';
import { expectFrame } from '../../link/frames/channel.ts';
import { requestRootKey } from '../../skeleton/root-key/exchange.ts';
import { listSecondaries, saveSecondary } from '../known-secondaries.ts';
import type { DrParts } from '../parts.ts';
import type { CarriedRekey } from '../peer-rpc.ts';
import { dialPrimary } from '../protocol/dial.ts';
import { helloOf } from '../protocol/greeting.ts';
import { withLineageProof } from '../protocol/lineage-proof.ts';
import { TEXT } from '../texts.ts';
import { canCarryOver, haveSameShares } from './lost-rekey.ts';
import { SHARES_ID } from './notes.ts';
import type { ShareConflict } from './share-conflict.ts';
import { KEY_TEXT } from './texts.ts';

/** The transferred rekey. */
type Rekey = {
  readonly config: SealConfig;
  readonly sealedRootKey: string;
  readonly rootKeyId: string;
  readonly publicKey?: string | undefined;
  readonly backup?: RekeyBackup | undefined;
};

const LABEL = 'holdfast carried rekey v1\n';

/** Builds the request that transfers this cluster's rekey to the primary. */
export async function packRekey(dr: DrParts, conflict: ShareConflict): Promise<CarriedRekey> {
  const { barrier, seal } = dr.deps;
  assert(seal !== undefined, 'a cluster with a lost rekey has a seal');
  const { config, sealedRootKey, rootKeyId, publicKey } = await seal.presentShares();
  const backup = await barrier.read(readRekeyBackup);
  const keys = {
    sealedRootKey: toBase64(sealedRootKey),
    rootKeyId,
    publicKey: publicKey && toBase64(publicKey),
  };
  const rekey = JSON.stringify({ config, ...keys, backup } satisfies Rekey);
  return { rekey, proof: toHex(proofOf(dr, rekey, await rotatedKeyOfPrimary(dr, conflict))) };
}

/** Installs the transferred key shares on this primary. Returns the clusters that still lack them. */
export async function installRekey(dr: DrParts, { rekey, proof }: CarriedRekey): Promise<readonly string[]> {
  const { barrier, seal } = dr.deps;
  if (dr.state.role() !== 'primary' || seal === undefined) throw badRequest(TEXT.notPrimary);
  const rotated = barrier.rootKeyInfo().generation > 1 ? barrier.rootKey() : undefined;
  if (!equalConstantTime(proofOf(dr, rekey, rotated), fromHex(proof) ?? EMPTY))
    throw badRequest(KEY_TEXT.notOfThisSet);
  // Only `packRekey` on a cluster with these keys can produce a valid MAC.
  const { config, sealedRootKey, publicKey, backup, rootKeyId } = JSON.parse(rekey) as Rekey;
  if (!haveSameShares(config, (await seal.presentShares()).config)) {
    const keys = {
      sealedRootKey: loadBytes(sealedRootKey),
      publicKey: publicKey ? loadBytes(publicKey) : undefined,
    };
    const warnings = await seal.installShares({ config, rootKeyId, ...keys }, async (tx) => {
      const theirs = await getJson<SealConfig>(tx, SEAL_CONFIG_KEY);
      assert(theirs !== undefined, 'an unsealed cluster has a seal configuration');
      if (!canCarryOver({ mine: config, theirs })) throw badRequest(KEY_TEXT.rekeyedSince);
      if (backup !== undefined) copyRekeyBackup(tx, backup);
    });
    dr.log.write('warn', [KEY_TEXT.tookRekey, ...warnings].join(' '));
    dr.observer.event('rekey-carried-over', 'warn', KEY_TEXT.tookRekey);
  }
  await dr.keys.awaitEverywhere(SHARES_ID, dr.guard.settings.durabilityTimeoutMs);
  return (await dr.keys.lackedBy(SHARES_ID)) ?? [];
}

/** Records in the registry whether the secondary with `pin` has stopped at a rekey that this primary lacks. */
export async function noteLostRekey(
  { deps }: DrParts,
  pin: string,
  { isOpen, time }: { readonly isOpen: boolean; readonly time?: number | undefined },
): Promise<void> {
  const against = (await readSealConfig(deps.barrier.ledger))?.nonce;
  await deps.barrier.transact(async (tx) => {
    const known = (await listSecondaries(tx)).find((secondary) => holdsPin(secondary, pin));
    if (known === undefined) throw badRequest('it does not know this secondary');
    saveSecondary(tx, { ...known, lostRekey: isOpen && against ? { against, time } : undefined });
  });
}

/**
 * Computes the MAC of `rekey`, and wipes `rotated`, the primary's root key. The MAC also depends on `rotated`, because a retired
 * root key is enough to derive the key of `lineageMac`, and must not be enough to install shares.
 */
function proofOf({ deps: { barrier, env } }: DrParts, rekey: string, rotated: Bytes | undefined): Bytes {
  const mac = barrier.lineageMac(utf8(LABEL + rekey));
  if (rotated === undefined) return mac;
  const proof = env.crypto.hkdf(rotated, mac, utf8(LABEL), mac.length);
  wipe(rotated);
  return proof;
}

/** Fetches the primary's rotated root key, as any enrolled secondary may. Undefined while the primary has its first root key. */
async function rotatedKeyOfPrimary(
  dr: DrParts,
  { link, activation }: ShareConflict,
): Promise<Bytes | undefined> {
  const { env, network, barrier } = dr.deps;
  const row = dr.state.row();
  const identity = dr.self.identity(activation?.setId ?? ('setId' in row ? row.setId : ''));
  const hello = withLineageProof(
    barrier,
    helloOf(env, identity, link.secondaryId, 'bootstrap', barrier.ledger),
  );
  const { channel, welcome } = await dialPrimary(env, network, link, hello, dr.state.signal());
  try {
    const [id, ...retired] = welcome.rootKeyIds ?? [];
    if (id === undefined || retired.length === 0) return undefined;
    return await requestRootKey(env.crypto, link.packageKey, id, async (request) => {
      await channel.sendWithin(request, CONNECT_MS_MAX);
      return expectFrame(await channel.receiveWithin(CONNECT_MS_MAX), 'root-key-answer');
    });
  } finally {
    channel.close();
  }
}
