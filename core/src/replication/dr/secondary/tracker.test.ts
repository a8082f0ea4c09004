import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AssertionError } from '../../../base/assert.ts';
import { testEnv } from '../../../base/testing/env.ts';
import { SecondaryTracker } from './tracker.ts';

function connected(): SecondaryTracker {
  const tracker = new SecondaryTracker(testEnv().clock);
  tracker.connecting();
  tracker.connected({ primaryClusterId: 'A' });
  return tracker;
}

test('a snapshot does not change afterwards', () => {
  const tracker = connected();
  const progress = tracker.syncing();
  const before = tracker.snapshot();
  const copy = structuredClone(before);
  progress.done = 5;
  assert.equal(tracker.snapshot().progress?.done, 5);
  tracker.disconnected(new Error('cut'));
  assert.deepEqual(before, copy);
  assert.equal(tracker.snapshot().progress, undefined);
});

test('an error is shown until the next stream starts', () => {
  const tracker = connected();
  tracker.disconnected(new Error('cut'));
  tracker.connecting();
  tracker.connected({});
  assert.equal(tracker.snapshot().error, 'cut');
  tracker.streaming(7);
  const { state, connection, error, lastRemoteWal } = tracker.snapshot();
  assert.deepEqual([state, connection, error, lastRemoteWal], ['stream-wals', 'ready', undefined, 7]);
});

test('a secondary cannot stream during a sync, and its durable index cannot decrease', () => {
  const tracker = connected();
  tracker.syncing();
  assert.throws(() => tracker.streaming(7), AssertionError);
  tracker.synced();
  tracker.streaming(7);
  assert.throws(() => tracker.streamed(6), AssertionError);
});
