import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rfc3339, ZERO_TIME } from '../../../base/time.ts';
import type { Json } from '../../../model/logical/request.ts';
import { waitingRestrictions } from '../../../testing/put-back.ts';
import { RecoveryWorld } from '../../../testing/recovery.ts';
import { DR, type Site, Sites } from '../../../testing/sites.ts';

const P = 'sys/policies/acl/p';
const rule = (path: string, capability: string, more = '') =>
  `path "${path}" { capabilities = ["${capability}"] ${more} }\n`;
const mayExpire = async (site: Site) =>
  (await site.read('sys/features')).at('data.in_use.policy-expiry') !== undefined;

/** Gives the capabilities of a token with the policies p and q. With `metadata`, it has an entity. */
async function holder(site: Site, metadata?: Json) {
  await site.write('auth/token/roles/r', { allowed_entity_aliases: 'e' });
  const created = await site.write('auth/token/create/r', {
    policies: ['p', 'q'],
    ...(metadata && { entity_alias: 'e' }),
  });
  if (metadata) await site.write(`identity/entity/id/${created.text('auth.entity_id')}`, { metadata });
  return async (...paths: string[]) => {
    const answer = await site.write('sys/capabilities', { token: created.text('auth.client_token'), paths });
    return paths.map((path) => answer.at(`data.${path}`)).join(' ');
  };
}

test('rules and policies expire for cached rights, without a write', async () => {
  const { a, clock } = await Sites.pair();
  const holders = [await holder(a), await holder(a, {})];
  await a.write('sys/policy/q', { policy: rule('x/*', 'list') });
  assert.equal(await mayExpire(a), false);
  const soon = `expiration = "${rfc3339(clock.now() + 5000)}"`;
  await a.write(P, { policy: rule('x/a', 'deny', soon) + rule('x/b', 'read'), ttl: 10 });
  assert.equal(await mayExpire(a), true);
  for (const expected of ['deny read', 'list read', 'list list']) {
    for (const may of holders) assert.equal(await may('x/a', 'x/b'), expected);
    await clock.advance(5000);
  }
  assert.equal((await a.read(P)).status, 404);
  assert.ok(
    !String((await a.read('sys/policy')).at('data.keys'))
      .split(',')
      .includes('p'),
  );
  await a.write(P, { policy: '#', cas: -1 });
});

test('check-and-set holds on both paths, and invalid settings are refused', async () => {
  const { a } = await Sites.pair();
  await a.write(P, { policy: '#', cas: -1, cas_required: true });
  for (const [body, error] of [
    [{}, /required for this call/],
    [{ cas: -1 }, /existing entry/],
    [{ cas: 2 }, /current version 1/],
    [{ cas: 1, expiration: 1 }, /already elapsed/],
    [{ cas: 1, ttl: 9, expiration: '2999-01-01T00:00:00Z' }, /both/],
    [{ cas: 1, expiration: 'soon' }, /invalid expiration/],
    [{ cas: 1, policy: rule('a', 'read', 'expiration = true') }, /invalid expiration/],
    [{ cas: 1, semantics: 'other' }, /one of/],
  ] as const) {
    for (const path of [P, 'sys/policy/p'])
      assert.match((await a.send('update', path, { policy: '#', ...body })).text('errors'), error);
  }
  await a.write(P, { policy: '#', cas: 1 });
  await a.write(P, { policy: '#' });
  assert.equal((await a.read(P)).at('data.version'), 3);
});

test('an edit keeps the expiration, until a write removes it', async () => {
  const { a } = await Sites.pair();
  const expiration = '2999-01-01T00:00:00Z';
  for (const path of [P, 'sys/policy/p']) {
    await a.write(path, { policy: '#', expiration });
    const { status, headerWarnings } = await a.write(path, { policy: rule('x', 'read') });
    assert.match(`${status} ${headerWarnings}`, /^204 The policy still expires at 2999/);
    assert.equal((await a.read(P)).at('data.expiration'), expiration);
    await a.write(path, { policy: '#', ttl: 0 });
    assert.equal((await a.read(P)).at('data.expiration'), undefined);
  }
});

test('zero values set no expiration', async () => {
  const { a } = await Sites.pair();
  for (const zero of [
    { ttl: 0, expiration: ZERO_TIME },
    { ttl: '', expiration: '' },
    { ttl: '0s', expiration: 0 },
  ])
    assert.equal((await a.write(P, { policy: '#', cas_required: false, ...zero })).status, 204);
  assert.equal(await mayExpire(a), false);
  for (const one of [
    { ttl: 9, expiration: ZERO_TIME },
    { ttl: 0, expiration: '2999-01-01T00:00:00Z' },
  ]) {
    await a.write(P, { policy: '#', ...one });
    assert.ok((await a.read(P)).at('data.expiration'));
  }
});

test("Vault's semantics outlast a rewrite, and override no narrower denial or rule of another policy", async () => {
  const { a } = await Sites.pair();
  const may = await holder(a, { slash: 'a/b', star: '*' });
  const policy = [
    rule('x/+/app', 'list'),
    rule('x/*', 'deny'),
    rule('x/no/app/*', 'deny'),
    rule('y/{{identity.entity.metadata.slash}}', 'read'),
    rule('y/{{identity.entity.metadata.star}}', 'sudo'),
    rule('z/+', 'list'),
  ].join('');
  await a.write('sys/policy/q', { policy: rule('x/own/app/*', 'patch') });
  for (const [settings, expected] of [
    [{}, 'deny deny deny list'],
    [{ semantics: 'vault' }, 'list read deny list'],
    [{}, 'list read deny list'],
    [{ allow_slashes_in_identity_templates: false }, 'list deny deny list'],
    [{ semantics: 'vault-legacy' }, 'deny deny deny deny'],
    [{ semantics: 'holdfast', allow_wildcards_in_identity_templates: true }, 'deny sudo sudo list'],
    [{}, 'deny deny deny list'],
  ] as const) {
    await a.write(P, { policy, ...settings });
    assert.equal(await may('x/a/app/', 'y/a/b', 'y/c', 'z/a/'), expected, JSON.stringify(settings));
    assert.equal(await may('x/no/app/', 'x/own/app/'), 'deny patch');
  }
});

