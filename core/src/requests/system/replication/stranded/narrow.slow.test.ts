import assert from 'node:assert/strict';
import { test } from 'node:test';
import { REVOCATION_LEASES_INLINE_MAX } from '../../../../base/limits.ts';
import { joinExternalGroup, leaveExternalGroup } from '../../../../model/identity/group.ts';
import { revokePrefix } from '../../../../model/leases/revoke-prefix.ts';
import type { Json } from '../../../../model/logical/request.ts';
import { testRequest } from '../../../../model/logical/testing/request.ts';
import { snapshotOf } from '../../../../replication/testing/snapshot.ts';
import { restore } from '../../../../testing/performance/steps.ts';
import { firstSet } from '../../../../testing/put-back.ts';
import { Regions } from '../../../../testing/regions.ts';
import { DR, type Site, Sites } from '../../../../testing/sites.ts';
import { tokenDeps } from '../../../kernel/core.ts';

const tokenOf = async (site: Site, body: Json = {}, parent?: string) =>
  (await site.write('auth/token/create', body, parent)).text('auth.client_token');
const lives = async (site: Site, token: string) =>
  (await site.send('read', 'auth/token/lookup-self', {}, token)).status === 200;
const hashOf = (letter: string) => ({ password_hash: `$2a$04$${letter.repeat(53)}` });
const policy = (...rules: string[]) => ({
  policy: rules.map((rule) => rule.replace(/(\S+) (.+)/, 'path "$1" { capabilities = [$2] }')).join('\n'),
});

/** Lets `a` follow `b`, and sends no request to `b`. */
async function rejoin(sites: Sites, b: Site, a: Site): Promise<void> {
  await sites.rejoin(b, a);
  await sites.env.clock.advance(2000);
}

/** Promotes `b`, and lets `a` follow it at once. */
async function failOver(sites: Sites, b: Site, a: Site): Promise<void> {
  await b.operate('promote');
  await rejoin(sites, b, a);
}

/** The writes that are left for an operator. */
const waiting = async (site: Site) =>
  (await site.read(await firstSet(site)))
    .rows('data.writes', 'state', 'path')
    .filter((row) => !/^(same|done)/.test(row));

async function drop(sites: Sites, keeper: Site, force = false) {
  const [set] = await keeper.vault.core.replication.strandedSets();
  await keeper.vault.core.replication.storeOperationToken('hvs.operator');
  const path = `${DR}/secondary/stranded/${set?.id}`;
  return sites.settle(
    keeper.handle(
      testRequest({ operation: 'delete', path, query: { force: [`${force}`] }, token: 'hvs.operator' }),
    ),
  );
}

test('every kind of lost revocation is applied at the rejoin, without a request', async () => {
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
  const lateOrphan = await tokenOf(b, { ttl: '1h' }, parent);

  await rejoin(sites, b, a);
  const alive = await Promise.all(
    [revoked, offspring, parent, lateOrphan, orphan, kept].map((token) => lives(b, token)),
  );
  assert.deepEqual(alive, [false, false, false, false, true, true]);
  assert.equal((await b.send('update', 'auth/approle/login', login)).status, 400);
  assert.equal((await b.send('update', 'sys/leases/lookup', lease)).status, 400);
  for (const path of ['auth/approle/role/gone', 'auth/userpass/users/left'])
    assert.equal((await b.read(path)).status, 404);
  await b.write(await firstSet(b), { all: true });
  await clock.advance(15_000);
  assert.deepEqual(await a.vault.core.replication.strandedSets(), []);
});

test('a token that expired on a primary that was cut off, and was renewed here, stays valid, and so does what it owns', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  const token = await tokenOf(a, { ttl: '20s' });
  const child = await tokenOf(a, { ttl: '1h' }, token);
  const lease_id = (await a.send('read', 'accounts/creds/app', {}, token)).at('lease_id');
  await sites.part(a, b);
  await b.operate('promote');
  await b.write('auth/token/renew', { token, increment: '1h' });
  await clock.advance(25_000);
  await rejoin(sites, b, a);
  assert.deepEqual((await b.read(`${DR}/put-back`)).at('data.sets.0.unapplied_revocations'), []);
  assert.deepEqual([await lives(b, token), await lives(b, child)], [true, true]);
  await b.write('sys/leases/lookup', { lease_id });
});

test('a certificate that was issued and revoked in the loss window comes back as a revoked one', async () => {
  const { sites, a, b } = await Sites.pair();
  await a.write('sys/mounts/pki', { type: 'pki' });
  await a.write('pki/root/generate/internal', { common_name: 'root', key_type: 'ec' });
  await a.write('pki/roles/web', { allow_any_name: true, key_type: 'ec', ttl: '1h' });
  await sites.part(a, b);
  const serial = (await a.write('pki/issue/web', { common_name: 'web' })).text('data.serial_number');
  await a.write('pki/revoke', { serial_number: serial });
  await failOver(sites, b, a);
  assert.equal((await b.send('list', 'pki/certs/revoked')).text('data.keys.0'), serial);
  await b.write(await firstSet(b), { all: true });
  assert.ok(Number((await b.read(`pki/cert/${serial}`)).at('data.revocation_time')) > 0);
});

