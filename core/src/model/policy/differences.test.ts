import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSync } from '../../base/pace.ts';
import { policyDifferences, policyOutline, unenforcedKeys } from './differences.ts';

const outline = (text: string) => runSync(policyOutline(text));

test('a policy is named for each kind of rule that may decide differently, in HCL and JSON', () => {
  for (const [text, expected] of [
    ['path "kv/App/*" { policy = "read" } # path "sys/a/*" { policy = "deny" }', /^$/],
    ['path "kv/{{identity.entity.id}}" { policy = "deny" }', /^$/],
    ['path "kv/{{ identity.entity.name }}" {}', /slashes/],
    ['{"path": {"kv/a/*": {"capabilities": ["deny"]}}}', /refuses listing/],
    ['path "sys/policy/admin" { policy = "deny" }', /equivalent paths/],
    ['path "auth/userpass/users/Ann" {}', /letter case/],
    ['{"path": [{"kv/a/*": [{"policy": "deny"}]}]}', /refuses listing/],
    ['path "kv/a/*" {', /^$/],
    ['path "kv/c++/+" {}', /precedence/],
    ['path "a" { denied_parameters { x = [] } }', /spellings/],
  ] as const)
    assert.match(policyDifferences(outline(text), 'vault').join(), expected, text);
});

test('only the key of a rule counts as a restriction that cannot be enforced', () => {
  assert.deepEqual(unenforcedKeys(outline('path "a" { control_group {} "mfa_methods" = ["m"] }')), [
    'mfa_methods',
    'control_group',
  ]);
  assert.deepEqual(
    unenforcedKeys(
      outline('path "mfa_methods" { denied_parameters = { mfa_methods = [] } /* mfa_methods = */ }'),
    ),
    [],
  );
});
