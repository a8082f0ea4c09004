import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mountedFixture } from '../../../requests/kernel/testing/mounted.ts';

test('a document is refused when it is larger than an entry, or has more fields than are read at once', async () => {
  const world = await mountedFixture();
  const members = (count: number) =>
    Object.fromEntries(Array.from({ length: count }, (_, n) => [`k${n}`, n]));
  assert.equal((await world.ask('update', 'kv/x', { body: members(15_000) })).status, 204);
  for (const [body, message] of [
    [members(15_001), 'JSON body has too many fields'],
    [{ list: Array(15_001).fill(0) }, 'JSON body has too many fields'],
    [{ a: 'x'.repeat(3_000_000) }, 'put failed due to value being too large; max 1048576, got 3000000'],
    [{ a: '\n'.repeat(700_000) }, 'put failed due to value being too large; max 1048576, got 1400008'],
  ] as const) {
    assert.deepEqual(await world.ask('update', 'kv/x', { body }), { status: 413, errors: [message] });
  }
});
