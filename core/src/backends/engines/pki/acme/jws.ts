/** The flattened JSON Web Signatures of ACME (RFC 8555, section 6.2), and the keys of accounts. */

import { objectOf } from '@holdfast/api/values';
import { type Bytes, fromBase64, toBase64Url, utf8 } from '../../../../base/bytes.ts';
import type { Env } from '../../../../base/env.ts';
import { JWS_ALGORITHMS, jsonObject } from '../../../../base/jws.ts';
import type { Key } from '../../../../base/keys.ts';
import type { Json } from '../../../../model/logical/request.ts';
import { DOCUMENT_LENGTH_MAX } from '../encoding.ts';
import { RSA_BITS_MIN } from '../new-key.ts';
import { problem } from './problem.ts';
import type { Account } from './records.ts';

export type Jws = {
  readonly header: Json;
  /** Undefined for POST-as-GET. */
  readonly payload: Json | undefined;
  readonly message: Bytes;
  readonly signature: Bytes;
};

export type ClientKey = Pick<Key, 'kind' | 'publicKey'> & Pick<Account, 'jwk' | 'thumbprint'>;

/** Returns a string field, or '' if it is not a string. */
export function textAt(object: Json | undefined, name: string): string {
  const value = object?.[name];
  return typeof value === 'string' ? value : '';
}

/** Parses a JWS, and checks its form and that it was meant for `url`. */
export function readJws(given: unknown, url: string): Jws {
  const [head = '', body = '', signed = ''] = ['protected', 'payload', 'signature'].map((name) =>
    textAt(objectOf(given), name),
  );
  if (head.length + body.length + signed.length > DOCUMENT_LENGTH_MAX)
    throw problem('malformed', `the JWS is longer than ${DOCUMENT_LENGTH_MAX} bytes`);
  const [header, payload, signature] = [jsonObject(head), jsonObject(body), fromBase64(signed)];
  if (!header || !signature || (body !== '' && !payload) || header['crit'] !== undefined)
    throw problem('malformed', 'expected a flattened JWS with "protected", "payload" and "signature"');
  if (header['url'] !== url)
    throw problem('unauthorized', `invalid value for 'url' in 'protected': expected ${url}`);
  return { header, payload, message: utf8(`${head}.${body}`), signature };
}

/** In the order of RFC 7638. */
const PUBLIC_FIELDS = ['crv', 'e', 'kty', 'n', 'x', 'y'];

export function clientKey({ crypto }: Env, given: unknown): ClientKey {
  const key = crypto.keys.readJwk(
    Object.fromEntries(PUBLIC_FIELDS.map((name) => [name, textAt(objectOf(given), name)])),
  );
  if (key === undefined || (key.kind === 'rsa' && key.bits < RSA_BITS_MIN))
    throw problem(
      'badPublicKey',
      `expected a JWK of ECDSA, Ed25519, or RSA with ${RSA_BITS_MIN} bits or more`,
    );
  const jwk = crypto.keys.toJwk(key.publicKey);
  return { ...key, jwk, thumbprint: toBase64Url(crypto.sha256(utf8(JSON.stringify(jwk, PUBLIC_FIELDS)))) };
}

export async function checkSignature({ crypto }: Env, jws: Jws, key: ClientKey): Promise<void> {
  const algorithm = JWS_ALGORITHMS.get(textAt(jws.header, 'alg'));
  if (algorithm?.kind !== key.kind)
    throw problem('badSignatureAlgorithm', 'the algorithm is unknown, or not that of the key');
  if (!(await crypto.keys.verify(key.publicKey, algorithm.scheme, jws.message, jws.signature)))
    throw problem('malformed', 'the signature of the JWS is wrong');
}
