import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nextTimeout, pauseMs, TIMEOUT_MS_MAX, TIMEOUT_MS_MIN, unknownSince } from './poll-timing.ts';

test('a visible page polls again within a second, so that a role shows within two', () => {
  assert.ok(pauseMs(false, false) <= 1_000);
  for (const hidden of [false, true])
    assert.ok(pauseMs(true, hidden) < 500, 'sooner while something is awaited');
});

test('the timeout grows until slow responses arrive, and then stays', () => {
  for (const tookMs of [10, 3_999, 5_000, 15_000]) {
    let patience = TIMEOUT_MS_MIN;
    let unheard = 0;
    for (let question = 0; question < 20; question += 1) {
      const answered = tookMs < patience;
      patience = nextTimeout(patience, Math.min(tookMs, patience), answered);
      if (!answered) unheard += 1;
    }
    assert.ok(unheard <= 2, `${unheard} of 20 questions went unheard at ${tookMs} ms`);
  }
});

test('the timeout is bounded, a refused connection does not raise it, and fast responses reset it', () => {
  let patience = TIMEOUT_MS_MIN;
  for (let i = 0; i < 10; i += 1) patience = nextTimeout(patience, 1, false);
  assert.equal(patience, TIMEOUT_MS_MIN);
  for (let i = 0; i < 10; i += 1) patience = nextTimeout(patience, patience, false);
  assert.equal(patience, TIMEOUT_MS_MAX);
  assert.equal(nextTimeout(patience, 20, true), TIMEOUT_MS_MIN);
});

test('the state is unknown without a response, or after five seconds without a status', () => {
  const since = (more: object) => unknownSince({ reachable: true, at: 60_000, ...more });
  assert.equal(since({ statusLostAt: 59_000 }), undefined);
  assert.equal(since({ statusLostAt: 50_000 }), 50_000);
  assert.equal(since({ reachable: false }), 60_000);
});
