import assert from 'node:assert/strict';
import { test } from 'node:test';
import { text } from '../../base/bytes.ts';
import { irrevocableLeases } from '../../model/leases/list.ts';
import { testRequest } from '../../model/logical/testing/request.ts';
import { LEASE_PREFIX } from '../../model/tokens/keys.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import { DR, Sites } from '../../testing/sites.ts';
import { entriesOf, Team } from '../../testing/teams.ts';
import { tokenOf, tokenWith } from '../../testing/tokens.ts';

async function cluster() {
  const sites = new Sites();
  const site = await sites.add('a');
  const [red, blue] = [await Team.create(site, 'red'), await Team.create(site, 'blue')];
  return { sites, site, red, blue, root: new Team(site, ''), clock: sites.env.clock };
}

test('an unknown name is 404, before and after the first namespace exists', async () => {
  const site = await new Sites().add('a');
  const stranger = new Team(site, 'admin');
  assert.equal((await stranger.read('sys/mounts')).status, 404);
  assert.ok(![...(await entriesOf(site)).keys()].some((key) => key.includes('namespaces')));
  for (const name of ['red', 'blue']) await site.write(`sys/namespaces/${name}`);
  for (const name of ['admin', 'red/nowhere', 'red/sys', 'Red']) {
    const answer = await stranger.in(name).read('sys/mounts');
    assert.deepEqual(
      [answer.status, answer.at('errors')],
      [
        404,
        [
          `no handler for route "${name}/sys/mounts". route entry not found.`,
          `namespace not found: "${name}/"`,
          'the header X-Vault-Namespace names it: create the namespace, or correct or unset VAULT_NAMESPACE in the client',
        ],
      ],
    );
  }
  for (const name of ['root', '/', 'root/', '', ' root '])
    assert.deepEqual(await stranger.in(name).keys('sys/namespaces'), ['blue/', 'red/']);
  assert.equal((await stranger.read('sys/health')).status, 200);
  assert.ok((await site.read('sys/features')).at('data.in_use.namespaces'));
});

test('header and path add up, and each namespace has its own data at the same path', async () => {
  const { site, red, blue, root } = await cluster();
  const app = await Team.create(site, 'red/app');
  await site.write('sys/mounts/kv', { type: 'kv-v2' });
  for (const team of [root, red, blue, app]) await team.put('a', team.namespace);
  for (const [header, path] of [
    ['', 'red/app/'],
    ['red', 'app/'],
    ['/red/app/', ''],
    ['root/red', 'app/'],
  ] as const)
    assert.equal((await root.in(header).read(`${path}kv/data/a`)).at('data.data.v'), 'red/app');
  assert.deepEqual([await root.got('a'), await red.got('a'), await blue.got('a')], ['', 'red', 'blue']);
  assert.equal(await red.in('red/app').got('a'), 'red/app');
  assert.equal((await app.in('red').read('kv/data/a')).status, 403);
  const mounts = (await red.read('sys/mounts')).at('data') as Record<string, { type: string }>;
  assert.deepEqual(
    Object.entries(mounts).map(([path, { type }]) => path + type),
    ['cubbyhole/ns_cubbyhole', 'identity/ns_identity', 'kv/kv', 'sys/ns_system'],
  );
  assert.deepEqual(Object.keys((await site.read('sys/auth')).at('data') as object), ['token/']);
  assert.deepEqual(await red.keys('sys/policies/acl'), ['admin', 'default']);
  assert.deepEqual(await root.keys('sys/policies/acl'), ['default', 'root']);
  assert.equal((await app.in('').read('sys/internal/ui/mounts/red/app/kv/a')).at('data.path'), 'red/app/kv/');
  assert.deepEqual((await site.read('sys/internal/ui/namespaces')).at('data.keys'), [
    'blue/',
    'red/',
    'red/app/',
  ]);
  const found = await red.send('read', 'sys/search', { query: 'a' });
  assert.deepEqual(found.rows('data.matches', 'mount', 'path'), ['kv/ a']);
});

