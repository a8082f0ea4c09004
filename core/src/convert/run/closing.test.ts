import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { EMPTY, text } from '../../base/bytes.ts';
import { ENTRY_BYTES_MAX } from '../../base/limits.ts';
import { converted } from '../../testing/convert/converted.ts';
import { accepted, TokenSource } from '../../testing/convert/token-source.ts';

async function kept(t: TestContext, source: TokenSource, exclude: readonly string[] = []) {
  const { site, call } = await converted(t, source, { env: source.env, keepsClosed: true, exclude });
  const listed = async (kind: 'mounts' | 'items', field = 'path') =>
    (await site.read('sys/closed')).rows(`data.${kind}`, field).toSorted();
  const stored = (prefix: string) =>
    site.vault.core.store.read(async (tx) => {
      const values = await Promise.all((await tx.scan(prefix, 10_000)).map((key) => tx.get(key)));
      return values.map((value) => text(value ?? EMPTY)).join('');
    });
  return { site, call, listed, stored };
}

test('a mount without its plugin keeps its entries and leases, serves nothing, and can be disabled', async (t) => {
  const source = new TokenSource();
  const mount = source.mount('mq/', 'rabbitmq');
  mount.put('config/connection', 'raw bytes');
  source.mount('nomad/', 'nomad');
  const [lease, token] = [{ lease_id: 'mq/creds/app/one' }, source.token()];
  source.lease(lease.lease_id, token);
  const { site, call, listed, stored } = await kept(t, source, ['nomad/']);
  assert.deepEqual(await listed('mounts'), ['mq/']);
  assert.partialDeepStrictEqual((await site.read('sys/mounts/mq')).at('data'), {
    type: 'rabbitmq',
    closed: true,
  });
  assert.equal(await stored(`shared/${mount.prefix}raw/config/`), 'raw bytes');
  assert.match(await stored('local/lease/id/mq/'), /internal_data/);
  assert.ok(!(await stored('local/')).includes(token));
  assert.match((await call('read', 'mq/creds/app')).text('errors'), /plugin register/);
  assert.equal((await call('update', `sys/closed/mounts/${mount.accessor}/open`)).status, 400);
  assert.match((await call('update', 'sys/leases/renew', lease)).text('errors'), /plugin register/);
  assert.match((await call('update', 'sys/leases/revoke', lease)).text('errors'), /plugin register/);
  await site.write('sys/leases/lookup', lease);
  await site.write('sys/leases/revoke-force/mq');
  assert.equal((await call('update', 'sys/leases/lookup', lease)).status, 400);
  await call('delete', 'sys/mounts/mq');
  assert.deepEqual(await listed('mounts'), []);
});

test('a token of a closed auth method is not renewed', async (t) => {
  const source = new TokenSource();
  source.mount('auth/okta/', 'okta', { config: { read_only: true } });
  const token = source.token({ path: 'auth/okta/login/ann' });
  const { call } = await kept(t, source);
  assert.match((await call('update', 'auth/token/renew', { token })).text('errors'), /auth method is closed/);
});

test('a database connection is kept with its roles and leases, in a mount that stays open', async (t) => {
  const source = new TokenSource();
  const db = source.mount('db/', 'database');
  db.put('config/team', { plugin_name: 'mssql-database-plugin', only_on_mondays: true });
  db.put('role/app', { db_name: 'team' });
  db.put('wal/1', { type: 'rotateRootWALKey', data: { ConnectionName: 'team', NewPassword: 'pending' } });
  const secret = { internal_data: { username: 'v-app', role: 'app', db_name: 'team' } };
  source.lease('db/creds/app/one', source.token(), { secret });
  const { site, call, listed, stored } = await kept(t, source);
  assert.deepEqual([await listed('mounts'), await listed('items')], [[], ['db/config/team']]);
  for (const part of [/mssql/, /role\/app/, /pending/])
    assert.match(await stored('local/core/closed/entries/'), part);
  await call('delete', `sys/closed/items/${await listed('items', 'id')}`);
  assert.equal(await stored('local/core/closed/'), '');
  await site.write('sys/leases/lookup', { lease_id: 'db/creds/app/one' });
});

