import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryPressure } from './memory-pressure.ts';
import { HEAP_GROWTH_FLAG, TIGHT_HEAP_GROWTH_FLAG } from './v8-flags.ts';

function watched() {
  let [resident, heap] = [0, 0];
  const calls: string[] = [];
  const pressure = new MemoryPressure({
    residentBytes: () => resident * 1024 * 1024,
    heapBytes: () => heap * 1024 * 1024,
    setFlag: (flag) => void calls.push(flag),
    trim: async () => void calls.push('trim'),
  });
  const at = async (residentMib: number, heapMib = 50) => {
    [resident, heap] = [residentMib, heapMib];
    await pressure.look();
    return calls.splice(0);
  };
  return { pressure, at };
}

test('only a large process trims, and only after it has grown', async () => {
  const { at } = watched();
  assert.deepEqual([await at(190), await at(400)], [[], ['trim']]);
  assert.deepEqual([await at(403), await at(300), await at(310)], [[], [], ['trim']]);
});

test('only a large heap is collected sooner', async () => {
  const { pressure, at } = watched();
  assert.deepEqual(
    [await at(0, 115), await at(0, 130), await at(0, 100)],
    [[], [TIGHT_HEAP_GROWTH_FLAG], []],
  );
  pressure.restoreFlags();
  assert.deepEqual(await at(0, 100), [HEAP_GROWTH_FLAG, TIGHT_HEAP_GROWTH_FLAG]);
  assert.deepEqual(await at(0, 80), [HEAP_GROWTH_FLAG]);
});
