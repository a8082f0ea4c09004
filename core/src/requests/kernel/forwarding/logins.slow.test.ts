/** Logins, identity and tokens in a performance replication set. The tests share one pair. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { signer } from '../../../backends/auth/jose/testing/issuer.ts';
import { fromBase64, text } from '../../../base/bytes.ts';
import type { Json } from '../../../model/logical/request.ts';
import { claimsAt } from '../../../testing/backends/jwt.ts';
import { Regions } from '../../../testing/regions.ts';
import { DR, PERFORMANCE, type Site } from '../../../testing/sites.ts';

const regions = new Regions();
const { network, env } = regions;
const [a, b] = [await regions.add('a'), await regions.add('b')];
const key = await signer(env.crypto, 'EdDSA');

const send = (site: Site, ...request: Parameters<Site['send']>) => regions.settle(site.send(...request));
const write = (site: Site, ...request: Parameters<Site['write']>) => regions.settle(site.write(...request));

/** Enables a JWT method, and returns its accessor. */
async function enableJwt(site: Site, path: string, local: boolean): Promise<string> {
  await write(site, `sys/auth/${path}`, { type: 'jwt', local });
  const config = { jwt_validation_pubkeys: key.pem, jwt_supported_algs: 'EdDSA', default_role: 'app' };
  await write(site, `auth/${path}/config`, config);
  await write(site, `auth/${path}/role/app`, {
    ...{ role_type: 'jwt', user_claim: 'sub', bound_audiences: 'app', groups_claim: 'groups' },
    ...{ claim_mappings: { team: 'team' }, token_policies: 'templated' },
  });
  return (await site.read(`sys/auth/${path}`)).text('data.accessor');
}

async function logIn(site: Site, path: string, sub: string, claims: Json = {}) {
  const jwt = await key.sign(claimsAt(env.clock.now(), { sub, groups: [], ...claims }));
  const answer = await send(site, 'update', `auth/${path}/login`, { jwt }, '');
  return { ...answer, token: answer.text('auth.client_token'), entity: answer.text('auth.entity_id') };
}

async function aliasesOf(site: Site, entity: string): Promise<string[]> {
  return (await site.read(`identity/entity/id/${entity}`)).rows('data.aliases', 'name', 'local');
}

async function cutOff(work: () => Promise<unknown>): Promise<void> {
  await regions.inStep(a, b);
  network.cut(a.address, b.address);
  await env.clock.advance(1);
  await work();
  network.heal(a.address, b.address);
  await regions.until('connected', () => b.vault.core.replication.performance.isConnected());
}

const mayWrite = async (token: string, path: string) =>
  (await send(b, 'update', `kv/${path}`, { value: 1 }, token)).status === 204;

await a.write('sys/mounts/kv', { type: 'kv' });
await a.write('auth/token/roles/old', { allowed_entity_aliases: '*' });
const shared = await enableJwt(a, 'jwt', false);
const home = await enableJwt(a, 'home', true);
const early = await logIn(a, 'home', 'early');
await write(a, `${PERFORMANCE}/primary/enable`);
await regions.join(a, b);
const nearby = await enableJwt(b, 'nearby', true);
const rule = (path: string) => `path "${path}" { capabilities = ["create", "update", "read"] }\n`;
await write(b, 'sys/policies/acl/templated', {
  policy:
    rule(`kv/team/{{identity.entity.aliases.${shared}.metadata.team}}`) +
    rule(`kv/user/{{identity.entity.aliases.${nearby}.name}}`) +
    rule('identity/oidc/token/*'),
});

