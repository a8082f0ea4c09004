/** Tokens and leases that have ended, are near their maximum, or belong to a moved mount, beside Vault and OpenBao. */
import { test } from 'node:test';
import { NOT_RENEWED, OTHER_ADDRESS } from './differences.ts';
import { type Comparison, post, type Step, startPeers, unjudged, untilRefused } from './peers.ts';

const create = (body: object) =>
  `token=auth.client_token ${post('auth/token/create', { policies: ['app'], ...body })}`;
const LOOKUP = post('auth/token/lookup', { token: '$token' });
const RENEW_SELF = `as:$token ${post('auth/token/renew-self')}`;

/** Each leaves `$token` unusable. */
const ENDINGS: Readonly<Record<string, readonly Step[]>> = {
  revoked: [create({}), post('auth/token/revoke', { token: '$token' })],
  expired: [create({ ttl: 1 }), untilRefused(LOOKUP)],
  'used up': [create({ num_uses: 1 }), 'as:$token GET cubbyhole/a', untilRefused(LOOKUP)],
  'expired batch': [create({ type: 'batch', ttl: 1 }), untilRefused(LOOKUP)],
  unknown: [({ kept }) => kept.set('token', 'hvs.AAAAAAAAAAAAAAAAAAAAAAAA')],
  'of a disabled auth method': [
    post('sys/auth/gone', { type: 'userpass' }),
    post('auth/gone/users/ann', { password: 'secret', token_policies: 'app' }),
    `token=auth.client_token as: ${post('auth/gone/login/ann', { password: 'secret' })}`,
    'DELETE sys/auth/gone',
    untilRefused(LOOKUP),
  ],
};

const USES: readonly Step[] = [
  'wrapped=wrap_info.token X-Vault-Wrap-TTL:600 POST sys/wrapping/wrap {"a":1}',
  ...[
    'GET secret/data/app',
    'LIST secret/metadata',
    'GET secret/data/app?help=1',
    'GET nowhere/app',
    'GET cubbyhole/a',
    'GET identity/oidc/token/app',
    'GET auth/token/lookup-self',
    'POST auth/token/renew-self {}',
    'POST auth/token/revoke-self {}',
    'POST auth/token/create {}',
    'POST sys/capabilities-self {"path":"a"}',
    'PUT sys/leases/renew {"lease_id":"a/b"}',
    'PUT sys/leases/revoke {"lease_id":"a/b"}',
    'GET sys/mounts',
    'GET sys/health',
    'GET sys/internal/ui/mounts',
    'GET sys/internal/ui/mounts/secret/app',
    'GET sys/internal/ui/mounts/nowhere',
    'GET sys/internal/ui/namespaces',
    'GET sys/internal/ui/resultant-acl',
    'POST sys/wrapping/unwrap {}',
    'POST sys/wrapping/lookup {}',
    'POST sys/wrapping/rewrap {"token":"$wrapped"}',
    'X-Vault-Wrap-TTL:60 POST sys/wrapping/wrap {"a":1}',
    post('auth/people/login/ann', { password: 'secret' }),
  ].map((line) => line.replace(/[A-Z]+ (?=[a-z])/, 'as:$$token $&')),
  ...['lookup', 'renew', 'revoke', 'revoke-orphan'].map((path) =>
    post(`auth/token/${path}`, { token: '$token' }),
  ),
  post('sys/capabilities', { token: '$token', path: 'a' }),
];

test('tokens and leases fail as in Vault and OpenBao', async (suite) => {
  const peers = await startPeers(suite);
  await peers().prepare(
    post('sys/policy/app', { policy: 'path "*" { capabilities = ["read", "list"] }' }),
    post('sys/auth/people', { type: 'userpass' }),
    post('auth/people/users/ann', { password: 'secret', token_ttl: '1h' }),
  );
  const compared = (name: string, run: (comparison: Comparison) => Promise<void>) =>
    suite.test(name, async (t) => {
      const comparison = peers();
      await run(comparison);
      t.diagnostic(`${name}: ${comparison.finish()} requests`);
    });

  for (const [name, ending] of Object.entries(ENDINGS))
    await compared(`a token that is ${name}`, ({ compare }) => compare(...ending, ...USES));

  await compared('the accessor of an ended token', ({ compare }) =>
    compare(
      `accessor=auth.accessor ${post('auth/token/create')}`,
      ...[
        'auth/token/revoke',
        'auth/token/lookup',
        'auth/token/renew',
        'auth/token/revoke',
        'sys/capabilities',
      ].map((path) =>
        post(`${path}-accessor`, { accessor: '$accessor', ...(path.startsWith('sys') && { path: 'a' }) }),
      ),
    ),
  );

  await compared('a live token that is refused', ({ compare }) =>
    compare(
      create({ policies: ['default'] }),
      'as:$token GET secret/data/app',
      'as:$token GET sys/internal/ui/mounts/secret/app',
      'as: GET secret/data/app',
      'as: GET sys/internal/ui/mounts/secret/app',
      post('auth/token/roles/far', { token_bound_cidrs: '192.0.2.0/24' }),
      `token=auth.client_token ${post('auth/token/create/far', { policies: ['app'] })}`,
      ['as:$token GET secret/data/app', OTHER_ADDRESS],
      post('auth/people/users/bob', { password: 'secret', token_ttl: '1h', token_policies: 'app' }),
      `token=auth.client_token as: ${post('auth/people/login/bob', { password: 'secret' })}`,
      `entity=data.entity_id ${LOOKUP}`,
      unjudged(post('identity/entity/id/$entity', { disabled: true })),
      'as:$token GET secret/data/app',
      'as:$token GET sys/internal/ui/mounts/secret/app',
      `as: ${post('auth/people/login/bob', { password: 'secret' })}`,
      'DELETE identity/entity/id/$entity',
      'as:$token GET secret/data/app',
      RENEW_SELF,
    ),
  );

  await compared('a token near its maximum', ({ compare }) =>
    compare(
      ...[
        { ttl: '1h', explicit_max_ttl: '2h' },
        { ttl: '3h', explicit_max_ttl: '2h' },
        { period: '1h', explicit_max_ttl: '2h' },
        { period: '3h', explicit_max_ttl: '2h' },
        { ttl: '1000h' },
        { ttl: '1h', renewable: false },
        { ttl: '1h', type: 'batch' },
      ].flatMap((body) => [
        create(body),
        RENEW_SELF,
        `as:$token ${post('auth/token/renew-self', { increment: '2000h' })}`,
        RENEW_SELF,
        LOOKUP,
      ]),
      create({ policies: ['root'] }),
      RENEW_SELF,
      post('auth/token/roles/brief', { token_period: '1h' }),
      `token=auth.client_token ${post('auth/token/create/brief', { policies: ['app'] })}`,
      'DELETE auth/token/roles/brief',
      [RENEW_SELF, NOT_RENEWED],
    ),
  );

  await compared('a wrapping token that is spent', ({ compare }) =>
    compare(
      'token=wrap_info.token X-Vault-Wrap-TTL:600 POST sys/wrapping/wrap {"a":1}',
      'as:$token POST sys/wrapping/unwrap {}',
      'as:$token POST sys/wrapping/unwrap {}',
      'as:$token GET cubbyhole/response',
      ...['unwrap', 'lookup', 'rewrap'].map((path) => post(`sys/wrapping/${path}`, { token: '$token' })),
    ),
  );
});
