/** Stand-ins for Microsoft Graph and for Google's OAuth, IAM Credentials and Directory APIs. */
import assert from 'node:assert/strict';
import { utf8 } from '../../../../../base/bytes.ts';
import type { Env } from '../../../../../base/env.ts';
import { signedJws } from '../../../../../base/jws.ts';
import type { AmbientGoogle, HttpReply, OutboundRequest } from '../../../../../base/outside.ts';
import { reply } from '../../../../../base/testing/outside.ts';
import { rfc3339 } from '../../../../../base/time.ts';
import { readToken } from '../../../jose/signed-token.ts';

/** The groups of each member. */
export type Memberships = Record<string, readonly string[]>;

export const ADMIN = 'admin@x.test';
export const ROBOT = 'robot@p.iam.gserviceaccount.com';

/** The access token of a user is `access <id>`. */
export function graphAnswer(
  memberships: Memberships,
  { url, method, headers, body }: OutboundRequest,
): HttpReply {
  const { origin, pathname, searchParams } = new URL(url);
  const error = (status: number, code: string) => reply({ error: { code } }, status);
  const id = headers?.['authorization']?.replace('Bearer access ', '') ?? '';
  const groups = memberships[id];
  if (groups === undefined) return error(401, 'InvalidAuthenticationToken');
  switch (`${method} ${pathname.replace(`/tenant/users/${id}`, '/me')}`) {
    case 'GET /v1.0/me':
      return reply({ id });
    case 'POST /v1.0/me/getMemberObjects':
      assert.equal(body, '{"securityEnabledOnly":false}');
      return groups.length > 11_000
        ? error(400, 'Directory_ResultSizeLimitExceeded')
        : reply({ value: groups });
    case 'GET /v1.0/me/transitiveMemberOf': {
      const start = Number(searchParams.get('$skiptoken'));
      const end = start + Number(searchParams.get('$top') ?? 100);
      searchParams.set('$skiptoken', String(end));
      return reply({
        value: groups.slice(start, end).map((one) => ({ id: one })),
        ...(end < groups.length && { '@odata.nextLink': `${origin}${pathname}?${searchParams}` }),
      });
    }
    default:
      return error(403, 'Authorization_RequestDenied');
  }
}

export async function testGoogle(
  { crypto: { keys }, clock }: Pick<Env, 'crypto' | 'clock'>,
  memberships: Memberships,
) {
  const der = await keys.generate('rsa-2048', { queueKey: 'google' });
  const publicKey = keys.read(der)?.publicKey ?? assert.fail();
  const scheme = { kind: 'rsa-pkcs1v15', hash: 'sha2-256' } as const;
  const tokens = new Set<string>();
  const issue = (token: string) => tokens.add(`Bearer ${token}`) && token;

  async function redeem({ url, body }: OutboundRequest): Promise<HttpReply> {
    const assertion = new URLSearchParams(body).get('assertion') ?? '';
    const token = readToken(assertion);
    assert.ok(typeof token !== 'string');
    assert.ok(await keys.verify(publicKey, scheme, token.message, token.signature));
    const { iss, sub, aud, scope } = token.claims;
    assert.deepEqual([iss, aud], [ROBOT, url]);
    assert.match(String(scope), /group\.readonly \S+user\.readonly$/);
    return sub === ADMIN
      ? reply({ access_token: issue('delegated'), expires_in: 3600 })
      : reply({ error: 'unauthorized_client' }, 401);
  }

  async function iam({ url, headers, body = '' }: OutboundRequest): Promise<HttpReply> {
    assert.equal(headers?.['authorization'], 'Bearer cloud');
    if (url.endsWith(`/${ROBOT}:generateAccessToken`))
      return reply({ accessToken: issue('robot'), expireTime: rfc3339(clock.now() + 3_600_000) });
    assert.ok(url.endsWith(`/${ROBOT}:signJwt`));
    const claims = JSON.parse(JSON.parse(body).payload);
    return reply({
      signedJwt: await signedJws({ alg: 'RS256' }, claims, (bytes) => keys.sign(der, scheme, bytes)),
    });
  }

  function directory({ url, headers }: OutboundRequest): HttpReply {
    const { pathname, searchParams: query } = new URL(url);
    if (!tokens.has(headers?.['authorization'] ?? '')) return reply({ error: { code: 401 } }, 401);
    if (pathname.startsWith('/admin/directory/v1/users/')) {
      const isAsked = query.get('projection') === 'custom' && query.get('customFieldMask') === 'Work';
      return reply(isAsked ? { customSchemas: { Work: { desk: '7' } } } : {});
    }
    assert.equal(pathname, '/admin/directory/v1/groups');
    const all = (memberships[query.get('userKey') ?? ''] ?? []).filter((one) =>
      one.endsWith(query.get('domain') ?? ''),
    );
    const start = Number(query.get('pageToken'));
    return reply({
      ...(all.length > 0 && { groups: all.slice(start, start + 200).map((email) => ({ email })) }),
      ...(start + 200 < all.length && { nextPageToken: String(start + 200) }),
    });
  }

  const key = JSON.stringify({
    type: 'service_account',
    client_email: ROBOT,
    private_key: keys.toPem(der, 'pkcs8'),
  });
  const ambient: AmbientGoogle = {
    keyFile: async (path) => (path === '/key.json' ? utf8(key) : undefined),
    token: async ([scope]) => ({
      token: scope?.endsWith('/cloud-platform') ? 'cloud' : issue('server'),
      expiresAt: 0,
    }),
  };
  const hosts = new Map<string, (question: OutboundRequest) => HttpReply | Promise<HttpReply>>([
    ['oauth2.googleapis.com', redeem],
    ['iamcredentials.googleapis.com', iam],
    ['admin.googleapis.com', directory],
  ]);
  return {
    key,
    ambient,
    revokeTokens: () => tokens.clear(),
    answer: (question: OutboundRequest) => hosts.get(new URL(question.url).host)?.(question),
  };
}
