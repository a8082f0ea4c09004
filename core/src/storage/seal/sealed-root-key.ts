/**
 * The root key as it is stored: under the key that the shares make. Strict recovery keys have a verifier in its place,
 * which encrypts nothing. It has a version of its own, so that a release without auto-unseal refuses it.
 */

import { type Bytes, concat, EMPTY, utf8, wipe } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { Fault } from '../../base/refusal.ts';
import { SEALED_ROOT_KEY } from '../barrier/barrier.ts';
import { combine } from './shamir/split.ts';

/** What a threshold of valid shares yields. Wipe the keys after use. */
export type Quorum = {
  readonly unsealKey: Bytes;
  /** Undefined for strict recovery keys. */
  readonly rootKey: Bytes | undefined;
};

/** Format: version byte, 12-byte nonce, AES-256-GCM ciphertext and tag with the entry's name as AAD. */
const VERSION = 1;
const VERSION_VERIFIER = 2;
const NONCE_BYTES = 12;
const KEY_BYTES = 32;
const AAD = utf8(SEALED_ROOT_KEY);

/** The stored form of `rootKey` under `unsealKey`. Each unseal key seals once or twice, so random nonces do not meet. */
export function sealRootKey(env: Env, unsealKey: Bytes, rootKey: Bytes): Bytes {
  return encrypt(env, VERSION, unsealKey, rootKey);
}

/** The entry that recognises `unsealKey` and yields no root key. */
export function verifierOf(env: Env, unsealKey: Bytes): Bytes {
  return encrypt(env, VERSION_VERIFIER, unsealKey, EMPTY);
}

/** Undefined when `shares` are not a threshold of those that `stored` was made for. */
export function quorumOf(env: Env, stored: Bytes, shares: readonly Bytes[]): Quorum | undefined {
  const [version] = stored;
  if (version !== VERSION && version !== VERSION_VERIFIER)
    throw new Fault('the sealed root key has an unknown version');
  const unsealKey = unsealKeyOf(shares);
  if (unsealKey === undefined) return undefined;
  const nonce = stored.subarray(1, 1 + NONCE_BYTES);
  const opened =
    unsealKey.length === KEY_BYTES
      ? env.crypto.aeadKey(unsealKey).open(nonce, stored.subarray(1 + NONCE_BYTES), AAD)
      : undefined;
  if (opened !== undefined) return { unsealKey, rootKey: version === VERSION ? opened : undefined };
  wipe(unsealKey);
  return undefined;
}

/** Unverified. A single share is the unseal key itself (Vault with threshold 1). Wipe it after use. */
export function unsealKeyOf(shares: readonly Bytes[]): Bytes | undefined {
  return shares.length === 1 ? shares[0]?.slice() : combine(shares);
}

export function wipeQuorum({ unsealKey, rootKey }: Quorum): void {
  wipe(unsealKey);
  if (rootKey !== undefined) wipe(rootKey);
}

function encrypt(env: Env, version: number, unsealKey: Bytes, plaintext: Bytes): Bytes {
  const nonce = env.entropy.bytes(NONCE_BYTES);
  return concat(Uint8Array.of(version), nonce, env.crypto.aeadKey(unsealKey).seal(nonce, plaintext, AAD));
}
