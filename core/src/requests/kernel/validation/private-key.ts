/** Finds private keys among what is asked for as public: it would be stored, and shown to whoever reads the configuration. */
import { fromBase64, text } from '../../../base/bytes.ts';

const PRIVATE = /-----BEGIN [A-Z0-9 ]*PRIVATE KEY( BLOCK)?-----/;

/** How PEM text begins that is itself in base64. */
const WRAPPED = 'LS0tLS1';

/** So many letters of it are looked at: more would hold up other requests. */
const WRAPPED_LENGTH_MAX: number = 1024 * 1024;

/** Whether a text in `value`, at any depth, has a private key in PEM or in base64 of it. */
export function holdsPrivateKey(value: unknown): boolean {
  if (typeof value === 'string') return PRIVATE.test(value) || PRIVATE.test(unwrapped(value.trim()));
  return typeof value === 'object' && value !== null && Object.values(value).some(holdsPrivateKey);
}

function unwrapped(encoded: string): string {
  if (!encoded.startsWith(WRAPPED)) return '';
  const bytes = fromBase64(encoded.replaceAll(/\s/g, '').slice(0, WRAPPED_LENGTH_MAX));
  try {
    return bytes === undefined ? '' : text(bytes);
  } catch {
    // The decoder says only by throwing that something is no text.
    return '';
  }
}
