import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newAmong } from './store.ts';

test('a later revision of a report is wanted, and an earlier one or a malformed name is not', () => {
  const held = ['operation-1-a.2', 'operation-2-a.3'];
  assert.deepEqual(newAmong(['operation-1-a.3', 'operation-2-a.2', 'operation-../x.1', 'x'], held), [
    'operation-1-a.3',
  ]);
});

test('drills displace only older drills', () => {
  const drills = Array.from({ length: 400 }, (_, n) => `drill-${2000 + n}.1`);
  assert.deepEqual(newAmong(['drill-1999.1', 'drill-2400.1', 'operation-1000.1'], drills), [
    'operation-1000.1',
    'drill-2400.1',
  ]);
});