test('a replaced password ends with its logins, and what this cluster has decided since stays', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  const users = ['leaked', 'edited', 'changed', 'left', 'rehired', 'other'];
  const user = (name: string) => `auth/people/users/${name}`;
  const login = async (site: Site, name: string, password: string) =>
    (await sites.settle(site.send('update', `auth/people/login/${name}`, { password }))).text(
      'auth.client_token',
    );
  const accepts = async (name: string, password: string) =>
    (await sites.settle(b.send('update', `auth/people/login/${name}`, { password }))).status === 200;
  const set = (site: Site, name: string, password: string) =>
    sites.settle(site.write(user(name), { password }));
  await a.write('sys/auth/people', { type: 'userpass' });
  for (const name of users) await set(a, name, 'old');
  const earlier = await login(a, 'leaked', 'old');
  await clock.advance(5000);
  await sites.part(a, b);
  for (const name of ['leaked', 'edited', 'changed']) await set(a, name, 'lost');
  for (const name of ['left', 'rehired']) await a.send('delete', user(name));
  await clock.advance(1000);
  await sites.settle(b.operate('promote'));
  const meanwhile: string[] = [];
  for (const name of users) meanwhile.push(await login(b, name, 'old'));
  await clock.advance(1000);
  for (const name of ['edited', 'left']) await b.write(user(name), { token_ttl: 600 });
  for (const name of ['changed', 'rehired']) await set(b, name, 'later');
  const later = await login(b, 'changed', 'later');

  await rejoin(sites, b, a);
  const alive = await Promise.all([...meanwhile, earlier, later].map((token) => lives(b, token)));
  assert.deepEqual(alive, [false, false, false, false, false, true, true, true]);
  for (const name of users) assert.equal(await accepts(name, 'old'), name === 'other', name);
  for (const [name, password] of Object.entries({
    leaked: 'lost',
    edited: 'lost',
    changed: 'later',
    rehired: 'later',
  }))
    assert.ok(await accepts(name, password), name);
  for (const name of ['edited', 'left']) assert.equal((await b.read(user(name))).at('data.token_ttl'), 600);
});

test("a password that the former primary set after this cluster's holds back the set until one is chosen", async () => {
  const { sites, a, b, clock } = await Sites.pair();
  await a.write('sys/auth/people', { type: 'userpass' });
  await a.write('auth/people/users/ann', hashOf('a'));
  await sites.part(a, b);
  await sites.settle(b.operate('promote'));
  await b.write('auth/people/users/ann', hashOf('b'));
  await clock.advance(5000);
  await a.write('auth/people/users/ann', hashOf('c'));
  await rejoin(sites, b, a);
  assert.match((await drop(sites, a)).text('errors'), /password at auth\/people\/users\/ann/);
  await b.write('auth/people/users/ann', hashOf('d'));
  assert.deepEqual((await b.read(`${DR}/put-back`)).at('data.sets.0.unapplied_revocations'), []);
  assert.equal((await drop(sites, a)).status, 204);
});

test('logins with a destroyed secret ID or a deleted role end, but not the repetition of a lost login', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  await a.write('sys/auth/apps', { type: 'approle' });
  for (const role_id of ['app', 'gone']) await a.write(`auth/apps/role/${role_id}`, { role_id });
  const ids = { leaked: 0, 'leaked-once': 1, once: 1, fine: 0 };
  for (const [secret_id, num_uses] of Object.entries(ids))
    await a.write('auth/apps/role/app/custom-secret-id', { secret_id, num_uses });
  await a.write('auth/apps/role/gone/custom-secret-id', { secret_id: 'any' });
  const login = async (site: Site, secret_id: string, role_id = 'app') =>
    (await site.write('auth/apps/login', { role_id, secret_id })).text('auth.client_token');
  const earlier = await login(a, 'leaked');
  await clock.advance(1000);
  await sites.part(a, b);
  for (const secret_id of ['leaked', 'leaked-once'])
    await a.write('auth/apps/role/app/secret-id/destroy', { secret_id });
  await login(a, 'once');
  await a.send('delete', 'auth/apps/role/gone');
  await sites.settle(b.operate('promote'));
  const tokens = [earlier, await login(b, 'any', 'gone')];
  for (const secret_id of Object.keys(ids)) tokens.push(await login(b, secret_id));
  await rejoin(sites, b, a);
  assert.deepEqual(await Promise.all(tokens.map((token) => lives(b, token))), [
    true,
    false,
    false,
    false,
    true,
    true,
  ]);
});

test('a login with a secret ID that has merely expired since stays valid', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  await a.write('sys/auth/apps', { type: 'approle' });
  await a.write('auth/apps/role/app', { role_id: 'app' });
  await a.write('auth/apps/role/app/custom-secret-id', { secret_id: 'brief', ttl: 20 });
  await sites.part(a, b);
  await sites.settle(b.operate('promote'));
  const token = (await b.write('auth/apps/login', { role_id: 'app', secret_id: 'brief' })).text(
    'auth.client_token',
  );
  await clock.advance(90_000);
  await rejoin(sites, b, a);
  assert.deepEqual((await b.read(await firstSet(b))).rows('data.writes', 'kind', 'action'), [
    'secret-id delete',
  ]);
  assert.ok(await lives(b, token));
});

