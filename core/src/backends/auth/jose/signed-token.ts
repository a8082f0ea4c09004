/**
 * JSON Web Tokens (RFC 7519) in the compact form of signatures (RFC 7515).
 *
 * Only signatures by public keys count: there is no "none" here and no HMAC, so no public key can pass for a shared secret.
 * An algorithm takes keys of its own kind alone (RFC 7518, section 3.4).
 */
import { type Bytes, fromBase64, utf8 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { exactNumberText, JSON_BODY_LIMITS } from '../../../base/json.ts';
import { JWS_ALGORITHMS, jsonObject } from '../../../base/jws.ts';
import type { KeyKind } from '../../../base/keys.ts';
import { JSON_STRING_BYTES_MAX } from '../../../base/limits.ts';
import { paceOf } from '../../../base/pace.ts';

/** The maximum size of a token, bytes: that of a string in a request. Some issuers list thousands of groups. */
export const SIGNED_TOKEN_BYTES_MAX: number = JSON_STRING_BYTES_MAX;

/** Names of the algorithms (RFC 7518, RFC 8037). */
export const ALGORITHMS: ReadonlySet<string> = new Set(JWS_ALGORITHMS.keys());

export type Claims = Readonly<Record<string, unknown>>;

export type SignedToken = {
  /** As the token's header states it, so possibly not one of ALGORITHMS. */
  readonly algorithm: string;
  readonly keyId: string | undefined;
  readonly claims: Claims;
  readonly message: Bytes;
  readonly signature: Bytes;
};

/** Parses a token without verifying it, or returns why it is malformed. */
export function readToken(text: string): SignedToken | string {
  if (text.length > SIGNED_TOKEN_BYTES_MAX) return `the token is longer than ${SIGNED_TOKEN_BYTES_MAX} bytes`;
  const parts = text.split('.', 4);
  const [head = '', payload = '', signed = ''] = parts;
  if (parts.length !== 3) return 'compact JWS format must have three parts';
  const header = jsonObject(head);
  if (header === undefined) return 'the header is not a JSON object in base64url';
  // No critical extension (RFC 7515, section 4.1.11) is supported.
  if (header['crit'] !== undefined) return 'the header has critical extensions, which are not supported';
  const claims = claimsIn(payload);
  if (claims === undefined) return 'the payload is not a JSON object in base64url';
  const signature = fromBase64(signed);
  if (signature === undefined) return 'the signature is not in base64url';
  const { alg, kid } = header;
  return {
    algorithm: typeof alg === 'string' ? alg : '',
    keyId: typeof kid === 'string' && kid !== '' ? kid : undefined,
    claims,
    message: utf8(`${head}.${payload}`),
    signature,
  };
}

/** Parses the payload. Large integers, such as IDs, keep their exact digits, but the time claims always become plain numbers. */
function claimsIn(payload: string): Claims | undefined {
  const claims = jsonObject(payload, { ...JSON_BODY_LIMITS, exactNumbers: 'large-integers' });
  for (const name of ['exp', 'nbf', 'iat']) {
    const digits = exactNumberText(claims?.[name]);
    if (claims && digits !== undefined) Object.assign(claims, { [name]: Number(digits) });
  }
  return claims;
}

export type PublicKey = {
  /** Undefined if the key was published without an ID. It then matches any. */
  readonly keyId: string | undefined;
  readonly kind: KeyKind;
  /** SubjectPublicKeyInfo DER. */
  readonly der: Bytes;
};

/** Whether one of `keys` signed the token. */
export async function isSignedBy(
  env: Pick<Env, 'crypto' | 'clock' | 'timers'>,
  token: SignedToken,
  keys: readonly PublicKey[],
): Promise<boolean> {
  const algorithmSpec = JWS_ALGORITHMS.get(token.algorithm);
  if (algorithmSpec === undefined) return false;
  const pace = paceOf(env);
  for (const { keyId, kind, der } of keys) {
    if (
      kind !== algorithmSpec.kind ||
      (token.keyId !== undefined && keyId !== undefined && keyId !== token.keyId)
    )
      continue;
    if (await env.crypto.keys.verify(der, algorithmSpec.scheme, token.message, token.signature)) return true;
    await pace();
  }
  return false;
}
