import assert from 'node:assert/strict';
import { test } from 'node:test';
import { helpBeyond } from './help-text.ts';

test('help that only restates its label is dropped', () => {
  for (const [label, help] of [
    ['Token TTL', 'TTL of a token.'],
    ['Connection', 'Name of the connection.'],
    ['Allow IP SANs', 'Allows IP SANs.'],
    ['Policy', 'Its policies.'],
    ['Name', ''],
    ['Password', 'Required. The password.'],
    ['Secret ID', 'Required unless bind_secret_id is false. The secret ID.'],
  ] as const) {
    assert.equal(helpBeyond(label, help), undefined, help);
  }
});

test('what follows the restatement stays', () => {
  assert.equal(helpBeyond('Secret ID TTL', 'TTL of a secret ID. 0 sets no limit.'), '0 sets no limit.');
});

test('help that says more stays whole', () => {
  for (const [label, help] of [
    ['Maximum token TTL', 'Maximum TTL of a token, including renewals.'],
    ['Roles', 'Roles, or *.'],
    ['Audience', 'Required audience of the JWT.'],
    ['Renewable', 'It is not renewable.'],
  ] as const) {
    assert.equal(helpBeyond(label, help), help);
  }
});
