import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checksOf, needsToken } from './drill-checks.ts';

test('checks need a token unless they bring one, log in first, or expect a refusal', () => {
  for (const [typed, needs] of [
    ['', false],
    [' secret/data/app \n\n', true],
    ['{"path": "secret/data/app", "token": "t"}', false],
    ['{"path": "secret/data/app", "status": 403}', false],
    ['[{"path": "auth/approle/login", "body": {}}, {"path": "secret/data/app"}]', false],
    ['[{"path": "secret/data/app"}, {"path": "auth/approle/login", "body": {}}]', true],
  ] as const)
    assert.equal(needsToken(checksOf(typed) ?? assert.fail(typed)), needs, typed);
  assert.equal(checksOf('[{'), undefined);
});
