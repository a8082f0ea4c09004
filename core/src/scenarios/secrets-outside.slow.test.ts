/** Dynamic secrets on an external server, with a complete Holdfast server: no account created there is ever orphaned. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BACKENDS } from '../backends/backends.ts';
import { accountServer, accountsBackend, type Behaviour } from '../backends/engines/testing/accounts.ts';
import { untilIdle } from '../base/testing/env.ts';
import type { SecretLease } from '../model/leases/lease.ts';
import { irrevocableLeases } from '../model/leases/list.ts';
import { leaseKey } from '../model/tokens/keys.ts';
import { EXTERNAL_CALL_MS_MAX } from '../requests/kernel/bulkheads/external-runner.ts';
import type { CoreConfig } from '../requests/kernel/core.ts';
import { getJson } from '../storage/barrier/json-entry.ts';
import { MemoryDisk } from '../storage/engine/memory.ts';
import { stage } from '../testing/stage.ts';

const HOUR_MS = 3_600_000;
const backends = [...BACKENDS, accountsBackend];

async function world(config: Partial<CoreConfig> = {}) {
  const disk = new MemoryDisk();
  const server = accountServer();
  const staged = await stage({ disk, outside: server, backends, config });
  assert.equal((await staged.call('update', 'sys/mounts/accounts', { type: 'accounts' })).status, 204);
  const make = async () => {
    const { status, json } = await staged.call('read', 'accounts/creds/app');
    return { status, json, user: json.data?.user ?? '', lease: String(json.lease_id) };
  };
  const behave = (behaviour: Behaviour, only?: string) => {
    server.behave = (verb) => (only === undefined || only === verb ? behaviour : 'obeys');
  };
  const turns = async (count = 50) => {
    for (let n = 0; n < count; n++) await untilIdle();
  };
  const leases = async () =>
    (await staged.call('list', 'sys/leases/lookup/accounts/creds/app')).json.data?.keys ?? [];
  return { ...staged, disk, server, make, behave, turns, leases };
}

test('an account is created once, renewed with its lease, and dropped with it', async () => {
  const { env, server, call, make, leases } = await world();
  const { user, lease, json } = await make();
  assert.deepEqual([json['lease_duration'], json['renewable']], [60, true]);
  assert.deepEqual([...server.accounts], [[user, { made: 1 }]]);
  const renewed = await call('update', 'sys/leases/renew', { lease_id: lease, increment: 300 });
  assert.equal(renewed.json['lease_duration'], 300);
  assert.equal(server.accounts.get(user)?.until, env.clock.now() + 300_000);
  await env.clock.advance(299_000);
  assert.equal(server.accounts.size, 1);
  await env.clock.advance(5000);
  assert.equal(server.accounts.size, 0);
  assert.deepEqual(await leases(), []);
});

test('a waiting revocation drops the account before it answers, or says why not and keeps the lease', async () => {
  const { server, call, make, behave, leases } = await world();
  const { lease } = await make();
  behave('refuses');
  const refused = await call('update', 'sys/leases/revoke', { lease_id: lease, sync: true });
  assert.deepEqual(refused, {
    status: 400,
    json: { errors: ['failed to revoke lease: the account server answers with 500'] },
  });
  assert.equal((await leases()).length, 1);
  const shown = (await call('update', 'sys/leases/lookup', { lease_id: lease })).json.data;
  assert.equal(shown['revoke_error'], 'the account server answers with 500');
  behave('obeys');
  const done = await call('update', 'sys/leases/revoke', { lease_id: lease, sync: true });
  assert.deepEqual([done.status, server.accounts.size, await leases()], [204, 0, []]);
});

test('a lease shows why the revocation of its prefix failed, before the next attempt', async () => {
  const { call, make, behave } = await world();
  const { lease } = await make();
  behave('refuses');
  assert.equal((await call('update', 'sys/leases/revoke-prefix/accounts')).status, 400);
  const shown = (await call('update', 'sys/leases/lookup', { lease_id: lease })).json.data;
  assert.equal(shown['revoke_error'], 'the account server answers with 500');
});

test('an account whose creation got no response is dropped, and its caller has no secret', async () => {
  const { env, server, make, behave, turns, leases } = await world();
  behave('obeys in silence', 'create');
  const making = make();
  await turns();
  assert.deepEqual([server.accounts.size, (await leases()).length], [1, 1]);
  await env.clock.advance(EXTERNAL_CALL_MS_MAX);
  assert.equal((await making).status, 504);
  behave('obeys');
  await env.clock.advance(EXTERNAL_CALL_MS_MAX + 5000);
  assert.equal(server.accounts.size, 0);
  assert.equal((await leases()).length, 1, 'the order may still be carried out');
  await env.clock.advance(HOUR_MS);
  assert.deepEqual([server.accounts.size, await leases()], [0, []]);
});

test('a slow server has all of max_request_duration, and the lease that was stored ahead waits for it', async () => {
  const { env, server, make, turns } = await world({ requestMsMax: 180_000 });
  for (const [delayMs, status] of [
    [170_000, 200],
    [180_000, 504],
  ] as const) {
    server.delay = (verb) => (verb === 'create' ? env.timers.sleep(delayMs) : undefined);
    const making = make();
    await turns();
    await env.clock.advance(delayMs);
    assert.equal((await making).status, status);
    assert.equal(server.accounts.size, 1);
    await env.clock.advance(65_000);
    assert.equal(server.accounts.size, 0);
  }
});

test('a node that dies while an account is created drops it after its next start', async () => {
  const { disk, server, known, make, behave, turns } = await world();
  behave('obeys in silence', 'create');
  make().catch(() => undefined);
  await turns();
  assert.equal(server.accounts.size, 1);
  behave('obeys');
  const again = await stage({ disk: disk.clone(), known, outside: server, backends });
  await again.env.clock.advance(2 * EXTERNAL_CALL_MS_MAX + 5000);
  assert.equal(server.accounts.size, 0);
  await again.vault.close();
});

test('neither seal nor step-down waits for a server that hangs, and what it finally created is dropped', async () => {
  const { env, server, call, unseal, make, behave, turns } = await world();
  behave('obeys in silence', 'create');
  const making = make();
  await turns();
  assert.equal((await call('update', 'sys/seal')).status, 204);
  assert.equal((await making).status, 503);
  behave('obeys');
  await unseal();
  await env.clock.advance(2 * EXTERNAL_CALL_MS_MAX + 5000);
  assert.equal(server.accounts.size, 0);
});

test('an unreachable server is retried, its leases say so, and an operator can force their removal', async () => {
  const { env, vault, server, call, make, behave, leases } = await world();
  const { lease } = await make();
  behave('refuses');
  await env.clock.advance(62_000);
  const shown = (await call('update', 'sys/leases/lookup', { lease_id: lease })).json.data;
  assert.equal(shown['revoke_error'], 'the account server answers with 500');
  await env.clock.advance(3_600_000);
  const given = await vault.core.store.read((tx) => irrevocableLeases(tx, 10));
  assert.deepEqual(
    given.map(({ id }) => id),
    [lease],
  );
  assert.equal((await call('update', 'sys/leases/revoke-force/accounts')).status, 204);
  assert.deepEqual([await leases(), server.accounts.size], [[], 1]);
});

test('a dead server delays neither other engines nor token expiry', async () => {
  const { env, server, call, make, behave } = await world();
  await call('update', 'sys/mounts/other', { type: 'accounts' });
  for (let n = 0; n < 20; n++) await make();
  const other = (await call('read', 'other/creds/app')).json.data;
  const { accessor } = (await call('update', 'auth/token/create', { ttl: '61s', policies: ['default'] })).json
    .auth;
  server.behave = (verb, user) => (verb === 'drop' && user !== other.user ? 'hangs' : 'obeys');
  await env.clock.advance(63_000);
  assert.equal(server.accounts.has(other.user), false);
  const accessors = (await call('list', 'auth/token/accessors')).json.data;
  assert.equal(accessors.keys.includes(accessor), false);
  assert.equal(server.accounts.size, 20);
  behave('obeys');
  await env.clock.advance(600_000);
  assert.equal(server.accounts.size, 0);
});

for (const [what, hanging] of [
  ['one in the same folder that hangs', ['prod/a']],
  ['nine that hang', Array.from({ length: 9 }, (_, n) => `m${n}`)],
] as const) {
  test(`secrets of an engine end in time beside ${what}`, async () => {
    const { env, server, call } = await world();
    const accountsOf = async (mount: string, count: number) => {
      assert.equal((await call('update', `sys/mounts/${mount}`, { type: 'accounts' })).status, 204);
      const users: string[] = [];
      for (let n = 0; n < count; n++) {
        const { data } = (await call('read', `${mount}/creds/app`)).json;
        users.push((data as { readonly user: string }).user);
      }
      return users;
    };
    const stuck = new Set<string>();
    for (const mount of hanging) for (const user of await accountsOf(mount, 12)) stuck.add(user);
    const free = [...(await accountsOf('prod/b', 20)), ...(await accountsOf('prod/c', 20))];
    server.behave = (verb, user) => (verb === 'drop' && stuck.has(user) ? 'hangs' : 'obeys');
    await env.clock.advance(75_000);
    assert.deepEqual(
      free.filter((user) => server.accounts.has(user)),
      [],
    );
    assert.equal(server.accounts.size, stuck.size);
  });
}

test('the accounts of an engine end with its mount, whose storage stays until then', async () => {
  const { env, vault, server, call, make, behave, turns, leases } = await world();
  await make();
  const stored = () => vault.core.store.read((tx) => tx.scan('shared/core/mount-deletions/', 1));
  behave('hangs');
  const removal = call('delete', 'sys/mounts/accounts');
  await turns();
  assert.equal(
    (await call('update', 'sys/mounts/other', { type: 'kv' })).status,
    204,
    'it waits out of line',
  );
  await env.clock.advance(15_000);
  assert.equal((await removal).status, 204);
  await env.clock.advance(5000);
  assert.deepEqual([server.accounts.size, (await stored()).length], [1, 1]);
  behave('obeys');
  await env.clock.advance(EXTERNAL_CALL_MS_MAX + 15_000);
  assert.deepEqual([server.accounts.size, await leases(), await stored()], [0, [], []]);
});

test('a removal that waits has stored its revocations, and spares a later mount at its path', async () => {
  const { env, vault, call, make, behave, turns } = await world();
  const { lease } = await make();
  behave('hangs');
  const removals = [call('delete', 'sys/mounts/accounts')];
  await turns();
  const stored = await vault.core.store.read((tx) => getJson<SecretLease>(tx, leaseKey(lease)));
  assert.equal(stored?.revoked, true);
  await env.clock.advance(10_000);
  removals.push(call('delete', 'sys/mounts/accounts'));
  await turns();
  await env.clock.advance(5000);
  await removals[0];
  assert.equal((await call('update', 'sys/mounts/accounts', { type: 'kv' })).status, 204);
  await env.clock.advance(10_000);
  assert.equal((await removals[1])?.status, 204);
  assert.equal((await call('read', 'sys/mounts/accounts')).json['type'], 'kv');
});

type Making = Awaited<ReturnType<typeof world>> & { readonly token: string };

for (const [what, revoke] of [
  ['its token is revoked', ({ call, token }) => call('update', 'auth/token/revoke', { token })],
  ['its prefix is revoked', ({ call }) => call('update', 'sys/leases/revoke-prefix/accounts')],
  ['its engine is disabled', ({ call }) => call('delete', 'sys/mounts/accounts')],
  ['its server takes longer than the request', ({ env }) => env.clock.advance(EXTERNAL_CALL_MS_MAX)],
] as const satisfies readonly (readonly [string, (made: Making) => Promise<unknown>])[]) {
  test(`an account that is being created while ${what} is dropped in the end`, async () => {
    const made = await world();
    const { env, server, call, callAs, turns, leases } = made;
    await call('update', 'sys/policies/acl/app', { policy: 'path "accounts/*" { capabilities = ["read"] }' });
    const { auth } = (await call('update', 'auth/token/create', { policies: ['app'] })).json;
    const token = (auth as { readonly client_token: string }).client_token;
    server.delay = (verb) => (verb === 'create' ? env.timers.sleep(EXTERNAL_CALL_MS_MAX + 3000) : undefined);
    const making = callAs(token, 'read', 'accounts/creds/app');
    await turns();
    const begun = env.clock.now();
    await revoke({ ...made, token });
    await turns();
    await env.clock.advance(begun + EXTERNAL_CALL_MS_MAX + 3500 - env.clock.now());
    assert.equal(server.accounts.size, 1);
    assert.notEqual((await making).status, 200);
    await env.clock.advance(HOUR_MS);
    assert.deepEqual([server.accounts.size, await leases()], [0, []]);
  });
}
