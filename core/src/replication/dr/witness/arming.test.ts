import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Arming } from './arming.ts';

test('a new active node changes nothing, and is free only over a position that is open', () => {
  for (const stored of [7, 'open'] as const) {
    const arming = new Arming();
    const beat = arming.heartbeat(9, 9);
    beat.answered?.();
    const renewal = arming.renewal(stored, 9);
    assert.deepEqual([beat.intent, renewal.position, arming.isFree], ['unchanged', stored, false]);
    renewal.landed();
    assert.equal(arming.isFree, stored === 'open');
  }
});

test('the gate closes first, and the pair arms when the secondary has what passed it', () => {
  const arming = new Arming();
  arming.renewal('open', 5).landed();
  arming.arm(7);
  assert.deepEqual(
    [arming.isFree, arming.heartbeat(6, 6).intent, arming.renewal('open', 6).position],
    [false, 'open', 'open'],
  );
  assert.deepEqual([arming.heartbeat(7, 7).intent, arming.renewal('open', 7).position], ['armed', 7]);
  assert.equal(arming.heartbeat(3, 7).intent, 'unchanged');
});

test('a response frees the primary only if it has not armed since that heartbeat', () => {
  const arming = new Arming();
  arming.open();
  const early = arming.heartbeat(0, 0);
  arming.arm(0);
  arming.heartbeat(0, 0);
  arming.open();
  early.answered?.();
  assert.equal(arming.isFree, false);
  arming.heartbeat(0, 0).answered?.();
  assert.equal(arming.isFree, true);
});

test('an open record does not free the primary once a permit may have named it', () => {
  const arming = new Arming();
  const renewal = arming.renewal('open', 0);
  arming.arm(0);
  arming.heartbeat(0, 0);
  renewal.landed();
  arming.heartbeat(0, 0);
  arming.open();
  assert.equal(arming.isFree, false);
});
