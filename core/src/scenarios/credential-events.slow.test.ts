import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Request } from '../model/logical/request.ts';
import { awsWorld } from '../testing/backends/aws.ts';
import { AclServer, CONNECTION } from '../testing/backends/database.ts';
import { ldapWorld } from '../testing/backends/directory.ts';
import { eventPolicy, type Listener, subscribe } from '../testing/events.ts';
import { Regions } from '../testing/regions.ts';
import { DR, Sites } from '../testing/sites.ts';
import { tokenOf, tokenWith } from '../testing/tokens.ts';

const OPERATOR = { headers: { 'user-agent': 'vso/1.4.1' } };

/** The root namespace and `t/` each have the role `db/creds/r`, whose leases last 10 s. */
async function setUp() {
  const [sites, server] = [new Sites(), new AclServer()];
  sites.outside = { ...sites.outside, databases: server };
  const a = await sites.add('a');
  const { clock } = sites.env;
  await a.write('sys/namespaces/t');
  for (const namespace of ['', 't/']) {
    await a.write(`${namespace}sys/mounts/db`, { type: 'database' });
    await a.write(`${namespace}db/config/c`, CONNECTION);
    await a.write(`${namespace}db/roles/r`, { db_name: 'c', default_ttl: 10 });
  }
  return {
    ...{ sites, server, a, clock },
    listen: (type: string, request: Partial<Request> = {}) =>
      subscribe(a.vault, clock, type, { token: a.keys.root, ...request }),
    issue: async (namespace = '') => (await a.read(`${namespace}db/creds/r`)).text('lease_id'),
    tokenWith: (name: string, policy: string) => tokenWith(a, name, policy),
  };
}

function expecting(listener: Listener) {
  return async (request: Promise<unknown>, ...expected: string[]) => {
    await request;
    assert.deepEqual(await listener.news(), expected);
  };
}

describe('events of leases', () => {
  test('each way of revoking a lease has one event', async () => {
    const { sites, a, clock, listen, tokenWith } = await setUp();
    const after = expecting(await listen('lease*'));
    const ways: ((lease_id: string, token: string) => Promise<unknown>)[] = [
      (lease_id) => a.write('sys/leases/revoke', { lease_id }),
      (lease_id) => a.write('sys/leases/revoke', { lease_id, sync: false }),
      () => a.write('sys/leases/revoke-prefix/db'),
      () => a.write('sys/leases/revoke-force/db'),
      (_id, token) => a.write('auth/token/revoke', { token }),
      () => a.send('delete', 'sys/mounts/db'),
    ];
    for (const revoke of ways) {
      const token = await tokenWith('app', 'path "db/*" { capabilities = ["read"] }');
      const id = (await a.send('read', 'db/creds/r', {}, token)).text('lease_id');
      await sites.settle(revoke(id, token));
      await after(clock.advance(3000), `lease/revoked sys/leases/${id}`);
    }
  });

  test('an expiry has one event, also while the database is down, and a failed creation has none', async () => {
    const { sites, server, a, clock, listen, issue } = await setUp();
    const all = await listen('lease*');
    const after = expecting(all);
    for (const isAway of [false, true]) {
      const lease_id = await issue();
      await after(a.write('sys/leases/renew', { lease_id }), `lease/renewed sys/leases/${lease_id}`);
      server.isAway = isAway;
      await after(clock.advance(15_000), `lease/expired sys/leases/${lease_id}`);
    }
    assert.deepEqual(
      all.events.map(({ metadata }) => metadata['operation']),
      ['renew', 'expire', 'renew', 'expire'],
    );
    await sites.settle(a.read('db/creds/r'));
    server.isAway = false;
    await after(clock.advance(40_000));
  });

  test('they need a rule below sys/leases in their namespace, also in a catch-up', async () => {
    const { a, clock, listen, issue, tokenWith } = await setUp();
    const [own, ofTenant] = [await issue(), await issue('t/'), await issue()];
    const query = { namespaces: ['*'] };
    const cases: [Partial<Request>, string[]][] = [
      [{}, [own]],
      [{ path: 't/sys/events/subscribe/lease*' }, [ofTenant]],
      [{ query, token: await tokenWith('role', eventPolicy(['sys/leases/db/creds/r/*'])) }, [own]],
      [{ query, token: await tokenWith('tenant', eventPolicy(['t/sys/leases/*'])) }, [ofTenant]],
      [{ query, token: await tokenWith('mount', eventPolicy(['db/*', 'sys/leases/other/*'])) }, []],
      [{ query, token: await tokenWith('type', eventPolicy(['*'], 'kv*')) }, []],
    ];
    const early = [];
    for (const [request] of cases) early.push(await listen('lease*', request));
    await a.write('sys/leases/revoke', { lease_id: own });
    await a.write('t/sys/leases/revoke', { lease_id: ofTenant });
    for (const [n, [request, ids]] of cases.entries()) {
      const late = await listen('lease*', { ...request, ...OPERATOR });
      await clock.advance(20);
      for (const one of [early[n], late])
        assert.deepEqual(
          one?.events.map(({ type, metadata }) => [type, metadata['modified'], metadata['lease_id']]),
          ids.map((id) => ['lease/revoked', 'true', id]),
        );
    }
  });
});

