/**
 * Vault's server-side consistent tokens: `hvs.` and a signed message that holds the token itself
 * (docs/formats/imported-tokens.md). The inner token is the credential. So the key of the signature lets nobody forge one, and is
 * kept permanently.
 */
import { decode } from '@holdfast/api/protobuf';
import { type Bytes, equalConstantTime, fromBase64 } from '../../../base/bytes.ts';
import type { Crypto } from '../../../base/crypto.ts';
import { TOKEN_TEXT_BYTES_MAX } from '../../../base/limits.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { IMPORTED_HMAC_KEY } from '../keys.ts';

const SIGNED = { hmac: [2, 'bytes'], message: [3, 'bytes'] } as const;
const MESSAGE = { token: [1, 'string'] } as const;

const PREFIX = 'hvs.';
/** The signature alone takes 43 characters. A short token has at most 35, with the ID of its namespace. */
const LENGTH_MIN = 48;

type Parts = { readonly hmac: Bytes; readonly message: Bytes; readonly token: string };

export function isLongToken(text: string): boolean {
  return text.length >= LENGTH_MIN && text.startsWith(PREFIX);
}

/** Returns the inner token. Undefined unless it was signed by the Vault that this cluster's data was migrated from. */
export async function verifyLongToken(tx: ReadTx, crypto: Crypto, text: string): Promise<string | undefined> {
  const key = await tx.get(IMPORTED_HMAC_KEY);
  const parts = key && partsOf(text);
  if (key === undefined || parts === undefined) return undefined;
  return equalConstantTime(crypto.macKey(key).mac(parts.message), parts.hmac) ? parts.token : undefined;
}

/** The token that a long one claims to hold, unverified. Any other text is returned unchanged. */
export function innerToken(text: string): string {
  return (isLongToken(text) && partsOf(text)?.token) || text;
}

function partsOf(text: string): Parts | undefined {
  const bytes = text.length > TOKEN_TEXT_BYTES_MAX ? undefined : fromBase64(text.slice(PREFIX.length));
  if (bytes === undefined) return undefined;
  try {
    const signed = decode(SIGNED, bytes);
    return { ...signed, ...decode(MESSAGE, signed.message) };
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}
