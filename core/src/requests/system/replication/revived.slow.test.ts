import assert from 'node:assert/strict';
import { test } from 'node:test';
import { joinExternalGroup, leaveExternalGroup } from '../../../model/identity/group.ts';
import type { Json } from '../../../model/logical/request.ts';
import { DR, type Site, Sites } from '../../../testing/sites.ts';

const tokenOf = async (site: Site, body: Json = {}, parent?: string) =>
  (await site.write('auth/token/create', body, parent)).text('auth.client_token');
const lives = async (site: Site, token: string) =>
  (await site.send('read', 'auth/token/lookup-self', {}, token)).status === 200;
const hashOf = (letter: string) => ({ password_hash: `$2a$04$${letter.repeat(53)}` });

test('every kind of lost revocation is listed once the former primary is back, and revoked at once', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  await a.write('sys/auth/approle', { type: 'approle' });
  await a.write('sys/auth/userpass', { type: 'userpass' });
  for (const role of ['app', 'gone'])
    await a.write(`auth/approle/role/${role}`, { role_id: role, secret_id_num_uses: 1 });
  for (const user of ['left', 'leaked']) await a.write(`auth/userpass/users/${user}`, hashOf('a'));
  const login = {
    role_id: 'app',
    secret_id: (await a.write('auth/approle/role/app/secret-id')).at('data.secret_id'),
  };
  const [revoked, parent, kept] = [await tokenOf(a, { ttl: '1h' }), await tokenOf(a), await tokenOf(a)];
  const orphan = await tokenOf(a, {}, parent);
  const lease = { lease_id: (await a.read('accounts/creds/app')).at('lease_id') };

  await sites.part(a, b);
  await a.write('auth/token/revoke', { token: revoked });
  await a.write('auth/token/revoke-orphan', { token: parent });
  await a.write('auth/token/revoke', { token: await tokenOf(a) });
  await a.write('sys/leases/revoke', { ...lease, sync: false });
  await a.write('auth/approle/login', login);
  await a.send('delete', 'auth/approle/role/gone');
  await a.send('delete', 'auth/userpass/users/left');
  await a.write('auth/userpass/users/leaked/password', hashOf('b'));
  await sites.settle(b.operate('promote'));
  const offspring = await tokenOf(b, { ttl: '1h' }, revoked);
  assert.match((await b.read(`${DR}/revived`)).text('data.reason'), /does not follow this cluster yet/);

  await sites.rejoin(b, a);
  const listed = await b.read(`${DR}/revived`);
  assert.deepEqual(listed.rows('data.credentials', 'kind'), [
    'token',
    'token',
    'lease',
    'secret-id',
    'role',
    'user',
    'password',
  ]);
  assert.equal(listed.at('data.complete'), true);
  const first = listed.at('data.credentials.0.id');
  assert.equal((await b.send('update', `${DR}/revived/revoke`, { ids: [first, 'other'] })).status, 400);
  assert.equal((await b.write(`${DR}/revived/revoke`, { ids: [first] })).at('data.revoked'), 1);
  assert.equal((await b.write(`${DR}/revived/revoke`, { all: true })).at('data.revoked'), 6);
  const alive = await Promise.all([revoked, offspring, parent, orphan, kept].map((token) => lives(b, token)));
  assert.deepEqual(alive, [false, false, false, true, true]);
  assert.equal((await b.send('update', 'auth/approle/login', login)).status, 400);
  assert.deepEqual((await b.read(`${DR}/revived`)).at('data.credentials'), []);
  await clock.advance(2000);
  assert.equal((await b.send('update', 'sys/leases/lookup', lease)).status, 400);
});

