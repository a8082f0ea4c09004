import assert from 'node:assert/strict';
import { test } from 'node:test';
import { countText, matches, pageRange, parsePage } from './filter.ts';

test('every word has to be in the name, in any case and order', () => {
  assert.ok(matches('payments/Database', 'data pay'));
  assert.ok(matches('payments', ''));
  assert.ok(matches('payments', '  '));
  assert.equal(matches('payments', 'pay x'), false);
  assert.ok(matches('a.*b', '.*'), 'a filter is no pattern');
});

test('the count shows the visible names, and whether there may be more', () => {
  assert.equal(countText(1_000, 1_000, '', false), '1,000');
  assert.equal(countText(12, 1_000, 'a', false), '12 of 1,000');
  assert.equal(countText(500, 500, '', true), '500 loaded so far');
  assert.equal(countText(0, 500, 'a', true), '0 of 500 loaded so far');
});

test('a page beyond the end is the last one, and an empty list has one page', () => {
  assert.deepEqual(pageRange(2, 60), { page: 2, start: 25, end: 50 });
  assert.deepEqual(pageRange(9, 60), { page: 3, start: 50, end: 60 });
  assert.deepEqual(pageRange(3, 50), { page: 2, start: 25, end: 50 });
  assert.deepEqual(pageRange(4, 0), { page: 1, start: 0, end: 0 });
});

test('an address without a valid page number names the first page', () => {
  assert.equal(parsePage('41'), 41);
  for (const text of [null, '', '0', '-1', '1.5', '1e9', 'x']) assert.equal(parsePage(text), 1);
});
