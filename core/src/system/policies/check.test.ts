import assert from 'node:assert/strict';
import { test } from 'node:test';
import { handlerWorld } from '../../kernel/testing/call.ts';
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
  const { call } = handlerWorld({ core: { routes: [policiesAclNameRoute] } });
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
