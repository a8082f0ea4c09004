/** Code shared by identity tokens and the ID tokens of OIDC providers. */

import type { Env } from '../../../../base/env.ts';
import { signedJws } from '../../../../base/jws.ts';
import { type Namespace, namespaceId } from '../../../../base/namespace.ts';
import type { Json } from '../../../../model/logical/request.ts';
import { ALGORITHMS, type KeyPair } from './named-key.ts';

type ClaimInputs = {
  readonly namespace: Namespace | undefined;
  readonly issuer: string;
  readonly clientId: string;
  readonly entityId: string;
  readonly now: number;
  readonly ttlMs: number;
};

/**
 * The error for a caller from another namespace. A token's subject must be an entity of the issuer's namespace, where the same ID
 * may belong to another user.
 */
export const OTHER_NAMESPACE = "the token's entity belongs to another namespace; log in to this namespace";

export function standardClaims({ namespace, issuer, clientId, entityId, now, ttlMs }: ClaimInputs): Json {
  return {
    aud: clientId,
    exp: Math.floor((now + ttlMs) / 1000),
    iat: Math.floor(now / 1000),
    iss: issuer,
    namespace: namespaceId(namespace),
    sub: entityId,
  };
}

/** A JSON Web Signature in compact form (RFC 7515). */
export async function signedToken({ crypto }: Env, pair: KeyPair, claims: Json): Promise<string> {
  const { alg, kid } = pair.publicKey;
  return signedJws({ alg, kid }, claims, (message) =>
    crypto.keys.sign(pair, ALGORITHMS[alg].scheme, message),
  );
}
