import assert from 'node:assert/strict';
import { test } from 'node:test';
import { untilIdle } from '../../../base/testing/env.ts';
import { pairInSync } from '../../testing/pair.ts';
import { SlowDisk } from '../../testing/slow-disk.ts';

test('frames that arrive during a commit of the secondary share its next one', async () => {
  const slow = new SlowDisk();
  const { world, a, b } = await pairInSync({ b: { engine: (disk) => slow.engine(disk) } });
  const begun = b.ledger.head().index;
  const heads = new Set<number>();
  b.ledger.onChange((_, head) => heads.add(head.index - begun));
  slow.hold();
  for (let i = 0; i < 4; i++) {
    await a.write(`burst/${i}`, 'x');
    await untilIdle();
  }
  slow.release();
  await world.until('b is in sync', () => b.inSync(a));
  assert.deepEqual([...heads], [1, 4]);
});