test('only a first login and a change of external groups need the primary', async () => {
  const group = (await write(b, 'identity/group', { type: 'external', policies: 'ops' })).text('data.id');
  const alias = await write(b, 'identity/group-alias', {
    name: 'ops',
    mount_accessor: shared,
    canonical_id: group,
  });
  // Terraform reads a new alias back at once, and forgets one that it does not find.
  assert.equal((await b.read(`identity/group-alias/id/${alias.text('data.id')}`)).at('data.name'), 'ops');
  const first = await logIn(b, 'jwt', 'ann', { groups: ['ops'] });
  assert.deepEqual(first.at('auth.identity_policies'), ['ops']);
  assert.deepEqual(await aliasesOf(a, first.entity), ['ann false']);
  assert.equal((await a.send('read', 'auth/token/lookup-self', {}, first.token)).status, 403);
  await cutOff(async () => {
    assert.equal((await logIn(b, 'jwt', 'ann', { groups: ['ops'], team: 'red' })).entity, first.entity);
    await write(b, 'auth/token/renew-self', {}, first.token);
    assert.equal((await logIn(b, 'jwt', 'ann')).status, 503);
    assert.match((await logIn(b, 'jwt', 'bob')).text('errors'), /not connected to its primary/);
  });
  assert.equal((await logIn(b, 'jwt', 'ann')).at('auth.identity_policies'), undefined);
  assert.equal((await a.read(`identity/group/id/${group}`)).at('data.member_entity_ids'), null);
  await cutOff(async () => {
    const renewed = await write(b, 'auth/token/renew-self', {}, first.token);
    assert.equal(renewed.at('auth.identity_policies'), undefined);
  });
});

test("templates see the metadata of the token's own login on both clusters, until the entity is disabled", async () => {
  await write(b, 'identity/entity-alias', { name: 'cem', mount_accessor: shared });
  const red = await logIn(b, 'jwt', 'cem', { team: 'red' });
  const blue = await logIn(b, 'jwt', 'cem', { team: 'blue' });
  assert.deepEqual(
    [await mayWrite(red.token, 'team/red'), await mayWrite(red.token, 'team/blue')],
    [true, false],
  );
  assert.ok(await mayWrite(blue.token, 'team/blue'));
  await write(b, `identity/entity/id/${red.entity}`, { disabled: true });
  assert.equal(await mayWrite(red.token, 'team/red'), false);
});

test('the alias of a local auth mount stays on its cluster, through merges and deletions on the primary', async () => {
  assert.deepEqual(
    [await aliasesOf(a, early.entity), await aliasesOf(b, early.entity)],
    [['early true'], []],
  );
  assert.equal((await logIn(a, 'home', 'early')).entity, early.entity);
  const { entity, token } = await logIn(b, 'nearby', 'dora');
  assert.deepEqual([await aliasesOf(a, entity), await aliasesOf(b, entity)], [[], ['dora true']]);
  assert.deepEqual([await mayWrite(token, 'user/dora'), await mayWrite(token, 'user/eve')], [true, false]);
  await write(a, 'identity/entity/merge', { from_entity_ids: [entity], to_entity_id: early.entity });
  await cutOff(async () => {
    assert.equal((await logIn(b, 'nearby', 'dora', { team: 'red' })).entity, early.entity);
    assert.deepEqual(
      [await aliasesOf(a, early.entity), await aliasesOf(b, early.entity)],
      [['early true'], ['dora true']],
    );
  });
  await send(b, 'delete', `identity/entity/id/${early.entity}`);
  const again = await logIn(b, 'nearby', 'dora');
  assert.notEqual(again.entity, early.entity);
  await env.clock.advance(61_000);
  const rowsOf = (site: Site) => site.vault.core.store.read((tx) => tx.scan('local/identity/factor/', 10));
  assert.deepEqual([(await rowsOf(a)).length, (await rowsOf(b)).length], [0, 1]);
  assert.equal((await logIn(b, 'nearby', 'dora')).entity, again.entity);
});

test('operators manage local aliases on the secondary', async () => {
  const made = await write(b, 'identity/entity-alias', { name: 'fay', mount_accessor: nearby });
  const [id, entity] = [made.text('data.id'), made.text('data.canonical_id')];
  assert.deepEqual(await aliasesOf(a, entity), []);
  await cutOff(async () => {
    await write(b, `identity/entity-alias/id/${id}`, { name: 'gil' });
    assert.equal((await logIn(b, 'nearby', 'gil')).entity, entity);
    assert.equal((await b.send('list', 'identity/entity-alias/id')).at(`data.key_info.${id}.local`), true);
    assert.equal((await b.send('update', `identity/entity-alias/id/${id}`, { name: 'dora' })).status, 400);
    assert.equal((await b.send('delete', `identity/entity-alias/id/${id}`)).status, 204);
    assert.deepEqual(await aliasesOf(b, entity), []);
  });
});

