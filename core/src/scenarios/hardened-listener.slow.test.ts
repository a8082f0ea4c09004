/** Who sees the status on a hardened listener, and what the on-call policy allows. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  ADMIN_POLICY,
  ON_CALL_NEEDS,
  ON_CALL_POLICY,
  ON_CALL_ROLE,
  ON_CALL_TTL,
} from '@holdfast/api/operator-policies';
import { text } from '../base/bytes.ts';
import type { Json } from '../model/logical/request.ts';
import { testRequest } from '../model/logical/testing/request.ts';
import { RecoveryWorld } from '../testing/recovery.ts';
import { DR, PERFORMANCE, type Site, Sites } from '../testing/sites.ts';
import { tokenWith } from '../testing/tokens.ts';

const CLOSED = [
  ...['status', 'topology'].map((name) => `sys/replication/${name}`),
  ...['status', 'readiness', 'events', 'lag'].flatMap((name) => [`${DR}/${name}`, `${PERFORMANCE}/${name}`]),
  ...[
    'serving',
    'topology',
    'reports',
    'hooks',
    'lost-rekey',
    'failover',
    'switchover',
    'follow',
    'failback',
  ].map((name) => `${DR}/${name}`),
];

async function read({ vault }: Site, path: string, token: string | undefined) {
  const listener = {
    statusEndpointsDisabled: true,
    unauthenticatedMetrics: false,
    redacted: ['cluster_name', 'leader_address'],
  };
  const { status, body } = await vault.handle(testRequest({ operation: 'read', path, token, listener }));
  return { status, json: JSON.parse(text(body)) };
}

async function deployment() {
  const pair = await Sites.pair();
  const { a } = pair;
  const create = async (body: Json, path = 'auth/token/create', token?: string) =>
    (await a.write(path, body, token)).text('auth.client_token');
  await a.write('sys/policies/acl/on-call', { policy: ON_CALL_POLICY });
  await a.write('sys/policies/acl/admin', { policy: ADMIN_POLICY });
  await a.write('auth/token/roles/on-call', ON_CALL_ROLE);
  const admin = await create({ policies: ['admin'] });
  return {
    ...pair,
    create,
    admin,
    onCall: await create({ ttl: ON_CALL_TTL }, 'auth/token/create/on-call', admin),
  };
}

test('a hardened listener shows the status to valid tokens only, in every role', async () => {
  const { sites, a, b, create, admin, onCall } = await deployment();
  await a.write('sys/namespaces/team');
  const policies = ['default'];
  const revoked = await create({ policies });
  await a.write('auth/token/revoke', { token: revoked });
  await a.write('auth/token/roles/far', { token_bound_cidrs: ['192.0.2.0/24'] });
  const refused = {
    none: undefined,
    unknown: 'hvs.unknown',
    revoked,
    expired: await create({ policies, type: 'batch', ttl: '1s' }),
    limited: await create({ policies, num_uses: 1 }),
    bound: await create({ policies }, 'auth/token/create/far'),
    tenant: await create({ policies }, 'team/auth/token/create'),
    wrapping: (await a.send('update', 'sys/wrapping/wrap', { a: 1 }, admin, 3_600_000)).text(
      'wrap_info.token',
    ),
  };
  const check = async (site: Site, valid: readonly string[]) => {
    for (const [kind, token] of Object.entries(refused)) {
      for (const path of CLOSED)
        assert.deepEqual(
          await read(site, path, token),
          { status: 404, json: { errors: ['disabled path'] } },
          `${kind} ${path}`,
        );
      assert.equal((await read(site, 'sys/health', token)).json.cluster_name, '', kind);
    }
    for (const token of valid) {
      for (const path of CLOSED)
        assert.equal((await sites.settle(read(site, path, token))).status, 200, path);
      assert.notEqual((await read(site, 'sys/health', token)).json.cluster_name, '');
    }
  };
  await sites.inSync(a, b);
  await b.vault.core.replication.storeOperationToken('hvs.operation');
  await check(a, [onCall, admin]);
  await check(b, [onCall, admin, 'hvs.operation']);
  assert.equal((await read(b, 'sys/ha-status', undefined)).json.nodes[0].api_address, '');
  assert.notEqual((await read(b, 'sys/ha-status', onCall)).json.nodes[0].api_address, '');

  await sites.settle(b.write(`${DR}/failover`, { force: true }, 'hvs.operation'));
  await sites.until('fenced', async () => (await a.status('role')) === 'fenced');
  await check(a, [onCall, admin]);
  await check(b, [onCall, 'hvs.operation']);

  await a.restart();
  assert.equal((await read(a, `${DR}/serving`, undefined)).status, 404);
  assert.deepEqual((await read(a, `${DR}/serving`, onCall)).json.errors, ['Vault is sealed']);
});

test('a status request with a token waits while an activation replaces the keys', async (t) => {
  const { sites, a, onCall } = await deployment();
  const c = await sites.add('c');
  const tokens = [onCall, c.keys.root];
  const { barrier } = c.vault.core;
  const unseal = barrier.unseal.bind(barrier);
  const answers: ReturnType<typeof read>[] = [];
  t.mock.method(barrier, 'unseal', async (...args: Parameters<typeof unseal>) => {
    answers.push(...tokens.map((token) => read(c, `${DR}/status`, token)));
    await sites.env.timers.sleep(100);
    return unseal(...args);
  });
  await sites.enable(a, c);
  assert.deepEqual(
    (await Promise.all(answers)).map(({ status }) => status),
    [200, 404],
  );
});

test('the on-call token has each right of its table, and neither reads secrets nor grants access', async () => {
  const { a, onCall } = await deployment();
  for (const { path, capabilities } of ON_CALL_NEEDS) {
    const answer = await a.write('sys/capabilities-self', { path: path.replace(/[+*]/g, 'x') }, onCall);
    assert.deepEqual(answer.at('data.capabilities'), capabilities.toSorted(), path);
  }
  await a.write('kv/data/app', { data: { password: 'secret' } });
  const forbidden = [
    ['read', 'kv/data/app'],
    ['read', `${DR}/stranded/x/records`],
    ['read', `${PERFORMANCE}/stranded/x/records`],
    ['read', 'sys/storage/raft/snapshot'],
    ['update', 'sys/policies/acl/on-call'],
    ['update', 'sys/auth/userpass'],
    ['update', 'sys/audit/file'],
    ['update', 'auth/token/create/on-call'],
    ['update', 'auth/token/create-orphan'],
    ['update', `${DR}/backup/config/x`],
    ['update', `${DR}/primary/disable`],
  ] as const;
  for (const [operation, path] of forbidden)
    assert.equal((await a.send(operation, path, {}, onCall)).status, 403, path);
  assert.equal((await a.send('update', 'auth/token/renew-self', {}, onCall)).status, 400);
});

test('the on-call policy recovers in place, and copies nothing to a path that others may read', async () => {
  const { world, a } = await RecoveryWorld.with({ payments: 'kv', 'auth/userpass': 'userpass' });
  await a.write('payments/db', { password: 'secret' });
  await a.write('sys/namespaces/bank');
  const onCall = await tokenWith(a, 'on-call', ON_CALL_POLICY);
  const snapshot = (await world.snapshot(a)).as(onCall);
  for (const from of ['payments/', 'bank/', 'auth/userpass/', 'payments/db'])
    await assert.rejects(snapshot.recover(from, from.replace(/\/?$/, '-copy$&')), /permission denied/, from);
  await a.write('payments/db', { password: 'wrong' });
  await snapshot.recover('payments/', '', { missing_only: false });
  assert.equal((await a.read('payments/db')).text('data.password'), 'secret');
});
