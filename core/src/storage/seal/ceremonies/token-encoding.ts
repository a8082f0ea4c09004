/**
 * How a generated token is protected on its way back through untrusted parties: combined with a one-time password (OTP) by XOR,
 * in the old form or the modern one, or as an OpenPGP message.
 *
 *   legacy (Vault to 0.11.1)  OTP: base64 with padding of 16 bytes. Token: a UUID, whose 16 raw bytes are
 *                             combined. Response: base64 with padding.
 *   modern                    OTP: base62 text as long as the token, whose bytes are combined as they are.
 *                             Response: base64 without padding.
 */
import { assert } from '../../../base/assert.ts';
import {
  type Bytes,
  fromBase64,
  fromBase64Lines,
  fromHex,
  toBase64,
  toBase64Raw,
  tryText,
  utf8,
  xor,
} from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { base62, uuid, uuidText } from '../../../base/ids.ts';
import { badRequest } from '../../../base/refusal.ts';

/** `hvs.` and 24 characters: the length of root and DR operation tokens, and so of modern OTPs. */
export const TOKEN_LENGTH = 28;
const TOKEN_PREFIX = 'hvs.';
const LEGACY_BYTES = 16;

export type Recipient =
  | { readonly kind: 'legacy-otp'; readonly otp: Bytes }
  | { readonly kind: 'otp'; readonly otp: Bytes }
  | { readonly kind: 'pgp'; readonly key: string };

/** Parses a legacy or modern OTP. Padding tells them apart: base62 has none. Throws Refusal 400 with Vault's messages. */
export function parseOtp(otp: string): Recipient {
  if (!otp.endsWith('=')) {
    if (utf8(otp).length !== TOKEN_LENGTH) throw badRequest('OTP string is wrong length');
    return { kind: 'otp', otp: utf8(otp) };
  }
  const decoded = fromBase64(otp);
  if (decoded === undefined) throw badRequest('error decoding base64 OTP value: illegal base64 data');
  if (decoded.length !== LEGACY_BYTES) throw badRequest('decoded OTP value is invalid or wrong length');
  return { kind: 'legacy-otp', otp: decoded };
}

/** A new modern OTP. */
export function generateOtp(env: Env): string {
  return base62(env.entropy, TOKEN_LENGTH);
}

/** Generates a token in the form that `recipient` needs. */
export function newToken(env: Env, recipient: Recipient): string {
  if (recipient.kind === 'legacy-otp') return uuid(env.entropy);
  return TOKEN_PREFIX + base62(env.entropy, TOKEN_LENGTH - TOKEN_PREFIX.length);
}

/** Encodes `token` for the field `encoded_token`. The token must have the form of `newToken`. */
export async function encodeToken(env: Env, token: string, recipient: Recipient): Promise<string> {
  switch (recipient.kind) {
    case 'legacy-otp': {
      const raw = fromHex(token.replaceAll('-', ''));
      assert(raw?.length === LEGACY_BYTES, 'a token for a legacy OTP must be a UUID');
      return toBase64(xor(raw, recipient.otp));
    }
    case 'otp':
      assert(token.length === recipient.otp.length, 'the OTP must be as long as the token');
      return toBase64Raw(xor(utf8(token), recipient.otp));
    case 'pgp':
      return toBase64(await env.crypto.pgpEncrypt(recipient.key, utf8(token)));
  }
}

/**
 * Decodes a token with its OTP, legacy or modern. Returns undefined if they do not match. Only a legacy pair consists of two
 * base64 strings of 16 bytes.
 */
export function decodeToken(encoded: string, otp: string): string | undefined {
  const bytes = fromBase64Lines(encoded);
  if (bytes === undefined) return undefined;
  if (otp.endsWith('==')) {
    const legacyOtp = fromBase64(otp);
    if (legacyOtp?.length !== LEGACY_BYTES || bytes.length !== LEGACY_BYTES) return undefined;
    return uuidText(xor(bytes, legacyOtp));
  }
  const modernOtp = utf8(otp);
  if (modernOtp.length !== bytes.length) return undefined;
  // With another OTP the result is not UTF-8.
  return tryText(xor(bytes, modernOtp));
}