test('the deletion of a policy waits if it is half of a rename, or lifts a limit', async () => {
  const { sites, a, b } = await Sites.pair();
  await a.write('sys/auth/apps', { type: 'approle' });
  await a.write('sys/policies/acl/old', policy('kv/* "read"'));
  await a.write('sys/policies/acl/limits', {
    policy: 'path "kv/a" {\n capabilities = ["update"]\n denied_parameters = { v = [] }\n}',
  });
  await a.write('auth/apps/role/app', { token_policies: 'old' });
  await sites.part(a, b);
  await a.write('sys/policies/acl/new', policy('kv/* "read"'));
  await a.write('auth/apps/role/app', { token_policies: 'new' });
  for (const name of ['old', 'limits']) await a.send('delete', `sys/policies/acl/${name}`);
  await failOver(sites, b, a);
  for (const name of ['old', 'limits']) assert.equal((await b.read(`sys/policies/acl/${name}`)).status, 200);
  await b.write(await firstSet(b), { all: true });
  assert.deepEqual(await waiting(b), []);
});

test('a restore to before the rejoin is not undone by the set', async () => {
  const sites = new Regions();
  const { a, b, clock } = await Sites.pair({}, sites);
  await a.write('sys/policies/acl/app', policy('kv/* "read"'));
  await sites.part(a, b);
  await a.send('delete', 'sys/policies/acl/app');
  await a.write('kv/data/db', { data: { v: 1 } });
  await b.operate('promote');
  const early = await sites.settle(snapshotOf(b.vault.core));
  await rejoin(sites, b, a);
  assert.equal((await b.read('sys/policies/acl/app')).status, 404);
  await restore(sites, b, early);
  await sites.inSync(b, a);
  await clock.advance(2000);
  assert.equal((await b.read(`${DR}/put-back`)).rows('data.sets', 'kept_by').length, 2);
  assert.equal((await b.read('sys/policies/acl/app')).status, 200);
});

for (const where of ['the new primary', 'the former primary after a failback'])
  test(`credentials that a restore on ${where} revives are neither revoked again nor reported`, async () => {
    const sites = new Regions();
    const { a, b, clock } = await Sites.pair({}, sites);
    const token = await tokenOf(a);
    await sites.inSync(a, b);
    const site = where === 'the new primary' ? b : a;
    const early = await sites.settle(snapshotOf(site.vault.core));
    await sites.part(a, b);
    await a.write('auth/token/revoke', { token });
    await a.write('kv/data/db', { data: { v: 1 } });
    await failOver(sites, b, a);
    assert.equal(await lives(b, token), false);
    if (site === a) {
      await sites.settle(b.write(`${DR}/primary/demote`));
      await sites.settle(a.operate('promote'));
      await sites.rejoin(a, b);
    }
    for (const revives of [true, false]) {
      await restore(sites, site, early, false, revives);
      await sites.inSync(site, site === a ? b : a);
      await clock.advance(2000);
      const sets = (await site.read(`${DR}/put-back`)).at('data.sets') as readonly Json[];
      assert.deepEqual(sets.find(({ cause }) => cause === undefined)?.['unapplied_revocations'], []);
      assert.equal(await lives(site, token), true);
    }
  });

test('the revocation of a prefix that the former primary had not finished is finished here', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  const tokens: string[] = [];
  for (let n = 0; n < REVOCATION_LEASES_INLINE_MAX + 20; n++) tokens.push(await tokenOf(a, { ttl: '1h' }));
  await sites.part(a, b);
  await a.vault.core.store.transact((tx) =>
    revokePrefix(tx, tokenDeps(a.vault.core), 'auth/token/create/', { force: false }),
  );
  await a.write(`${DR}/primary/demote`);
  await clock.advance(1000);
  await sites.settle(b.operate('promote'));
  const later = await tokenOf(b, { ttl: '1h' });
  await rejoin(sites, b, a);
  assert.deepEqual(new Set(await Promise.all(tokens.map((token) => lives(b, token)))), new Set([false]));
  assert.ok(await lives(b, later));
});

test('an entity that was disabled or deleted ends with its tokens, and can be enabled again', async () => {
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
  await failOver(sites, b, a);
  const alive = await Promise.all([...logins.values()].map(({ token }) => lives(b, token)));
  assert.deepEqual(alive, [false, false, true]);
  await b.write(disabled, { disabled: false });
  assert.deepEqual(await waiting(b), [`ready ${edited}`]);
  assert.equal((await b.read(disabled)).at('data.disabled'), false);
});