test('a restriction that cannot be converted closes the logins of its mount until an operator opens it', async (t) => {
  const source = new TokenSource();
  const [people, others] = [
    source.mount('auth/people/', 'userpass'),
    source.mount('auth/others/', 'userpass'),
  ];
  people.put('denied/ann', {});
  others.put('user/bob', { only_on_mondays: true });
  source.mount('auth/cert/', 'cert').put('crls/main', 'damaged');
  source.mount('auth/gcp/', 'gcp');
  const token = source.token({ path: 'auth/gcp/login' });
  const { site, call, listed } = await kept(t, source);
  assert.deepEqual(await listed('mounts'), ['auth/cert/', 'auth/gcp/', 'auth/people/']);
  assert.deepEqual(await accepted(site, { token }), ['token']);
  assert.match((await call('update', 'auth/token/renew', { token })).text('errors'), /plugin register/);
  await site.write('auth/people/users/ann', { password: 'secret' });
  const logIn = async () =>
    (await call('update', 'auth/people/login/ann', { password: 'secret' }, '')).status;
  for (const id of await listed('items', 'id')) await call('delete', `sys/closed/items/${id}`);
  assert.equal(await logIn(), 403);
  await site.write(`sys/closed/mounts/${people.accessor}/open`);
  assert.equal(await logIn(), 200);
});

test('a login enforcement that cannot be converted closes the auth methods of its namespace', async (t) => {
  const source = new TokenSource();
  const team = source.tenant('team/', 'abcde');
  for (const namespace of [source, team]) namespace.mount('auth/userpass/', 'userpass');
  team.put('sys/login-mfa/enforcement/1', 'damaged');
  assert.deepEqual(await (await kept(t, source)).listed('mounts'), ['team/auth/userpass/']);
});

test('a mount whose disable has left leases stops a restore, or arrives closed with them', async (t) => {
  const source = new TokenSource();
  source.mount('mq/', 'rabbitmq', { tainted: true, mount_state: 'unmounting' });
  source.lease('mq/creds/app/one', source.token());
  const moved = source.mount('kv/', 'kv', { tainted: true });
  moved.put('app', { value: 'one' });
  assert.match((await converted(t, source)).blockers.join(), /mq\/: .*still has leases/);
  const { site, call } = await kept(t, source);
  await site.write('sys/leases/lookup', { lease_id: 'mq/creds/app/one' });
  assert.equal((await call('read', 'kv/app')).status, 400);
  await site.write(`sys/closed/mounts/${moved.accessor}/open`);
  assert.equal((await site.read('kv/app')).at('data.value'), 'one');
});

test('an oversized secret and a refused namespace are kept whole, and deleted whole', async (t) => {
  const source = new TokenSource();
  const value = 'x'.repeat(ENTRY_BYTES_MAX + 1);
  source.mount('kv/', 'kv').put('large', { value });
  const inner = source.namespace('team/', 'abcde', { unknown: true }).mount('kv/', 'kv');
  for (let n = 0; n < 300; n++) inner.put(`app${n}`, 'of the team');
  const { call, listed, stored } = await kept(t, source);
  assert.deepEqual(await listed('items'), ['kv/large', 'team/']);
  const all = await stored('local/core/closed/');
  assert.deepEqual([all.includes(value), all.match(/of the team/g)?.length], [true, 300]);
  for (const id of await listed('items', 'id')) await call('delete', `sys/closed/items/${id}`);
  assert.equal(await stored('local/core/closed/'), '');
});

test('an unknown setting of a built-in mount is reported, and stops nothing', async (t) => {
  const source = new TokenSource();
  source.identity.tune({ config: { unknown: true } });
  assert.deepEqual(await (await kept(t, source)).listed('items'), ['sys/mounts/identity/tune']);
});

test('a restriction that closes nothing is reported as not enforced', async (t) => {
  const source = new TokenSource();
  source.identity.tune({ config: { unknown: true } });
  source.put('core/audit', { type: 'audit', entries: [{ path: 'web/', type: 'http' }] });
  source.put('sys/workflows/one', {});
  const { site } = await kept(t, source);
  const closed = await site.read('sys/closed');
  const reasons = closed.rows('data.items', 'reason');
  const paths = closed.rows('data.items', 'path').filter((_, n) => /^not enforced/.test(String(reasons[n])));
  assert.deepEqual(paths.toSorted(), ['sys/audit/web', 'sys/mounts/identity/tune']);
});
