import assert from 'node:assert/strict';
import { test } from 'node:test';
import { E1, E2A, E2B, E2C, E3B, history, OTHER } from '../testing/histories.ts';
import { compareHistories, type History } from './lineage.ts';

test('the last common index is bounded by every fork and both heads', () => {
  const rows: [History, History, number, number][] = [
    [history(100, E1), history(100, E1), 1, 100],
    [history(100, E1), history(80, E1), 1, 80],
    [history(100, E1), history(95, E1, E2B), 1, 90],
    [history(85, E1), history(95, E1, E2B), 1, 85],
    [history(120, E1, E2A), history(95, E1, E2B), 1, 90],
    [history(99, E1, E2C), history(95, E1, E2B), 1, 90],
    [history(160, E1, E2B, E3B), history(140, E1, E2B), 2, 140],
    [history(5, OTHER), history(5, E1), 0, 0],
    [history(0), history(5, E1), 0, 0],
  ];
  for (const [mine, theirs, shared, limit] of rows) {
    const there = compareHistories(mine, theirs);
    assert.deepEqual([there.shared, there.limit], [shared, limit]);
    const back = compareHistories(theirs, mine);
    assert.deepEqual([back.shared, back.limit], [shared, limit], 'the relation is symmetric');
  }
});
