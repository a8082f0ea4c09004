import assert from 'node:assert/strict';
import { test } from 'node:test';
import { handlerFixture } from '../../../requests/kernel/testing/call.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { keyCount } from './counts.ts';

test('a small count is always new, and a large one is kept until it is old or a tidy has ended', async () => {
  const { env, instance } = handlerFixture();
  const counted = (keys: number, since?: number) => {
    const scan: Tx['scan'] = async (_, limit, after = '0') =>
      Array.from({ length: Math.min(limit, keys - Number(after)) }, (_, n) => String(Number(after) + n + 1));
    // A count only scans.
    return keyCount({ env, instance, read: (work) => work({ scan } as Tx) }, 'certs/', since);
  };
  assert.deepEqual([await counted(3), await counted(10_000), await counted(10_001)], [3, 10_000, 10_000]);
  await env.clock.advance(3000);
  assert.equal(await counted(10_002), 10_002);
  await env.clock.advance(1);
  assert.equal(await counted(7, env.clock.now()), 7);
});
