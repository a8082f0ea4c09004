import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pointInTime } from './point-in-time.ts';

test('a time needs its zone unless the machine is on UTC', () => {
  const read = (text: string, east: number) => pointInTime(text, Date.parse('2026-03-01T12:00Z'), () => east);
  assert.equal(read('03:12', 0), Date.parse('2026-03-01T03:12Z'));
  assert.throws(() => read('03:12', -210), /"03:12Z" for UTC, or "03:12-03:30"/);
  assert.equal(read('03:12-03:30', -210), Date.parse('2026-03-01T06:42Z'));
});
