/** Random identifiers. */
import { type Bytes, toHex } from './bytes.ts';
import type { Entropy } from './env.ts';

const BASE62 = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';

/** Generates `length` uniformly random base62 characters. */
export function base62(entropy: Entropy, length: number): string {
  let out = '';
  while (out.length < length) {
    for (const byte of entropy.bytes(length * 2)) {
      // 248 is the largest multiple of 62 in a byte: larger values would favour the first characters.
      if (byte < 248 && out.length < length) out += BASE62[byte % 62];
    }
  }
  return out;
}

/** Formats 16 bytes as 8-4-4-4-12, unchanged (Vault's UUIDs set no version bits). */
export function uuidText(bytes: Bytes): string {
  const hex = toHex(bytes);
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20)}`;
}

const UUID = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/i;

export function isUuid(text: string): boolean {
  return UUID.test(text);
}

/** Lowercases a UUID, as this server writes them. Any other text is returned unchanged. */
export function lowerUuid(text: string): string {
  return UUID.test(text) ? text.toLowerCase() : text;
}

/** A random UUID in Vault's form. */
export function uuid(entropy: Entropy): string {
  return uuidText(entropy.bytes(16));
}
