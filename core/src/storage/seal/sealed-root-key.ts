/**
 * The stored forms of the root key, which is encrypted under the unseal key that the shares combine to. Strict recovery keys must
 * not decrypt it, so they store a verifier instead, which encrypts nothing. The verifier has its own version, so that a release
 * without auto-unseal refuses it. A rotation has no shares at hand, so it encrypts to a public key that is derived from the
 * unseal key (docs/formats/wrapped-root-key.md).
 */

import { type Bytes, concat, EMPTY, utf8, wipe } from '../../base/bytes.ts';
import type { Crypto } from '../../base/crypto.ts';
import type { Env } from '../../base/env.ts';
import { Fault } from '../../base/refusal.ts';
import { openBox, sealTo } from '../../base/sealed-box.ts';
import { SEALED_ROOT_KEY } from '../barrier/barrier.ts';
import { combine } from './shamir/split.ts';

/** The keys that a threshold of valid shares yields. Wipe them after use. */
export type Quorum = {
  readonly unsealKey: Bytes;
  /** Undefined for strict recovery keys. */
  readonly rootKey: Bytes | undefined;
};

/** Format: version byte, 12-byte nonce, AES-256-GCM ciphertext and tag with the entry's name as AAD. */
const VERSION = 1;
const VERSION_VERIFIER = 2;
const VERSION_PUBLIC = 3;
const VERSION_BRIDGE = 4;
const NONCE_BYTES = 12;
const KEY_BYTES = 32;
/** A nonce, a key and a tag. */
const STEP_BYTES: number = NONCE_BYTES + KEY_BYTES + 16;
const AAD = utf8(SEALED_ROOT_KEY);
const PAIR_INFO = utf8('holdfast key shares x25519 v1');
/** RFC 7748, 6.1: a public key is the product of the private key and this point. */
const BASE_POINT: Bytes = concat(Uint8Array.of(9), new Uint8Array(KEY_BYTES - 1));

/** The stored form of `rootKey` under `unsealKey`. Each unseal key seals once or twice, so random nonces do not collide. */
export function sealRootKey(env: Env, unsealKey: Bytes, rootKey: Bytes): Bytes {
  return encrypt(env, VERSION, unsealKey, rootKey);
}

/** Returns the verifier: an entry that recognizes `unsealKey` and yields no root key. */
export function verifierOf(env: Env, unsealKey: Bytes): Bytes {
  return encrypt(env, VERSION_VERIFIER, unsealKey, EMPTY);
}

export function publicKeyOf(crypto: Crypto, unsealKey: Bytes): Bytes {
  const { publicKey, privateKey } = pairOf(crypto, unsealKey);
  wipe(privateKey);
  return publicKey;
}

export function sealToPublicKey(crypto: Crypto, publicKey: Bytes, rootKey: Bytes): Bytes {
  return concat(Uint8Array.of(VERSION_PUBLIC), sealTo(crypto, publicKey, 'key shares', rootKey));
}

/**
 * Extends `stored`, which decrypts to `retired`, so that it yields `rootKey`. That puts a key under a retired one, so it is only
 * for a forced restore that brings back shares whose public key is unknown.
 */
export function bridged(env: Env, stored: Bytes, retired: Bytes, rootKey: Bytes): Bytes {
  if (stored[0] !== VERSION && stored[0] !== VERSION_BRIDGE)
    throw new Fault('the seal configuration is damaged');
  return concat(
    Uint8Array.of(VERSION_BRIDGE),
    stored.subarray(1),
    sealRootKey(env, retired, rootKey).subarray(1),
  );
}

/** Opens `stored` with `shares`. Returns undefined unless they are a threshold of the shares that it was sealed for. */
export function quorumOf(env: Env, stored: Bytes, shares: readonly Bytes[]): Quorum | undefined {
  const [version = 0] = stored;
  if (version < VERSION || version > VERSION_BRIDGE)
    throw new Fault('the sealed root key has an unknown version');
  const unsealKey = unsealKeyOf(shares);
  if (unsealKey === undefined) return undefined;
  const open = version === VERSION_PUBLIC ? openPublic : version === VERSION_BRIDGE ? openBridge : decrypt;
  const opened = unsealKey.length === KEY_BYTES ? open(env.crypto, unsealKey, stored.subarray(1)) : undefined;
  if (opened !== undefined) return { unsealKey, rootKey: version === VERSION_VERIFIER ? undefined : opened };
  wipe(unsealKey);
  return undefined;
}

/**
 * Combines `shares` to the unseal key, without verifying it. A single share is the unseal key itself (Vault with threshold 1).
 * Wipe it after use.
 */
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

function decrypt(crypto: Crypto, key: Bytes, body: Bytes): Bytes | undefined {
  return crypto.aeadKey(key).open(body.subarray(0, NONCE_BYTES), body.subarray(NONCE_BYTES), AAD);
}

/** Decrypts the chain that `bridged` builds, in which each key decrypts the next. */
function openBridge(crypto: Crypto, unsealKey: Bytes, body: Bytes): Bytes | undefined {
  if (body.length === 0 || body.length % STEP_BYTES !== 0) return undefined;
  let key: Bytes | undefined = unsealKey.slice();
  for (let at = 0; key !== undefined && at < body.length; at += STEP_BYTES) {
    const spent: Bytes = key;
    key = decrypt(crypto, spent, body.subarray(at, at + STEP_BYTES));
    wipe(spent);
  }
  return key;
}

function openPublic(crypto: Crypto, unsealKey: Bytes, box: Bytes): Bytes | undefined {
  const pair = pairOf(crypto, unsealKey);
  try {
    return openBox(crypto, pair, 'key shares', box);
  } finally {
    wipe(pair.privateKey);
  }
}

function pairOf(crypto: Crypto, unsealKey: Bytes): ReturnType<Crypto['x25519Generate']> {
  const privateKey = crypto.hkdf(unsealKey, EMPTY, PAIR_INFO, KEY_BYTES);
  return { privateKey, publicKey: crypto.x25519Shared(privateKey, BASE_POINT) };
}
