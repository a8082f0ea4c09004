import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openNode } from './testing/system-node.ts';

const TWICE = 'path "a" {\ncapabilities = ["read"]\ncapabilities = ["list"]\n}';

for (const [strictParsing, refused] of [
  [false, []],
  [undefined, ['new', 'legacy']],
  [true, ['new', 'legacy', 'imported', 'empty segment']],
] as const) {
  test(`with strict_parsing ${strictParsing ?? 'unset'}, these policies are refused: ${refused.join(', ') || 'none'}`, async () => {
    const { node, rootToken: token } = await openNode({ strictParsing });
    const found: string[] = [];
    for (const [name, path, body] of [
      ['new', 'sys/policies/acl/a', { policy: TWICE }],
      ['legacy', 'sys/policy/b', { policy: TWICE }],
      ['imported', 'sys/policies/acl/c', { policy: TWICE, semantics: 'holdfast' }],
      ['empty segment', 'sys/policies/acl/c//d', { policy: '# nothing' }],
    ] as const) {
      const { status } = await node.ask('update', path, { token, body });
      if (status === 400) found.push(name);
      assert.equal((await node.ask('read', path, { token })).status === 200, status !== 400, path);
    }
    assert.deepEqual(found, refused);
  });
}

test('a stored policy with a repeated key can be written again and patched, but not edited', async () => {
  const { node, rootToken: token } = await openNode();
  const ask = (operation: 'update' | 'patch', body: Record<string, string>) =>
    node.ask(operation, 'sys/policies/acl/a', { token, body });
  await ask('update', { policy: TWICE, semantics: 'holdfast' });
  assert.equal((await ask('update', { policy: TWICE })).status, 200);
  assert.equal((await ask('patch', {})).status, 200);
  for (const operation of ['update', 'patch'] as const) {
    assert.deepEqual((await ask(operation, { policy: `${TWICE}\n` })).body, {
      errors: ['strict_parsing refuses this input: The policy sets "capabilities" twice (line 3).'],
    });
  }
});