test("the operator's policy needs no list for leases, and with Vault's semantics for nothing", async () => {
  const { a, listen, issue } = await setUp();
  const policy = eventPolicy(['db/*', 'sys/leases/*']).replaceAll('"list", ', '');
  const denial = 'path "db/*" { capabilities = ["deny"] }\npath "sys/leases/*" { capabilities = ["deny"] }';
  await a.write('sys/policies/acl/own', { policy });
  await a.write('sys/policies/acl/deny', { policy: denial });
  await a.write('sys/policies/acl/migrated', { policy, semantics: 'vault' });
  await a.write('sys/policies/acl/reader', { policy: denial.replaceAll('deny', 'read'), semantics: 'vault' });
  const listeners = [];
  for (const policies of [['own', 'reader'], ['migrated'], ['migrated', 'deny']])
    listeners.push(await listen('*', { token: await tokenOf(a, { policies }) }));
  const lease_id = await issue();
  await a.write('sys/leases/revoke', { lease_id });
  const revoked = `lease/revoked sys/leases/${lease_id}`;
  const expected = [[revoked], ['database/creds-create db/creds/r', revoked], []];
  for (const [n, one] of listeners.entries()) assert.deepEqual(await one.news(), expected[n]);
});

test('wildcards reveal no live lease, and no lease of a denied path', async () => {
  const { a, clock, listen, issue, tokenWith } = await setUp();
  const cases: [string, string[]][] = [
    [eventPolicy(['*']), ['lease/revoked']],
    [eventPolicy(['*']).replace('"list", ', ''), []],
    [`${eventPolicy(['*'])}path "db/creds/r" { capabilities = ["deny"] }`, []],
    [eventPolicy(['*'], 'lease*'), ['lease/renewed', 'lease/revoked']],
    [eventPolicy(['sys/leases/*']), ['lease/renewed', 'lease/revoked']],
  ];
  const subscribers = [];
  for (const [n, [policy, types]] of cases.entries()) {
    const token = await tokenWith(`p${n}`, policy);
    subscribers.push({ token, types, early: await listen('lease*', { token }) });
  }
  const lease_id = await issue();
  for (const operation of ['renew', 'revoke']) await a.write(`sys/leases/${operation}`, { lease_id });
  for (const { token, types, early } of subscribers) {
    const late = await listen('lease*', { token, ...OPERATOR });
    await clock.advance(20);
    const seen = [early, late].map(({ events }) => events.map(({ type }) => type));
    assert.deepEqual(seen, [types, types.slice(-1)]);
  }
});

