/** Connections, roles and rotations through the whole server. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { databaseWorld } from '../../../testing/backends/database.ts';

const APP = { db_name: 'cache', username: 'app' };
const HOUR = 3600;

test('root and static passwords rotate by their periods, unless that is suspended', async () => {
  const { server, write, read, pass } = await databaseWorld({ rotation_period: 200 });
  await write('static-roles/app', {
    ...APP,
    rotation_period: 100,
    skip_import_rotation: true,
    password: 'own',
  });
  const old = () => [
    server.letsIn({ username: 'app', password: 'own' }),
    server.letsIn({ username: 'engine', password: 'first' }),
  ];
  await pass(99);
  assert.partialDeepStrictEqual(await read('static-creds/app'), { password: 'own', ttl: 1 });
  assert.deepEqual(old(), [true, true]);
  await pass(2);
  assert.deepEqual(old(), [false, true]);
  await pass(100);
  assert.deepEqual(old(), [false, false]);
  await write('config/cache', { disable_automated_rotation: true });
  const root = server.users.get('engine');
  await pass(1000);
  assert.equal(server.users.get('engine'), root);
  assert.ok(server.letsIn(await read('static-creds/app')));
});

test('a scheduled rotation is retried within its window, and waits for the next date after it', async () => {
  const { server, must, write, read, pass } = await databaseWorld({
    rotation_schedule: 'CRON_TZ=Asia/Tokyo 30 11 * * TUE',
  });
  assert.equal((await read('status/cache'))['next_root_rotation'], '2024-01-02T02:30:00Z');
  await write('static-roles/app', { ...APP, rotation_schedule: '0 3 * * *', rotation_window: '1h' });
  const first = await read('static-creds/app');
  assert.equal(first['ttl'], 3 * HOUR);
  server.isAway = true;
  await pass(3 * HOUR + 60);
  assert.match(
    String((await must('read', 'database/static-creds/app'))['warnings']),
    /keeps retrying: cache.test is away/,
  );
  server.isAway = false;
  await pass(2 * HOUR);
  assert.ok(server.letsIn(first));
  await pass(22 * HOUR);
  assert.deepEqual(
    [first, { username: 'engine', password: 'first' }].map((old) => server.letsIn(old)),
    [false, false],
  );
});

test('a root rotation takes a short window, as in Vault, beside the zero values that Terraform sends', async () => {
  const sent = {
    rotation_schedule: '*/20 * * * *',
    rotation_window: 10,
    rotation_period: 0,
    disable_automated_rotation: false,
  };
  const { server, read, pass } = await databaseWorld(sent);
  assert.partialDeepStrictEqual(await read('config/cache'), sent);
  await pass(1199);
  assert.ok(server.letsIn({ username: 'engine', password: 'first' }));
  await pass(5);
  assert.ok(!server.letsIn({ username: 'engine', password: 'first' }));
});

test('a static role for the root user shares its password with the connection, under concurrent use too', async () => {
  const { server, write, read } = await databaseWorld();
  await write('static-roles/self', { ...APP, username: 'engine', rotation_period: '1h' });
  const [user] = await Promise.all([
    read('creds/reader'),
    write('rotate-role/self'),
    write('rotate-root/cache'),
    write('reset/cache'),
  ]);
  assert.ok(server.letsIn(user) && server.letsIn(await read('static-creds/self')));
  assert.deepEqual((await write('reload/redis-database-plugin'))['data'], {
    connections: ['cache'],
    count: 1,
  });
});

test('users and leases of a mount are gone when its removal is answered, and not for a path below it', async () => {
  const { server, must, read, call } = await databaseWorld();
  const users = await Promise.all([read('creds/reader'), read('creds/reader')]);
  await must('delete', 'sys/mounts/database/creds');
  assert.ok(users.every((user) => server.letsIn(user)));
  await must('delete', 'sys/mounts/database');
  assert.deepEqual([...server.users.keys()], ['engine', 'app']);
  assert.equal((await call('list', 'sys/leases/lookup/database/')).status, 404);
});

test('users of a removed mount are dropped when their database returns after days, all at once', async () => {
  const { server, must, read, pass } = await databaseWorld();
  await Promise.all(Array.from({ length: 60 }, () => read('creds/reader')));
  server.isAway = true;
  await must('delete', 'sys/mounts/database');
  for (let day = 0; day < 7; day++) await pass(24 * HOUR);
  assert.equal(server.users.size, 62);
  server.isAway = false;
  await pass(700);
  assert.equal(server.users.size, 2);
});

test('a read shows no password of a URL, in any of its forms', async () => {
  const { write, read } = await databaseWorld();
  for (const url of [
    'postgres://u:SECRET@h.test:1/d',
    'u:SECRET@tcp(h.test:1)/',
    'host=h.test password=SECRET user=u',
    'postgres://h.test/d?password=SECRET&a=b',
  ]) {
    await write('config/sql', {
      plugin_name: 'mysql-database-plugin',
      connection_url: url,
      password: 'SECRET',
      private_key: 'SECRET',
      verify_connection: false,
    });
    assert.deepEqual((await read('config/sql'))['connection_details'], {
      connection_url: url.replace('SECRET', 'xxxxx'),
    });
  }
});