test('only what certainly grants nothing is applied, and the list marks the rest that restricts', async () => {
  const { sites, a, b } = await Sites.pair();
  const reader = policy('kv/app/* "read"');
  const changes: Readonly<Record<string, readonly [before: Json, after: Json | undefined]>> = {
    'sys/policies/acl/wider': [reader, policy('kv/app/* "read", "update"', 'other "list"')],
    'auth/token/roles/wider': [{ allowed_policies: 'a' }, { allowed_policies: 'a,b' }],
    'auth/people/users/wider': [
      { ...hashOf('a'), token_ttl: 60 },
      { token_ttl: 90, token_policies: 'reads' },
    ],
    'sys/policies/acl/narrow-rule': [policy('a "read"', 'b "read"'), policy('a "read"')],
    'sys/policies/acl/narrow-path': [reader, policy('kv/app/x/* "read"')],
    'sys/policies/acl/narrow-deny': [reader, policy('kv/app/* "read"', 'kv/app/x "deny"')],
    'sys/policies/acl/narrow-gone': [reader, undefined],
    'auth/token/roles/narrow': [{ allowed_policies: 'a,b' }, { allowed_policies: 'a' }],
    'auth/people/users/narrow': [{ ...hashOf('a'), token_policies: 'reads' }, { token_policies: '' }],
    'auth/people/users/narrow-address': [hashOf('a'), { token_bound_cidrs: '10.0.0.0/8' }],
    'sys/policies/acl/mixed-swap': [policy('a "read"', 'b "read"'), policy('a "read"', 'c "read"')],
    'sys/policies/acl/mixed-path': [reader, policy('kv/app/x/* "read", "update"')],
    'sys/policies/acl/mixed-gone': [policy('kv/* "deny"'), undefined],
    'auth/people/users/mixed': [{ ...hashOf('a'), token_policies: 'forbids,reads' }, { token_policies: '' }],
    'sys/policies/acl/mixed-later': [policy('a "read"', 'b "read"'), policy('a "read"')],
  };
  await a.write('sys/auth/people', { type: 'userpass' });
  await a.write('sys/policies/acl/forbids', policy('kv/* "deny"'));
  await a.write('sys/policies/acl/reads', reader);
  for (const [path, [before]] of Object.entries(changes)) await a.write(path, before);
  await sites.part(a, b);
  for (const [path, [, after]] of Object.entries(changes))
    await a.send(after ? 'update' : 'delete', path, after);
  await b.operate('promote');
  await b.write('sys/policies/acl/mixed-later', policy('a "read"', 'b "read"', 'c "read"'));
  await rejoin(sites, b, a);
  const writes = (await b.read(await firstSet(b))).at('data.writes') as readonly Json[];
  assert.deepEqual(
    writes.map(
      ({ path, state, restricts }) =>
        `${path} ${state === 'same' ? 'narrow' : restricts ? 'mixed' : 'wider'}`,
    ),
    Object.keys(changes).map((path) => `${path} ${/narrow|mixed|wider/.exec(path)}`),
  );
});

const mayWrite = async (site: Site, token: string) =>
  (await site.write('sys/capabilities', { token, path: 'kv/app/x' }))
    .text('data.capabilities')
    .includes('update');

/** Each gives somebody the policies `specific` and `broad`, and returns a function that gets a token of that holder. */
const HOLDERS: Readonly<Record<string, (a: Site) => Promise<(b: Site) => Promise<string>>>> = {
  async token(a) {
    const token = await tokenOf(a, { policies: ['specific', 'broad'] });
    return async () => token;
  },
  async role(a) {
    await a.write('auth/apps/role/app', { token_policies: 'specific,broad' });
    return logIn;
  },
  async 'role and group'(a) {
    await a.write('auth/apps/role/app', { token_policies: 'specific' });
    await joinGroup(a, ['broad']);
    return logIn;
  },
  async group(a) {
    await joinGroup(a, ['specific', 'broad']);
    return logIn;
  },
};

const logIn = async (site: Site) =>
  (await site.write('auth/apps/login', { role_id: 'app' })).text('auth.client_token');

async function joinGroup(a: Site, policies: readonly string[]): Promise<void> {
  const canonical_id = (await a.write('identity/entity', { name: 'app' })).text('data.id');
  const mount_accessor = (await a.read('sys/auth/apps')).text('data.accessor');
  await a.write('identity/entity-alias', { name: 'app', canonical_id, mount_accessor });
  await a.write('identity/group', { name: 'team', policies, member_entity_ids: [canonical_id] });
}

