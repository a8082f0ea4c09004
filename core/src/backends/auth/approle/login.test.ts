/** Tests AppRole logins through the whole pipeline: credentials, use limits and lifetimes. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deleteRemovedMounts } from '../../../model/mounts/deletions.ts';
import { runJobs } from '../../../requests/kernel/testing/mounts.ts';
import type { Store, Tx } from '../../../storage/barrier/store.ts';
import { approleWorld } from '../../../testing/backends/approle.ts';
import { approleBackend } from './backend.ts';
import { secretIdExpiry } from './expiry.ts';

const HOUR_MS = 3_600_000;

test("valid ids give a token with the role's settings and the secret id's metadata", async () => {
  const { credentials, login, ask } = await approleWorld();
  const role = {
    token_policies: 'one,two',
    token_ttl: '20m',
    token_max_ttl: '30m',
    token_num_uses: 5,
    token_bound_cidrs: '192.0.2.0/24',
  };
  const made = await credentials('App', role, { metadata: '{"team":"blue","role_name":"admin"}' });
  const { status, auth } = await login(made.login);
  assert.equal(status, 200);
  assert.deepEqual(
    [auth['policies'], auth['lease_duration'], auth['renewable'], auth['num_uses'], auth['orphan']],
    [['default', 'one', 'two'], 1200, true, 5, true],
  );
  assert.deepEqual(auth['metadata'], { team: 'blue', role_name: 'app' }, 'no secret id names another role');
  const { data } = await ask('read', 'auth/token/lookup-self', { token: String(auth['client_token']) });
  assert.deepEqual(
    [data['display_name'], data['path'], data['bound_cidrs'], data['meta']],
    ['approle', 'auth/approle/login', ['192.0.2.0/24'], auth['metadata']],
  );
});

test('ids pasted with line ends, spaces or quotes mean the same as clean ones', async () => {
  const { credentials, login, write } = await approleWorld();
  const { login: clean } = await credentials('app');
  for (const around of ['\n', '\r\n', ' ', '"']) {
    const pasted = {
      role_id: `${around.trim()}${clean.role_id}${around}`,
      secret_id: `${around.trim()}${clean.secret_id}${around}`,
    };
    assert.equal((await login(pasted)).status, 200, JSON.stringify(around));
  }
  await write('role/app/custom-secret-id', { secret_id: ' "of my own"\n' });
  assert.equal((await login({ ...clean, secret_id: 'of my own' })).status, 200);
});

test('generated ids are case-insensitive, and custom ids are case-sensitive', async () => {
  const { credentials, login, write } = await approleWorld();
  const { login: made } = await credentials('app');
  const upper = { role_id: made.role_id.toUpperCase(), secret_id: made.secret_id.toUpperCase() };
  assert.equal((await login(upper)).status, 200);
  const chosen = 'AAAAAAAA-0000-0000-0000-00000000000B';
  await write('role/app/role-id', { role_id: chosen });
  assert.equal((await login({ ...made, role_id: chosen })).status, 200);
  assert.equal((await login({ ...made, role_id: chosen.toLowerCase() })).status, 400);
});

test('a failed login says which id is missing, but not which is wrong', async () => {
  const { credentials, login } = await approleWorld();
  const { login: app } = await credentials('app');
  const { login: other } = await credentials('other');
  for (const [body, text] of [
    [{}, 'missing role_id'],
    [{ role_id: app.role_id }, 'missing secret_id'],
    [{ role_id: 'x', secret_id: app.secret_id }, 'invalid role or secret ID'],
    [{ role_id: app.role_id, secret_id: 'x' }, 'invalid role or secret ID'],
    [{ role_id: app.role_id, secret_id: other.secret_id }, 'invalid role or secret ID'],
    [{ role_id: app.role_id, secret_id: 'x'.repeat(100_000) }, 'invalid role or secret ID'],
  ] as const) {
    const { status, errors } = await login(body);
    assert.deepEqual([status, errors], [400, [text]]);
  }
});

test('each login takes one use off a secret id, and 20 at once take exactly as many as it has', async () => {
  const { credentials, login, write, rows } = await approleWorld();
  const before = (await rows()).length;
  const { login: ids } = await credentials('app', { secret_id_num_uses: 5 });
  await login(ids);
  const { data } = await write('role/app/secret-id/lookup', { secret_id: ids.secret_id });
  assert.equal(data['secret_id_num_uses'], 4);
  const answers = await Promise.all(Array.from({ length: 20 }, () => login(ids)));
  assert.equal(answers.filter(({ status }) => status === 200).length, 4);
  assert.ok(answers.every(({ status }) => status !== 500));
  assert.equal((await write('role/app/secret-id/lookup', { secret_id: ids.secret_id })).status, 204);
  // Salt, role and role id are left: neither the secret id nor its accessor or expiry is.
  assert.equal((await rows()).length, before + 3);
});

test('a refused login takes no use', async () => {
  const { credentials, login, write } = await approleWorld();
  const { login: ids } = await credentials('app', { secret_id_num_uses: 2 }, { cidr_list: '10.0.0.0/8' });
  const refused = await login(ids, '192.0.2.1');
  assert.deepEqual(
    [refused.status, refused.errors],
    [400, ['source address "192.0.2.1" unauthorized by CIDR restrictions on the secret ID']],
  );
  const { data } = await write('role/app/secret-id/lookup', { secret_id: ids.secret_id });
  assert.equal(data['secret_id_num_uses'], 2);
  assert.equal((await login(ids, '10.1.2.3')).status, 200);
});

test('addresses are bound by the role, and by a secret id only within it', async () => {
  const { credentials, login, write } = await approleWorld();
  const { login: ids } = await credentials(
    'app',
    { secret_id_bound_cidrs: '10.0.0.0/8' },
    { cidr_list: '10.1.0.0/16', token_bound_cidrs: '10.1.2.3/32' },
  );
  assert.equal((await login(ids, '10.2.0.1')).status, 400);
  const { status, auth } = await login(ids, '10.1.0.1');
  assert.deepEqual([status, typeof auth['client_token']], [200, 'string']);
  const beyond = await write('role/app/secret-id', { cidr_list: '0.0.0.0/0' });
  assert.match(beyond.errors[0] ?? '', /^failed to verify subset relationship/);
  await write('role/app/secret-id-bound-cidrs', { secret_id_bound_cidrs: '10.9.0.0/16' });
  const { errors } = await login(ids, '10.1.0.1');
  assert.match(errors[0] ?? '', /^failed to verify subset relationship/, 'the role became narrower');
});

test('without bind_secret_id the role id alone is enough, from the addresses of the role', async () => {
  const { write, login } = await approleWorld();
  const role = { role_id: 'open', bind_secret_id: false };
  assert.deepEqual((await write('role/app', role)).errors, [
    'at least one constraint should be enabled on the role',
  ]);
  assert.equal((await write('role/app', { ...role, secret_id_bound_cidrs: '10.0.0.1' })).status, 204);
  assert.equal((await login({ role_id: 'open' }, '10.0.0.1')).status, 200);
  const stranger = await login({ role_id: 'open' }, '10.0.0.2');
  assert.match(stranger.errors[0] ?? '', /CIDR restrictions on the role/);
  assert.deepEqual((await write('role/app/secret-id')).errors, ['bind_secret_id is not set on the role']);
});

test('an expired secret id is rejected, and later deleted', async () => {
  const { credentials, login, write, env, core, rows } = await approleWorld();
  const { login: ids, accessor } = await credentials('app', { secret_id_ttl: '1h' });
  const { login: longer } = await credentials('app', {}, { ttl: '59m' });
  const full = (await rows()).length;
  env.clock.setNow(env.clock.now() + HOUR_MS - 1);
  assert.equal((await login(ids)).status, 200);
  assert.equal((await login(longer)).status, 400);
  env.clock.setNow(env.clock.now() + 1);
  assert.equal((await login(ids)).status, 400);
  assert.equal(
    (await write('role/app/secret-id-accessor/lookup', { secret_id_accessor: accessor })).status,
    404,
  );
  assert.equal((await rows()).length, full);
  assert.equal(await runJobs(approleBackend, core), 0, 'a round that cleared something asks for no pause');
  assert.equal((await rows()).length, full - 6);
  assert.equal(await runJobs(approleBackend, core), secretIdExpiry.intervalMs);
});

test('a deleted role takes its secret ids with it, also for a later role of the same name and id', async () => {
  const { credentials, login, write, ask, core, rows } = await approleWorld();
  for (const local of [false, true]) {
    const before = (await rows()).length;
    const { login: ids } = await credentials('app', { local_secret_ids: local, secret_id_ttl: '1h' });
    for (let i = 0; i < 5; i++) await write('role/app/secret-id');
    assert.equal((await login(ids)).status, 200);
    assert.equal((await ask('delete', 'auth/approle/role/APP')).status, 204);
    assert.equal((await login(ids)).status, 400);
    await write('role/app', { role_id: ids.role_id });
    assert.deepEqual((await login(ids)).errors, ['invalid role or secret ID']);
    await ask('delete', 'auth/approle/role/app');
    while ((await runJobs(approleBackend, core)) === 0);
    // The salt stays.
    assert.equal((await rows()).length, local ? before : before + 1);
  }
});

test('local secret ids are stored under local/, and are deleted with the mount', async () => {
  const { credentials, login, ask, rows, read, core } = await approleWorld();
  const { login: ids } = await credentials('app', { local_secret_ids: true });
  assert.equal((await login(ids)).status, 200);
  const isSecretId = (key: string) => key.includes('/secret-id/');
  const found = (await rows()).filter(isSecretId);
  assert.equal(found.length, 2);
  assert.ok(found.every((key) => key.startsWith('local/auth/')));
  assert.equal((await read('role/app/local-secret-ids')).data['local_secret_ids'], true);
  await ask('delete', 'sys/auth/approle');
  await deleteRemovedMounts(core.store);
  assert.deepEqual(await rows(), []);
});

test('no secret id is stored in the clear', async () => {
  const { credentials, barrier, login, rows } = await approleWorld();
  const { login: ids } = await credentials('app');
  await login(ids);
  const keys = await rows();
  const values = await barrier.read((tx) => Promise.all(keys.map((key) => tx.get(key))));
  const all = [...keys, ...values.map((value) => new TextDecoder().decode(value))].join('\n');
  assert.ok(all.includes(ids.role_id), 'the role shows its id');
  assert.ok(!all.includes(ids.secret_id));
  assert.ok(!keys.some((key) => key.includes(ids.role_id)), 'a role id may be all that a login needs');
});

test('renewal uses the current role, and fails if the role is deleted', async () => {
  const { credentials, login, write, ask } = await approleWorld();
  const { login: ids } = await credentials('app', { token_ttl: '1h' });
  const { auth } = await login(ids);
  const token = String(auth['client_token']);
  const renew = () => ask('update', 'auth/token/renew-self', { token });
  assert.equal((await renew()).auth['lease_duration'], 3600);
  await write('role/app/token-ttl', { token_ttl: '10m' });
  assert.equal((await renew()).auth['lease_duration'], 600);
  await write('role/app/period', { period: '5m' });
  assert.equal((await renew()).auth['lease_duration'], 300);
  await ask('delete', 'auth/approle/role/app');
  const gone = await renew();
  assert.deepEqual(
    [gone.status, gone.errors],
    [400, ['failed to renew entry: role "app" does not exist during renewal']],
  );
  assert.equal((await ask('read', 'auth/token/lookup-self', { token })).status, 200, 'it lives to its end');
});

test('a wrapped secret id is unwrapped once, and its wrapping names the accessor', async () => {
  const { write, login, ask, read } = await approleWorld();
  await write('role/app');
  const { wrap_info: info } = await write('role/app/secret-id', {}, { wrapTtlMs: 60_000 });
  const { data } = await ask('update', 'sys/wrapping/unwrap', { token: String(info['token']) });
  assert.equal(info['wrapped_accessor'], data['secret_id_accessor']);
  const { role_id: roleId } = (await read('role/app/role-id')).data;
  const ids = { role_id: String(roleId), secret_id: String(data['secret_id']) };
  assert.equal((await login(ids)).status, 200);
  assert.equal((await ask('update', 'sys/wrapping/unwrap', { token: String(info['token']) })).status, 400);
});

test('a login reads four entries of its mount and no list, however many secret ids the role has', async () => {
  const { credentials, login, write, core } = await approleWorld();
  const { login: ids } = await credentials('app');
  for (let i = 0; i < 20; i++) await write('role/app/secret-id');
  assert.equal((await login(ids)).status, 200, 'the first one makes the entity');
  const read: string[] = [];
  const note = (how: string, key: string) => {
    if (key.startsWith('shared/auth/')) read.push(how);
  };
  const watched = (tx: Tx): Tx => ({
    put: (key, value) => tx.put(key, value),
    delete: (key) => tx.delete(key),
    afterCommit: (effect) => tx.afterCommit(effect),
    parsed(key, parse) {
      note('get', key);
      return tx.parsed(key, parse);
    },
    get(key) {
      note('get', key);
      return tx.get(key);
    },
    list(prefix, page) {
      note('list', prefix);
      return tx.list(prefix, page);
    },
    scan(prefix, limit, after) {
      note('scan', prefix);
      return tx.scan(prefix, limit, after);
    },
  });
  const { store } = core;
  const watching: Store = {
    read: (work) => store.read(work),
    transact: (work) => store.transact((tx) => work(watched(tx))),
  };
  Object.assign(core, { store: watching });
  assert.equal((await login(ids)).status, 200);
  assert.deepEqual(read, ['get', 'get', 'get', 'get']);
});