test('a password is hidden in a URL, and a port is not', async () => {
  const { write, read } = await databaseWorld();
  for (const url of ['postgresql://root:SEC@RET@db:5432/app', 'postgresql://db:5432/app?user=a@b']) {
    await write('config/pg', {
      plugin_name: 'postgresql-database-plugin',
      connection_url: url,
      verify_connection: false,
    });
    assert.partialDeepStrictEqual((await read('config/pg'))['connection_details'], {
      connection_url: url.replace('SEC@RET', 'xxxxx'),
    });
  }
});

test('mistakes are named and change nothing', async () => {
  const { call, read } = await databaseWorld({ allowed_roles: 'a*' });
  const before = await read('config/cache');
  for (const [path, body, reason] of [
    ['config/cache', { plugin_name: 'oracle-database-plugin' }, /there are postgresql/],
    ['config/cache', { password: 'first\n' }, /ends with a space or a line break/],
    ['config/cache', { username_template: '{{.Name}}' }, /invalid username template/],
    ['config/cache', { host: '' }, /host cannot be empty/],
    ['roles/a b', { db_name: 'cache' }, /a name has/],
    [
      'static-roles/app',
      { ...APP, rotation_period: 60, rotation_schedule: '* * * * *' },
      /mutually exclusive/,
    ],
    ['static-roles/app', { ...APP, rotation_period: 60, rotation_window: HOUR }, /needs a rotation_schedule/],
    ['static-roles/app', { ...APP, rotation_schedule: '0 3 * * *', rotation_window: 120 }, /3600 seconds/],
    ['static-roles/app', { ...APP, rotation_schedule: '* * * * * *' }, /could not parse/],
    ['static-roles/app', { ...APP, rotation_schedule: '0 0 31 2 *' }, /could not parse/],
    ['static-roles/app', { ...APP, rotation_period: 60, username: 'nobody' }, /does not exist/],
    [
      'static-roles/app',
      { ...APP, rotation_period: 60, credential_config: 'password_policy=none' },
      /policy "none" does not exist/,
    ],
    ['static-roles/other', { ...APP, rotation_period: 60 }, /not an allowed role/],
  ] as const) {
    assert.match(String((await call('update', `database/${path}`, body)).json['errors']), reason);
  }
  assert.deepEqual(await read('config/cache'), before);
  assert.equal((await call('list', 'database/static-roles')).status, 404);
});

test('the lease of a batch token is as short as the token', async () => {
  const { must, callAs } = await databaseWorld();
  await must('update', 'sys/policies/acl/app', { policy: 'path "database/*" { capabilities = ["read"] }' });
  const { auth } = await must('update', 'auth/token/create', { type: 'batch', policies: ['app'], ttl: 30 });
  const { json } = await callAs(
    (auth as { client_token: string }).client_token,
    'read',
    'database/creds/reader',
  );
  assert.equal(json['lease_duration'], 30);
});

test('a static role that gets its first password again repeats none of the later ones', async () => {
  const { server, write, read } = await databaseWorld();
  const own = server.users.get('app') ?? '';
  await write('static-roles/app', { ...APP, rotation_period: HOUR, password: 'own' });
  const former = await read('static-creds/app');
  server.users.set('app', own);
  await write('static-roles/app', { password: 'own' });
  await write('rotate-role/app');
  assert.deepEqual([server.letsIn(former), server.letsIn(await read('static-creds/app'))], [false, true]);
});

test('passwords rotate and users expire on time after a clock that was ahead', async () => {
  const { server, env, write, read, pass } = await databaseWorld();
  await pass(1000 * HOUR);
  await write('static-roles/app', { ...APP, rotation_period: HOUR });
  await write('roles/reader', { default_ttl: 20 });
  const accounts = [await read('static-creds/app'), await read('creds/reader')];
  const valid = () => accounts.map((account) => server.letsIn(account));
  env.clock.setNow(env.clock.now() - 1000 * HOUR * 1000);
  await env.clock.advance(15_000);
  assert.deepEqual(valid(), [false, true]);
  await env.clock.advance(15_000);
  assert.deepEqual(valid(), [false, false]);
});

test('a start finds the rotations that were planned under a clock that was ahead', async () => {
  const { server, env, disk, write, read, pass, restart } = await databaseWorld();
  await pass(1000 * HOUR);
  await write('static-roles/app', { ...APP, rotation_period: HOUR });
  await pass(100);
  const account = await read('static-creds/app');
  env.clock.setNow(env.clock.now() - 1000 * HOUR * 1000);
  await (await restart(disk.clone())).pass(6);
  assert.equal(server.letsIn(account), false);
});
