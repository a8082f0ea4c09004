import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryPressure } from './memory-pressure.ts';
import { HEAP_GROWTH_FLAG, heapGrowthFlag } from './v8-flags.ts';

function watched(hasWorkers = false) {
  let [resident, heap] = [0, 0];
  const calls: string[] = [];
  let inUse = HEAP_GROWTH_FLAG;
  const pressure = new MemoryPressure({
    residentBytes: () => resident * 1024 * 1024,
    heapBytes: () => heap * 1024 * 1024,
    hasWorkers: () => hasWorkers,
    setFlag(flag) {
      inUse = flag;
    },
    trim: async () => void calls.push('trim'),
  });
  const at = async (residentMib: number, heapMib = 50) => {
    [resident, heap] = [residentMib, heapMib];
    await pressure.check();
    return calls.splice(0);
  };
  /** The flag after 20 checks. The heap grows by `stepMib` between two, and is collected before every fifth. */
  const under = async (liveMib: number, stepMib: number) => {
    for (let look = 0; look < 20; look++) await at(0, liveMib + (look % 5) * stepMib);
    return inUse;
  };
  return { pressure, at, under, inUse: () => inUse };
}

test('only a large process trims, and only after it has grown', async () => {
  const { at } = watched();
  assert.deepEqual([await at(190), await at(400)], [[], ['trim']]);
  assert.deepEqual([await at(403), await at(300), await at(310)], [[], [], ['trim']]);
});

test('a heap may grow by what survives in four seconds', async () => {
  const { under } = watched();
  assert.equal(await under(72, 2), heapGrowthFlag(20));
  assert.equal(await under(72, 0.5), heapGrowthFlag(10));
  assert.equal(await under(20, 4), heapGrowthFlag(50));
});

test('a heap under heavy load may grow by 32 MiB, and a large one by a tenth', async () => {
  const { under } = watched();
  assert.equal(await under(88, 10), heapGrowthFlag(25));
  assert.equal(await under(1000, 10), heapGrowthFlag(10));
});

test('an idle main thread does not tighten the heaps of request workers', async () => {
  assert.equal(await watched(true).under(64, 0), HEAP_GROWTH_FLAG);
});

test('compiled code is loaded under the flags of the build', async () => {
  const { pressure, under, inUse } = watched();
  assert.equal(await under(72, 0), heapGrowthFlag(10));
  pressure.restoreFlags();
  assert.equal(inUse(), HEAP_GROWTH_FLAG);
  assert.equal(await under(72, 0), heapGrowthFlag(10));
});