test('logins at a local mount join and leave external groups, also concurrent first ones', async (t) => {
  await write(b, 'sys/policies/acl/staff', { policy: rule('kv/staff') });
  const calls = t.mock.method(b.vault.core.replication.performance, 'call');
  for (const [site, other, path, mount_accessor] of [
    [b, a, 'nearby', nearby],
    [a, b, 'home', home],
  ] as const) {
    const group = (await write(b, 'identity/group', { type: 'external', policies: 'staff' })).text('data.id');
    const alias = { name: 'staff', mount_accessor, canonical_id: group };
    assert.match(
      (await send(other, 'update', 'identity/group-alias', alias)).text('errors'),
      /invalid mount accessor/,
    );
    const at = `identity/group-alias/id/${(await write(site, 'identity/group-alias', alias)).text('data.id')}`;
    assert.equal((await site.read(at)).at('data.local'), true);
    const groups = ['staff', 'private-club'];
    const jwt = await key.sign(claimsAt(env.clock.now(), { sub: 'private-name', groups }));
    const logins = await regions.settle(
      Promise.all([1, 2, 3, 4].map(() => site.write(`auth/${path}/login`, { jwt }, ''))),
    );
    const members = (await a.read(`identity/group/id/${group}`)).at('data.member_entity_ids');
    for (const login of logins)
      assert.deepEqual(
        [login.at('auth.identity_policies'), [login.at('auth.entity_id')]],
        [['staff'], members],
      );
    const token = logins[0]?.text('auth.client_token');
    const status = async () => (await send(site, 'update', 'kv/staff', { value: 1 }, token)).status;
    await cutOff(() => write(site, `auth/${path}/login`, { jwt }, ''));
    await write(site, 'auth/token/renew-self', {}, token);
    assert.equal(await status(), 204);
    await logIn(site, path, 'private-name');
    assert.equal(await status(), 403);
    await write(site, at, { ...alias, name: 'crew' });
    await logIn(site, path, 'private-name', { groups: ['crew'] });
    assert.equal(await status(), 204);
    await send(site, 'delete', at);
    await logIn(site, path, 'private-name', { groups: ['crew'] });
    assert.equal(await status(), 403);
  }
  const sent = JSON.stringify(
    calls.mock.calls.filter(({ arguments: [name] }) => name === 'identity').map((one) => one.arguments),
  );
  assert.deepEqual([sent.includes('staff'), sent.includes('private-')], [true, false]);
});

test('a first login compares its password once', async (t) => {
  await write(b, 'sys/auth/userpass', { type: 'userpass' });
  await write(b, 'auth/userpass/users/lee', { password: 'correct horse' });
  const compared = t.mock.method(env.crypto, 'passwordMatches');
  const login = await write(b, 'auth/userpass/login/lee', { password: 'correct horse' }, '');
  assert.deepEqual(await aliasesOf(a, login.text('auth.entity_id')), ['lee false']);
  assert.equal(compared.mock.callCount(), 1);
});

test('local logins need no primary when they get no entity', async () => {
  Object.assign(b.vault.core.config, { disableLocalEntities: true });
  await cutOff(async () => assert.equal((await logIn(b, 'nearby', 'hal')).at('auth.entity_id'), ''));
  Object.assign(b.vault.core.config, { disableLocalEntities: false });
});

