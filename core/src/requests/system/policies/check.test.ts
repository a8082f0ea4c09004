import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Sites } from '../../../testing/sites.ts';
import { Team } from '../../../testing/teams.ts';
import { tokenWith } from '../../../testing/tokens.ts';
import { handlerFixture } from '../../kernel/testing/call.ts';
import { policiesAclNameRoute } from './acl.ts';
import { policiesCheckRoute } from './check.ts';

const POLICY = `
path "kv/*"          { capabilities = ["read", "list"] }
path "kv/+/db"       { capabilities = ["update"] }
path "kv/team/*"     { capabilities = ["create"] }
path "kv/team/*"     { capabilities = ["delete"] }
path "kv/team/root"  { capabilities = ["deny"] }
path "kv/folder"     { capabilities = ["list"] }
path "kv/strict"     { capabilities = ["update"], required_parameters = ["ttl"] }
path "kv/{{identity.entity.name}}/*" { capabilities = ["sudo"] }
path "sys/policies/acl/Admin" { capabilities = ["deny"] }
`;

async function check(path: string, policy = POLICY) {
  const { call } = handlerFixture({ core: { routes: [policiesAclNameRoute] } });
  return (await call(policiesCheckRoute, 'update', { body: { policy, path } })).data ?? {};
}

for (const [path, capabilities, rule] of [
  ['kv/a', ['list', 'read'], 'kv/*'],
  ['/kv/a/db', ['update'], 'kv/+/db'],
  ['kv/team/db', ['create', 'delete'], 'kv/team/*'],
  ['kv/team/root', ['deny'], 'kv/team/root'],
  ['kv/folder/', ['list'], 'kv/folder'],
  ['sys/policies/acl/admin', ['deny'], 'sys/policies/acl/Admin'],
  ['other', ['deny'], null],
] as const) {
  test(`on ${path}, the check names ${rule ?? 'no rule'}`, async () => {
    const found = await check(path);
    assert.deepEqual(
      [found['capabilities'], found['rule'], found['constrained']],
      [capabilities, rule, false],
    );
  });
}

test('the check reports constraints, and the templated rules that it skipped', async () => {
  const found = await check('kv/strict');
  assert.equal(found['constrained'], true);
  assert.deepEqual(found['templated_rules'], ['kv/{{identity.entity.name}}/*']);
});

test('the check refuses an invalid policy and an empty path', async () => {
  await assert.rejects(check('a', 'path "a" { capabilities = ["raed"] }'), /invalid capability "raed"/);
  await assert.rejects(check('/'), /missing path/);
});

test('a path in a child namespace is read as its handler reads it, and its mount is named only to who may know it', async () => {
  const site = await new Sites().add('a');
  const root = new Team(site, '');
  await Team.create(site, 'red');
  const policy = `path "red/sys/policies/acl/*" { capabilities = ["read"] }
path "red/sys/policies/acl/Admin" { capabilities = ["deny"] }
path "sys/policies/check" { capabilities = ["update"] }`;
  const user = root.with(await tokenWith(root, 'parent', policy));
  for (const [path, may] of [
    ['red/sys/policies/acl/admin', ['deny']],
    ['red/sys/policies/acl/default', ['read']],
  ] as const) {
    assert.equal((await user.read(path)).status, may[0] === 'deny' ? 403 : 200);
    for (const endpoint of ['sys/policies/check', 'sys/capabilities-self']) {
      const body = endpoint.endsWith('check') ? { policy, path } : { path };
      assert.deepEqual((await user.write(endpoint, body)).at('data.capabilities'), may, endpoint);
    }
  }
  const hint = async (who: Team) =>
    (await who.write('sys/policies/check', { policy, path: 'red/kv/a' })).at('data.suggested_path');
  assert.deepEqual([await hint(root), await hint(user)], ['red/kv/data/a', null]);
});
