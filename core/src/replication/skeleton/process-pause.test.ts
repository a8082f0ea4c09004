/** A primary must detect by either clock that it was paused or suspended, without false positives. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PROCESS_PAUSE_MS } from '../../base/limits.ts';
import { PauseDetector } from './process-pause.ts';

function clocks() {
  const at = { now: 1_704_067_200_000, monotonic: 5000 };
  return { at, pause: new PauseDetector({ now: () => at.now, monotonic: () => at.monotonic }) };
}

test('a gap in either clock is noticed, once', () => {
  for (const clock of ['now', 'monotonic'] as const) {
    const { at, pause } = clocks();
    at[clock] += PROCESS_PAUSE_MS + 1;
    assert.equal(pause.detected(), true);
    assert.equal(pause.detected(), false);
  }
});

test('a process that is polled often enough is never seen as paused, however long it runs', () => {
  const { at, pause } = clocks();
  for (let i = 0; i < 10; i++) {
    at.now += PROCESS_PAUSE_MS;
    at.monotonic += PROCESS_PAUSE_MS;
    assert.equal(pause.detected(), false);
  }
});

test('a wall clock that is set back neither hides a gap nor counts as one', () => {
  const { at, pause } = clocks();
  at.now -= 3_600_000;
  assert.equal(pause.detected(), false);
  at.now -= 3_600_000;
  at.monotonic += PROCESS_PAUSE_MS + 1;
  assert.equal(pause.detected(), true);
});