test('the uses of a shared secret ID are counted for the whole set, and local secret IDs stay', async () => {
  await write(b, 'sys/auth/approle', { type: 'approle' });
  const credentials = async (role: string, settings: Json) => {
    await write(b, `auth/approle/role/${role}`, { role_id: role, ...settings });
    return {
      role_id: role,
      secret_id: (await write(b, `auth/approle/role/${role}/secret-id`)).text('data.secret_id'),
    };
  };
  const status = async (site: Site, body: Json) =>
    (await send(site, 'update', 'auth/approle/login', body, '')).status;
  const counted = await credentials('counted', { secret_id_num_uses: 2 });
  const token = (await write(b, 'auth/approle/login', counted, '')).text('auth.client_token');
  assert.equal((await b.send('read', 'auth/token/lookup-self', {}, token)).status, 200);
  assert.deepEqual([await status(a, counted), await status(b, counted)], [200, 400]);
  const local = await credentials('local', { secret_id_num_uses: 5, local_secret_ids: true });
  assert.deepEqual([await status(b, local), await status(a, local)], [200, 400]);
  await cutOff(async () => {
    assert.equal(await status(b, local), 200);
    await write(b, 'auth/approle/role/local/secret-id');
    await write(b, 'auth/approle/tidy/secret-id');
    for (let n = 0; n < 5; n++) await status(b, { ...local, secret_id: 'wrong' });
    assert.equal(await status(b, local), 403);
  });
  await send(a, 'delete', 'auth/approle/role/local');
  await env.clock.advance(62_000);
  const rows = await b.vault.core.store.read((tx) => tx.scan('local/auth/', 100));
  assert.deepEqual(
    rows.filter((row) => row.includes('/secret-id/')),
    [],
  );
});

test('token roles are shared, and of all tokens only orphan batch tokens count on another cluster', async () => {
  await write(b, 'auth/token/roles/new', { orphan: true });
  for (const site of [a, b])
    assert.deepEqual((await site.send('list', 'auth/token/roles')).at('data.keys'), ['new', 'old']);
  const named = await write(b, 'auth/token/create/old', { entity_alias: 'ivy', policies: 'default' });
  assert.deepEqual(await aliasesOf(a, named.text('auth.entity_id')), ['ivy false']);
  for (const [home, other] of [
    [a, b],
    [b, a],
  ] as const) {
    const counts = async (path: string) => {
      const token = (await write(home, path, { type: 'batch', policies: 'default' })).text(
        'auth.client_token',
      );
      return Promise.all(
        [home, other].map(
          async (site) => (await site.send('read', 'auth/token/lookup-self', {}, token)).status,
        ),
      );
    };
    assert.deepEqual(
      [await counts('auth/token/create-orphan'), await counts('auth/token/create')],
      [
        [200, 200],
        [200, 403],
      ],
    );
  }
});

test('a secondary issues identity tokens under its own address, without the primary', async () => {
  await write(b, 'identity/oidc/key/signing', { algorithm: 'EdDSA', allowed_client_ids: '*' });
  await write(b, 'identity/oidc/role/app', { key: 'signing' });
  const issued = async (site: Site) => {
    const answer = await send(
      site,
      'read',
      'identity/oidc/token/app',
      {},
      (await logIn(site, 'jwt', 'jan')).token,
    );
    const token = answer.text('data.token');
    assert.equal((await write(site, 'identity/oidc/introspect', { token })).at('active'), true);
    const { iss } = JSON.parse(text(fromBase64(token.split('.')[1] ?? '') ?? new Uint8Array()));
    assert.equal(iss, `${site.vault.core.config.apiAddress}/v1/identity/oidc`);
  };
  await issued(a);
  await cutOff(() => issued(b));
});

test("the primary's key shares generate a root token on the secondary", async () => {
  await cutOff(async () => {
    const nonce = (await write(b, 'sys/generate-root/attempt')).text('nonce');
    assert.equal(
      (await write(b, 'sys/generate-root/update', { nonce, key: a.keys.unseal })).at('complete'),
      true,
    );
  });
});

test('a local alias and a token role that a DR failover has lost are put back', async () => {
  const c = await regions.add('c');
  await write(a, `${DR}/primary/enable`);
  await regions.enable(a, c);
  await regions.part(a, c);
  const lost = await logIn(a, 'home', 'max');
  await write(a, 'auth/token/roles/lost');
  await regions.settle(c.operate('promote'));
  await regions.rejoin(c, a);
  const set = `${DR}/put-back/${(await send(c, 'read', `${DR}/put-back`)).text('data.sets.0.id')}`;
  const results = (await write(c, set, { all: true })).rows('data.results', 'result');
  assert.deepEqual(results, ['put-back', 'put-back', 'put-back']);
  assert.equal((await logIn(c, 'home', 'max')).entity, lost.entity);
});
