import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TOKEN } from '@holdfast/api/checks';
import { keysCheck } from '../readiness/keys-check.ts';
import { onCallTokenChecks, withTokenChecks } from './on-call-token.ts';

test('a working on-call token settles the warning about unused recovery keys, but not that about unseal keys', () => {
  const facts = { seal: { shares: 5, threshold: 3 }, quorumTime: undefined, hasToken: false };
  const states = (hasAutoSeal: boolean, works: boolean) =>
    withTokenChecks(
      [{ ...keysCheck({ ...facts, hasAutoSeal }, 200 * 86_400_000), name: 'readiness' }],
      works ? [TOKEN.go('')] : onCallTokenChecks(undefined, 0),
    ).map(({ state }) => state);
  assert.deepEqual(states(true, true), ['go']);
  assert.deepEqual(states(true, false), ['warn', 'stop']);
  assert.deepEqual(states(false, true), ['warn', 'go']);
  assert.equal(keysCheck({ ...facts, hasAutoSeal: true, setUp: 0 }, 86_400_000).state, 'go');
});