test('a lost expiration is put back with its feature, and an equal rewrite is no conflict', async () => {
  const { sites, a, b } = await Sites.pair();
  const policy = rule('x', 'read');
  await a.write(P, { policy });
  await sites.part(a, b);
  await a.write(P, { policy, ttl: '1h' });
  await a.write('sys/policy/q', { policy });
  await sites.settle(b.operate('promote'));
  for (const text of ['#', policy]) await b.write('sys/policy/q', { policy: text });
  await sites.rejoin(b, a);
  const set = `${DR}/put-back/${(await b.read(`${DR}/put-back`)).text('data.sets.0.id')}`;
  assert.deepEqual((await b.write(set, { all: true })).rows('data.results', 'result'), ['put-back', 'same']);
  assert.ok((await b.read(P)).at('data.expiration'));
  assert.equal(await mayExpire(b), true);
});

test('a recovery brings the settings back under a new version, and ignores a repeated write', async () => {
  const world = new RecoveryWorld();
  const a = await world.add('a');
  await a.write(P, { policy: '#', ttl: '1h' });
  await a.write('sys/policy/q', { policy: '#' });
  const past = await world.snapshot(a);
  for (const path of [P, 'sys/policy/q']) await a.write(path, { policy: '#', ttl: 0 });
  assert.deepEqual(
    (await past.changes()).map((change) => change.split(' ')[0]),
    [P],
  );
  await past.recover(P);
  assert.ok((await a.read(P)).at('data.expiration'));
  assert.equal((await a.read(P)).at('data.version'), 3);
});

test('a lost extension of a denial is listed as a restriction', async () => {
  const { sites, a, b } = await Sites.pair();
  const write = async (ttl: string) => {
    await a.write(P, { policy: rule('x', 'deny'), ttl });
    await a.write('sys/policy/q', { policy: rule('x', 'read'), ttl });
  };
  await write('1h');
  await sites.part(a, b);
  await write('9h');
  await sites.settle(b.operate('promote'));
  await sites.rejoin(b, a);
  assert.deepEqual(await waitingRestrictions(b), [P]);
});

test('a patch keeps what it omits, and obeys check-and-set', async () => {
  const { a } = await Sites.pair();
  const patch = (body: Json, path = P) => a.send('patch', path, body);
  const may = await holder(a);
  assert.match((await patch({ policy: '#' })).text('errors'), /policy not found/);
  const kept = { expiration: '2999-01-01T00:00:00Z', allow_slashes_in_identity_templates: true };
  await a.write(P, { policy: '#', allow_wildcards_in_identity_templates: true, ...kept });
  assert.equal(await may('x'), 'deny');
  assert.equal((await patch({ policy: rule('x', 'read'), expiration: null })).status, 200);
  await patch({ cas_required: true, allow_wildcards_in_identity_templates: null });
  for (const body of [{ cas_required: false }, { cas: 2 }, { cas: 3, policy: null }, { cas: 3, policy: '{' }])
    assert.equal((await patch(body)).status, 400);
  assert.equal((await patch({}, 'sys/policies/acl/root')).status, 400);
  await patch({ cas: 3 });
  assert.equal(await may('x'), 'read');
  assert.partialDeepStrictEqual((await a.read(P)).at('data'), {
    ...kept,
    version: 4,
    cas_required: true,
    allow_wildcards_in_identity_templates: false,
  });
});

test('a wildcard with patch alone changes no policy, unless it was written for OpenBao', async () => {
  const { a } = await Sites.pair();
  await a.write('sys/namespaces/team');
  for (const at of ['', 'team/']) {
    const token = (await a.write(`${at}auth/token/create`, { policies: ['p'] })).text('auth.client_token');
    for (const [policy, semantics, status] of [
      [rule('*', 'patch'), 'holdfast', 403],
      [rule('sys/*', 'patch'), 'vault', 403],
      [rule('*', 'update'), 'holdfast', 403],
      [rule('*', 'patch'), 'openbao', 200],
      [rule('*', 'patch') + rule('*', 'update'), 'holdfast', 200],
      [rule('sys/policies/acl/*', 'patch'), 'holdfast', 200],
    ] as const) {
      await a.write(at + P, { policy, semantics });
      assert.equal((await a.send('patch', at + P, {}, token)).status, status, at + policy);
    }
  }
});

test('an invisible character in a path is refused in a denial, and is a warning in a grant', async () => {
  const { a } = await Sites.pair();
  await assert.rejects(a.write(P, { policy: rule('x/\u200ba', 'deny') }), /has an invisible character/);
  assert.equal((await a.send('read', P)).status, 404);
  const warned = await a.write(P, { policy: rule('x/\u200ba', 'read') });
  assert.equal(warned.status, 204);
  assert.match(JSON.stringify(warned), /x\/<U\+200B>a.* has an invisible character/);
  const plain = await a.write(P, { policy: `#\u00a0note\n${rule('x/a', 'deny')}` });
  assert.doesNotMatch(JSON.stringify(plain), /invisible/);
  await assert.rejects(a.write(P, { policy: rule('x/a', 'deny\u200b') }), /deny<U\+200B>/);
});
