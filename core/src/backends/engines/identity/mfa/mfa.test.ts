import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ROOT } from '../../../../model/identity/keys.ts';
import { mountAt } from '../../../../model/mounts/table.ts';
import { claimsAt } from '../../../../testing/backends/jwt.ts';
import {
  constraintNames,
  ENFORCEMENT,
  hasToken,
  mfaWorld,
  requestIdOf,
  TOTP,
} from '../../../../testing/backends/mfa.ts';
import { Sites } from '../../../../testing/sites.ts';
import { Team } from '../../../../testing/teams.ts';
import { CLIENT, signer, testIssuer } from '../../../auth/jose/testing/issuer.ts';

async function world(workers = 0) {
  const sites = new Sites();
  if (workers > 0) sites.workers = { count: workers };
  const a = await sites.add('a');
  const stored = (prefix: string) => a.vault.core.store.read((tx) => tx.scan(prefix, 100));
  return { sites, a, stored, clock: sites.env.clock, ...(await mfaWorld(sites, a)) };
}

test('a two-phase login gives the token of its auth mount once, and nothing before', async () => {
  const { a, method, code, addUser, enforce, logIn, validate } = await world();
  const ann = await addUser('ann');
  await a.write('sys/auth/approle/tune', { default_lease_ttl: 600 });
  await enforce('all');
  const first = await logIn('ann');
  assert.deepEqual([first.at('auth.client_token'), first.at('auth.entity_id')], ['', '']);
  assert.deepEqual(first.at('auth.mfa_requirement.mfa_constraints'), {
    all: { any: [{ type: 'totp', id: method, uses_passcode: true, name: 'phone' }] },
  });
  const id = requestIdOf(first);
  for (const payload of [{}, { phone: [] }, { phone: ['x'] }, { phone: [code(ann.url), '1'] }])
    assert.equal((await validate(id, payload)).status, 403);
  assert.equal((await validate(id, { phone: code(ann.url) })).text('errors'), 'invalid mfa payload');
  const token = (await validate(id, { [method]: [code(ann.url)] })).text('auth.client_token');
  const self = await a.send('read', 'auth/token/lookup-self', {}, token);
  assert.deepEqual(
    ['path', 'entity_id', 'creation_ttl'].map((name) => self.at(`data.${name}`)),
    ['auth/approle/login', ann.entity, 600],
  );
  assert.equal((await validate(id, { phone: [code(ann.url, 1)] })).text('errors'), 'invalid request ID');
  await a.write('auth/token/renew-self', {}, token);
});

test('on request workers a passcode is valid once in any spelling, also for concurrent logins', async () => {
  const { a, method, code, addUser, enforce, logIn, clock } = await world(2);
  const ann = await addUser('ann');
  await enforce('all');
  await clock.advance(1100);
  assert.deepEqual(constraintNames(await logIn('ann')), ['all']);
  const now = code(ann.url);
  const spellings = [`phone:${now}`, `${method}:passcode=${now}`, `phone:${now.slice(0, 3)} ${now.slice(3)}`];
  const answers = await Promise.all(spellings.map((header) => logIn('ann', header)));
  assert.deepEqual(answers.map(({ status }) => status).sort(), [200, 403, 403]);
  assert.ok(hasToken(await logIn('ann', `phone:${code(ann.url, 1)}`)));
  assert.equal((await logIn('ann', `phone:${code(ann.url, 2)}`)).status, 403);
  assert.match((await logIn('ann', 'phone:')).text('errors'), /missing method value/);
  assert.ok((a.workers?.served ?? 0) >= 3);
});

test('wrong passcodes are counted for both flows together, also concurrent ones, and hold for one period', async () => {
  const { code, addUser, enforce, logIn, validate, clock } = await world();
  const [ann, bob] = [await addUser('ann'), await addUser('bob')];
  await enforce('all');
  const id = requestIdOf(await logIn('ann'));
  assert.equal((await logIn('ann', 'phone:0', undefined, 1)).status, 400);
  assert.equal((await logIn('ann', 'phone:0')).status, 403);
  const guesses = await Promise.all([1, 2, 3, 4, 5, 6].map((n) => validate(id, { phone: [`${n}`] })));
  assert.equal(guesses.filter((one) => /failed to validate/.test(one.text('errors'))).length, 4);
  assert.match((await validate(id, { phone: [code(ann.url)] })).text('errors'), /maximum TOTP validation/);
  assert.ok(hasToken(await logIn('bob', `phone:${code(bob.url)}`)));
  await clock.advance(30_000);
  assert.ok(hasToken(await validate(id, { phone: [code(ann.url)] })));
});

