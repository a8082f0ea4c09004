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

test('reads go to the pool for a while after several that waited for the disk', async () => {
  const { clock, read } = readsOnAClock();
  assert.deepEqual([await read(3), await read(3), await read(0.01)], ['direct', 'direct', 'pooled']);
  clock.ms += 20;
  assert.equal(await read(0.01), 'direct');
});

test('a read that is slow now and then sends no other to the pool', async () => {
  const { clock, read } = readsOnAClock();
  for (; clock.ms < 1000; clock.ms += 100)
    assert.deepEqual([await read(3), await read(0.01)], ['direct', 'direct']);
});

test('a loop of quick reads yields to the event loop', async () => {
  const { read } = readsOnAClock();
  let reads = 0;
  const other = new Promise<number>((resolve) => setImmediate(() => resolve(reads)));
  for (; reads < 1000; reads++) await read(0.125);
  assert.equal(await other, 25);
});
