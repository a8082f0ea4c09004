import assert from 'node:assert/strict';
import { test } from 'node:test';
import { storeAt } from '../testing/memory-raft.ts';
import { isCurrent, isStoreMajorityPending, whyNoStoreMajority } from './store-quorum.ts';

test('a store counts for a promotion or a removal only if it is known to hold all data', () => {
  for (const [active, store, counts] of [
    [storeAt(50), storeAt(40), true],
    [storeAt(50), undefined, false],
    [storeAt(50), storeAt(50, { state: 'damaged' }), false],
    [storeAt(50), storeAt(0, { state: 'incomplete' }), false],
    [storeAt(50), storeAt(50, { problem: 'no space left on device' }), false],
    [storeAt(50, { prepared: 'x' }), storeAt(50), false],
    [storeAt(50, { prepared: 'x' }), storeAt(50, { prepared: 'x' }), true],
    [storeAt(50, { swapped: 50 }), storeAt(49), false],
    [storeAt(51, { swapped: 50 }), storeAt(50), true],
    [storeAt(50, { logStart: 41 }), storeAt(40), true],
    [storeAt(50, { logStart: 42 }), storeAt(40), false],
  ] as const) {
    assert.equal(isCurrent(store, [active, store]), counts);
    assert.equal(whyNoStoreMajority([active, store], [active, store, active]) === undefined, counts);
  }
});

test('a store that is far behind is not promoted, but its data counts', () => {
  const all = [storeAt(5000), storeAt(40)];
  assert.equal(isCurrent(all[1], all), false);
  assert.equal(whyNoStoreMajority(all, all), undefined);
});

test('a change waits only for stores that report themselves as complete and do not count yet', () => {
  const active = storeAt(51, { swapped: 50 });
  for (const [store, isPending] of [
    [storeAt(49, { prepared: 'x' }), true],
    [storeAt(50, { swapped: 50 }), false],
    [storeAt(49, { state: 'incomplete' }), false],
    [storeAt(49, { problem: 'no space left on device' }), false],
    [undefined, false],
  ] as const)
    assert.equal(isStoreMajorityPending([active, store], [active, store, active]), isPending);
});