test('wrong passcodes under a clock that was ahead lock nobody out after its correction', async () => {
  const { code, addUser, enforce, logIn, clock } = await world();
  const ann = await addUser('ann');
  await enforce('all');
  clock.setNow(clock.now() + 86_400_000);
  for (const guess of '12345') await logIn('ann', `phone:${guess}`);
  clock.setNow(clock.now() - 86_400_000);
  await clock.advance(6000);
  assert.ok(hasToken(await logIn('ann', `phone:${code(ann.url)}`)));
});

test('an enforcement applies by accessor, type, entity, and nested or external group', async () => {
  const { sites, a, accessor, addUser, enforce, logIn, validate } = await world();
  const ann = await addUser('ann');
  await addUser('bob');
  const group = async (body: object) => (await a.write('identity/group', { ...body })).text('data.id');
  const [inner, external] = [
    await group({ member_entity_ids: ann.entity }),
    await group({ type: 'external' }),
  ];
  await enforce('entity', { identity_entity_ids: ann.entity });
  await enforce('nested', { identity_group_ids: await group({ member_group_ids: [inner, external] }) });
  assert.deepEqual(constraintNames(await logIn('ann')), ['entity', 'nested']);
  assert.ok(hasToken(await logIn('bob')));
  assert.match((await logIn('bob', 'phone:1')).text('warnings'), /Found MFA header/);
  await enforce('accessor', { auth_method_accessors: accessor });
  await enforce('type');
  assert.deepEqual(constraintNames(await logIn('bob')), ['accessor', 'type']);

  const key = await signer(sites.env.crypto, 'EdDSA');
  await a.write('sys/auth/jwt', { type: 'jwt' });
  await a.write('auth/jwt/config', { jwt_validation_pubkeys: key.pem, jwt_supported_algs: 'EdDSA' });
  await a.write('auth/jwt/role/app', {
    role_type: 'jwt',
    user_claim: 'sub',
    bound_audiences: 'app',
    groups_claim: 'in',
  });
  const mount_accessor = (await a.read('sys/auth/jwt')).text('data.accessor');
  await a.write('identity/group-alias', { name: 'ops', mount_accessor, canonical_id: external });
  const byJwt = async (groups: string[]) => {
    const jwt = await key.sign(claimsAt(sites.env.clock.now(), { sub: 'cem', in: groups }));
    return a.write('auth/jwt/login', { jwt, role: 'app' }, '');
  };
  const held = await byJwt(['ops']);
  assert.deepEqual(constraintNames(held), ['nested']);
  assert.ok(hasToken(await byJwt(['dev'])));
  // That login has left the group, which does not free the one before.
  assert.equal((await validate(requestIdOf(held), {})).text('errors'), 'invalid request ID');
});

test('every enforcement needs one of its methods, and one passcode serves all that have its method', async () => {
  const { method, code, addMethod, addUser, generate, enforce, logIn } = await world();
  const ann = await addUser('ann');
  const card = await addMethod({ method_name: 'card', digits: 8 });
  const url = await generate(ann.entity, card);
  await enforce('one');
  await enforce('two', { auth_method_types: 'approle', mfa_method_ids: [card, method] });
  assert.ok(hasToken(await logIn('ann', `phone:${code(ann.url, -1)}`)));
  await enforce('two', { auth_method_types: 'approle', mfa_method_ids: card });
  assert.equal((await logIn('ann', `phone:${code(ann.url)}`)).status, 403);
  assert.ok(hasToken(await logIn('ann', `phone:${code(ann.url)}\ncard:${code(url)}`)));
  assert.ok(hasToken(await logIn('ann', `phone:${code(ann.url, 1)}, card:${code(url, 1)}`)));
});

