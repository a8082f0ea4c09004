import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rootRisk } from './new-token.ts';

test('a root token is created only when the policy root is named', () => {
  const table: readonly (readonly [string, string, readonly string[], ReturnType<typeof rootRisk>])[] = [
    ['default', '', ['root'], undefined],
    ['', '', ['root'], 'unasked'],
    [' \n', '', ['root'], 'unasked'],
    ['', '', ['default', 'team'], undefined],
    // The role says what it may do.
    ['', 'deploy', ['root'], undefined],
    ['root', '', ['root'], 'asked'],
    ['default\nRoot', '', ['root'], 'asked'],
    ['default, root', 'deploy', [], 'asked'],
    ['rooted', '', ['root'], undefined],
  ];
  for (const [policies, role, own, risk] of table)
    assert.equal(rootRisk(policies, role, own), risk, policies);
});
