import assert from 'node:assert/strict';
import { it } from 'node:test';
import { RecentOwnWrites } from './recent-own-writes.ts';

it('keeps the newest value of each key, and forgets what was written longest ago', () => {
  const memory = new RecentOwnWrites(250);
  const keys = () => memory.all().map(([key]) => key);
  for (const key of ['a', 'b', 'a']) memory.note(new Map([[key, new Uint8Array(100)]]));
  assert.deepEqual(keys(), ['b', 'a']);
  memory.note(new Map([['c', new Uint8Array(100)]]));
  assert.deepEqual(keys(), ['a', 'c']);
  memory.note(new Map([['a', undefined]]));
  assert.deepEqual(memory.all()[1], ['a', undefined]);
  memory.note(new Map([['d', new Uint8Array(1000)]]));
  assert.deepEqual(keys(), []);
});
