import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FORWARDED_BODIES_MAX } from '@holdfast/core/base/limits';
import { descriptorLimit, lowLimitWarning, requestsInFlightMaxOf, shareDescriptors } from './descriptors.ts';

test('whatever the limit is, connections leave descriptors for storage, audit and replication', () => {
  for (const limit of [40, 64, 256, 1024, 4096, 20_000, 1_048_576]) {
    const { connections, strangers } = shareDescriptors(limit, 2);
    assert.ok(connections >= 1 && strangers >= 1);
    assert.ok(connections + strangers <= limit - Math.min(96, limit / 2), `limit ${limit}`);
  }
  assert.deepEqual(shareDescriptors(Number.POSITIVE_INFINITY, 1), { connections: 4096, strangers: 512 });
});

test('a low limit gets a warning with what it allows, and a usual one does not', () => {
  assert.match(
    lowLimitWarning(256, shareDescriptors(256, 1)) ?? '',
    /only 256 files.* 120 client connections/,
  );
  assert.equal(lowLimitWarning(65_536, shareDescriptors(65_536, 1)), undefined);
  assert.ok(descriptorLimit() > 0);
});

test('requests that wait for their clients cannot take every slot, with any number of listeners', () => {
  for (const listeners of [1, 2, 5]) {
    const shares = shareDescriptors(1_048_576, listeners);
    assert.ok(requestsInFlightMaxOf(shares) > shares.connections + FORWARDED_BODIES_MAX);
  }
});