const SPECIFIC = 'sys/policies/acl/specific';
for (const [holder, path, body] of [
  ['token', SPECIFIC, undefined],
  ['token', SPECIFIC, policy('other "read"')],
  ['role', SPECIFIC, undefined],
  ['role', 'auth/apps/role/app', { token_policies: 'broad' }],
  ['role and group', SPECIFIC, undefined],
  ['role and group', 'auth/apps/role/app', { token_policies: '' }],
  ['group', SPECIFIC, undefined],
  ['group', 'identity/group/name/team', { policies: ['broad'] }],
] as const)
  test(`a lost ${body ? 'write' : 'deletion'} of ${path} waits if it uncovers a broader rule for a ${holder}`, async () => {
    const { sites, a, b } = await Sites.pair();
    await a.write('sys/auth/apps', { type: 'approle' });
    await a.write('auth/apps/role/app', {
      role_id: 'app',
      bind_secret_id: false,
      token_bound_cidrs: '0.0.0.0/0',
    });
    await a.write('sys/policies/acl/broad', policy('kv/* "read", "update"'));
    for (const name of ['specific', 'apart'])
      await a.write(`sys/policies/acl/${name}`, policy('kv/app/* "read"', 'other "read"'));
    await tokenOf(a, { policies: ['apart'] });
    const tokenAt = await (HOLDERS[holder] ?? assert.fail())(a);
    await sites.part(a, b);
    await a.send(body ? 'update' : 'delete', path, body);
    await a.send('delete', 'sys/policies/acl/apart');
    await failOver(sites, b, a);
    assert.equal(await mayWrite(b, await tokenAt(b)), false);
    assert.equal((await b.read('sys/policies/acl/apart')).status, 404, 'nobody holds that one with another');
    await b.write(await firstSet(b), { all: true });
    assert.equal(await mayWrite(b, await tokenAt(b)), true);
  });

test("a lost rule that is narrower than its policy's own waits if it overrides a deny rule of another", async () => {
  const { sites, a, b } = await Sites.pair();
  await a.write('sys/policies/acl/forbids', policy('kv/app/* "deny"'));
  await a.write(SPECIFIC, policy('kv/* "read", "update"'));
  const token = await tokenOf(a, { policies: ['specific', 'forbids'] });
  await sites.part(a, b);
  await a.write(SPECIFIC, policy('kv/* "read", "update"', 'kv/app/x "update"'));
  await failOver(sites, b, a);
  assert.deepEqual([await mayWrite(b, token), await waiting(b)], [false, [`ready ${SPECIFIC}`]]);
});

test('the batch tokens that a revived token has created end with it', async () => {
  const { sites, a, b } = await Sites.pair();
  const [revoked, orphaning] = [await tokenOf(a), await tokenOf(a)];
  await tokenOf(a, {}, orphaning);
  await sites.part(a, b);
  await a.write('auth/token/revoke', { token: revoked });
  await a.write('auth/token/revoke-orphan', { token: orphaning });
  await b.operate('promote');
  const batch = { type: 'batch', policies: ['default'], ttl: '1h' };
  const tokens = [await tokenOf(b, batch, revoked), await tokenOf(b, batch, orphaning)];
  const living = () => Promise.all(tokens.map((token) => lives(b, token)));
  assert.deepEqual(await living(), [true, true]);
  await rejoin(sites, b, a);
  assert.deepEqual(await living(), [false, false]);
});

test('the orphans that descend from a revived token or login end, also without their creators', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  await a.write('sys/policies/acl/admin', policy('* "update", "sudo"'));
  await a.write('sys/auth/apps', { type: 'approle' });
  await a.write('auth/apps/role/app', { role_id: 'app', token_policies: 'admin' });
  const login = { role_id: 'app', secret_id: 'leaked' };
  await a.write('auth/apps/role/app/custom-secret-id', login);
  const orphanOf = (site: Site, creator: string) => tokenOf(site, { no_parent: true }, creator);
  const [revoked, leaving, parent] = [await tokenOf(a), await tokenOf(a), await tokenOf(a)];
  const expiring = await tokenOf(
    a,
    { ttl: '1h' },
    await tokenOf(a, { ttl: '20s', policies: ['admin', 'default'] }),
  );
  const [earlier, child] = [await orphanOf(a, revoked), await tokenOf(a, {}, parent)];
  await clock.advance(1000);
  await sites.part(a, b);
  for (const token of [revoked, leaving]) await a.write('auth/token/revoke', { token });
  await a.write('auth/token/revoke-orphan', { token: parent });
  await a.write('auth/apps/role/app/secret-id/destroy', login);
  await b.operate('promote');
  let last = await tokenOf(b, {}, revoked);
  for (let hops = 0; hops < 20; hops++) {
    const creator = last;
    last = await orphanOf(b, creator);
    await b.write('auth/token/revoke-self', {}, creator);
  }
  const middle = await tokenOf(b, {}, revoked);
  const ended = [
    await tokenOf(b, {}, middle),
    last,
    await tokenOf(b, {}, last),
    await tokenOf(b, {}, leaving),
    await orphanOf(b, (await b.write('auth/apps/login', login)).text('auth.client_token')),
  ];
  for (const token of [leaving, middle]) await b.write('auth/token/revoke-orphan', { token });
  const staying = [earlier];
  for (const creator of [earlier, child, expiring]) staying.push(await orphanOf(b, creator));
  await clock.advance(25_000);
  const living = (tokens: string[]) => Promise.all(tokens.map((token) => lives(b, token)));
  assert.deepEqual(await living(ended), [true, true, true, true, true]);
  await rejoin(sites, b, a);
  assert.deepEqual(await living(ended), [false, false, false, false, false]);
  assert.deepEqual(await living(staying), [true, true, true, true]);
});

