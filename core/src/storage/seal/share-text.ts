/** Shares as users submit them: hexadecimal or base64, 16 to 33 bytes as Vault allows. */
import { pastedText } from '@holdfast/api/text';
import { type Bytes, fromBase64, fromHex, wipe } from '../../base/bytes.ts';
import { badRequest } from '../../base/refusal.ts';

/** Vault's bounds: an AES-128 key, and an AES-256 key with an x coordinate. */
export const SHARE_BYTES_MIN = 16;
export const SHARE_BYTES_MAX = 33;

/** Returns the `key` parameter of a key holder's request. Throws Refusal 400 if it is missing. */
export function shareText(key: string): string {
  if (key === '') throw badRequest("'key' must be specified in request body as JSON");
  return key;
}

/**
 * Bytes of a share. Refusal 400 when `text` is neither hex nor padded base64. Hex of a length that no share
 * has is read as base64, since every hex text of the right length is base64 too. White space within a share and the
 * name that is printed before it (`Unseal Key 1: …`) do not count.
 */
export function decodeShare(text: string): Bytes {
  const encoded = pastedText(text)
    .replace(/^[a-z]+(?: [a-z]+)*(?: \d+)?:/i, '')
    .replace(/\s/g, '');
  const hex = fromHex(encoded);
  if (hex !== undefined && hex.length >= SHARE_BYTES_MIN && hex.length <= SHARE_BYTES_MAX) return hex;
  const decoded = /^[A-Za-z0-9+/]*={0,2}$/.test(encoded) && encoded.length % 4 === 0 && fromBase64(encoded);
  if (!decoded) throw badRequest("'key' must be a valid hex or base64 string");
  return decoded;
}

/** Decodes a share for `use`, and wipes it afterwards. */
export async function withShare<T>(text: string, use: (share: Bytes) => Promise<T>): Promise<T> {
  const share = decodeShare(text);
  try {
    return await use(share);
  } finally {
    wipe(share);
  }
}

/** Throws Refusal 400, with `prefix` before Vault's message, unless `share` has a valid length. */
export function checkShareLength(share: Bytes, prefix: string): void {
  if (share.length < SHARE_BYTES_MIN) {
    throw badRequest(`${prefix}key is shorter than minimum ${SHARE_BYTES_MIN} bytes`);
  }
  if (share.length > SHARE_BYTES_MAX) {
    throw badRequest(`${prefix}key is longer than maximum ${SHARE_BYTES_MAX} bytes`);
  }
}
