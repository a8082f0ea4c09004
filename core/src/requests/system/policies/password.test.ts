import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openNode } from '../testing/system-node.ts';

test('a password policy reads back the entropy source that Terraform sent, and refuses the seal', async () => {
  const { ask } = await openNode();
  const path = 'sys/policies/password/a';
  const policy = 'length = 20\nrule "charset" { charset = "abc" }';
  for (const [entropy_source, status, data] of [
    ['platform', 204, { policy, entropy_source: 'platform' }],
    ['', 204, { policy }],
    ['seal', 400, { policy }],
  ] as const) {
    assert.equal((await ask('update', path, { body: { policy, entropy_source } })).status, status);
    assert.deepEqual((await ask('read', path)).body.data, data);
  }
});
