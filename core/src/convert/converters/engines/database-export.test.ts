import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { Details } from '../../../backends/engines/database/connection.ts';
import type { Json } from '../../../model/logical/request.ts';
import { AclServer, CONNECTION } from '../../../testing/backends/database.ts';
import { engineSource } from '../../../testing/convert/engine.ts';
import { exported, roundTrip } from '../../../testing/convert/exported.ts';
import { entries } from '../../../testing/convert/exported-entries.ts';
import { parsedSchedule } from './accounts/cron-export.ts';
import { ADDRESS_CHANGES } from './database-address-export.ts';

const PG = {
  plugin_name: 'postgresql-database-plugin',
  username: 'root',
  password: 'pw',
  verify_connection: false,
};

async function cacheCluster(t: TestContext) {
  const databases = new AclServer();
  const cluster = await engineSource(t, 'database').convert({ databases });
  const write = (path: string, body: Json = {}) => cluster.site.write(`database/${path}`, body);
  await write('config/cache', CONNECTION);
  await write('roles/reader', { db_name: 'cache', default_ttl: 100 });
  await write('static-roles/app', { db_name: 'cache', username: 'app', rotation_period: '3h' });
  return { cluster, site: cluster.site, write, databases };
}

for (const product of ['vault', 'openbao'] as const) {
  test(`connections, roles, passwords and leases return from ${product}`, async (t) => {
    const { cluster, site, write, databases } = await cacheCluster(t);
    await write('rotate-root/cache');
    const lease = await site.read('database/creds/reader');
    const result = await roundTrip(t, cluster, { product });
    assert.deepEqual(result.losses, []);
    for (const path of ['config/cache', 'roles/reader', 'static-roles/app', 'static-creds/app']) {
      const [before, after] = [
        await site.read(`database/${path}`),
        await result.back.site.read(`database/${path}`),
      ];
      assert.deepEqual(after.at('data'), before.at('data'));
    }
    assert.ok(databases.letsIn((await entries(result, /config\/cache$/))[0].connection_details));
    assert.equal(
      (await entries(result, /expire\/id\/database/))[0].secret.internal_data.username,
      lease.at('data.username'),
    );
  });
}

test('an unfinished rotation becomes an intent with the password that works', async (t) => {
  const { site, write, databases } = await cacheCluster(t);
  for (const path of ['rotate-role/app', 'rotate-root/cache']) {
    databases.losesNextAnswer();
    await assert.rejects(write(path));
  }
  databases.isAway = true;
  const intents = (await entries(await exported(site), /\/wal\//)).map(({ data }) => ({
    username: data.username ?? data.UserName,
    password: data.new_password ?? data.NewPassword,
  }));
  assert.deepEqual(
    intents
      .filter((login) => databases.letsIn(login))
      .map(({ username }) => username)
      .sort(),
    ['app', 'engine'],
  );
});

test('a deleted connection and its users are losses', async (t) => {
  const { cluster, site } = await cacheCluster(t);
  const name = (await site.read('database/creds/reader')).at('data.username');
  await cluster.call('delete', 'database/config/cache');
  const losses = (await exported(site)).losses.join('\n');
  assert.match(losses, /config\/cache: it was deleted/);
  assert.match(losses, new RegExp(`the user ${name} was deleted`));
});

test('what the target would do differently is a loss', async (t) => {
  const { site, write } = await cacheCluster(t);
  await write('config/named', { ...PG, connection_url: 'postgresql://db/app', tls_server_name: 'db' });
  await write('config/self', { ...PG, connection_url: 'postgresql://db/app', self_managed: true });
  await write('roles/own-keys', { db_name: 'cache', creation_statements: '~{{name}}:* +@all' });
  await write('roles/folded', { db_name: 'named', creation_statements: 'CREATE ROLE {{name}}' });
  await write('roles/rootless', { db_name: 'self', creation_statements: 'CREATE ROLE "{{name}}"' });
  const result = await exported(site);
  for (const loss of [
    /config\/named: .*tls_server_name/,
    /roles\/own-keys: not exported: .*ACL rules/,
    /roles\/folded: not exported: .*without quotes/,
    /roles\/rootless: not exported: .*self-managed/,
  ])
    assert.match(result.losses.join('\n'), loss);
  assert.deepEqual((await entries(result, /config\/named$/))[0].connection_details, {
    username: 'root',
    password: 'pw',
    tls_server_name: 'db',
  });
});

test('the address spells out the login and the TLS settings that Holdfast applies', () => {
  const login = '{{username}}:{{password}}@';
  const cases: readonly (readonly [keyof typeof ADDRESS_CHANGES, string, Details, string | RegExp])[] = [
    [
      'postgresql',
      `postgres://${login}db/app?sslmode=disable`,
      { tls_ca: 'ca' },
      `postgres://${login}db/app?sslmode=disable`,
    ],
    [
      'postgresql',
      `postgres://${login}db/app?sslmode=disable`,
      { tls: true },
      `postgres://${login}db/app?sslmode=require`,
    ],
    [
      'postgresql',
      'postgres://root:former@db/app',
      { tls_ca: 'ca' },
      `postgres://${login}db/app?sslmode=verify-ca`,
    ],
    [
      'postgresql',
      'postgres://other:own@db?sslmode=disable&sslmode=require',
      {},
      'postgres://other:own@db?sslmode=require',
    ],
    [
      'postgresql',
      'host=db requiressl=1',
      {},
      "host=db sslmode=require user='{{username}}' password='{{password}}'",
    ],
    ['postgresql', 'host=db sslcrl=/crl', {}, /sslcrl/],
    ['postgresql', 'postgres://db?channel_binding=require', {}, /channel_binding/],
    ['mysql', `${login}tcp(db)/?tls=false&a=b`, { tls: true }, `${login}tcp(db)/?a=b&tls=true`],
    ['mysql', 'tcp(db)/', { tls_ca: 'ca' }, `${login}tcp(db)/`],
    ['mysql', `${login}tcp(db)/`, { tls_server_name: 'db' }, /tls_server_name/],
    ['mysql', `${login}tcp(a,b)/`, {}, /several hosts/],
    ['redis', 'rediss://db', {}, /without ca_cert/],
    ['redis', 'rediss://db', { ca_cert: 'ca', tls_certificate_key: 'key' }, /client certificate/],
  ];
  for (const [kind, connection_url, more, expected] of cases) {
    const details = { username: 'root', connection_url, ...more };
    const url = () => ADDRESS_CHANGES[kind]({ details, password: 'pw', product: 'vault' }).connection_url;
    if (typeof expected === 'string') assert.equal(url(), expected);
    else assert.throws(url, expected);
  }
});

test('a schedule is stored as Vault parses it', () => {
  assert.equal(
    JSON.stringify(parsedSchedule('0 3 1 JUL *')),
    '{"Second":1,"Minute":1,"Hour":8,"Dom":2,"Month":128,"Dow":9223372036854775935,"Location":{}}',
  );
  assert.equal(JSON.stringify(parsedSchedule('@weekly')), JSON.stringify(parsedSchedule('0 0 * * 7')));
  for (const cron of ['0 0 L * *', '0 0 * * 5#2', '']) assert.equal(parsedSchedule(cron), undefined);
});
