import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorList } from './refusal.ts';

test("a list of errors has Vault's multi-error format, with their count", () => {
  assert.equal(errorList(['one']), '1 error occurred:\n\t* one\n\n');
  assert.equal(errorList(['one', 'two']), '2 errors occurred:\n\t* one\n\t* two\n\n');
});
