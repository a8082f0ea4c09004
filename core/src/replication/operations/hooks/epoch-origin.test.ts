import assert from 'node:assert/strict';
import { test } from 'node:test';
import { epochOrigin } from './epoch-origin.ts';

/** Each cluster's clock is behind that of its predecessor. */
const historyOf = (clusters: string) =>
  [...clusters].map((clusterId, at) => ({
    counter: at + 1,
    id: `e${at + 1}`,
    clusterId,
    fromIndex: at,
    fromHash: '',
    time: 900 - at,
  }));

test('an epoch is later than its predecessors, whatever the clocks say', () => {
  assert.equal(epochOrigin(historyOf('abc'), 'c', []).epoch_time_ms, 902);
});

test("only the epoch that a cluster opens on another cluster's snapshot is restored", () => {
  const restored = ['a', 'ac', 'cc', 'ab', 'abc', 'acc'].filter(
    (clusters) => epochOrigin(historyOf(clusters), 'c', ['e1']).restored,
  );
  assert.deepEqual(restored, ['ac']);
});
