/** Generates key versions. An RSA key takes seconds, so call it outside transactions. */

import { assert } from '../../../base/assert.ts';
import { type Bytes, concat, fromBase64, toBase64 } from '../../../base/bytes.ts';
import type { Requester } from '../../../base/crypto.ts';
import type { Env } from '../../../base/env.ts';
import { internalError } from './failure.ts';
import type { Key, KeyVersion } from './key.ts';
import { HMAC_KEY_BYTES_MAX, HMAC_KEY_BYTES_MIN, KEY_TYPES, type KeyType } from './key-type.ts';

const HMAC_KEY_BYTES = 32;

/** The current convergent scheme: the nonce is an HMAC of the plaintext, under a key derived for the context. */
const CONVERGENT_VERSION = 3;

export type VersionOptions = Pick<Key, 'type' | 'keySize' | 'convergent' | 'convergentVersion'>;

/** What key generation needs: the environment, and the requester. */
export type KeygenContext = Requester & { readonly env: Env };

export async function generateVersion(context: KeygenContext, options: VersionOptions): Promise<KeyVersion> {
  const { env } = context;
  const { type, keySize, convergent, convergentVersion } = options;
  const { asymmetric, keyBytes } = KEY_TYPES[type];
  const common = {
    creationTime: env.clock.now(),
    hmacKey: toBase64(env.entropy.bytes(HMAC_KEY_BYTES)),
    // Keys of the first scheme keep it, because their callers supply nonces.
    ...(convergent && convergentVersion !== 1 && { convergentVersion: CONVERGENT_VERSION }),
  };
  if (asymmetric !== undefined) {
    return { ...common, ...privateHalf(env, type, await env.crypto.keys.generate(asymmetric, context)) };
  }
  if (type === 'hmac') {
    const size = keySize ?? 0;
    if (size < HMAC_KEY_BYTES_MIN || size > HMAC_KEY_BYTES_MAX) {
      throw internalError(
        `invalid key size for HMAC key, must be between ${HMAC_KEY_BYTES_MIN} and ${HMAC_KEY_BYTES_MAX} bytes`,
      );
    }
    const secret = toBase64(env.entropy.bytes(size));
    return { ...common, secret, hmacKey: secret };
  }
  return { ...common, secret: toBase64(env.entropy.bytes(keyBytes as number)) };
}

/** Returns the fields of a version whose private key is `privateKey` (PKCS#8). */
export function privateHalf(
  env: Env,
  type: KeyType,
  privateKey: Bytes,
): Pick<KeyVersion, 'privateKey' | 'publicKey' | 'secret'> {
  const key = env.crypto.keys.read(privateKey);
  assert(key?.privateKey !== undefined, 'a private key that was just made or checked can be read');
  const halves = { privateKey: toBase64(key.privateKey), publicKey: toBase64(key.publicKey) };
  if (type !== 'ed25519') return halves;
  return { ...halves, secret: toBase64(concat(ed25519Seed(key.privateKey), ed25519Point(key.publicKey))) };
}

/** The DER prefix of a raw Ed25519 key (RFC 8410), and the length of such a key. */
const ED25519_PKCS8 = fromBase64('MC4CAQAwBQYDK2VwBCIEIA') as Bytes;
const ED25519_SPKI = fromBase64('MCowBQYDK2VwAyEA') as Bytes;
const ED25519_BYTES = 32;

export function ed25519Seed(privateKey: Bytes): Bytes {
  return privateKey.slice(ED25519_PKCS8.length, ED25519_PKCS8.length + ED25519_BYTES);
}

export function ed25519Point(publicKey: Bytes): Bytes {
  return publicKey.slice(-ED25519_BYTES);
}

export function ed25519PrivateKey(seed: Bytes): Bytes {
  return concat(ED25519_PKCS8, seed);
}

export function ed25519PublicKey(point: Bytes): Bytes {
  return concat(ED25519_SPKI, point);
}
