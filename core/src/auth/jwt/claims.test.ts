import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkBoundClaims } from './claims.ts';

test('a single number matches by its whole part, and a number in a list matches nothing', () => {
  const check = (bound: unknown, claim: unknown) => () =>
    checkBoundClaims({ v: bound }, 'string', { v: claim });
  for (const admitted of [check(1, 1.5), check([1, 2], 2), check('a', [1, 'a'])]) {
    assert.doesNotThrow(admitted);
  }
  for (const refused of [
    check(2, 1.5),
    check(1.5, 1.5),
    check([1, 2], [2]),
    check('1', 1),
    check(2 ** 53, 2 ** 53),
  ]) {
    assert.throws(refused, /does not match/);
  }
});