test("a lost removal from a tenant's group waits only if a member would gain by a policy of its own namespace", async () => {
  const { sites, a, b } = await Sites.pair();
  await a.write('sys/namespaces/shop');
  await a.write('sys/policies/acl/admin', policy('* "read", "update"'));
  const groups = { staff: [], admins: ['admin'] };
  for (const [name, policies] of Object.entries(groups)) {
    const id = (await a.write('identity/entity', { name, policies })).text('data.id');
    await a.write(`shop/sys/policies/acl/${name}`, policy('kv/* "read"'));
    await a.write('shop/identity/group', { name, policies: [name], member_entity_ids: [id] });
  }
  await sites.part(a, b);
  for (const name of Object.keys(groups))
    await a.write(`shop/identity/group/name/${name}`, { member_entity_ids: [] });
  await failOver(sites, b, a);
  const members = async (name: string) =>
    (await b.read(`shop/identity/group/name/${name}`)).at('data.member_entity_ids.length') ?? 0;
  assert.deepEqual([await members('staff'), await members('admins'), (await waiting(b)).length], [0, 1, 1]);
});

test('a lost removal from a group is applied, unless it lifts a deny rule or comes with a new member', async () => {
  const { sites, a, b } = await Sites.pair();
  const entity = async (name: string) => (await a.write('identity/entity', { name })).text('data.id');
  const [stays, leaves, joins] = [await entity('stays'), await entity('leaves'), await entity('joins')];
  await a.write('sys/policies/acl/forbids', policy('kv/* "deny"'));
  const groups = { plain: [stays], forbids: [stays], swapped: [stays, joins] };
  for (const name of Object.keys(groups))
    await a.write('identity/group', { name, policies: [name], member_entity_ids: [stays, leaves] });
  await sites.part(a, b);
  for (const [name, member_entity_ids] of Object.entries(groups))
    await a.write(`identity/group/name/${name}`, { member_entity_ids });
  await failOver(sites, b, a);
  const has = async (name: string) =>
    (await b.read(`identity/group/name/${name}`)).text('data.member_entity_ids').includes(leaves);
  assert.deepEqual(await Promise.all(Object.keys(groups).map(has)), [false, true, true]);
});

test('a lost mount is still ready after a lost tune of another was put back', async () => {
  const { sites, a, b } = await Sites.pair();
  await a.write('sys/mounts/old', { type: 'kv' });
  await sites.part(a, b);
  await a.write('sys/mounts/new', { type: 'kv' });
  await a.write('sys/mounts/old/tune', { max_lease_ttl: '1h' });
  await failOver(sites, b, a);
  await b.write(await firstSet(b), { paths: ['sys/mounts/old/tune'] });
  assert.deepEqual(await waiting(b), ['ready sys/mounts/new']);
});

test('a lost disable of an auth method waits for an operator, takes no user along before, and keeps its set', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  await a.write('sys/auth/people', { type: 'userpass' });
  for (const user of ['left', 'stays']) await a.write(`auth/people/users/${user}`, hashOf('a'));
  await sites.part(a, b);
  await a.send('delete', 'auth/people/users/left');
  await clock.advance(1);
  await a.send('delete', 'sys/auth/people');
  await clock.advance(2000);
  await failOver(sites, b, a);
  assert.deepEqual((await b.send('list', 'auth/people/users')).at('data.keys'), ['stays']);
  assert.match(
    (await drop(sites, a)).text('errors.0'),
    /a revocation that is not applied \(mount at sys\/auth\/people\)/,
  );
  const cas = { 'sys/auth/people': (await b.read(await firstSet(b))).at('data.writes.0.cas') };
  await b.write(await firstSet(b), { paths: ['sys/auth/people'], cas });
  assert.equal((await b.read('sys/auth/people')).status, 400);
  assert.equal((await drop(sites, a)).status, 204);
});

test('a revocation is applied although its auth method was disabled in the same millisecond, and then purged', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  const login = async (password: string) =>
    (await sites.settle(b.send('update', 'auth/people/login/ann', { password }))).status;
  await a.write('sys/auth/people', { type: 'userpass' });
  await sites.settle(a.write('auth/people/users/ann', { password: 'leaked' }));
  await a.write('auth/people/users/left', hashOf('a'));
  await sites.part(a, b);
  await sites.settle(a.write('auth/people/users/ann/password', hashOf('b')));
  await a.send('delete', 'auth/people/users/left');
  await a.send('delete', 'sys/auth/people');
  await clock.advance(2000);
  await b.operate('promote');
  assert.equal(await login('leaked'), 200);
  await rejoin(sites, b, a);
  assert.equal(await login('leaked'), 400);
  assert.deepEqual((await b.send('list', 'auth/people/users')).at('data.keys'), ['ann']);
});

test('the rest of a write whose password was applied is ready, until this cluster changes the user', async () => {
  const { sites, a, b } = await Sites.pair();
  const users = ['auth/people/users/ann', 'auth/people/users/bob'] as const;
  await a.write('sys/auth/people', { type: 'userpass' });
  for (const user of users) await a.write(user, hashOf('a'));
  await sites.part(a, b);
  for (const user of users) await sites.settle(a.write(user, { ...hashOf('b'), token_policies: 'more' }));
  await failOver(sites, b, a);
  await b.write(users[1], { token_ttl: 60 });
  assert.deepEqual(await waiting(b), [`ready ${users[0]}`, `conflict ${users[1]}`]);
});

