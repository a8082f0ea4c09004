/**
 * Token texts, the strings that clients present, and their storage ids. A "long" token is one of Vault's server-side consistent
 * tokens, which wraps an ordinary one. Only a keyed hash of a text is ever stored, so a reader of the disk learns no token
 * (guarantee R22), and a lookup is a key read that compares no secret byte by byte.
 */

import { assert } from '../../base/assert.ts';
import { type Bytes, fromBase64, text as textOf, toBase64 } from '../../base/bytes.ts';
import type { Entropy } from '../../base/env.ts';
import { base62 } from '../../base/ids.ts';
import { putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import type { TokenDeps } from './deps.ts';
import { isLongToken, verifyLongToken } from './imported/long-token.ts';
import { SALT_KEY } from './keys.ts';

export const SERVICE_PREFIX = 'hvs.';
export const BATCH_PREFIX = 'hvb.';
/** The length of a random token or accessor: 24 base62 characters are 142 bits. */
export const RANDOM_LENGTH = 24;
const SALT_BYTES = 32;

/** A new service token: `hvs.` and 24 random characters. */
export function newServiceText(deps: TokenDeps): string {
  return SERVICE_PREFIX + base62(deps.env.entropy, RANDOM_LENGTH);
}

/** Whether `text` is a batch token. OpenBao, and Vault before 1.10, use the prefix `b.`. */
export function isBatchText(text: string): boolean {
  return text.startsWith(BATCH_PREFIX) || text.startsWith('b.');
}

/** Whether a service token can have this text. A custom ID has no dot, and a namespace adds its ID after one. */
export function isServiceText(text: string): boolean {
  return (
    !text.includes('.') ||
    isLongToken(text) ||
    /^(?:hv)?s\.[0-9A-Za-z]{24}(?:\.[0-9A-Za-z]{5,6})?$/.test(text)
  );
}

/** Whether `text` has the shape of a JWT: three dotted parts, the first a base64url JSON object. */
export function isJwt(text: string): boolean {
  return text.startsWith('eyJ') && text.split('.').length === 3;
}

/** The storage id of a token text (hex HMAC-SHA-256); undefined before the first token was created, and for a forged long token. */
export async function tokenIdOf(
  tx: ReadTx,
  deps: Pick<TokenDeps, 'env'>,
  text: string,
): Promise<string | undefined> {
  const salt = await readSalt(tx);
  const token = isLongToken(text) ? await verifyLongToken(tx, deps.env.crypto, text) : text;
  return salt === undefined || token === undefined ? undefined : hash(deps, salt, token);
}

/** Like `tokenIdOf`, but creates the salt if there is none. */
export async function ensureTokenId(tx: Tx, deps: Pick<TokenDeps, 'env'>, text: string): Promise<string> {
  return hash(deps, await ensureTokenSalt(tx, deps.env.entropy), text);
}

export async function ensureTokenSalt(tx: Tx, entropy: Entropy): Promise<Bytes> {
  let salt = await readSalt(tx);
  if (salt === undefined) {
    salt = entropy.bytes(SALT_BYTES);
    putJson(tx, SALT_KEY, { salt: toBase64(salt) });
  }
  return salt;
}

function readSalt(tx: ReadTx): Promise<Bytes | undefined> {
  return tx.parsed(SALT_KEY, parseSalt);
}

function parseSalt(bytes: Bytes): Bytes {
  const row: { readonly salt: string } = JSON.parse(textOf(bytes));
  const salt = fromBase64(row.salt);
  assert(salt !== undefined && salt.length === SALT_BYTES, 'token salt is damaged');
  return salt;
}

function hash(deps: Pick<TokenDeps, 'env'>, salt: Bytes, text: string): string {
  return deps.env.crypto.textMac(salt)(text);
}
