/**
 * JSON under AES-256-GCM, between clusters that share a MAC key. The key of a message is the MAC of a label and a fresh salt, so it is
 * used once and the zero nonce cannot repeat.
 */
import { type Bytes, concat, text, utf8 } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';

/** Each use has its own label, which is part of its wire format. */
export type SaltedKeys = { readonly env: Env; readonly label: string; readonly mac: (input: Bytes) => Bytes };

export type Salted = { readonly salt: Bytes; readonly sealed: Bytes };

export const SALT_BYTES = 16;
const NONCE_BYTES = 12;

export function sealSalted(keys: SaltedKeys, message: object, aad: Bytes): Salted {
  const salt = keys.env.entropy.bytes(SALT_BYTES);
  const sealed = keyOf(keys, salt).seal(new Uint8Array(NONCE_BYTES), utf8(JSON.stringify(message)), aad);
  return { salt, sealed };
}

/** Decrypts a message. Returns undefined unless it was sealed with the same keys and `aad`. */
export function openSalted<T>(keys: SaltedKeys, { salt, sealed }: Salted, aad: Bytes): T | undefined {
  const plain = keyOf(keys, salt).open(new Uint8Array(NONCE_BYTES), sealed, aad);
  // Only `sealSalted` with this label and MAC key produces what decrypts here.
  return plain && (JSON.parse(text(plain)) as T);
}

function keyOf({ env, label, mac }: SaltedKeys, salt: Bytes) {
  return env.crypto.aeadKey(mac(concat(utf8(label), salt)));
}
