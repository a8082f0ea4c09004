import assert from 'node:assert/strict';
import { test } from 'node:test';
import { text, utf8 } from '../../base/bytes.ts';
import { UNPACED } from '../../base/pace.ts';
import { memoryFile } from '../source/testing/vault.ts';
import { SortedRows } from './sorted-rows.ts';

test('rows of many batches come back in key order, each with its last value', async () => {
  const rows = new SortedRows(memoryFile, UNPACED, 20_000);
  const expected = new Map<string, string>();
  for (let n = 0; n < 3000; n++) {
    const name = `${n % 3 === 0 ? 'part' : 'entry'}/${(n * 7919) % 1009}`;
    await rows.write([{ name, value: utf8(`${n}`) }]);
    if (name.startsWith('entry/')) expected.set(name, `${n}`);
  }
  await rows.flush();
  assert.deepEqual(
    [...rows.pages('entry/')].flat().map(({ name, value }) => [name, text(value)]),
    [...expected].sort(([a], [b]) => (a < b ? -1 : 1)),
  );
});
