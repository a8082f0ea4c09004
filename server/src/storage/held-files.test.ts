import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HeldFiles } from './held-files.ts';

test('an idle folder is listed ever more rarely, and a written one twice a second', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const looksInAMinute = async (writes: boolean) => {
    const list = t.mock.fn(async () => []);
    const held = new HeldFiles('', list);
    for (let ms = 0; ms < 60_000; ms += 100) {
      if (writes || ms === 0) held.hold();
      t.mock.timers.tick(100);
    }
    await held.release();
    return list.mock.callCount();
  };
  assert.deepEqual([await looksInAMinute(false), await looksInAMinute(true)], [6, 120]);
});
