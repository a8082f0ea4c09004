import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Claim, isFork, objectionTo } from './claim.ts';

const own: Claim = { address: 'own', generation: 1 };
const moved: Claim = { address: 'new', generation: 1, move: { from: ['old'], index: 10 } };
const moving: Claim = { ...moved, inTransit: true };

test('a node at a new address needs every entry that it was seen with elsewhere', () => {
  for (const [other, address, index, objection] of [
    [moving, 'old', 10, undefined],
    [moving, 'old', 11, 'outdated'],
    [moving, 'third', 11, 'outdated'],
    [moving, 'new', 11, undefined],
    [moved, 'old', 11, 'outdated'],
    [moved, 'third', 11, undefined],
  ] as const) {
    assert.equal(objectionTo(other, own, false, { address, index }), objection, `${address} ${index}`);
  }
});

test('a recovery is followed to an unexpected address only by a node that is in transit itself', () => {
  const recovered = { ...moving, generation: 2 };
  assert.equal(objectionTo(recovered, own, false, undefined), 'recovered');
  assert.equal(objectionTo(own, recovered, false, undefined), 'recovered');
  assert.equal(objectionTo(recovered, own, true, undefined), undefined);
  assert.equal(objectionTo(recovered, { ...own, inTransit: true }, false, undefined), undefined);
});

test('an isolated copy is refused even at the expected address', () => {
  assert.equal(objectionTo({ ...moved, isolated: true }, own, true, undefined), 'isolated');
  assert.equal(objectionTo(moved, { ...own, isolated: true }, true, undefined), 'isolated');
});

test('an ordinary removal, and a recovery after a lost quorum, are no fork', () => {
  assert.equal(isFork(moved, own, true, undefined), false);
  assert.equal(isFork({ ...moved, generation: 2 }, own, false, undefined), false);
  assert.equal(isFork({ ...moved, generation: 2 }, own, true, undefined), true);
});