test('a token that expired on a primary that was cut off, and was renewed here, is not listed as revived, nor is what it owns', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  const token = await tokenOf(a, { ttl: '20s' });
  await tokenOf(a, { ttl: '1h' }, token);
  await a.send('read', 'accounts/creds/app', {}, token);
  await sites.part(a, b);
  await b.operate('promote');
  await b.write('auth/token/renew', { token, increment: '1h' });
  await clock.advance(25_000);
  await sites.rejoin(b, a);
  assert.equal((await b.read(`${DR}/put-back`)).rows('data.sets', 'id').length, 1);
  assert.deepEqual((await b.read(`${DR}/revived`)).at('data'), {
    credentials: [],
    complete: true,
    reason: '',
  });
});

test('a certificate that was issued and revoked in the loss window comes back as a revoked one', async () => {
  const { sites, a, b } = await Sites.pair();
  await a.write('sys/mounts/pki', { type: 'pki' });
  await a.write('pki/root/generate/internal', { common_name: 'root', key_type: 'ec' });
  await a.write('pki/roles/web', { allow_any_name: true, key_type: 'ec', ttl: '1h' });
  await sites.part(a, b);
  const serial = (await a.write('pki/issue/web', { common_name: 'web' })).text('data.serial_number');
  await a.write('pki/revoke', { serial_number: serial });
  await b.operate('promote');
  await sites.rejoin(b, a);
  const revoked = await b.write(`${DR}/revived/revoke`, { all: true });
  assert.deepEqual(revoked.rows('data.results', 'kind', 'name'), [`certificate ${serial}`]);
  await b.write(`${DR}/put-back/${revoked.text('data.results.0.set')}`, { all: true });
  assert.ok(Number((await b.read(`pki/cert/${serial}`)).at('data.revocation_time')) > 0);
});

test('a user that was edited here is listed, and ends only by its id', async () => {
  const { sites, a, b } = await Sites.pair();
  await a.write('sys/auth/people', { type: 'userpass' });
  for (const user of ['left', 'leaked', 'gone']) await a.write(`auth/people/users/${user}`, hashOf('a'));
  await sites.part(a, b);
  for (const user of ['left', 'gone']) await a.send('delete', `auth/people/users/${user}`);
  await a.write('auth/people/users/leaked/password', hashOf('b'));
  await b.operate('promote');
  for (const user of ['left', 'leaked']) await b.write(`auth/people/users/${user}`, { token_ttl: 60 });
  await b.send('delete', 'auth/people/users/gone');
  await sites.rejoin(b, a);
  const listed = async (...fields: string[]) =>
    (await b.read(`${DR}/revived`)).rows('data.credentials', ...fields);
  const revoke = async (body: Json) =>
    (await b.write(`${DR}/revived/revoke`, body)).rows('data.results', 'result');
  assert.deepEqual(await listed('kind', 'name', 'changed_since'), [
    'user left true',
    'password leaked true',
    'user leaked true',
  ]);
  assert.deepEqual(await revoke({ all: true }), ['skipped', 'skipped', 'skipped']);
  assert.deepEqual(await revoke({ ids: (await listed('id')).slice(0, 2) }), ['revoked', 'revoked']);
  assert.equal((await b.read('auth/people/users/leaked')).at('data.token_ttl'), 60);
  assert.deepEqual(await revoke({ ids: await listed('id') }), ['revoked']);
  assert.equal((await b.read('auth/people/users/left')).status, 404);
  for (const user of ['left', 'leaked']) await b.write(`auth/people/users/${user}`, hashOf('c'));
  assert.deepEqual(await listed('name'), []);
});