test('the secret IDs of a deleted role end, also if either cluster has written the role again', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  const roles = ['recreated', 'edited'];
  const issue = (site: Site, role: string, secret_id: string) =>
    site.write(`auth/apps/role/${role}/custom-secret-id`, { secret_id });
  const accepts = async (role_id: string, secret_id: string) =>
    (await b.send('update', 'auth/apps/login', { role_id, secret_id })).status === 200;
  await a.write('sys/auth/apps', { type: 'approle' });
  for (const role_id of roles) await a.write(`auth/apps/role/${role_id}`, { role_id });
  for (const role of roles) await issue(a, role, 'old');
  await sites.part(a, b);
  for (const role of roles) await sites.settle(a.send('delete', `auth/apps/role/${role}`));
  await a.write('auth/apps/role/recreated', { role_id: 'recreated', token_policies: 'more' });
  await sites.settle(a.write(`${DR}/primary/demote`));
  await clock.advance(1000);
  await b.operate('promote');
  await b.write('auth/apps/role/edited', { token_ttl: 60 });
  await issue(b, 'edited', 'later');
  await rejoin(sites, b, a);
  for (const role of roles) assert.equal(await accepts(role, 'old'), false, role);
  assert.ok(await accepts('edited', 'later'));
});

test('a set with the only copy of a key is kept until the key is back, and then dropped by itself', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  await a.write('sys/mounts/transit', { type: 'transit' });
  await a.write('transit/keys/rotated');
  await sites.part(a, b);
  for (const path of ['transit/keys/new', 'transit/keys/rotated/rotate']) await a.write(path);
  await a.write('sys/mounts/pki', { type: 'pki' });
  await a.write('pki/keys/generate/internal', { key_type: 'ec' });
  await failOver(sites, b, a);
  await clock.advance(30_000);
  assert.match(
    (await drop(sites, a)).text('errors.0'),
    /only copy of a key \(pki\/key\/\S+, transit\/keys\/new, transit\/keys\/rotated\)/,
  );
  const set = await firstSet(b);
  await b.write(set, { all: true });
  await clock.advance(15_000);
  assert.deepEqual((await b.read(`${DR}/put-back`)).at('data.sets'), []);
  assert.equal((await b.read(`${DR}/status`)).at('data.lost_writes'), null);
  const late = await a.send('delete', set.replace('put-back', 'secondary/stranded'), {}, 'hvs.operator');
  assert.equal(late.status, 204);
});

