import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { test } from 'node:test';
import type { Schema } from '@holdfast/api/protobuf';
import { type Encodable, encode } from '../../../../../server/src/libraries/protobuf.ts';
import { constraintsOf } from '../../../backends/engines/identity/mfa/constraints.ts';
import { testEnv } from '../../../base/testing/env.ts';
import { converted } from '../../../testing/convert/converted.ts';
import { type TestMount, TestSource } from '../../../testing/convert/source.ts';
import { BUCKET, ENFORCEMENT, ENTITY, GROUP, MFA_METHOD } from './messages.ts';

type Named<S extends Schema> = Encodable<S> & { readonly id: string };

const METHOD = 'c0000000-0000-4000-8000-000000000000';
const TOTP = { issuer: 'example', period: 30, digits: 6, keyBytes: 20 };

/** Stores each item in its own bucket, in this order. The name defaults to the ID. */
function pack<S extends Schema>(mount: TestMount, folder: string, schema: S, all: readonly Named<S>[]): void {
  for (const [at, one] of all.entries()) {
    const message = { bytes: encode<S>(schema, { name: one.id, ...one }) };
    mount.put(folder + at, encode(BUCKET, { items: [{ id: one.id, message }] }));
  }
}

function putEntities(mount: TestMount, ...all: Named<typeof ENTITY>[]): void {
  pack(mount, 'packer/buckets/', ENTITY, all);
}

function putGroups(mount: TestMount, ...all: Named<typeof GROUP>[]): void {
  pack(mount, 'packer/group/buckets/', GROUP, all);
}

test('a duplicate name gets its ID appended, unless a policy may deny by that name', async (t) => {
  const source = new TestSource();
  putEntities(source.identity, { id: 'one', name: 'ann' }, { id: 'two', name: 'Ann' });
  const { call } = await converted(t, source);
  assert.equal((await call('read', 'identity/entity/id/two')).at('data.name'), 'Ann-two');
  source.put('sys/policy/own', { Raw: 'path "review/{{identity.entity.name}}" { capabilities = ["deny"] }' });
  assert.match((await converted(t, source)).blockers.join(), /^identity\/entity\/id\/two: .*policy own/);
});

test('entities with the very same alias arrive merged, with all their policies and groups', async (t) => {
  const source = new TestSource();
  const { accessor } = source.mount('auth/users/', 'userpass');
  const entity = (id: string, ...names: string[]) => ({
    id,
    policies: [id],
    aliases: names.map((name) => ({ id: `${id}-${name}`, name, mountAccessor: accessor })),
  });
  putEntities(
    source.identity,
    { ...entity('a', 'ann', 'anna'), disabled: true, mergedIds: ['former'] },
    entity('b', 'ann'),
    entity('c', 'ann'),
  );
  putGroups(source.identity, { id: 'ops', entityIds: ['a', 'b'] }, { id: 'stale', entityIds: ['former'] });
  const { call } = await converted(t, source);
  assert.deepEqual((await call('list', 'identity/entity/id/')).at('data.keys'), ['c']);
  const merged = await call('update', 'identity/lookup/entity', {
    alias_name: 'anna',
    alias_mount_accessor: accessor,
  });
  assert.deepEqual(
    ['policies', 'merged_entity_ids', 'group_ids', 'disabled'].map((name) => merged.at(`data.${name}`)),
    [['a', 'b', 'c'], ['former', 'a', 'b'], ['ops'], true],
  );
  assert.deepEqual(merged.rows('data.aliases', 'id'), ['a-ann', 'a-anna']);
});

test('the operator chooses between aliases that differ in case, unless their mount is gone', async (t) => {
  const source = new TestSource();
  const { accessor } = source.mount('auth/users/', 'userpass');
  const entity = (id: string, name: string) => ({
    id,
    aliases: [
      { id: `${id}-live`, name, mountAccessor: accessor },
      { id: `${id}-gone`, name, mountAccessor: 'auth_ldap_00000000' },
    ],
  });
  putEntities(source.identity, entity('one', 'ann'), entity('two', 'Ann'));
  assert.deepEqual(
    (await converted(t, source)).report.blockers.flatMap(({ paths }) => paths),
    ['identity/entity-alias/id/two-live'],
  );
  const { call } = await converted(t, source, { exclude: ['identity/entity-alias/id/one-live'] });
  const found = await call('update', 'identity/lookup/entity', {
    alias_name: 'ann',
    alias_mount_accessor: accessor,
  });
  assert.equal(found.at('data.id'), 'two');
});