test('names are checked, and no namespace shares one with a mount', async () => {
  const { site, red } = await cluster();
  await site.write('sys/mounts/taken/below', { type: 'kv' });
  for (const name of ['root', 'sys', 'auth', 'identity', 'a/b', 'a b', 'a+', 'a*', '..', 'ü', 'taken'])
    assert.equal((await site.send('update', `sys/namespaces/${name}`)).status, 400, name);
  assert.equal((await red.send('update', 'sys/namespaces/kv')).status, 400);
  for (const path of ['red', 'red/more'])
    assert.match(
      (await site.send('update', `sys/mounts/${path}`, { type: 'kv' })).text('errors'),
      /namespace/,
    );
  assert.equal((await site.send('update', 'sys/remount', { from: 'taken/below', to: 'red' })).status, 400);
  const { id } = (await site.read('sys/namespaces/red')).at('data') as { id: string };
  assert.equal((await site.read(`\uffff${id}/kv/config`)).status, 404);
});

test('custom metadata is replaced by a write and merged by a patch', async () => {
  const { site } = await cluster();
  const path = 'sys/namespaces/red';
  const id = (await site.write(path, { custom_metadata: { a: '1', b: '2' } })).text('data.id');
  const patched = await site.send('patch', path, { custom_metadata: { a: null, c: 3 } });
  assert.deepEqual(patched.at('data'), {
    id,
    path: 'red/',
    custom_metadata: { b: '2', c: '3' },
    locked: false,
  });
  assert.deepEqual((await site.write(path)).at('data.custom_metadata'), { b: '2', c: '3' });
  assert.deepEqual(
    (await site.send('patch', path, { custom_metadata: null })).at('data.custom_metadata'),
    {},
  );
  assert.equal((await site.send('patch', 'sys/namespaces/green')).status, 404);
  assert.equal((await site.send('update', path, { custom_metadata: { a: '' } })).status, 400);
});

test('a policy counts from its own namespace, wildcards and denials included', async () => {
  const { site, red, root } = await cluster();
  await red.put('a', 1);
  const policy = `path "kv/*" { capabilities = ["read"] }
    path "blue/kv/data/*" { capabilities = ["read"] }
    path "+/sys/policies/acl/*" { capabilities = ["update", "read"] }
    path "+/sys/internal/ui/resultant-acl" { capabilities = ["read"] }
    path "+/sys/policy/admin" { capabilities = ["deny"] }`;
  await site.write('sys/policies/acl/admin', { policy });
  const auditor = root.with(await tokenOf(root, { policies: ['admin'] }));
  assert.equal((await auditor.in('red').read('kv/data/a')).status, 403);
  assert.equal((await auditor.in('blue').read('kv/data/a')).status, 404);
  const statuses = [];
  for (const name of ['default', 'admin', 'Admin'])
    statuses.push((await auditor.in('red').read(`sys/policies/acl/${name}`)).status);
  assert.deepEqual(statuses, [200, 403, 403]);
  const asked = { namespace: 'blue', path: 'kv/data/a' };
  assert.deepEqual((await auditor.write('sys/capabilities-self', asked)).at('data.capabilities'), ['read']);
  assert.deepEqual((await auditor.in('blue').read('sys/internal/ui/resultant-acl')).at('data.glob_paths'), {
    'kv/data/': { capabilities: ['read'] },
    'sys/policies/acl/': { capabilities: ['read', 'update'] },
  });
  const ofRed = await site.write('sys/capabilities', { token: red.token, paths: ['red/kv/a', 'kv/a'] });
  assert.deepEqual([ofRed.text('data.red/kv/a').includes('sudo'), ofRed.at('data.kv/a')], [true, ['deny']]);
});

