/** The key pair to which a cluster has its activation token encrypted. The caller names the storage `key` of the pair. */

import { type Bytes, concat, fromBase64Lines, toBase64 } from '../../../base/bytes.ts';
import type { Crypto } from '../../../base/crypto.ts';
import { badRequest } from '../../../base/refusal.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Store } from '../../../storage/barrier/store.ts';
import { type KeyPair, loadPair, type StoredKeyPair, storeKeyPair } from './credentials.ts';
import { ENROLL_TEXT } from './texts.ts';

const VERSION = 1;

/**
 * Generates and stores a pair, replacing any earlier one. It is kept until a connection with it has succeeded, so that a
 * failed attempt can be repeated.
 */
export async function generateKeyPair(store: Store, key: string, crypto: Crypto): Promise<string> {
  const pair = crypto.x25519Generate();
  await store.transact(async (tx) => {
    putJson(tx, key, storeKeyPair(pair));
  });
  return encodePublicKey(pair.publicKey);
}

/** The stored public key, or a new one. */
export async function publicKeyOf(store: Store, key: string, crypto: Crypto): Promise<string> {
  const pair = await store.read((tx) => loadKeyPair(tx, key));
  return pair === undefined ? generateKeyPair(store, key, crypto) : encodePublicKey(pair.publicKey);
}

export function encodePublicKey(publicKey: Bytes): string {
  return toBase64(concat(Uint8Array.of(VERSION), publicKey));
}

export async function loadKeyPair(tx: ReadTx, key: string): Promise<KeyPair | undefined> {
  const stored = await getJson<StoredKeyPair>(tx, key);
  return stored === undefined ? undefined : loadPair(stored);
}

/** The raw X25519 key in what `generateKeyPair` returned on another cluster. Refusal 400 when it is invalid. */
export function parsePublicKey(encoded: string): Bytes {
  const bytes = fromBase64Lines(encoded);
  if (bytes === undefined || bytes.length !== 33 || bytes[0] !== VERSION)
    throw badRequest(ENROLL_TEXT.badPublicKey);
  return bytes.slice(1);
}