test('groups nest in any order of the buckets, and lose only members and parents that are gone', async (t) => {
  const source = new TestSource();
  putEntities(source.identity, { id: 'ann' });
  putGroups(
    source.identity,
    { id: 'top', modifyIndex: 7 },
    { id: 'ldap', type: 'external', entityIds: ['ann', 'deleted'], parentIds: ['middle', 'deleted'] },
    { id: 'middle', parentIds: ['top'] },
    { id: 'other', parentIds: ['top'] },
  );
  const { call } = await converted(t, source);
  const read = (path: string) => call('read', `identity/${path}`);
  assert.deepEqual((await read('entity/id/ann')).at('data.group_ids'), ['ldap', 'middle', 'top']);
  assert.deepEqual((await read('group/id/ldap')).at('data.member_entity_ids'), ['ann']);
  const top = await read('group/id/top');
  assert.deepEqual([top.at('data.member_group_ids'), top.at('data.modify_index')], [['middle', 'other'], 7]);
});

test('groups keep members from other namespaces, unless login MFA would no longer cover those', async (t) => {
  const source = new TestSource();
  const team = source.namespace('team/', 'team00');
  putEntities(source.identity, { id: 'ann' });
  putEntities(team.identity, { id: 'bob.team00', namespace: 'team00' });
  putGroups(source.identity, { id: 'all', entityIds: ['bob.team00'], parentIds: ['ops.team00'] });
  putGroups(team.identity, { id: 'ops.team00', namespace: 'team00', entityIds: ['ann'] });
  const { call } = await converted(t, source);
  const ops = await call('read', 'team/identity/group/id/ops.team00');
  assert.deepEqual([ops.at('data.member_entity_ids'), ops.at('data.member_group_ids')], [['ann'], ['all']]);
  source.put('sys/login-mfa/enforcement/a', encode(ENFORCEMENT, { name: 'a', groupIds: ['all'] }));
  source.put('sys/login-mfa/enforcement/b', encode(ENFORCEMENT, { name: 'b', entityIds: ['bob.team00'] }));
  assert.deepEqual((await converted(t, source)).report.blockers.flatMap(({ paths }) => paths).sort(), [
    'identity/group/id/all',
    'identity/mfa/login-enforcement/b',
  ]);
});

const NEWER_GROUP = { ...GROUP, unknown: [99, 'string'] } as const;

for (const [cause, fields] of Object.entries({
  'an unknown field': { unknown: 'set' },
  'an unknown type': { type: 'other' },
  'the root policy': { policies: ['limits', 'Root'] },
  'a duplicate name': { name: 'Open' },
  'an invalid time': { created: { seconds: 1e12 } },
  'a cycle': { parentIds: ['child'] },
})) {
  test(`a group with ${cause} keeps its policies, disables its members, and admits no new ones`, async (t) => {
    const source = new TestSource();
    const team = source.namespace('team/', 'team00');
    const alias = { id: 'alias', name: 'staff', mountAccessor: source.mount('auth/ldap/', 'ldap').accessor };
    source.put('sys/policy/limits', {
      Raw: 'path "{{identity.groups.names.Open.id}}" { capabilities = ["deny"] }',
    });
    putEntities(source.identity, { id: 'ann' }, { id: 'bob' }, { id: 'eve' });
    putEntities(team.identity, { id: 'joe.team00', namespace: 'team00' });
    putGroups(team.identity, {
      id: 'far.team00',
      namespace: 'team00',
      entityIds: ['joe.team00'],
      parentIds: ['child'],
    });
    pack(source.identity, 'packer/group/buckets/', NEWER_GROUP, [
      { id: 'open', entityIds: ['ann', 'eve'] },
      { id: 'ldap', type: 'external', alias, entityIds: ['bob'], parentIds: ['child'] },
      { id: 'child', parentIds: ['odd'] },
      { id: 'odd', policies: ['limits'], entityIds: ['ann'], parentIds: ['open'], ...fields },
    ]);
    assert.match((await converted(t, source)).blockers.join(), /^identity\/group\/id\/odd: /);
    const { site } = await converted(t, source, { keepsClosed: true });
    const closed = await site.read('sys/closed');
    assert.deepEqual(closed.rows('data.items', 'path'), ['identity/group/id/odd']);
    assert.deepEqual(closed.rows('data.mounts', 'path'), ['auth/ldap/']);
    assert.deepEqual((await site.read('identity/group/id/odd')).at('data.policies'), ['limits']);
    for (const id of ['ann', 'bob', 'eve', 'joe.team00']) {
      const entity = await site.read(`${id.includes('.') ? 'team/' : ''}identity/entity/id/${id}`);
      assert.equal(entity.at('data.disabled'), id !== 'eve', id);
    }
  });
}