test('tokens belong to their namespace, and requests about them go there', async () => {
  const { site, red, blue, root } = await cluster();
  const id = (await site.read('sys/namespaces/red')).text('data.id');
  const made = await red.write('auth/token/create', { policies: ['admin'], ttl: '1h' });
  const [token, accessor] = [made.text('auth.client_token'), made.text('auth.accessor')];
  const batch = await tokenOf(red, { type: 'batch', ttl: '1h' });
  for (const text of [token, accessor, batch]) assert.ok(text.endsWith(`.${id}`), text);
  const self = await root.with(token).read('auth/token/lookup-self');
  assert.deepEqual([self.at('data.namespace_path'), self.at('data.path')], ['red/', 'auth/token/create']);
  assert.deepEqual((await root.in('red').read('auth/token/lookup-self')).at('data.policies'), ['root']);
  assert.equal((await root.with(token).send('update', 'auth/token/renew-self')).status, 200);
  assert.equal(
    (await root.write('auth/token/lookup-accessor', { accessor })).at('data.namespace_path'),
    'red/',
  );
  assert.equal((await blue.send('update', 'auth/token/revoke', { token })).status, 403);
  assert.equal(((await root.keys('auth/token/accessors')) as string[]).length, 1);
  assert.ok(((await red.keys('auth/token/accessors')) as string[]).includes(accessor));
  assert.equal((await red.with(batch).read('sys/mounts')).status, 200);
  const forged = batch.slice(0, -5) + blue.token.slice(-5);
  for (const text of [batch, forged, batch.slice(0, -6)])
    assert.equal((await blue.with(text).read('sys/mounts')).status, 403);
  for (const body of [{ policies: ['root'] }, { id: 'chosen' }]) {
    for (const team of [red, root.in('red')])
      assert.equal((await team.send('update', 'auth/token/create', body)).status, 400);
  }
  assert.deepEqual((await root.in('red').write('auth/token/create')).at('auth.policies'), ['default']);
});

test('a token that a parent namespace created needs sudo, and ends with its parent', async () => {
  const { site, red, root } = await cluster();
  await site.write('sys/policies/acl/admin', { policy: 'path "red/*" { capabilities = ["update"] }' });
  const weak = root.with(await tokenOf(root, { policies: ['admin'] })).in('red');
  assert.match((await weak.send('update', 'auth/token/create')).text('errors'), /sudo/);
  const asRoot = await root.in('red').send('update', 'auth/token/create', { policies: ['root'] });
  assert.match(asRoot.text('errors'), /may not be created from a parent namespace/);
  const parent = root.with(await tokenOf(root, { ttl: '1h' }));
  const child = red.with(await tokenOf(parent.in('red'), { policies: ['admin'] }));
  assert.equal((await child.read('sys/mounts')).status, 200);
  await parent.write('auth/token/revoke-self');
  assert.equal((await child.read('sys/mounts')).status, 403);
});

test("a parent namespace's entity enrolls in no MFA method and logs in at no OIDC client here", async () => {
  const { red, root } = await cluster();
  await root.write('auth/token/roles/people', { allowed_entity_aliases: 'ann' });
  const made = await root.write('auth/token/create/people', { entity_alias: 'ann' });
  const ann = red.with(made.text('auth.client_token'));
  const method_id = (await red.write('identity/mfa/method/totp', { issuer: 'i' })).at('data.method_id');
  const redirect_uri = 'https://app.test';
  await red.write('identity/oidc/key/default', { algorithm: 'EdDSA' });
  await red.write('identity/oidc/client/app', { redirect_uris: redirect_uri, assignments: 'allow_all' });
  const client_id = (await red.read('identity/oidc/client/app')).at('data.client_id');
  for (const [path, body] of [
    ['mfa/method/totp/generate', { method_id }],
    ['oidc/provider/default/authorize', { client_id, redirect_uri, response_type: 'code', scope: 'openid' }],
  ] as const)
    assert.match(JSON.stringify((await ann.send('update', `identity/${path}`, body)).json), /namespace/);
});