test('a wrapped login holds the requirement, and its validation can be wrapped too', async () => {
  const { a, code, addUser, enforce, logIn, validate } = await world();
  const ann = await addUser('ann');
  await enforce('all');
  const unwrap = (token: string) => a.write('sys/wrapping/unwrap', {}, token);
  const first = await unwrap((await logIn('ann', undefined, a, 60_000)).text('wrap_info.token'));
  assert.equal(hasToken(first), false);
  const second = await validate(requestIdOf(first), { phone: [code(ann.url)] }, a, 60_000);
  assert.ok(hasToken(await unwrap(second.text('wrap_info.token'))));
});

test('the OIDC callback, which is a read, is held back and counts wrong passcodes too', async () => {
  const sites = new Sites();
  const issuer = await testIssuer(sites.env.crypto, 'https://issuer.test', sites.env.clock.now);
  sites.outside = { ...sites.outside, http: issuer.answer };
  const a = await sites.add('a');
  const { code, generate, enforce, validate } = await mfaWorld(sites, a);
  const redirect_uri = 'http://localhost:8250/oidc/callback';
  await a.write('sys/auth/oidc', { type: 'oidc' });
  const client = { oidc_client_id: CLIENT.id, oidc_client_secret: CLIENT.secret };
  await a.write('auth/oidc/config', { ...client, oidc_discovery_url: issuer.url });
  await a.write('auth/oidc/role/staff', { user_claim: 'sub', allowed_redirect_uris: redirect_uri });
  const callback = async (headers = {}) => {
    const begun = await a.write('auth/oidc/oidc/auth_url', { role: 'staff', redirect_uri });
    const { code, state } = issuer.logIn(begun.text('data.auth_url'), { sub: 'ann' });
    return a.send('read', 'auth/oidc/oidc/callback', { code, state }, '', undefined, headers);
  };
  const url = await generate((await callback()).text('auth.entity_id'));
  await enforce('all', { auth_method_types: 'oidc' });
  assert.ok(hasToken(await validate(requestIdOf(await callback()), { phone: [code(url)] })));
  for (const guess of '12345')
    assert.equal((await callback({ 'x-vault-mfa': `phone:${guess}` })).status, 403);
  assert.match(
    (await validate(requestIdOf(await callback()), { phone: [code(url, 1)] })).text('errors'),
    /maximum/,
  );
});

test('a pending login ends with its time, its entity, its alias or its mount, and is then removed', async () => {
  const { a, stored, code, addUser, enforce, logIn, validate, clock } = await world();
  await enforce('all');
  type User = Awaited<ReturnType<typeof addUser>>;
  const statusAfter = async (name: string, change: (user: User) => Promise<unknown>) => {
    const user = await addUser(name);
    const id = requestIdOf(await logIn(name));
    await change(user);
    return (await validate(id, { phone: [code(user.url)] })).status;
  };
  assert.deepEqual(
    [
      await statusAfter('a', async () => undefined),
      await statusAfter('b', ({ entity }) => a.write(`identity/entity/id/${entity}`, { disabled: true })),
      await statusAfter('c', ({ entity }) => a.send('delete', `identity/entity/id/${entity}`)),
      await statusAfter('d', ({ alias }) => a.send('delete', `identity/entity-alias/id/${alias}`)),
      await statusAfter('e', async () => clock.setNow(clock.now() + 300_000)),
      await statusAfter('f', async () => {
        await a.send('delete', 'sys/auth/approle');
        await a.write('sys/auth/approle', { type: 'approle' });
      }),
    ],
    [200, 403, 403, 403, 400, 400],
  );
  clock.setNow(clock.now() + 7_200_000);
  const { mounts, store } = a.vault.core;
  mounts.wakeJobs((await store.read((tx) => mountAt(tx, 'mounts', 'identity/'))) ?? assert.fail());
  await clock.advance(100);
  assert.deepEqual(await stored('local/identity/mfa/'), []);
});

