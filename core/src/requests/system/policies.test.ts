import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { OperationName } from '@holdfast/api';
import { testEnv } from '../../base/testing/env.ts';
import { isRefusal } from '../../base/testing/refusal.ts';
import { rfc3339 } from '../../base/time.ts';
import type { Route } from '../../model/logical/context.ts';
import type { Json } from '../../model/logical/request.ts';
import { parsePasswordPolicy } from '../../model/policy/password-policy.ts';
import { createDefaultPolicies } from '../../model/policy/policies.ts';
import { handlerFixture } from '../kernel/testing/call.ts';
import { policiesAclNameRoute, policiesAclRoute } from './policies/acl.ts';
import { policiesPasswordGenerateRoute } from './policies/password/generate.ts';
import { policiesPasswordNameRoute, policiesPasswordRoute } from './policies/password.ts';
import { policyNameRoute, policyRoute } from './policy.ts';

const RULES = 'path "a" { capabilities = ["read"] }';
const SETTINGS = {
  version: 1,
  modified: rfc3339(testEnv().clock.now()),
  cas_required: false,
  allow_slashes_in_identity_templates: false,
  allow_wildcards_in_identity_templates: false,
  closed: false,
};

/** A store, and a function that calls the handlers of `route` for the policy with a name. */
function policies(route: Route) {
  const fixture = handlerFixture();
  const ask = (operation: OperationName, name: string, body: Json = {}) =>
    fixture.call(route, operation, { path: { name }, body });
  return { ...fixture, ask };
}

test('an ACL policy is written, listed, read and deleted; its name is folded with a warning', async () => {
  const { store, call, ask } = policies(policiesAclNameRoute);
  await store.transact(createDefaultPolicies);
  const write = (name: string, policy: string) => ask('update', name, { policy });
  assert.deepEqual(await write('team', RULES), { status: 204 });
  assert.deepEqual(await write('Team', RULES), {
    status: 200,
    data: null,
    warnings: ['policy name was converted to team'],
  });
  assert.deepEqual(await call(policiesAclRoute, 'list'), { data: { keys: ['default', 'team', 'root'] } });
  const read = { data: { name: 'team', policy: RULES, ...SETTINGS, version: 2 } };
  assert.deepEqual(await ask('read', 'TEAM'), read);
  assert.deepEqual(await ask('delete', 'Team'), { status: 204 });
  assert.deepEqual(await ask('read', 'team'), {});
});

test('a policy may come as base64', async () => {
  const { ask } = policies(policiesAclNameRoute);
  const policy = Buffer.from(RULES).toString('base64');
  await ask('update', 'p', { policy });
  assert.deepEqual(await ask('read', 'p'), {
    data: { name: 'p', policy: RULES, ...SETTINGS },
  });
});

test("invalid policies are refused with Vault's errors", async () => {
  const { ask } = policies(policiesAclNameRoute);
  const write = (name: string, body: Json) => ask('update', name, body);
  await assert.rejects(write('p', {}), isRefusal(400, "'policy' parameter not supplied or empty"));
  await assert.rejects(
    write('', { policy: RULES }),
    isRefusal(400, 'policy name must be provided in the URL'),
  );
  await assert.rejects(write('ROOT', { policy: RULES }), isRefusal(400, 'cannot update "root" policy'));
  await assert.rejects(
    write('p', { policy: 'path "x" { capabilities = ["nope"] }' }),
    isRefusal(400, 'failed to parse policy: path "x": invalid capability "nope"'),
  );
  await assert.rejects(ask('delete', 'root'), isRefusal(400, 'cannot delete "root" policy'));
});

