import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ActivityTracker } from './activity.ts';
import { UNKNOWN_DISK } from './disk-space.ts';

test('writes alone do not count as a change of the cluster, and an election does', () => {
  let ms = 0;
  const pace = new ActivityTracker({ now: () => ms, monotonic: () => ms });
  const later = (term: number, appliedIndex: number, hasLeader = true) => {
    ms += 5000;
    return pace.activityOf(
      [{ active: true, disk: UNKNOWN_DISK, hasLeader, savedVoters: '', raft: { term, appliedIndex } }],
      '',
    );
  };
  assert.deepEqual(
    [later(1, 1), later(1, 2), later(1, 2), later(2, 2), later(2, 2, false), later(2, 2, false)],
    ['changing', 'writing', 'idle', 'changing', 'changing', 'changing'],
  );
});