test('an entity that was disabled or deleted is listed, and its tokens end with it', async () => {
  const { sites, a, b } = await Sites.pair();
  await a.write('sys/auth/apps', { type: 'approle' });
  const logins = new Map<string, { readonly token: string; readonly entity: string }>();
  for (const role_id of ['disabled', 'deleted', 'edited']) {
    await a.write(`auth/apps/role/${role_id}`, { role_id });
    const secret_id = (await a.write(`auth/apps/role/${role_id}/secret-id`)).at('data.secret_id');
    const login = await a.write('auth/apps/login', { role_id, secret_id });
    const entity = `identity/entity/id/${login.text('auth.entity_id')}`;
    logins.set(role_id, { token: login.text('auth.client_token'), entity });
  }
  const [disabled = '', deleted = '', edited = ''] = [...logins.values()].map(({ entity }) => entity);
  await a.write('sys/policies/acl/more', { policy: 'path "kv/*" { capabilities = ["read"] }' });
  await sites.part(a, b);
  await a.write(disabled, { disabled: true });
  await a.send('delete', deleted);
  await a.write(edited, { policies: ['more'] });
  await b.operate('promote');
  await sites.rejoin(b, a);
  const listed = async () => (await b.read(`${DR}/revived`)).rows('data.credentials', 'kind', 'name', 'path');
  assert.deepEqual(await listed(), [`entity disabled ${disabled}`, `entity deleted ${deleted}`]);
  assert.equal((await b.write(`${DR}/revived/revoke`, { all: true })).at('data.revoked'), 2);
  const alive = await Promise.all([...logins.values()].map(({ token }) => lives(b, token)));
  assert.deepEqual(alive, [false, false, true]);
  await b.write(disabled, { disabled: false });
  assert.deepEqual(await listed(), []);
});

test('a lost change that only grants more is put back, and never applied as a revocation', async () => {
  const { sites, a, b } = await Sites.pair();
  const policy = (...rules: string[]) => ({
    policy: rules.map((rule) => rule.replace(/(\S+) (.+)/, 'path "$1" { capabilities = [$2] }')).join('\n'),
  });
  const reader = policy('kv/app/* "read"');
  const changes: Readonly<Record<string, readonly [before: Json, after: Json]>> = {
    'sys/policies/acl/wider': [reader, policy('kv/app/* "read", "update"', 'other "list"')],
    'sys/policies/acl/all': [reader, policy('* "read", "sudo"')],
    'auth/token/roles/wider': [{ allowed_policies: 'a' }, { allowed_policies: 'a,b' }],
    'auth/people/users/wider': [
      { ...hashOf('a'), token_ttl: 60 },
      { token_ttl: 90, token_policies: 'all' },
    ],
    'sys/policies/acl/narrow-rule': [reader, policy('kv/app/* "read"', 'kv/app/x "list"')],
    'sys/policies/acl/narrow-crossing': [policy('a/+/c "read"'), policy('a/+/c "read"', 'a/b/* "list"')],
    'sys/policies/acl/narrow-path': [reader, policy('kv/app/x/* "read", "update"')],
    'auth/token/roles/narrow': [{}, { allowed_policies: 'a' }],
    'auth/token/roles/narrow-list': [{ disallowed_policies: 'a' }, { disallowed_policies: 'a,b' }],
    'auth/people/users/narrow': [hashOf('a'), { token_policies: 'forbids' }],
  };
  await a.write('sys/auth/people', { type: 'userpass' });
  await a.write('sys/policies/acl/forbids', policy('kv/* "deny"'));
  for (const [path, [before]] of Object.entries(changes)) await a.write(path, before);
  await sites.part(a, b);
  for (const [path, [, after]] of Object.entries(changes)) await a.write(path, after);
  await b.operate('promote');
  await sites.rejoin(b, a);
  assert.deepEqual(
    (await b.read(`${DR}/revived`)).rows('data.credentials', 'path'),
    Object.keys(changes).filter((path) => path.includes('narrow')),
  );
  await b.write(`${DR}/revived/revoke`, { all: true });
  assert.equal((await b.read('sys/policies/acl/all')).at('data.policy'), reader.policy);
  const id = (await b.read(`${DR}/put-back`)).text('data.sets.0.id');
  assert.equal((await b.write(`${DR}/put-back/${id}`, { all: true })).at('data.put_back'), 4);
});

