import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Json } from '../../../model/logical/request.ts';
import { CATALOG, ENGINE, pluginSite, register } from '../../../testing/plugin-catalog.ts';
import { RecoveryWorld } from '../../../testing/recovery.ts';
import { PERFORMANCE } from '../../../testing/sites.ts';

const REFUSAL = /allow_in_namespaces=true.*allow_server_credentials_in_namespaces/;
const ADMIN = { '*': 'create read update delete list recover sudo' };
const CONNECTION = 'team/db/config/c';
const USES = [
  ['team/sys/mounts/m', { type: 'x' }],
  ['team/sys/auth/m', { type: 'x' }],
  [CONNECTION, { plugin_name: 'x' }],
] as const;

type Tenancy = Awaited<ReturnType<typeof tenancy>>;

async function tenancy(sharesCredentials = false) {
  const world = new RecoveryWorld();
  world.config = { sharesCredentials };
  const { site, plugins } = await pluginSite('a', world);
  const allow = async (allow_in_namespaces?: true) => {
    for (const [kind, command] of Object.entries({ secret: 'engine', auth: 'login', database: 'sql' }))
      await site.write(`${CATALOG}/${kind}/x`, { ...ENGINE, command, allow_in_namespaces });
  };
  await allow();
  await site.write('sys/namespaces/team');
  await site.write('team/sys/mounts/db', { type: 'database' });
  const tenant = await world.token(site, ADMIN, 'team/');
  const refused = (path: string, body: Json) => assert.rejects(site.write(path, body, tenant), REFUSAL);
  return { world, site, plugins, tenant, allow, refused };
}

