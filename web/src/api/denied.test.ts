import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deniedText } from './denied.ts';
import { ServerError } from './server-error.ts';

test("a permission refusal is reworded as a sentence, and every other one keeps the server's text", () => {
  const denied = new ServerError(403, ['1 error occurred:\n\t* permission denied\n\n']);
  assert.equal(deniedText(denied, true), 'Your token does not allow this. A policy can grant it.');
  assert.match(
    deniedText(new ServerError(403, ['permission denied']), false) ?? '',
    /^The token is invalid, or/,
  );
  const unknown = new ServerError(403, ['2 errors occurred:\n\t* permission denied\n\t* invalid token\n\n']);
  assert.match(deniedText(unknown, false) ?? '', /^The token is invalid\./);
  for (const other of [
    new ServerError(403, ['user is not in the group']),
    new ServerError(400, ['permission denied']),
    new ServerError(0, []),
    new Error('permission denied'),
  ]) {
    assert.equal(deniedText(other, true), undefined, other.message);
  }
});