test('a lost mount is still ready after a lost tune of another was applied', async () => {
  const { sites, a, b } = await Sites.pair();
  await a.write('sys/mounts/old', { type: 'kv' });
  await sites.part(a, b);
  await a.write('sys/mounts/new', { type: 'kv' });
  await a.write('sys/mounts/old/tune', { max_lease_ttl: '1h' });
  await b.operate('promote');
  await sites.rejoin(b, a);
  assert.equal((await b.write(`${DR}/revived/revoke`, { all: true })).at('data.revoked'), 1);
  const id = (await b.read(`${DR}/put-back`)).text('data.sets.0.id');
  assert.deepEqual((await b.read(`${DR}/put-back/${id}`)).rows('data.writes', 'path', 'state'), [
    'sys/mounts/new ready',
    'sys/mounts/old/tune same',
  ]);
});

test('a lost disable of an auth method is repeated only by its id, and takes no user along before', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  await a.write('sys/auth/people', { type: 'userpass' });
  for (const user of ['left', 'stays']) await a.write(`auth/people/users/${user}`, hashOf('a'));
  await sites.part(a, b);
  await a.send('delete', 'auth/people/users/left');
  await clock.advance(1);
  await a.send('delete', 'sys/auth/people');
  await clock.advance(2000);
  await b.operate('promote');
  await sites.rejoin(b, a);
  const listed = await b.read(`${DR}/revived`);
  assert.deepEqual(listed.rows('data.credentials', 'path', 'needs_id'), [
    'sys/auth/people true',
    'auth/people/users/left false',
  ]);
  assert.equal((await b.write(`${DR}/revived/revoke`, { all: true })).at('data.revoked'), 1);
  assert.deepEqual((await b.send('list', 'auth/people/users')).at('data.keys'), ['stays']);
  await b.write(`${DR}/revived/revoke`, { ids: [listed.at('data.credentials.0.id')] });
  assert.equal((await b.read('sys/auth/people')).status, 400);
  assert.deepEqual((await b.read(`${DR}/revived`)).at('data.credentials'), []);
});

const kinds = async (site: Site, ...more: string[]) =>
  (await site.read(`${DR}/revived`)).rows('data.credentials', 'kind', ...more);

test('the uses that either cluster spent of a secret id or a token count together, and once', async () => {
  const { sites, a, b } = await Sites.pair();
  await a.write('sys/auth/approle', { type: 'approle' });
  await a.write('auth/approle/role/app', { role_id: 'app' });
  for (const [secret_id, num_uses] of [
    ['five', 5],
    ['three', 3],
  ])
    await a.write('auth/approle/role/app/custom-secret-id', { secret_id, num_uses });
  const token = await tokenOf(a, { num_uses: 5 });
  const use = async (site: Site) => {
    for (const secret_id of ['five', 'three'])
      await site.write('auth/approle/login', { role_id: 'app', secret_id });
    await lives(site, token);
  };
  await sites.part(a, b);
  await use(a);
  await use(a);
  await b.operate('promote');
  await use(b);
  await sites.rejoin(b, a);
  assert.deepEqual(await kinds(b), ['token-uses', 'secret-id', 'secret-id']);
  for (const revoked of [3, 0])
    assert.equal((await b.write(`${DR}/revived/revoke`, { all: true })).at('data.revoked'), revoked);
  await b.write(`${DR}/put-back/${(await b.read(`${DR}/put-back`)).text('data.sets.0.id')}`, { all: true });
  const usesOf = async (secret_id: string) =>
    (await b.send('update', 'auth/approle/role/app/secret-id/lookup', { secret_id })).at(
      'data.secret_id_num_uses',
    );
  assert.deepEqual([await usesOf('five'), await usesOf('three')], [2, undefined]);
  assert.equal((await b.write('auth/token/lookup', { token })).at('data.num_uses'), 2);
});

