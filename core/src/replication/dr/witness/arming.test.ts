import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Arming } from './arming.ts';

test('a new process is not free, and a renewal of unknown outcome frees nothing', () => {
  const arming = new Arming();
  for (const hasLanded of [false, true]) {
    arming.beginRenewal();
    arming.endRenewal(hasLanded);
    assert.equal(arming.isFree, hasLanded);
  }
});

test('no permit leaves during a renewal, or before the secondary has what passed the open gate', () => {
  const arming = new Arming();
  arming.beginRenewal();
  arming.arm('old', 5);
  assert.equal(arming.heartbeat(5).permit, undefined);
  arming.endRenewal(true);
  arming.arm('new', 7);
  assert.deepEqual(
    [arming.isFree, arming.heartbeat(6).permit, arming.heartbeat(7).permit],
    [false, undefined, 'new'],
  );
});

test('an answer frees the primary only if no permit was sent after its heartbeat', () => {
  const arming = new Arming();
  const early = arming.heartbeat(0);
  arming.arm('stamp', 0);
  arming.heartbeat(0);
  arming.disarm();
  early.answered?.();
  assert.equal(arming.isFree, false);
  arming.heartbeat(0).answered?.();
  assert.equal(arming.isFree, true);
});
