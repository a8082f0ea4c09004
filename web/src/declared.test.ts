import assert from 'node:assert/strict';
import { test } from 'node:test';
import { declaredBy, settingsTitle } from './declared.ts';
import { groupsOf } from './forms/groups.ts';
import { authName, inOrder, knownTypes, mountType } from './mount-types.ts';

async function declaredOf(type: string) {
  return declaredBy((await mountType(authName(type)).declared?.()) ?? {});
}

test('lists, configuration and login of a type follow from its declarations', async () => {
  for (const [type, lists, config, login] of [
    ['userpass', ['users by username'], false, 'login/{username}'],
    ['approle', ['role by role_name'], false, 'login'],
    ['jwt', ['role by name'], true, 'login'],
    ['kubernetes', ['role by name'], true, 'login'],
    ['github', ['map/teams by key', 'map/users by key'], true, 'login'],
    [
      'aws',
      [
        'role by role',
        'identity-accesslist by instance_id',
        'roletag-denylist by role_tag',
        'config/sts by account_id',
        'config/certificates by cert_name',
      ],
      true,
      'login',
    ],
    ['ldap', ['groups by name', 'users by name'], true, 'login/{username...}'],
    ['cert', ['certs by name', 'crls by name'], true, 'login'],
    ['transit', ['keys by name'], false, undefined],
    ['unknown', [], false, undefined],
  ] as const) {
    const declared = await declaredOf(type);
    assert.deepEqual(
      declared.lists.map(({ path, key }) => `${path} by ${key}`),
      lists,
      type,
    );
    assert.deepEqual([declared.config !== undefined, declared.login?.path], [config, login], type);
  }
});

test('the settings of an engine follow from its declarations', async () => {
  for (const [type, titles] of [
    ['kv', ['Configuration']],
    ['transit', ['Keys']],
    ['userpass', []],
  ] as const) {
    assert.deepEqual((await declaredOf(type)).settings.map(settingsTitle), titles, type);
  }
});

test('every type that users log in by has a login and something to fill in', async () => {
  const types = knownTypes('auth');
  assert.ok(types.length >= 5);
  for (const type of types) {
    const { lists, login } = await declaredOf(type);
    assert.ok(
      login !== undefined && lists.length > 0,
      `the auth method ${type} needs an entry with its endpoints in web/src/mount-types.ts`,
    );
  }
});

test('an undescribed type is shown by its own name, after the known ones', () => {
  assert.deepEqual(knownTypes('secret').slice(0, 3), ['kv', 'database', 'ldap']);
  assert.ok(!knownTypes('secret').includes('openldap') && knownTypes('auth').includes('oidc'));
  assert.deepEqual(mountType('nomad'), { label: 'nomad' });
  assert.deepEqual(inOrder(['nomad', 'transit', 'kv']), ['kv', 'transit', 'nomad']);
});

test('related fields are grouped, each shown once, including unknown ones', () => {
  const groups = groupsOf(['name', 'token_ttl', 'token_policies', 'token_brand_new', 'bound_one', 'other']);
  assert.deepEqual(
    groups.map(({ title, names }) => [title, ...names]),
    [
      ['Tokens', 'token_ttl', 'token_policies'],
      ['More token settings', 'token_brand_new'],
    ],
  );
});