test('the old path shows rules and takes rules with a warning', async () => {
  const { call, ask } = policies(policyNameRoute);
  const warnings = ["'rules' is deprecated, please use 'policy' instead"];
  assert.deepEqual(await ask('update', 'p', { rules: RULES }), {
    status: 200,
    data: null,
    warnings,
  });
  assert.deepEqual(await ask('read', 'p'), {
    data: { name: 'p', rules: RULES, ...SETTINGS },
    topLevel: true,
  });
  assert.deepEqual(await call(policyRoute, 'read'), {
    data: { keys: ['p', 'root'], policies: ['p', 'root'] },
    topLevel: true,
  });
  assert.deepEqual(await ask('delete', 'p'), { status: 204 });
});

test('a generated password follows its policy', async () => {
  const { call, ask } = policies(policiesPasswordNameRoute);
  const policy = `length = 12
    rule "charset" { charset = "abc" min-chars = 3 }
    rule "charset" { charset = "0123456789" min-chars = 8 }`;
  await ask('update', 'p', { policy });
  assert.deepEqual(await call(policiesPasswordRoute, 'list'), { data: { keys: ['p'] } });
  const seen = new Set<string>();
  for (let i = 0; i < 50; i++) {
    const { data } = await call(policiesPasswordGenerateRoute, 'read', { path: { name: 'p' } });
    const password = String(data?.['password']);
    assert.match(password, /^[abc0-9]{12}$/);
    assert.ok(password.replace(/[^abc]/g, '').length >= 3);
    assert.ok(password.replace(/[^0-9]/g, '').length >= 8);
    seen.add(password);
  }
  assert.equal(seen.size, 50);
  await assert.rejects(
    call(policiesPasswordGenerateRoute, 'read', { path: { name: 'q' } }),
    isRefusal(404, 'policy does not exist'),
  );
});

test('unsatisfiable password policies are refused', () => {
  const rule = 'rule "charset" { charset = "abc" min-chars = 3 }';
  for (const [text, message] of [
    [rule, /"length" must be a whole number/],
    [`length = 3\n${rule}`, /passwords must be between 4 and 100 characters/],
    ['length = 8', /at least one rule/],
    ['length = 8\nrule "charset" { charset = "" }', /no charset specified/],
    [`length = 5\n${rule}\n${rule}`, /more characters than the length/],
    ['length = 8\nrule "charset" { charset = "a\\n" }', /non-printable/],
    ['length = 8\nrule "regex" { }', /unknown rule "regex"/],
    ['length = 8\nwidth = 1', /invalid key "width"/],
  ] as const) {
    assert.throws(() => parsePasswordPolicy(text), message, text);
  }
});

test('a text that only looks like base64 is taken as it is', async () => {
  const { ask } = policies(policiesAclNameRoute);
  // Characters that decode to bytes which are neither text nor a policy.
  const write = ask('update', 'p', { policy: '/+/+' });
  await assert.rejects(write, isRefusal(400, /failed to parse policy/));
});

test('a password policy is read as it was written, and deleted', async () => {
  const { call, ask } = policies(policiesPasswordNameRoute);
  const policy = 'length = 4 rule "charset" { charset = "abc" }';
  await ask('update', 'p', { policy });
  assert.deepEqual(await ask('read', 'p'), { data: { policy } });
  assert.deepEqual(await ask('delete', 'p'), { status: 204 });
  await assert.rejects(ask('read', 'p'), isRefusal(404, 'policy does not exist'));
  assert.deepEqual((await call(policiesPasswordRoute, 'list')).data, { keys: [] });
});

test('the legacy field rules is used only without policy, and an empty policy is refused', async () => {
  const { ask } = policies(policyNameRoute);
  const write = (body: Record<string, unknown>) => ask('update', 'p', body);
  const shown = async () => (await ask('read', 'p')).data?.['rules'];
  assert.deepEqual(await ask('read', 'p'), {});
  assert.deepEqual(await write({ policy: RULES, rules: 'path "b" {}' }), { status: 204 });
  assert.equal(await shown(), RULES);
  await write({ policy: '', rules: 'path "b" {}' });
  assert.equal(await shown(), 'path "b" {}');
  await assert.rejects(write({}), isRefusal(400, "'policy' parameter not supplied or empty"));
});
