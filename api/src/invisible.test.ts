import assert from 'node:assert/strict';
import { test } from 'node:test';
import { firstInvisible, positionWithInvisible, withInvisibleNamed } from './invisible.ts';

test('invisible characters are named, and all others stay', () => {
  assert.equal(withInvisibleNamed('a\u00a0\u200b\u202e\u{e0041}b'), 'a<U+00A0><U+200B><U+202E><U+E0041>b');
  assert.equal(firstInvisible('a \t\r\né鍵🔑'), undefined);
  assert.equal(firstInvisible('🔑\u00ad\u00a0'), 'U+00AD');
});

test('a reported position reveals no visible character', () => {
  assert.equal(positionWithInvisible('here', 's\u00a0', 0), 'here');
  assert.equal(positionWithInvisible('here', 's\u00a0', 1), 'here (invisible character U+00A0)');
});
