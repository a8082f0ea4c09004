import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isObject, messageOf, parseBool } from './values.ts';

test('anything that is thrown has a message', () => {
  assert.deepEqual([new Error('a'), 'b', 3, undefined].map(messageOf), ['a', 'b', '3', 'undefined']);
});

test('null, arrays and exact numbers are not JSON objects', () => {
  const exact = JSON.rawJSON('1.0');
  assert.deepEqual([{}, Object.create(null), { rawJSON: '1' }].map(isObject), [true, true, true]);
  assert.deepEqual([null, [], exact, 'a', 1, undefined].filter(isObject), []);
});

test('booleans are spelled as in Go', () => {
  for (const text of ['1', 't', 'T', 'true', 'TRUE', 'True']) assert.equal(parseBool(text), true, text);
  for (const text of ['0', 'f', 'F', 'false', 'FALSE', 'False']) assert.equal(parseBool(text), false, text);
  for (const text of ['', 'yes', 'tRUE', ' true', '2']) assert.equal(parseBool(text), undefined, text);
});
