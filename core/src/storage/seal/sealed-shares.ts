/**
 * Encrypts a new root key for a set of key shares without having them, through their public key. Strict recovery keys cannot
 * decrypt the root key, and have no public key.
 *
 * The seal configuration stores that key as `sealingKey`, encrypted under the root key and bound to the shares' fingerprints.
 * Whoever can only write to the storage can therefore neither substitute a key of theirs, nor seal a root key of theirs. A leaked
 * root key yields the public key, which opens nothing.
 */
import { type Bytes, concat, EMPTY, fromBase64, toBase64, utf8, wipe } from '../../base/bytes.ts';
import type { AeadKey, Crypto } from '../../base/crypto.ts';
import type { Env } from '../../base/env.ts';
import { SEAL_CONFIG_KEY, SEALED_ROOT_KEY } from '../barrier/barrier.ts';
import { putJson } from '../barrier/json-entry.ts';
import { KEY_BYTES } from '../barrier/keyring.ts';
import { rootKeyId } from '../barrier/root-keys.ts';
import type { Tx } from '../barrier/store.ts';
import type { SealConfig } from './seal-config.ts';
import { publicKeyOf, sealRootKey, sealToPublicKey, verifierOf } from './sealed-root-key.ts';

/** The two replicated entries of a set of shares. */
export type ShareEntries = { readonly config: SealConfig; readonly sealedRootKey: Bytes };

export type SealedShares = ShareEntries & {
  /** ID of the root key that the entries were created for. */
  readonly rootKeyId: string;
  /** Undefined for strict recovery keys, and for shares of an earlier release until a quorum has submitted them. */
  readonly publicKey: Bytes | undefined;
};

const NONCE_BYTES = 12;
const KEY_INFO = utf8('holdfast sealing key v1');
const NONCE_INFO = utf8('holdfast sealing key nonce v1');

/** The entries of the shares that combine to `unsealKey`. Without `rootKey` they are strict recovery keys. */
export function shareEntries(
  env: Env,
  config: SealConfig,
  unsealKey: Bytes,
  rootKey: Bytes | undefined,
): ShareEntries {
  if (rootKey === undefined) return { config, sealedRootKey: verifierOf(env, unsealKey) };
  const sealingKey = sealingKeyOf(env.crypto, config, publicKeyOf(env.crypto, unsealKey), rootKey);
  return { config: { ...config, sealingKey }, sealedRootKey: sealRootKey(env, unsealKey, rootKey) };
}

/**
 * Encrypts the shares' public key under the root key. The nonce is derived from the plaintext, so it repeats only together with
 * it.
 */
export function sealingKeyOf(crypto: Crypto, config: SealConfig, publicKey: Bytes, rootKey: Bytes): string {
  const nonce = crypto.hkdf(rootKey, publicKey, NONCE_INFO, NONCE_BYTES);
  return toBase64(concat(nonce, handleOf(crypto, config, rootKey).seal(nonce, publicKey, EMPTY)));
}

/**
 * Adds the public key to entries that were created for `rootKey`. `learned` is used only if it is the sealing key of these shares
 * and this root key.
 */
export function sealedShares(
  crypto: Crypto,
  { config, sealedRootKey }: ShareEntries,
  rootKey: Bytes,
  learned?: string,
): SealedShares {
  const open = (sealingKey: unknown) => {
    const bytes = typeof sealingKey === 'string' ? fromBase64(sealingKey) : undefined;
    if (bytes === undefined || bytes.length < NONCE_BYTES + KEY_BYTES) return undefined;
    return handleOf(crypto, config, rootKey).open(
      bytes.subarray(0, NONCE_BYTES),
      bytes.subarray(NONCE_BYTES),
      EMPTY,
    );
  };
  const publicKey = open(config.sealingKey) ?? open(learned);
  return { config, sealedRootKey, rootKeyId: rootKeyId(crypto, rootKey), publicKey };
}

/** The entries with which `shares` open `rootKey`. Undefined if that needs their public key, and it is unknown. */
export function resealed(crypto: Crypto, shares: SealedShares, rootKey: Bytes): ShareEntries | undefined {
  const { config, publicKey } = shares;
  if (config.strict || shares.rootKeyId === rootKeyId(crypto, rootKey)) return shares;
  return (
    publicKey && {
      config: { ...config, sealingKey: sealingKeyOf(crypto, config, publicKey, rootKey) },
      sealedRootKey: sealToPublicKey(crypto, publicKey, rootKey),
    }
  );
}

export function putShareEntries(tx: Tx, { config, sealedRootKey }: ShareEntries): void {
  putJson(tx, SEAL_CONFIG_KEY, config);
  tx.put(SEALED_ROOT_KEY, sealedRootKey);
}

function handleOf(
  crypto: Crypto,
  { fingerprints, keyFingerprint = '' }: SealConfig,
  rootKey: Bytes,
): AeadKey {
  const key = crypto.hkdf(
    rootKey,
    crypto.sha256(utf8([...fingerprints, keyFingerprint].join())),
    KEY_INFO,
    KEY_BYTES,
  );
  try {
    return crypto.aeadKey(key);
  } finally {
    wipe(key);
  }
}