test('logins, entities, token roles and wrapping stay in their namespace', async () => {
  const { red, blue, root } = await cluster();
  const logins = [];
  for (const team of [red, blue]) {
    await team.write('sys/auth/userpass', { type: 'userpass' });
    await team.write('auth/userpass/users/bob', { password: team.namespace });
    logins.push(await team.with('').write('auth/userpass/login/bob', { password: team.namespace }));
  }
  const [id, other] = logins.map((login) => login.text('auth.entity_id'));
  assert.deepEqual(
    [await red.keys('identity/entity/id'), await root.keys('identity/entity/id')],
    [[id], undefined],
  );
  await red.write(`identity/entity/id/${id}`, { policies: ['admin'] });
  const bob = red.with(logins[0]?.text('auth.client_token') ?? '');
  assert.equal((await bob.read('sys/mounts')).status, 200);
  const mount_accessor = (await red.read('sys/auth/userpass')).text('data.accessor');
  const alias = { name: 'eve', canonical_id: other, mount_accessor };
  assert.equal((await blue.send('update', 'identity/entity-alias', alias)).status, 400);
  await red.write('auth/token/roles/ci');
  assert.deepEqual(
    [await red.keys('auth/token/roles'), await blue.keys('auth/token/roles')],
    [['ci'], undefined],
  );
  await red.put('a', 1);
  for (const header of ['', 'red', 'blue']) {
    const wrapped = (await red.send('read', 'kv/data/a', {}, 60_000)).text('wrap_info.token');
    assert.equal(
      (await new Team(red.site, header, wrapped).write('sys/wrapping/unwrap')).at('data.data.v'),
      1,
    );
  }
  for (let tries = 0; tries < 5; tries++)
    await red.send('update', 'auth/userpass/login/bob', { password: 'wrong' });
  await blue.write(`sys/locked-users/${mount_accessor}/unlock/bob`);
  const totals = [];
  for (const team of [red, blue, root]) totals.push((await team.read('sys/locked-users')).at('data.total'));
  assert.deepEqual(totals, [1, 0, 1]);
});

test('leases are listed, renewed, revoked and expired in their namespace', async () => {
  const { sites, site, red, blue, root, clock } = await cluster();
  for (const team of [red, blue]) await team.write('sys/mounts/accounts', { type: 'accounts' });
  const lease_id = (await red.read('accounts/creds/app')).text('lease_id');
  await blue.read('accounts/creds/app');
  assert.match(lease_id, /^accounts\/creds\/app\/\w{24}\.\w{5}$/);
  assert.deepEqual(await red.keys('sys/leases/lookup/accounts/creds/app'), [lease_id.slice(-30)]);
  assert.equal(await root.keys('sys/leases/lookup'), undefined);
  assert.equal((await site.write('sys/leases/lookup', { lease_id })).at('data.path'), 'accounts/creds/app');
  assert.equal((await red.write('sys/leases/renew', { lease_id })).at('lease_id'), lease_id);
  assert.equal((await blue.send('update', 'sys/leases/revoke', { lease_id })).status, 403);
  assert.equal((await site.send('update', 'sys/leases/revoke-prefix/red')).status, 400);
  await blue.write('sys/leases/revoke-prefix/accounts');
  assert.equal(sites.accounts.accounts.size, 1);
  await clock.advance(121_000);
  assert.equal(sites.accounts.accounts.size, 0);
});

test('a lock covers descendants, and takes its key or a root token to end', async () => {
  const { site, red, blue, root } = await cluster();
  const app = await Team.create(site, 'red/app');
  const [LOCK, UNLOCK] = ['sys/namespaces/api-lock/lock', 'sys/namespaces/api-lock/unlock'];
  await red.write(`${LOCK}/app`);
  const unlock_key = (await red.write(LOCK)).text('data.unlock_key');
  for (const team of [red, app, root.in('red'), app.with('')]) {
    const answer = await team.read('sys/mounts');
    assert.equal(answer.status, 503);
    assert.match(answer.text('errors'), /locked by an administrator - "red\/" must be unlocked/);
  }
  assert.doesNotMatch((await red.in('blue').read('auth/token/lookup-self')).text('errors'), /red/);
  assert.equal((await blue.read('sys/mounts')).status, 200);
  for (const move of [
    { from: 'red/kv', to: 'blue/x' },
    { from: 'blue/kv', to: 'red/x' },
  ])
    assert.match((await root.send('update', 'sys/remount', move)).text('errors'), /"red\/" is locked/);
  for (const body of [{}, { unlock_key: 'wrong' }])
    assert.equal((await red.send('update', UNLOCK, body)).status, 400);
  assert.match((await site.send('update', `${UNLOCK}/red/app`)).text('errors'), /unlock that first/);
  await red.write(UNLOCK, { unlock_key });
  assert.deepEqual(
    [(await red.read('sys/mounts')).status, (await app.read('sys/mounts')).status],
    [200, 503],
  );
  await site.write(`${UNLOCK}/red/app`);
  assert.equal((await app.read('sys/mounts')).status, 200);
  assert.equal((await site.send('update', LOCK)).status, 400);
});