test('an enforcement outlasts its excluded method, and follows a renamed type', async (t) => {
  const source = new TestSource();
  source.put(`sys/login-mfa/method/${METHOD}`, encode(MFA_METHOD, { id: METHOD, type: 'duo' }));
  source.put(
    'sys/login-mfa/enforcement/a',
    encode(ENFORCEMENT, { id: 'a', name: 'all', methodIds: [METHOD], types: ['aws-ec2'] }),
  );
  assert.match((await converted(t, source)).blockers.join(), /^identity\/mfa\/method\/duo\/.*method\/totp/);
  const { site, notes } = await converted(t, source, { exclude: ['identity/mfa/method/duo'] });
  assert.match(notes.join(), /cannot log in/);
  const login = { mount: { accessor: 'auth_aws-ec2_00000000', type: 'aws' }, entityId: '' };
  assert.deepEqual(await site.vault.core.store.read((tx) => constraintsOf(tx, login)), [
    { id: 'a', name: 'all', factors: [] },
  ]);
});

test('a lost TOTP key stops the restore only where a password could then enroll', async (t) => {
  const source = new TestSource();
  putEntities(source.identity, { id: 'ann', secrets: [{ methodId: METHOD, secret: { totp: TOTP } }] });
  for (const selfEnrollment of [false, true]) {
    source.put(
      `sys/login-mfa/method/${METHOD}`,
      encode(MFA_METHOD, { id: METHOD, type: 'totp', totp: { ...TOTP, selfEnrollment } }),
    );
    const { blockers, notes } = await converted(t, source);
    assert.match((selfEnrollment ? blockers : notes).join(), /^identity\/mfa\/secret\/ann\/.*lost the key/);
  }
});

test('an old named key gets a next key, and publishes no retired key that has expired', async (t) => {
  const source = new TestSource();
  const jwk = (kid: string) => ({
    ...generateKeyPairSync('ed25519').privateKey.export({ format: 'jwk' }),
    kid,
    alg: 'EdDSA',
  });
  const ends = { current: undefined, retired: '2999-01-01T00:00:00Z', expired: '1999-01-01T00:00:00Z' };
  for (const kid of Object.keys(ends))
    source.identity.put(`oidc_tokens/public_keys/${kid}`, { ...jwk(kid), d: undefined });
  source.identity.put('oidc_tokens/named_keys/old', {
    signing_algorithm: 'EdDSA',
    signing_key: jwk('current'),
    rotation_period: 1e18,
    next_rotation: '2040-01-01T00:00:00Z',
    key_ring: Object.entries(ends).map(([key_id, expire_at]) => ({ key_id, expire_at })),
  });
  source.identity.put('oidc_tokens/roles/web', { key: 'old' });
  const { call } = await converted(t, source);
  const published = await call('read', 'identity/oidc/.well-known/keys');
  assert.match(published.rows('keys', 'kid').join(), /^current,[\w-]{36},retired$/);
});

test('the open defaults of the OIDC provider never replace what is excluded', async (t) => {
  const source = new TestSource();
  source.identity.put('oidc_provider/provider/default', { allowed_client_ids: ['a'] });
  source.identity.put('oidc_provider/client/app', { client_id: 'b', type: 1, key: 'default' });
  const { call } = await converted(t, source, { exclude: ['identity/oidc/provider/default'] });
  assert.deepEqual((await call('read', 'identity/oidc/provider/default')).at('data.allowed_client_ids'), []);
  const { blockers } = await converted(t, source, { exclude: ['identity/oidc/key/default'] });
  assert.match(blockers.join(), /^identity\/oidc\/client\/app: its key/);
});

test('a group whose members exceed one entry arrives whole, with its member groups', async (t) => {
  const source = new TestSource();
  const entityIds = Array.from({ length: 80 }, (_, i) => String(i).padStart(120, '0'));
  putEntities(source.identity, ...entityIds.map((id) => ({ id })));
  putGroups(source.identity, { id: 'all', entityIds }, { id: 'ops', parentIds: ['all'] });
  const { call } = await converted(t, source, { env: Object.assign(testEnv(), { entryBytesMax: 8192 }) });
  const all = await call('read', 'identity/group/id/all');
  assert.deepEqual([all.at('data.member_entity_ids'), all.at('data.member_group_ids')], [entityIds, ['ops']]);
  assert.deepEqual((await call('read', `identity/entity/id/${entityIds[7]}`)).at('data.group_ids'), ['all']);
  assert.ok((await call('read', 'sys/features')).at('data.in_use.large-groups'));
});

test('when an alias is kept closed, the entity that would get its logins is disabled', async (t) => {
  const source = new TestSource();
  const { accessor } = source.mount('auth/users/', 'userpass');
  const entity = (id: string, name: string) => ({
    id,
    aliases: [{ id: `of-${id}`, name, mountAccessor: accessor }],
  });
  putEntities(source.identity, entity('a', 'ann'), entity('b', 'Ann'));
  const { site, call } = await converted(t, source, { keepsClosed: true });
  for (const [name, status] of Object.entries({ ann: 403, bob: 200 })) {
    await site.write(`auth/users/users/${name}`, { password: 'secret' });
    assert.equal(
      (await call('update', `auth/users/login/${name}`, { password: 'secret' }, '')).status,
      status,
    );
  }
});
