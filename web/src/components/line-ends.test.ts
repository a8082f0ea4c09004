import assert from 'node:assert/strict';
import { test } from 'node:test';
import { edited, spliced } from './line-ends.ts';

test('an edit leaves the other line endings as they are', () => {
  for (const [value, shown, wanted] of [
    ['a\r\nb\rc\n', 'a\nbX|\nc\n', 'a\r\nbX\rc\n'],
    ['a\r\nb\r\n', 'a|b\n', 'ab\r\n'],
    ['a\r\n\nb', 'a|\nb', 'a\nb'],
    ['a\r\n\nb', 'a\n|b', 'a\r\nb'],
    ['a\r\nb', 'a\nb\n|', 'a\r\nb\r\n'],
    ['a\r\nb', 'x\ny|', 'x\ny'],
    ['a\r\nb', '|', ''],
  ] as const)
    assert.equal(edited(value, shown.replace('|', ''), shown.indexOf('|')), wanted);
});

test('pasted text replaces the selection unchanged', () => {
  assert.equal(spliced('a\r\nb\r\nc', 2, 3, 'x\ry\n'), 'a\r\nx\ry\n\r\nc');
});