test('a destroyed version is destroyed again beside the newer ones of this cluster', async () => {
  const { sites, a, b } = await Sites.pair();
  for (const v of [1, 2]) await a.write('kv/data/db', { data: { v } });
  await sites.part(a, b);
  await a.write('kv/destroy/db', { versions: [1] });
  await b.operate('promote');
  await b.write('kv/data/db', { data: { v: 3 } });
  await sites.rejoin(b, a);
  assert.deepEqual(await kinds(b, 'path'), ['secret kv/data/db']);
  await b.write(`${DR}/revived/revoke`, { all: true });
  const metadata = await b.read('kv/metadata/db');
  assert.deepEqual(
    [1, 2, 3].map((number) => metadata.at(`data.versions.${number}.destroyed`)),
    [true, false, false],
  );
  assert.deepEqual(await kinds(b), []);
});

test('a lost lockout locks again, and a lost unlock is put back', async () => {
  const { sites, a, b } = await Sites.pair();
  await a.write('sys/auth/apps', { type: 'approle' });
  const accessor = (await a.read('sys/auth/apps')).text('data.accessor');
  const fail = async (role_id: string) => {
    for (let n = 0; n < 5; n++) await a.send('update', 'auth/apps/login', { role_id, secret_id: 'wrong' });
  };
  for (const role_id of ['freed', 'locked']) await a.write(`auth/apps/role/${role_id}`, { role_id });
  await fail('freed');
  await sites.part(a, b);
  await fail('locked');
  await a.write(`sys/locked-users/${accessor}/unlock/freed`);
  await b.operate('promote');
  await sites.rejoin(b, a);
  assert.deepEqual(await kinds(b, 'name', 'path'), [`lockout locked sys/locked-users/${accessor}`]);
  const set = (await b.write(`${DR}/revived/revoke`, { all: true })).text('data.results.0.set');
  const locked = async () =>
    (await b.read('sys/locked-users')).at('data.by_namespace.0.mount_accessors.0.alias_identifiers');
  assert.equal(((await locked()) as string[]).length, 2);
  await b.write(`${DR}/put-back/${set}`, { all: true });
  assert.deepEqual(await locked(), ['locked']);
});

test('a raised min_decryption_version waits for its id when it ends the version in use here', async () => {
  const { sites, a, b } = await Sites.pair();
  await a.write('sys/mounts/transit', { type: 'transit' });
  await a.write('transit/keys/app');
  await sites.part(a, b);
  await a.write('transit/keys/app/rotate');
  await a.write('transit/keys/app/config', { min_decryption_version: 2 });
  await b.operate('promote');
  const ciphertext = (await b.write('transit/encrypt/app', { plaintext: 'aGk=' })).at('data.ciphertext');
  await sites.rejoin(b, a);
  const skipped = await b.write(`${DR}/revived/revoke`, { all: true });
  await b.write(`${DR}/put-back/${skipped.text('data.results.0.set')}`, { all: true });
  await b.write('transit/decrypt/app', { ciphertext });
  assert.deepEqual(await kinds(b, 'needs_id'), ['key true']);
  await b.write(`${DR}/revived/revoke`, { ids: [skipped.at('data.results.0.id')] });
  assert.equal((await b.send('update', 'transit/decrypt/app', { ciphertext })).status, 400);
});

test('a user who left an external group at a lost login leaves it here', async () => {
  const { sites, a, b } = await Sites.pair();
  const group = (await a.write('identity/group', { name: 'ops', type: 'external' })).text('data.id');
  const entity = (await a.write('identity/entity', { name: 'anna' })).text('data.id');
  await a.vault.core.store.transact(async (tx) => joinExternalGroup(tx, entity, group));
  await sites.part(a, b);
  await a.vault.core.store.transact(async (tx) => leaveExternalGroup(tx, entity, group));
  await b.operate('promote');
  await sites.rejoin(b, a);
  assert.deepEqual(await kinds(b, 'name', 'path'), [`member anna identity/group/id/${group}`]);
  await b.write(`${DR}/revived/revoke`, { all: true });
  assert.deepEqual((await b.read(`identity/entity/id/${entity}`)).at('data.group_ids'), []);
});
