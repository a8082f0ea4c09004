import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LOG_RETAINED_RECORDS_MIN, SECONDARY_ABSENT_MS_MAX } from '../../base/limits.ts';
import { followerOf, retainFrom } from './retention.ts';

const MIN = LOG_RETAINED_RECORDS_MIN;
const log = { oldest: 1, head: 10 * MIN, fitsFrom: 1 };
const overLimit = { ...log, fitsFrom: log.head + 1 - 4 * MIN };

test('without followers only the last WAL entries are retained', () => {
  assert.equal(retainFrom(log, []), log.head + 1 - MIN);
  assert.equal(retainFrom({ ...log, head: 5 }, []), 1);
});

test('a live follower retains the WAL from the entry it needs next', () => {
  assert.equal(retainFrom(log, [{ needs: 3 * MIN, silentMs: 0 }]), 3 * MIN);
  assert.equal(retainFrom(log, [{ needs: log.head + 1, silentMs: 0 }]), log.head + 1 - MIN);
});

test('the slowest of several followers counts', () => {
  const followers = [
    { needs: 5 * MIN, silentMs: 0 },
    { needs: 2 * MIN, silentMs: 1000 },
  ];
  assert.equal(retainFrom(log, followers), 2 * MIN);
});

test('no follower retains more than the bound, so a dead one cannot fill the disk', () => {
  assert.equal(retainFrom(overLimit, [{ needs: 1, silentMs: 0 }]), log.head + 1 - 4 * MIN);
});

test('a follower that was away too long retains nothing', () => {
  const away = { needs: 1, silentMs: SECONDARY_ABSENT_MS_MAX + 1 };
  assert.equal(retainFrom(log, [away]), log.head + 1 - MIN);
});

test('a follower with an unknown position retains everything within the bound', () => {
  assert.equal(retainFrom(overLimit, [{ needs: undefined, silentMs: 0 }]), log.head + 1 - 4 * MIN);
});

test('fewer WAL entries are retained when they are large', () => {
  assert.equal(retainFrom({ ...log, fitsFrom: log.head - 9 }, []), log.head - 9);
  assert.equal(retainFrom({ ...log, fitsFrom: log.head + 1 }, []), log.head, 'the newest stays');
});

test('entries that are already trimmed are not retained again', () => {
  const from = 9 * MIN;
  assert.ok(retainFrom({ ...log, oldest: from + 5 }, [{ needs: from, silentMs: 0 }]) >= from + 5);
});

test('a follower needs the entries it lacks, and during a Merkle sync those written since it began', () => {
  const seen = { applied: 7, pinned: 3, connected: true, lastHeardMonotonic: 100 };
  assert.deepEqual(followerOf(seen, 0, 150), { needs: 8, silentMs: 0 });
  assert.deepEqual(followerOf({ ...seen, connected: false }, 0, 150), { needs: 8, silentMs: 50 });
  assert.deepEqual(followerOf({ ...seen, applied: undefined }, 0, 150), { needs: 3, silentMs: 0 });
  assert.deepEqual(followerOf(undefined, 20, 150), { needs: undefined, silentMs: 130 });
});