test('by default only the root namespace enables a plugin in a namespace, and is warned', async () => {
  const { site, plugins, refused } = await tenancy();
  plugins.started.length = 0;
  for (const [path, body] of USES) await refused(path, body);
  assert.deepEqual(plugins.started, []);
  for (const [path, body] of USES) {
    const answer = await site.write(path, body);
    assert.equal(answer.status, 204);
    assert.match(answer.headerWarnings, /server's credentials/);
  }
});

test('the catalog entry or the setting lets a tenant enable a plugin', async () => {
  for (const bySetting of [true, false]) {
    const { site, tenant, allow } = await tenancy(bySetting);
    if (!bySetting) await allow(true);
    assert.equal(!(await site.read(`${CATALOG}/secret/x`)).at('data.allow_in_namespaces'), bySetting);
    for (const [path, body] of USES) assert.equal((await site.write(path, body, tenant)).headerWarnings, '');
  }
});

test('a tenant manages what it has, but changes neither its plugin nor its namespace', async () => {
  const { site, tenant, allow, refused } = await tenancy();
  for (const [path, body] of USES) await site.write(path, body);
  await site.write('team/sys/mounts/m/tune', { options: { mode: 'other' } }, tenant);
  await site.write(CONNECTION, { allowed_roles: '*' }, tenant);
  await site.write('team/sys/remount', { from: 'm', to: 'n' }, tenant);
  await site.write('team/sys/namespaces/sub');
  for (const from of ['n', 'db']) await refused('team/sys/remount', { from, to: 'sub/n' });
  assert.match((await site.write('team/sys/remount', { from: 'n', to: 'sub/n' })).text('warnings'), /files/);
  await allow(true);
  await register(site, '2');
  await site.write(`${CATALOG}/database/x`, { ...ENGINE, command: 'sql', version: '2' });
  for (const path of ['team/sub/sys/mounts/n/tune', CONNECTION]) await refused(path, { plugin_version: '2' });
  await site.write('sys/plugins/pins/secret/x', { version: '2' });
  await refused(...USES[0]);
});

test('a tenant recovers only what it could enable', async () => {
  for (const [removed, path] of [
    ['team/sys/mounts/m', 'm/'],
    ['team/sys/mounts/db', 'db/'],
    [CONNECTION, 'db/config/c'],
  ] as const) {
    const { world, site, tenant, allow } = await tenancy();
    for (const [at, body] of USES) await site.write(at, body);
    const past = (await world.snapshot(site)).as(tenant, 'team/');
    await world.remove(site, removed);
    await assert.rejects(past.recover(path), REFUSAL);
    if (removed === CONNECTION) await assert.rejects(past.atPath(path), REFUSAL);
    await allow(true);
    await past.recover(path);
    await site.read(removed);
  }
});

test('that includes a connection that changed its plugin after the snapshot', async () => {
  const { world, site, tenant, allow } = await tenancy();
  await allow(true);
  await site.write(...USES[2]);
  const past = (await world.snapshot(site)).as(tenant, 'team/');
  await site.write(`${CATALOG}/database/y`, { ...ENGINE, command: 'sql' });
  await site.write(CONNECTION, { plugin_name: 'y' });
  await world.remove(site, 'team/sys/mounts/db');
  await assert.rejects(past.recover('db/'), REFUSAL);
});

/** A login of the root namespace with these rules there, which a group of the tenant makes its administrator. */
async function member({ site }: Pick<Tenancy, 'site'>, name: string, policy = '# Nothing.'): Promise<string> {
  await site.write(`sys/policies/acl/${name}`, { policy });
  await site.write(`sys/auth/${name}`, { type: 'userpass' });
  await site.write(`auth/${name}/users/lead`, { password: 'p', token_policies: name });
  const login = await site.write(`auth/${name}/login/lead`, { password: 'p' });
  await site.write('team/sys/policies/acl/leads', { policy: rule('*', ADMIN['*']) });
  const group = { policies: 'leads', member_entity_ids: login.text('auth.entity_id') };
  await site.write('team/identity/group', group);
  return login.text('auth.client_token');
}

function rule(path: string, capabilities: string): string {
  return `path "${path}" {\n capabilities = ${JSON.stringify(capabilities.split(' '))}\n}\n`;
}

test("a tenant's group gives a login of the root namespace no plugin and no durability", async () => {
  const { site, allow } = await tenancy();
  const narrow = rule('team/*', 'read list') + rule('sys/mounts/*', 'create update sudo');
  const leads = [await member({ site }, 'plain'), await member({ site }, 'narrow', narrow)];
  const refused = async (path: string, body: Json, text = REFUSAL) => {
    for (const lead of leads) await assert.rejects(site.write(path, body, lead), text);
  };
  for (const [path, body] of USES) await refused(path, body);
  const withoutSudo = await member({ site }, 'no-sudo', rule('team/*', 'create update'));
  await assert.rejects(site.write(...USES[1], withoutSudo), REFUSAL);
  await refused('team/sys/mounts/db/tune', { durability: 'remote:1' }, /can set durability/);
  await refused(
    'team/sys/mounts/s',
    { type: 'kv', config: { durability: 'remote:1' } },
    /can set durability/,
  );

  const operator = await member({ site }, 'operator', rule('team/*', ADMIN['*']));
  for (const [path, body] of USES)
    assert.match((await site.write(path, body, operator)).headerWarnings, /files/);
  await site.write('team/sys/mounts/db/tune', { durability: 'local' }, operator);
  await site.write('team/sys/namespaces/sub');
  for (const from of ['m', 'db']) await refused('team/sys/remount', { from, to: 'sub/n' });
  await allow(true);
  await register(site, '2');
  await refused('team/sys/mounts/m/tune', { plugin_version: '2' });
  await site.write('team/sys/remount', { from: 'm', to: 'sub/n' }, operator);
});

test("nor does it let that login recover a plugin, or a parent's quota", async () => {
  const RECOVERING = rule('sys/storage/*', 'read update') + rule('team/sys/storage/*', 'read update');
  for (const [removed, path, granted] of [
    ['team/sys/mounts/m', 'm/', 'team/sys/mounts/m'],
    ['team/sys/mounts/db', 'db/', 'team/sys/mounts/db'],
    [CONNECTION, 'db/config/c', CONNECTION],
  ] as const) {
    const { world, site } = await tenancy();
    for (const [at, body] of USES) await site.write(at, body);
    const lead = await member({ site }, 'lead', RECOVERING);
    const operator = await member({ site }, 'operator', RECOVERING + rule(granted, 'read recover sudo'));
    const past = await world.snapshot(site);
    await world.remove(site, removed);
    await assert.rejects(past.as(lead, 'team/').recover(path), REFUSAL);
    await past.as(operator, 'team/').recover(path);
    await site.read(removed);
  }
  for (const isOperator of [false, true]) {
    const { world, site } = await tenancy();
    const lead = await member({ site }, 'lead', isOperator ? rule('team/*', ADMIN['*']) : RECOVERING);
    await site.write('sys/quotas/rate-limit/db', { path: 'team/db/', rate: 1000 });
    const past = await world.snapshot(site);
    await world.remove(site, 'team/sys/mounts/db');
    await past.as(lead, 'team/').recover('db/');
    assert.equal((await site.send('read', 'sys/quotas/rate-limit/db')).status, isOperator ? 200 : 404);
  }
});

test('a performance secondary refuses a tenant too', async () => {
  const { world, site: a } = await tenancy();
  const { site: b } = await pluginSite('b', world);
  await world.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await world.join(a, b);
  const tenant = await world.settle(world.token(b, ADMIN, 'team/'));
  for (const [path, body] of [...USES, ['team/sys/mounts/own', { type: 'x', local: true }] as const]) {
    await assert.rejects(world.settle(b.write(path, body, tenant)), REFUSAL);
    assert.match((await world.settle(b.write(path, body))).headerWarnings, /server's credentials/);
  }
});
