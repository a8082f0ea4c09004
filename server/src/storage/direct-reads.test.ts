import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DirectReads } from './direct-reads.ts';

function readsOnAClock() {
  const clock = { ms: 0 };
  const reads = new DirectReads(() => clock.ms);
  const direct = (ms: number) => () => {
    clock.ms += ms;
    return 'direct';
  };
  return { clock, read: (ms: number) => reads.read(direct(ms), async () => 'pooled') };
}

test('reads go to the pool for a while after one that waited for the disk', async () => {
  const { clock, read } = readsOnAClock();
  assert.deepEqual([await read(0.01), await read(1), await read(0.01)], ['direct', 'direct', 'pooled']);
  clock.ms += 20;
  assert.equal(await read(0.01), 'direct');
});

test('a loop of quick reads gives others a turn', async () => {
  const { read } = readsOnAClock();
  let reads = 0;
  const other = new Promise<number>((resolve) => setImmediate(() => resolve(reads)));
  for (; reads < 1000; reads++) await read(0.125);
  assert.equal(await other, 25);
});
