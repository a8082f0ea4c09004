/** Writes that would break a password or a rotation are refused, or say so. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitedFor } from '../../../base/testing/env.ts';
import type { Json } from '../../../model/logical/request.ts';
import { CONNECTION, databaseWorld } from '../../../testing/backends/database.ts';

const APP = { db_name: 'cache', username: 'app', rotation_period: '1h' };

async function world() {
  const made = await databaseWorld();
  const refused = async (path: string, body: Json, why: RegExp) => {
    const { status, json } = await made.call('update', `database/${path}`, body);
    assert.equal(status, 400, path);
    assert.match(String(json['errors']), why);
  };
  return { ...made, refused };
}

test('a database user has one static role, over all connections to its server', async () => {
  const { server, call, write, read, refused } = await world();
  const created = await Promise.all(
    ['a', 'b'].map((name) => call('update', `database/static-roles/${name}`, APP)),
  );
  assert.deepEqual(
    created.map(({ status }) => status),
    [204, 400],
  );
  await write('config/same', { ...CONNECTION, host: 'CACHE.test' });
  await write('config/other', { ...CONNECTION, host: 'other.test' });
  await refused('static-roles/b', { ...APP, db_name: 'same' }, /already belongs to the static role "a"/);
  await write('static-roles/b', { ...APP, db_name: 'other', skip_import_rotation: true });
  await refused('static-roles/b', { db_name: 'same' }, /already belongs/);
  await write('static-roles/a', { db_name: 'same' });
  assert.ok(server.letsIn(await read('static-creds/a')));
});

test('a rotation that would lock out another connection is refused for a role, and named for a root user', async () => {
  const { write, refused } = await world();
  await write('config/second', { ...CONNECTION, username: 'app', password: 'own' });
  await refused('static-roles/a', APP, /root user of the connection "second"/);
  await write('config/twin', CONNECTION);
  assert.match(
    String((await write('rotate-root/cache'))['warnings']),
    /connection "twin" uses the same database user/,
  );
});

test('an update of a static role is checked as its creation is', async () => {
  const { must, write, read, refused } = await world();
  await write('static-roles/a', APP);
  await write('config/closed', { ...CONNECTION, host: 'other.test', allowed_roles: 'x' });
  await refused('static-roles/a', { db_name: 'typo' }, /failed to find entry for connection/);
  await refused('static-roles/a', { db_name: 'closed' }, /not an allowed role/);
  await refused('static-roles/a', { credential_config: { password_policy: 'typo' } }, /does not exist/);
  await refused('static-roles/a', { rotation_statements: `'{{passwd}}'` }, /has no value/);
  await refused('static-roles/a', { rotation_statements: 'SELECT 1' }, /never get the password/);
  assert.equal((await read('static-roles/a'))['db_name'], 'cache');
  assert.match(
    String((await write('config/cache', { allowed_roles: 'x' }))['warnings']),
    /rotation stops: a$/,
  );
  assert.match(String((await must('delete', 'database/config/cache'))['warnings']), /rotation stops: a$/);
});

test('another mount cannot take the user of a static role or of a connection', async () => {
  const { server, call, must, write, read } = await world();
  await write('static-roles/a', APP);
  server.users.set('second', server.users.get('engine') ?? '');
  await must('update', 'sys/mounts/other', { type: 'database' });
  await must('update', 'other/config/cache', { ...CONNECTION, username: 'second' });
  for (const username of ['app', 'engine']) {
    const { status, json } = await call('update', 'other/static-roles/a', { ...APP, username });
    assert.equal(status, 400);
    assert.match(String(json['errors']), /of another mount/);
  }
  assert.ok(server.letsIn(await read('static-creds/a')));
  await must('delete', 'database/static-roles/a');
  await must('update', 'other/static-roles/a', APP);
});

test('a mistyped placeholder never becomes a password', async () => {
  const { write, refused } = await world();
  const role = (sql: string) => ({ db_name: 'cache', creation_statements: `CREATE ROLE "{{name}}" ${sql}` });
  for (const typed of ['{password}', '{{password}', '{password}}', '{{ $password }}', '{ {Password} }'])
    await refused('roles/r', role(`PASSWORD '${typed}'`), /as \{\{password\}\}/);
  await write('roles/r', role(`PASSWORD '{{password}}'; SELECT '{password}'::text[]`));
});

test('a write that may be right later, and breaks something now, warns', async () => {
  const { write } = await world();
  await write('static-roles/a', APP);
  for (const [path, body, warning] of [
    ['roles/reader', { db_name: 'typo' }, /no connection "typo"/],
    ['config/cache', { password_policy: 'typo' }, /password policy "typo" does not exist/],
    [
      'config/b',
      { ...CONNECTION, username: 'app', verify_connection: false },
      /static role "a" uses the same/,
    ],
  ] as const) {
    assert.match(String((await write(path, body))['warnings']), warning);
  }
});

test('an ambiguous URL is refused without a connection, and is not repeated', async () => {
  const { refused } = await world();
  const connection = { plugin_name: 'postgresql-database-plugin', verify_connection: false };
  await refused(
    'config/pg',
    { ...connection, connection_url: 'postgres://v:p@s$w/o#rd@host/db' },
    /^[^$]*percent-encode[^$]*$/,
  );
});

test('a name that no role or connection can have is not found', async () => {
  const { call, must } = await world();
  await must('update', 'sys/mounts/pki', { type: 'pki' });
  for (const operation of ['update', 'delete'] as const)
    assert.equal((await call(operation, 'pki/roles/a b')).status, 404, operation);
  for (const [operation, path] of [
    ['delete', 'roles'],
    ['delete', 'static-roles'],
    ['delete', 'config'],
    ['update', 'roles'],
    ['update', 'rotate-role'],
    ['update', 'rotate-root'],
    ['update', 'reset'],
    ['read', 'creds'],
    ['read', 'static-creds'],
  ] as const) {
    assert.equal((await call(operation, `database/${path}/a b`)).status, 404, `${operation} ${path}`);
  }
});

test('a busy database is retried, and is not reported as a configuration error', async () => {
  const { env, server, read, refusal } = await databaseWorld();
  server.busyFor = 2;
  assert.ok(server.letsIn(await waitedFor(env, read('creds/reader'))));
  server.busyFor = 100;
  assert.match(await waitedFor(env, refusal('update', 'config/cache', {})), /^500 .*max number of clients/);
});
