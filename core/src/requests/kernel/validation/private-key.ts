/**
 * Detects a private key in a field that is meant to be public. It would be stored, and shown to anyone who reads the
 * configuration.
 */
import { fromBase64, text } from '../../../base/bytes.ts';

const PRIVATE = /-----BEGIN [A-Z0-9 ]*PRIVATE KEY( BLOCK)?-----/;

/** The start of base64-encoded PEM text. */
const BASE64_PEM_PREFIX = 'LS0tLS1';

/** Maximum number of characters that are decoded: more would delay other requests. */
const DECODED_LENGTH_MAX: number = 1024 * 1024;

/** Whether a string in `value`, at any depth, contains a private key in PEM or base64-encoded PEM. */
export function holdsPrivateKey(value: unknown): boolean {
  if (typeof value === 'string') return PRIVATE.test(value) || PRIVATE.test(decodeBase64Pem(value.trim()));
  return typeof value === 'object' && value !== null && Object.values(value).some(holdsPrivateKey);
}

function decodeBase64Pem(encoded: string): string {
  if (!encoded.startsWith(BASE64_PEM_PREFIX)) return '';
  const bytes = fromBase64(encoded.replaceAll(/\s/g, '').slice(0, DECODED_LENGTH_MAX));
  try {
    return bytes === undefined ? '' : text(bytes);
  } catch {
    // The decoder reports invalid text only by throwing.
    return '';
  }
}
