/** A whole node with the jwt auth method at `auth/jwt` and `auth/oidc`, and a fake issuer. */
import assert from 'node:assert/strict';
import { signer, testIssuer } from '../../backends/auth/jose/testing/issuer.ts';
import type { HttpReply, OutboundRequest } from '../../base/outside.ts';
import { unreachableOutside } from '../../base/testing/outside.ts';
import { flatClientOf, openNode, type RequestOptions } from '../../requests/system/testing/system-node.ts';

export type Answer = {
  readonly status: number;
  readonly data: Readonly<Record<string, unknown>>;
  readonly auth: Readonly<Record<string, unknown>>;
  readonly errors: readonly string[];
  readonly warnings: readonly string[] | null;
};

export async function jwtWorld() {
  /** If set, responds instead of the issuer. */
  const other: { answer?: (question: OutboundRequest) => Promise<HttpReply> } = {};
  const outside = {
    ...unreachableOutside,
    http: (question: OutboundRequest): Promise<HttpReply> => (other.answer ?? issuer.answer)(question),
  };
  const { node, rootToken } = await openNode({}, [], { outside });
  const { env } = node;
  const issuer = await testIssuer(env.crypto, 'https://issuer.test', env.clock.now);

  const ask = flatClientOf<Answer>(node, rootToken);
  const write = (path: string, body: RequestOptions['body'] = {}) => ask('update', `auth/${path}`, { body });
  const login = (body: RequestOptions['body'], remoteAddress = '192.0.2.1') =>
    ask('update', 'auth/jwt/login', { token: '', body: { ...body }, remoteAddress });

  for (const type of ['jwt', 'oidc']) {
    assert.equal((await ask('update', `sys/auth/${type}`, { body: { type } })).status, 204);
  }
  const key = await signer(env.crypto, 'RS256');
  return { ...node, rootToken, issuer, other, outside, key, ask, write, login };
}

/** Returns the claims that a token requires, plus `more`. */
export function claimsAt(now: number, more: Readonly<Record<string, unknown>> = {}) {
  const seconds = Math.trunc(now / 1000);
  return { iss: 'me', aud: 'app', sub: 'ann', iat: seconds, exp: seconds + 300, ...more };
}
