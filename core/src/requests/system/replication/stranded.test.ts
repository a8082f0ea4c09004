import assert from 'node:assert/strict';
import { test } from 'node:test';
import { expandId } from './stranded.ts';

test('the first characters of the id of a stranded set are enough when no other begins with them', () => {
  const ids = ['122-9d1029bc', '122-9d1029bc3cb1d720', '7-00ff'];
  assert.equal(expandId(ids, '7'), '7-00ff');
  assert.equal(expandId(ids, '122-9d1029bc'), '122-9d1029bc', 'a whole id is meant itself');
  assert.equal(expandId(ids, '9'), '9', 'the answer names what was asked for');
  assert.throws(() => expandId(ids, '122'), /several stranded sets/);
});