describe('events of rotations', () => {
  test('a reconnecting operator gets each static role', async () => {
    const { a, clock, listen, tokenWith } = await setUp();
    await a.write('db/static-roles/s', { db_name: 'c', username: 'app', rotation_period: '1h' });
    const token = await tokenWith('holder', eventPolicy(['db/static-creds/s']));
    const operator = await listen('database*', { ...OPERATOR, token });
    await expecting(operator)(clock.advance(20), 'database/rotate db/rotate-role/s');
    assert.partialDeepStrictEqual(operator.events, [
      { metadata: { name: 's', modified: 'true' }, plugin: { mountPath: 'db/' } },
    ]);
  });

  test('AWS reports its keys', async () => {
    const { sites, aws, a, pass } = await awsWorld();
    await a.write('aws/static-roles/app', { username: 'app', rotation_period: '1h' });
    const all = await subscribe(a.vault, sites.env.clock, 'aws*', { token: a.keys.root, ...OPERATOR });
    const after = expecting(all);
    await after(pass(1), 'aws/rotate aws/static-roles/app');
    await after(pass(3602), 'aws/rotate aws/static-roles/app');
    await after(a.write('aws/config/rotate-root'), 'aws/rotate-root aws/config/rotate-root');
    aws.intercept = () => 'unreached';
    await after(
      sites.settle(a.send('update', 'aws/config/rotate-root')),
      'aws/rotate-root-fail aws/config/rotate-root',
    );
    await pass(3602);
    assert.deepEqual(new Set(await all.news()), new Set(['aws/rotate-fail aws/static-roles/app']));
  });

  test('LDAP reports its passwords', async () => {
    const { vault, env, known, write, refusal, pass, directory } = await ldapWorld('ldap');
    await write('static-role/team/s', { username: 'bob', rotation_period: 100 });
    await write('library/team/pool', { service_account_names: 'svc1' });
    await write('library/team/pool/check-out');
    const after = expecting(await subscribe(vault, env.clock, 'ldap*', { token: known.token, ...OPERATOR }));
    const rotation = 'ldap/rotate ldap/rotate-role/team/s';
    await after(pass(1), rotation);
    await after(write('rotate-role/team/s'), rotation);
    await after(pass(102), rotation);
    await after(write('library/manage/team/pool/check-in'), 'ldap/check-in ldap/library/team/pool/check-in');
    await after(write('rotate-root'), 'ldap/root-rotate ldap/rotate-root');
    directory.isAway = true;
    await after(refusal('update', 'rotate-role/team/s'), 'ldap/rotate-fail ldap/rotate-role/team/s');
    await after(refusal('update', 'rotate-root'), 'ldap/root-rotate-fail ldap/rotate-root');
  });

  test('keys, CAs and revoked certificates have events, also on a performance secondary', async () => {
    const { regions, a, b } = await Regions.joined();
    await a.write('sys/namespaces/t');
    for (const type of ['transit', 'totp', 'ssh', 'pki']) await a.write(`sys/mounts/${type}`, { type });
    await a.write('pki/roles/r', { allow_any_name: true, key_type: 'ec', ttl: 60 });
    await a.write('transit/keys/k');
    await regions.inStep(a, b);
    const query = { namespaces: ['*'], filter: ['source_plugin_mount != ""'] };
    const listeners = [];
    for (const site of [a, b])
      listeners.push({
        site,
        after: expecting(
          await subscribe(site.vault, regions.env.clock, '*', { token: site.keys.root, query }),
        ),
      });
    await a.write('transit/keys/k/rotate');
    await a.write('totp/keys/k', { key: 'JBSWY3DPEHPK3PXP' });
    await a.write('ssh/config/ca', { key_type: 'ed25519' });
    await a.write('pki/root/rotate/internal', { common_name: 'root', key_type: 'ec' });
    await a.write('t/identity/oidc/key/k', { algorithm: 'EdDSA' });
    await a.write('identity/oidc/key/k', { algorithm: 'EdDSA' });
    await a.write('identity/oidc/key/k/rotate');
    for (const { site, after } of listeners) {
      await after(
        regions.inStep(a, b),
        'transit/rotate transit/keys/k/rotate',
        'totp/key-write totp/keys/k',
        'ssh/issuers-write ssh/config/ca',
        'pki/issuers-write pki/issuers',
        ...['t/', '', ''].map((namespace) => `identity/key-write ${namespace}identity/oidc/key/k`),
      );
      const serial_number = (await site.write('pki/issue/r', { common_name: 'web' })).text(
        'data.serial_number',
      );
      await after(site.write('pki/revoke', { serial_number }), 'pki/revoke pki/revoke');
    }
  });
});

test("after a lossy failover, the operator's requests replace only the credential that was lost", async () => {
  const { sites, a, clock } = await setUp();
  await a.write('db/roles/r', { default_ttl: 3600 });
  await a.write('db/static-roles/s', { db_name: 'c', username: 'app', rotation_period: '24h' });
  const kept = await a.read('db/creds/r');
  const b = await sites.add('b');
  await a.write(`${DR}/primary/enable`);
  await sites.enable(a, b);
  await sites.part(a, b);
  const lost = await a.read('db/creds/r');
  await sites.settle(a.write('db/rotate-role/s'));
  const password = (await a.read('db/static-creds/s')).text('data.password');
  await sites.settle(b.operate('promote', { force: true }));
  const operator = await subscribe(b.vault, clock, 'lease*', { token: a.keys.root, ...OPERATOR });
  await expecting(operator)(clock.advance(3000));
  const renew = (lease_id: string) => b.send('update', 'sys/leases/renew', { lease_id, increment: 3600 });
  assert.equal((await renew(kept.text('lease_id'))).at('lease_duration'), 3600);
  const refusal = await renew(lost.text('lease_id'));
  assert.deepEqual([refusal.status, refusal.at('errors')], [400, ['lease not found']]);
  assert.equal((await b.read('db/static-creds/s')).text('data.password'), password);
});