test('secrets, used passcodes and enforcements follow a merge, and secrets end with their entity', async () => {
  const { a, stored, method, code, addUser, generate, enforce, logIn } = await world();
  const ann = await addUser('ann');
  await enforce('ann', { identity_entity_ids: ann.entity });
  const entity = async () => (await a.write('identity/entity')).text('data.id');
  const merge = (from: string, to_entity_id: string, force = false) =>
    a.send('update', 'identity/entity/merge', { from_entity_ids: from, to_entity_id, force });
  assert.ok(hasToken(await logIn('ann', `phone:${code(ann.url)}`)));
  const [second, third] = [await entity(), await entity()];
  await merge(ann.entity, second);
  assert.equal((await logIn('ann', `phone:${code(ann.url)}`)).status, 403);
  assert.equal((await logIn('ann', `phone:${code(ann.url, 1)}`)).at('auth.entity_id'), second);
  const url = await generate(third);
  assert.match((await merge(second, third)).text('errors'), /conflicting MFA config ID/);
  await merge(second, third, true);
  assert.equal((await logIn('ann', `phone:${code(ann.url, -1)}`)).status, 403);
  assert.ok(hasToken(await logIn('ann', `phone:${code(url)}`)));
  assert.deepEqual(await stored(`${ROOT}mfa/secret/`), [`${ROOT}mfa/secret/${third}/${method}`]);
  await a.send('delete', `identity/entity/id/${third}`);
  assert.deepEqual(await stored(`${ROOT}mfa/secret/`), []);
});

test('a secret is generated once, keeps its settings, and can be destroyed', async () => {
  const { a, method, code, addRole, enforce, logIn } = await world();
  await addRole('ann');
  await a.write('sys/policies/acl/default', {
    policy: `path "${TOTP}/generate" { capabilities = ["update"] }`,
  });
  const login = await logIn('ann');
  const generate = () => a.write(`${TOTP}/generate`, { method_id: method }, login.text('auth.client_token'));
  const url = (await generate()).text('data.url');
  assert.match((await generate()).text('warnings'), /already has a secret/);
  await a.write(`${TOTP}/${method}`, { issuer: 'Acme', digits: 8 });
  await enforce('all');
  assert.ok(hasToken(await logIn('ann', `phone:${code(url)}`)));
  await a.write(`${TOTP}/admin-destroy`, { method_id: method, entity_id: login.text('auth.entity_id') });
  assert.equal((await logIn('ann', `phone:${code(url, 1)}`)).status, 403);
  assert.match((await generate()).text('data.barcode'), /^iVBOR/);
});

test('self-enrollment stores a secret only with its passcode, and never gets around an existing one', async () => {
  const { a, method, code, addMethod, addRole, addUser, enforce, logIn, validate } = await world();
  const open = await addMethod({ method_name: 'open', enable_self_enrollment: true });
  await enforce('all', { auth_method_types: 'approle', mfa_method_ids: [method, open] });
  const enroll = (mfa_request_id: string, mfa_method_id = open) =>
    a.send('update', `${TOTP}/self-enroll`, { mfa_request_id, mfa_method_id }, '');
  await addUser('ann');
  assert.equal((await enroll(requestIdOf(await logIn('ann')))).status, 400);
  await addRole('bob');
  const [first, rival] = [await logIn('bob'), requestIdOf(await logIn('bob'))];
  assert.deepEqual(first.rows('auth.mfa_requirement.mfa_constraints.all.any', 'self_enrollment_enabled'), [
    '',
    'true',
  ]);
  assert.equal((await enroll(rival, method)).status, 400);
  const [url, rivalUrl] = [
    (await enroll(requestIdOf(first))).text('data.url'),
    (await enroll(rival)).text('data.url'),
  ];
  assert.equal((await logIn('bob', `open:${code(url)}`)).status, 403);
  assert.ok(hasToken(await validate(requestIdOf(first), { open: [code(url)] })));
  assert.equal((await validate(rival, { open: [code(rivalUrl)] })).status, 403);
  assert.equal((await enroll(rival)).status, 400);
  assert.ok(hasToken(await logIn('bob', `open:${code(url, 1)}`)));
});

