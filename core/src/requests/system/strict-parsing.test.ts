import assert from 'node:assert/strict';
import { test } from 'node:test';
import { systemNode } from './testing/system-node.ts';

const TWICE = 'path "a" {\ncapabilities = ["read"]\ncapabilities = ["list"]\n}';

for (const strictParsing of [false, true]) {
  test(`with strict_parsing = ${strictParsing}, a repeated key and an empty segment are ${strictParsing ? 'refused' : 'taken'}`, async () => {
    const node = await systemNode({ strictParsing });
    const token = (await node.open()).rootToken;
    for (const [path, policy] of [
      ['sys/policies/acl/a', TWICE],
      ['sys/policy/b', TWICE],
      ['sys/policies/acl/c//d', '# nothing'],
    ] as const) {
      const { status } = await node.ask('update', path, { token, body: { policy } });
      assert.equal(status === 400, strictParsing, path);
      assert.equal((await node.ask('read', path, { token })).status === 200, !strictParsing, path);
    }
  });
}
