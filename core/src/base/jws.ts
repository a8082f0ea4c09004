/** Building blocks of JSON Web Signatures (RFC 7515): the public-key algorithms with their key types, and the encoding of objects. */

import { isObject } from '@holdfast/api/values';
import { type Bytes, fromBase64, toBase64Url, utf8 } from './bytes.ts';
import { JSON_BODY_LIMITS, type JsonLimits, parseJsonBody } from './json.ts';
import type { KeyKind, SignatureScheme } from './keys.ts';
import { Refusal } from './refusal.ts';

type JwsAlgorithm = { readonly scheme: SignatureScheme; readonly kind: KeyKind };

function algorithmTable(): ReadonlyMap<string, JwsAlgorithm> {
  const found = new Map<string, JwsAlgorithm>([['EdDSA', { scheme: { kind: 'ed25519' }, kind: 'ed25519' }]]);
  for (const [bits, curve] of [
    ['256', 'ecdsa-p256'],
    ['384', 'ecdsa-p384'],
    ['512', 'ecdsa-p521'],
  ] as const) {
    const hash = `sha2-${bits}` as const;
    found.set(`RS${bits}`, { scheme: { kind: 'rsa-pkcs1v15', hash }, kind: 'rsa' });
    found.set(`PS${bits}`, { scheme: { kind: 'rsa-pss', hash, saltLength: 'hash' }, kind: 'rsa' });
    found.set(`ES${bits}`, { scheme: { kind: 'ecdsa', hash, form: 'jws' }, kind: curve });
  }
  return found;
}

export const JWS_ALGORITHMS = algorithmTable();

/** Decodes a base64url JSON object, such as a header or claims. Returns undefined if it is malformed. */
export function jsonObject(
  encoded: string,
  limits: JsonLimits = JSON_BODY_LIMITS,
): Readonly<Record<string, unknown>> | undefined {
  const bytes = fromBase64(encoded);
  if (bytes === undefined || bytes.length === 0) return undefined;
  try {
    const value = parseJsonBody(bytes, limits);
    return isObject(value) ? value : undefined;
  } catch (failure) {
    if (failure instanceof Refusal) return undefined;
    throw failure;
  }
}

/** Signs `claims`, and returns the JWS in compact serialization. */
export async function signedJws(
  header: object,
  claims: object,
  sign: (message: Bytes) => Promise<Bytes>,
): Promise<string> {
  const message = [header, claims].map((part) => toBase64Url(utf8(JSON.stringify(part)))).join('.');
  return `${message}.${toBase64Url(await sign(utf8(message)))}`;
}