test('bad settings change nothing, and the first enforcement starts the feature', async () => {
  const { a, method, addMethod, enforce } = await world();
  const status = async (path: string, body: object) => (await a.send('update', path, { ...body })).status;
  const other = await addMethod();
  for (const wrong of [
    { issuer: '' },
    { digits: 7 },
    { skew: 2 },
    { period: 0 },
    { qr_size: 5 },
    { key_size: 1e9 },
    { method_name: 'phone' },
  ])
    assert.equal(await status(`${TOTP}/${other}`, { issuer: 'other', ...wrong }), 400);
  assert.equal((await a.read(`identity/mfa/method/${other}`)).at('data.issuer'), 'Acme');
  assert.equal(await addMethod({ method_name: 'phone' }), method);
  for (const field of [
    'auth_method_accessors',
    'auth_method_types',
    'identity_group_ids',
    'identity_entity_ids',
    'other',
  ])
    assert.equal(await status(`${ENFORCEMENT}/e`, { mfa_method_ids: method, [field]: 'nothing' }), 400);
  await enforce('e');
  assert.match((await a.send('delete', `${TOTP}/${method}`)).text('errors'), /still used/);
  for (const type of ['duo', 'okta', 'pingid'])
    assert.match((await a.send('update', `identity/mfa/method/${type}`)).text('errors'), /not in Holdfast/);
});

test("a namespace's enforcement holds its logins back, and only that namespace completes them", async () => {
  const { a, code, addRole, logIn, validate } = await world();
  await a.write('sys/namespaces/team');
  await a.write('team/sys/auth/approle', { type: 'approle' });
  const role = { role_id: 'ann', bind_secret_id: false, token_bound_cidrs: '127.0.0.0/8' };
  await a.write('team/auth/approle/role/ann', role);
  const method = await a.write(`team/${TOTP}`, { issuer: 'i', qr_size: 0, enable_self_enrollment: true });
  const mfa_method_id = method.text('data.method_id');
  await a.write(`team/${ENFORCEMENT}/all`, { mfa_method_ids: mfa_method_id, auth_method_types: 'approle' });
  await addRole('ann');
  assert.ok(hasToken(await logIn('ann')));
  const mfa_request_id = requestIdOf(await a.write('team/auth/approle/login', { role_id: 'ann' }, ''));
  const enrolled = await a.write(`team/${TOTP}/self-enroll`, { mfa_request_id, mfa_method_id }, '');
  const mfa_payload = { [mfa_method_id]: [code(enrolled.text('data.url'))] };
  assert.equal((await validate(mfa_request_id, mfa_payload)).status, 400);
  const validated = await a.write('team/sys/mfa/validate', { mfa_request_id, mfa_payload }, '');
  await a.write('team/auth/token/renew-self', {}, validated.text('auth.client_token'));
});

test('an enforcement by type covers descendants, whose administrators cannot change or replace its method', async () => {
  const { a, method, code, enforce } = await world();
  const team = await Team.create(a, 'team');
  await team.write('sys/auth/approle', { type: 'approle' });
  const role = { role_id: 'ann', bind_secret_id: false, token_bound_cidrs: '127.0.0.0/8' };
  await team.write('auth/approle/role/ann', role);
  const logIn = () => team.with('').write('auth/approle/login', { role_id: 'ann' });
  const entity_id = (await logIn()).text('auth.entity_id');
  await enforce('all');
  await team.write(`${ENFORCEMENT}/all`, { mfa_method_ids: method, identity_entity_ids: entity_id });
  assert.deepEqual(constraintNames(await logIn()), ['all', 'team/all']);
  assert.equal((await team.read(`${TOTP}/${method}`)).at('data.namespace_id'), 'root');
  for (const operation of ['update', 'delete'] as const)
    assert.equal((await team.send(operation, `${TOTP}/${method}`, { issuer: 'x' })).status, 400);
  await team.send('delete', `${ENFORCEMENT}/all`);
  const url = (await team.write(`${TOTP}/admin-generate`, { method_id: method, entity_id })).text('data.url');
  const payload = { mfa_request_id: requestIdOf(await logIn()), mfa_payload: { [method]: [code(url)] } };
  assert.ok(hasToken(await team.with('').write('sys/mfa/validate', payload)));
});
