/** Adopts key shares that Vault or OpenBao generated as the shares of a Holdfast root key, so that their holders keep them. */
import { assert } from '../../base/assert.ts';
import { type Bytes, toBase64, wipe } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { uuid } from '../../base/ids.ts';
import { fingerprint, type SealConfig, sealConfig } from './seal-config.ts';
import { unsealKeyOf } from './sealed-root-key.ts';
import { type ShareEntries, shareEntries } from './sealed-shares.ts';
import { allShares } from './shamir/split.ts';

export type AdoptedShares = { readonly shares: number; readonly threshold: number } & (
  | /** A threshold of the shares, already verified. */ { readonly quorum: readonly Bytes[] }
  /** The key that the shares combine to. An auto seal yields this key, and no share. */
  | { readonly key: Bytes }
);

/**
 * Returns the seal entries for the adopted shares. Without `rootKey` they become strict recovery keys, which cannot decrypt the
 * root key.
 */
export function adoptShares(env: Env, adopted: AdoptedShares, rootKey: Bytes | undefined): ShareEntries {
  const { threshold } = adopted;
  const key = 'key' in adopted ? adopted.key.slice() : unsealKeyOf(adopted.quorum);
  assert(key !== undefined, 'verified shares combine to a key');
  // It is unknown which shares the absent holders have, so fingerprints of all 255 possible shares are stored.
  const shares = threshold === 1 ? [key] : 'quorum' in adopted ? allShares(adopted.quorum) : [];
  const config: SealConfig = {
    ...sealConfig(env.crypto, { shares, threshold, nonce: uuid(env.entropy), strict: rootKey === undefined }),
    shares: adopted.shares,
    ...(shares.length === 0 && { keyFingerprint: toBase64(fingerprint(env.crypto, key)) }),
  };
  const entries = shareEntries(env, config, key, rootKey);
  [key, ...shares].forEach(wipe);
  return entries;
}
