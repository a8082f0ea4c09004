import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GRANTING_LOGINS } from '../navigation.ts';
import { creating, mounting, reaches } from './reach.ts';

const rule = (...capabilities: string[]) => ({ capabilities });

test('a token reaches an area by a rule below it, at it or around it', () => {
  const acl = {
    exact_paths: { 'auth/token/lookup-self': rule('read'), 'sys/audit': rule('read') },
    glob_paths: { 'secret/data/': rule('read'), 'auth/+/users/': rule('list') },
  };
  const reach = (path: string, without?: string) =>
    reaches(acl, without === undefined ? { path } : { path, without });
  assert.equal(reach('sys/audit'), true);
  assert.equal(reach('sys/policies/'), false);
  assert.equal(reach('secret/data/team'), true);
  assert.equal(reach('auth/', 'auth/token/'), true);
  assert.equal(reaches({ exact_paths: acl.exact_paths }, { path: 'auth/', without: 'auth/token/' }), false);
  assert.equal(reaches({ exact_paths: acl.exact_paths }, { path: 'auth/' }), true);
});

test('root reaches everything, and what is denied is not reached through a wider rule', () => {
  assert.equal(reaches({ root: true }, { path: 'sys/audit' }), true);
  const acl = { glob_paths: { '': rule('read'), 'sys/audit': rule('deny') }, exact_paths: null };
  assert.equal(reaches(acl, { path: 'sys/audit' }), false);
  assert.equal(reaches(acl, { path: 'sys/auth' }), true);
  assert.equal(reaches({}, { path: 'sys/auth' }), false);
});

test('a rule that only reads changes nothing', () => {
  const acl = {
    exact_paths: { 'sys/policies/acl/team': rule('update') },
    glob_paths: { 'auth/userpass/users/': rule('read', 'list'), 'secret/data/': rule('create') },
  };
  const changes = (path: string) => reaches(acl, { path, change: true });
  assert.deepEqual(
    ['auth/userpass/users/', 'secret/data/', 'secret/data/team/', 'sys/policies/acl/', 'sys/mounts/'].map(
      changes,
    ),
    [false, true, true, true, false],
  );
});

test('a rule with a + reaches only what it matches', () => {
  const acl = {
    glob_paths: { '+/data/team/*': rule('read'), 'identity/oidc/provider/+/authorize': rule('read') },
  };
  const paths = ['secret/data/', 'secret/metadata/', 'sys/audit', 'auth/', 'identity/oidc/client'];
  assert.deepEqual(
    paths.filter((path) => reaches(acl, { path })),
    ['secret/data/'],
  );
});

test('a list is decided with and without its slash, and may need sudo', () => {
  const acl = {
    exact_paths: { a: rule('list') },
    glob_paths: { 'b/': rule('list', 'sudo'), 'b/+/c': rule('deny'), 'd/': rule('read') },
  };
  const paths = ['a/', 'a/x/', 'b/', 'b/x/c/', 'd/'];
  assert.deepEqual(
    paths.filter((path) => reaches(acl, { path, can: 'list' })),
    ['a/', 'b/'],
  );
  assert.deepEqual(
    paths.filter((path) => reaches(acl, { path, can: 'list', sudo: true })),
    ['b/'],
  );
});

test('a rule on a part of an item neither creates nor mounts one', () => {
  for (const [area, path, expected] of [
    [creating('a/role/'), 'a/role/ci', true],
    [creating('a/role/'), 'a/role/+', true],
    [creating('a/role/'), 'a/role/ci/secret-id', false],
    [creating('a/role/'), 'a/role/+/secret-id', false],
    [mounting('mounts'), 'sys/mounts/eu/+', true],
    [mounting('mounts'), 'sys/mounts/secret/tune', false],
    [mounting('auth'), 'sys/auth/+/tune', false],
  ] as const) {
    const acl = { [path.includes('+') ? 'glob_paths' : 'exact_paths']: { [path]: rule('update', 'sudo') } };
    assert.equal(reaches(acl, area), expected, path);
  }
});

test('an area may need a second one', () => {
  const area = { path: 'a/', along: { path: 'b/' } };
  assert.equal(reaches({ glob_paths: { 'a/': rule('read') } }, area), false);
  assert.equal(reaches({ glob_paths: { 'a/': rule('read'), 'b/': rule('read') } }, area), true);
});

test('enabling an auth method needs sudo', () => {
  const may = (...names: string[]) =>
    reaches({ glob_paths: { 'sys/auth/': { capabilities: names } } }, mounting('auth'));
  assert.deepEqual([may('update'), may('update', 'sudo')], [false, true]);
});

test('granting a login needs a rule that can cover a role', () => {
  for (const [path, expected] of [
    ['auth/*', true],
    ['auth/eu/approle/*', true],
    ['auth/approle/role/shop', true],
    ['auth/approle/role/shop/secret-id', false],
    ['auth/userpass/users/ann/password', false],
    ['auth/userpass/users/*', false],
    ['auth/token/*', false],
  ] as const) {
    const named = { [path.replace('*', '')]: rule('update') };
    const policies = { 'sys/policies/acl/': rule('update') };
    const acl = path.endsWith('*')
      ? { glob_paths: { ...policies, ...named } }
      : { glob_paths: policies, exact_paths: named };
    assert.equal(reaches(acl, GRANTING_LOGINS), expected, path);
  }
});