test('a mount moves into a namespace with its data', async () => {
  const { site, red } = await cluster();
  await site.write('sys/mounts/old', { type: 'kv' });
  await site.write('old/a', { v: 1 });
  await site.write('sys/remount', { from: 'old', to: 'red/new' });
  assert.deepEqual([(await red.read('new/a')).at('data.v'), (await site.read('old/a')).status], [1, 404]);
  await red.write('sys/remount', { from: 'new', to: 'blue/x' });
  assert.equal((await site.read('red/blue/x/a')).at('data.v'), 1);
});

test('a deletion revokes everything inside and leaves nothing behind', async () => {
  const { sites, site, red, clock } = await cluster();
  const before = [...(await entriesOf(site)).keys()];
  const app = await Team.create(site, 'red/app');
  await app.write('sys/mounts/accounts', { type: 'accounts' });
  await app.write('sys/mounts/here', { type: 'kv', local: true });
  await app.write('here/a', { v: 1 });
  await app.write('identity/entity', { name: 'bob' });
  await app.write('auth/token/roles/ci');
  await app.write('cubbyhole/a', { v: 1 });
  await app.put('a', 1);
  await red.in('red/app').read('accounts/creds/app');
  const batch = app.with(await tokenOf(app, { type: 'batch', ttl: '1h' }));
  assert.match((await site.send('delete', 'sys/namespaces/red')).text('errors'), /child namespaces/);
  assert.equal((await red.send('delete', 'sys/namespaces/app')).status, 204);
  assert.equal(sites.accounts.accounts.size, 0);
  await clock.advance(3000);
  // The parent records when it was deleted.
  assert.deepEqual(
    [...(await entriesOf(site)).keys()].filter((key) => !key.endsWith('/deleted/000000000001')),
    before,
  );
  await Team.create(site, 'red/app');
  for (const old of [app, batch]) assert.equal((await old.read('sys/mounts')).status, 403);
});

