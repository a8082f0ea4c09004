/**
 * The seed: a per-mount secret, stored with its first connection. Names of users and rotated passwords derive from it, so a
 * promoted cluster can compute what the former primary did last (docs/decisions/0047-databases-through-a-failover.md).
 */

import { assert } from '../../base/assert.ts';
import { type Bytes, utf8 } from '../../base/bytes.ts';
import type { Crypto } from '../../base/crypto.ts';
import type { Entropy } from '../../base/env.ts';
import type { ExternalContext } from '../../model/logical/external-call.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';

export const SEED = 'seed';

/** For this long after a failover, the engine assumes that the former primary may still be acting. */
export const AFTERMATH_MS = 7 * 24 * 3_600_000;

/**
 * A placeholder for the epoch of a credential that was imported from a snapshot of Vault or OpenBao. It stands for the first
 * epoch of the converted data.
 */
export const SOURCE_EPOCH = 'source';

export async function ensureSeed(view: Tx, entropy: Entropy): Promise<void> {
  if ((await view.get(SEED)) === undefined) view.put(SEED, entropy.bytes(32));
}

export function findSeed(view: ReadTx): Promise<Bytes | undefined> {
  return view.get(SEED);
}

export async function getSeed(view: ReadTx): Promise<Bytes> {
  const seed = await findSeed(view);
  assert(seed !== undefined, 'a mount with a connection has a seed');
  return seed;
}

/** HMAC in counter mode: the same bytes for the same secret and purpose, and unpredictable without the secret. */
export function derivedEntropy(crypto: Crypto, secret: Bytes, purpose: string): Entropy {
  const key = crypto.macKey(secret);
  const unused: number[] = [];
  let block = 0;
  return {
    bytes(length) {
      while (unused.length < length) unused.push(...key.mac(utf8(`${block++}/${purpose}`)));
      return Uint8Array.from(unused.splice(0, length));
    },
  };
}

export function currentEpoch({ epochs }: Pick<ExternalContext, 'epochs'>): string {
  return epochs().at(-1)?.id ?? '';
}

/** Whether no failover or restore has followed `epoch`, so that no rotation can have been lost. */
export function isLosslessSince({ epochs }: Pick<ExternalContext, 'epochs'>, epoch: string): boolean {
  const all = epochs();
  // The restore that imported converted data is listed after its first epoch, and its ID ends with that epoch's ID.
  const arrival = all[1]?.id.endsWith(`@${all[0]?.id}`) ? 1 : 0;
  const at = epoch === SOURCE_EPOCH ? arrival : all.findIndex(({ id }) => id === epoch);
  return at >= 0 && all.slice(at + 1).every(({ isPlanned }) => isPlanned);
}

/** Whether a credential of this epoch is unchanged since a planned migration imported it. */
export function isMigrated(external: Pick<ExternalContext, 'epochs'>, epoch: string): boolean {
  return epoch === SOURCE_EPOCH && isLosslessSince(external, epoch);
}