for (const [gone, lost, refusal] of [
  [
    'sys/mounts/transit',
    ['update', 'transit/keys/new'],
    /only copy of a key \(keys\/new of the disabled mount/,
  ],
  ['sys/mounts/transit', ['update', 'transit/keys/old/rotate'], /a key \(keys\/old of the disabled mount/],
  ['sys/namespaces/team', ['update', 'team/transit/keys/new'], /a key \(keys\/new of the disabled mount/],
  ['sys/namespaces/team', ['update', 'team/identity/oidc/key/new'], /a key \(oidc\/key\/new of the disabled/],
  ['sys/mounts/transit', ['delete', 'sys/mounts/transit'], undefined],
  ['sys/mounts/kv', ['update', 'kv/metadata/db'], undefined],
] as const)
  test(`after the deletion of ${gone}, a set with the ${lost.join(' of ')} ${refusal ? 'needs force' : 'can be dropped'}`, async () => {
    const { sites, a, b, clock } = await Sites.pair();
    await a.write('sys/namespaces/team');
    for (const namespace of ['', 'team/'])
      await a.write(`${namespace}sys/mounts/transit`, { type: 'transit' });
    await a.write('transit/keys/old');
    await sites.part(a, b);
    await a.write('kv/data/keeps-the-set', { data: { v: 1 } });
    if (lost[0] === 'delete') await a.write('transit/keys/new');
    assert.ok((await sites.settle(a.send(lost[0], lost[1]))).status < 300);
    await b.operate('promote');
    await sites.settle(b.send('delete', gone));
    await clock.advance(5000);
    await rejoin(sites, b, a);
    if (refusal) assert.match((await drop(sites, a)).text('errors.0'), refusal);
    assert.equal((await drop(sites, a, refusal !== undefined)).status, 204);
  });

test('a set with a lost secret stays until an operator drops it, and force gives up a key', async () => {
  for (const [path, force] of [
    ['kv/data/db', false],
    ['transit/keys/new', true],
  ] as const) {
    const { sites, a, b, clock } = await Sites.pair();
    await a.write('sys/mounts/transit', { type: 'transit' });
    await sites.part(a, b);
    await a.write(path, force ? {} : { data: { v: 1 } });
    await failOver(sites, b, a);
    await clock.advance(30_000);
    assert.deepEqual(await waiting(b), [`ready ${path}`]);
    assert.equal((await drop(sites, a, force)).status, 204);
  }
});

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
  await rejoin(sites, b, a);
  await b.write(await firstSet(b), { all: true });
  const usesOf = async (secret_id: string) =>
    (await b.send('update', 'auth/approle/role/app/secret-id/lookup', { secret_id })).at(
      'data.secret_id_num_uses',
    );
  assert.deepEqual([await usesOf('five'), await usesOf('three')], [2, undefined]);
  assert.equal((await b.write('auth/token/lookup', { token })).at('data.num_uses'), 2);
});

test('a destroyed version waits for an operator, and is then destroyed beside the newer ones', async () => {
  const { sites, a, b } = await Sites.pair();
  for (const v of [1, 2]) await a.write('kv/data/db', { data: { v } });
  await sites.part(a, b);
  await a.write('kv/destroy/db', { versions: [1] });
  await b.operate('promote');
  await b.write('kv/data/db', { data: { v: 3 } });
  await rejoin(sites, b, a);
  assert.equal((await b.send('read', 'kv/data/db', { version: 1 })).status, 200);
  const cas = { 'kv/data/db': (await b.read(await firstSet(b))).at('data.writes.0.cas') };
  await b.write(await firstSet(b), { paths: ['kv/data/db'], cas });
  const metadata = await b.read('kv/metadata/db');
  assert.deepEqual(
    [1, 2, 3].map((number) => metadata.at(`data.versions.${number}.destroyed`)),
    [true, false, false],
  );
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
  await failOver(sites, b, a);
  const locked = async () =>
    (await b.read('sys/locked-users')).at('data.by_namespace.0.mount_accessors.0.alias_identifiers');
  assert.equal(((await locked()) as string[]).length, 2);
  await b.write(await firstSet(b), { all: true });
  assert.deepEqual(await locked(), ['locked']);
});

test('a raised min_decryption_version waits for its cas when it ends the version in use here', async () => {
  const { sites, a, b } = await Sites.pair();
  await a.write('sys/mounts/transit', { type: 'transit' });
  await a.write('transit/keys/app');
  await sites.part(a, b);
  await a.write('transit/keys/app/rotate');
  await a.write('transit/keys/app/config', { min_decryption_version: 2 });
  await b.operate('promote');
  const ciphertext = (await b.write('transit/encrypt/app', { plaintext: 'aGk=' })).at('data.ciphertext');
  await rejoin(sites, b, a);
  await b.write(await firstSet(b), { all: true });
  await b.write('transit/decrypt/app', { ciphertext });
  const listed = await b.read(await firstSet(b));
  assert.deepEqual(listed.at('data.sole_keys'), []);
  await b.write(await firstSet(b), {
    all: true,
    cas: { 'transit/keys/app': listed.at('data.writes.0.cas') },
  });
  assert.equal((await b.send('update', 'transit/decrypt/app', { ciphertext })).status, 400);
});

test('a user who left an external group at a lost login leaves it here', async () => {
  const { sites, a, b } = await Sites.pair();
  const group = (await a.write('identity/group', { name: 'ops', type: 'external' })).text('data.id');
  const entity = (await a.write('identity/entity', { name: 'anna' })).text('data.id');
  await a.vault.core.store.transact(async (tx) => joinExternalGroup(tx, entity, group));
  await sites.part(a, b);
  await a.vault.core.store.transact(async (tx) => leaveExternalGroup(tx, entity, group));
  await failOver(sites, b, a);
  assert.deepEqual((await b.read(`identity/entity/id/${entity}`)).at('data.group_ids'), []);
});

test('a restore brings a disabled auth method back without the credentials that a former primary has ended', async () => {
  const sites = new Regions();
  const { a, b } = await Sites.pair({}, sites);
  await a.write('sys/auth/people', { type: 'userpass' });
  await a.write('sys/auth/apps', { type: 'approle' });
  await a.write('auth/apps/role/app', { role_id: 'app' });
  for (const name of ['ann', 'bob', 'cy']) {
    await sites.settle(a.write(`auth/people/users/${name}`, { password: 'old' }));
    await a.write('auth/apps/role/app/custom-secret-id', { secret_id: name });
  }
  await sites.part(a, b);
  await sites.settle(a.write('auth/people/users/ann', { password: 'new' }));
  await sites.settle(a.send('delete', 'auth/people/users/cy'));
  for (const secret_id of ['ann', 'cy'])
    await sites.settle(a.write('auth/apps/role/app/secret-id/destroy', { secret_id }));
  await b.operate('promote');
  const early = await sites.settle(snapshotOf(b.vault.core));
  for (const name of ['people', 'apps']) await sites.settle(b.send('delete', `sys/auth/${name}`));
  await rejoin(sites, b, a);
  await restore(sites, b, early);
  for (const [name, status] of [
    ['ann', 400],
    ['cy', 400],
    ['bob', 200],
  ] as const) {
    const byPassword = await sites.settle(b.send('update', `auth/people/login/${name}`, { password: 'old' }));
    const bySecretId = await sites.settle(
      b.send('update', 'auth/apps/login', { role_id: 'app', secret_id: name }),
    );
    assert.deepEqual([byPassword.status, bySecretId.status], [status, status], name);
  }
});