test('an interrupted deletion resumes after a restart', async () => {
  const { sites, site, red, clock } = await cluster();
  await red.write('sys/mounts/accounts', { type: 'accounts' });
  await red.read('accounts/creds/app');
  for (let count = 0; count < 110; count++) await red.write(`sys/mounts/m${count}`, { type: 'kv' });
  const token = await tokenOf(red, { type: 'batch', no_parent: true });
  const answer = await sites.settle(site.send('delete', 'sys/namespaces/red'));
  assert.match(answer.text('warnings'), /continues in the background/);
  assert.equal((await site.send('update', 'auth/token/lookup', { token })).status, 403);
  assert.equal((await site.send('update', 'sys/namespaces/red')).status, 409);
  assert.equal((await red.in('').read('auth/token/lookup-self')).status, 403);
  await site.restart();
  await site.write('sys/unseal', { key: site.keys.unseal });
  await clock.advance(3000);
  assert.deepEqual(
    [...(await entriesOf(site))]
      .filter(([key, value]) => /\bred\//.test(`${key} ${value}`))
      .map(([key]) => key),
    ['local/core/recently-deleted/000000000001'],
  );
  await site.write('sys/namespaces/red');
});

test('only a token of the root namespace makes a mount synchronous', async () => {
  const { site, red } = await cluster();
  for (const [path, body] of [
    ['sys/mounts/kv/tune', { durability: 'remote:1' }],
    ['sys/auth/token/tune', { durability: 'local' }],
    ['sys/mounts/more', { type: 'kv', config: { durability: 'remote:1' } }],
  ] as const)
    assert.match((await red.send('update', path, body)).text('errors'), /token of the root namespace/);
  await site.write('red/sys/mounts/kv/tune', { durability: 'remote:1' });
  assert.deepEqual((await site.read(`${DR}/safety`)).rows('data.mounts', 'path'), ['red/kv/']);
});

test('more namespaces add no timer, no idle work and no read to a request', async () => {
  const { site, red, clock, sites } = await cluster();
  await red.put('a', 1);
  const { ledger } = site.vault.core.barrier;
  const begin = ledger.begin.bind(ledger);
  let reads = 0;
  ledger.begin = () => {
    reads += 1;
    return begin();
  };
  const costs = async (work: () => Promise<unknown>) => {
    await work();
    reads = 0;
    await work();
    return reads;
  };
  const measure = async () => [
    await costs(() => red.got('a')),
    await costs(() => clock.advance(60_000)),
    clock.sleeping(),
  ];
  const few = await measure();
  for (let count = 0; count < 60; count++) await sites.settle(site.write(`sys/namespaces/team-${count}`));
  const [request, rest = 0, timers] = await measure();
  assert.deepEqual([request, timers], [few[0], few[2]]);
  assert.ok(rest < (few[1] ?? 0) + 30, `${rest} transactions against ${few[1]}`);
});

test('a name stays taken while leases of its former owner remain', async () => {
  const { sites, site, red, clock } = await cluster();
  await red.write('sys/mounts/accounts', { type: 'accounts' });
  await red.read('accounts/creds/merger');
  sites.accounts.behave = () => 'refuses';
  await sites.settle(site.send('delete', 'sys/namespaces/red'));
  await clock.advance(3000);
  const refused = await site.send('update', 'sys/namespaces/red');
  assert.match(`${refused.status} ${refused.text('errors')}`, /^409 .*revoke-force\/red/);
  await sites.settle(site.write('sys/leases/revoke-force/red'));
  await clock.advance(3000);
  assert.equal(await (await Team.create(site, 'red')).keys('sys/leases/lookup/accounts'), undefined);
});

async function withIrrevocableLeases() {
  const { site, red, root } = await cluster();
  for (const team of [root, red]) {
    await team.write('sys/mounts/db', { type: 'accounts' });
    await team.read('db/creds/app');
  }
  await site.vault.core.store.transact(async (tx) => {
    for (const key of await tx.scan(LEASE_PREFIX, 100))
      if (key.includes('db/')) putJson(tx, key, { ...(await getJson<object>(tx, key)), irrevocable: true });
  });
  return { site, root };
}

test("a team's leases hide no irrevocable lease of its parent, and its tokens none of a sibling", async () => {
  const { site } = await withIrrevocableLeases();
  const listed = async (folder: string, withDescendants: boolean) => {
    for (let at = 0; at < 10_000; at += 1000) {
      await site.vault.core.store.transact(async (tx) => {
        for (let n = at; n < at + 1000; n++) putJson(tx, LEASE_PREFIX + folder + n, { kind: 'auth' });
      });
    }
    return (await site.vault.core.store.read((tx) => irrevocableLeases(tx, 10, withDescendants))).length;
  };
  assert.deepEqual([await listed('blue/auth/token/', true), await listed('blue/db/', false)], [2, 1]);
});

test('the irrevocable leases of a child namespace are left out where the same request is denied', async () => {
  const { site, root } = await withIrrevocableLeases();
  const policy =
    'path "sys/leases/count" { capabilities = ["read"] }\npath "red/*" { capabilities = ["deny"] }';
  const counter = root.with(await tokenWith(root, 'counter', policy));
  const query = { type: ['irrevocable'], include_child_namespaces: ['true'] };
  const count = async ({ token }: Team) => {
    const { body } = await site.vault.handle(
      testRequest({ operation: 'read', path: 'sys/leases/count', token, query }),
    );
    return JSON.parse(text(body)).data.lease_count;
  };
  assert.deepEqual([await count(root), await count(counter)], [2, 1]);
});

test("a namespace cannot start the cluster's tidy operation, nor see that one runs", async () => {
  const { root, red } = await cluster();
  for (const path of ['auth/token/tidy', 'sys/leases/tidy'])
    assert.match((await red.send('update', path)).text('errors'), /only available in root/);
  assert.equal((await root.write('auth/token/tidy')).status, 202);
  assert.match((await red.send('update', 'auth/token/tidy')).text('errors'), /only available in root/);
});
