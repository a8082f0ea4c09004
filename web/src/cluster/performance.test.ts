import assert from 'node:assert/strict';
import { test } from 'node:test';
import { joinedAsSecondary, performanceIn, performanceRole, secondaryProblem } from './performance.ts';

const status = (performance: object) => performanceIn({ performance });
const secondary = (change: object = {}) =>
  status({
    mode: 'secondary',
    connection_state: 'ready',
    lag_seconds: 0,
    partial: false,
    fenced: null,
    ...change,
  });

test('the header names the role, and the worst state of a secondary', () => {
  const cutOff = { connection_state: 'transient_failure' };
  for (const [given, text] of [
    [status({ mode: 'disabled' }), undefined],
    [status({ mode: 'primary', state: 'running' }), 'Performance primary'],
    [secondary(), 'Performance secondary'],
    [secondary(cutOff), 'Performance secondary, cut off'],
    [secondary({ connection_state: 'idle' }), 'Performance secondary, idle'],
    [secondary({ ...cutOff, partial: true }), 'Performance secondary, syncing'],
    [secondary({ connection_state: 'idle', fenced: { reason: 'replaced' } }), 'Fenced performance primary'],
  ] as const)
    assert.equal(performanceRole(given), text);
});

test('a secondary that is cut off reports the age of its data, or that it is unknown', () => {
  const text = (lag_seconds: number | null) => {
    const given = secondary({ connection_state: 'connecting', lag_seconds });
    assert.ok(given?.mode === 'secondary');
    return secondaryProblem(given)?.text ?? '';
  };
  assert.match(text(124.2), /^The shared data is up to 2 min 5 s old\./);
  assert.match(text(null), /is unknown\./);
});

test('joining a set ends the session, and a demotion or an unseal does not', () => {
  assert.equal(joinedAsSecondary(status({ mode: 'disabled' }), secondary()), true);
  assert.equal(joinedAsSecondary(status({ mode: 'bootstrapping' }), secondary()), true);
  assert.equal(joinedAsSecondary(status({ mode: 'primary' }), secondary()), false);
  assert.equal(joinedAsSecondary(undefined, secondary()), false);
});
