import assert from 'node:assert/strict';
import { test } from 'node:test';
import { jsonText } from '../../api/exact-json.ts';
import {
  checkStorable,
  parseDocument,
  patchBetween,
  readRows,
  rowsOf,
  shownText,
  unseenIn,
} from './document.ts';

test('every value comes back from its row unchanged', () => {
  const text = String.raw`{"7":1e400,"t":true,"u":"\ud800\t\r","__proto__":"x"," k ":" a\r\n\u0000 ","n":1.0,"s":"1.0","z":null,"o":{"__proto__":[-0]},"e":""}`;
  assert.equal(JSON.stringify(readRows(rowsOf(parseDocument(text)) ?? []).document), text);
});

test('keys that an input would lose do not fit into rows', () => {
  for (const key of ['', 'a\nb', 'a\r']) assert.equal(rowsOf({ [key]: '' }), undefined);
});

test('a row of type JSON does not fall back to a string', () => {
  assert.match(
    readRows([{ id: 4, key: 'pin', value: '007', isJson: true }]).errors[4] ?? '',
    /not valid JSON/,
  );
});

test('texts are shown as they are, other values as JSON', () => {
  assert.equal(shownText('"quoted"'), '"quoted"');
  assert.equal(shownText({ a: [1] }), jsonText({ a: [1] }));
  assert.equal(shownText(null), 'null');
});

test('input that is not a JSON object is refused with the line, and without the secret', () => {
  assert.throws(() => parseDocument('{\n  "password": hunter2\n}'), {
    message: 'This is not valid JSON: check line 2.',
  });
  assert.throws(() => parseDocument('{\n  "a": "b"'), { message: 'This is not valid JSON: check line 2.' });
  for (const text of ['[1]', '"x"', 'null', '3']) assert.throws(() => parseDocument(text), /JSON object/);
});

test('a patch holds only what changed, and refuses a new null', () => {
  const patch = (a: string, b: string) => JSON.stringify(patchBetween(parseDocument(a), parseDocument(b)));
  assert.equal(
    patch('{"z":null,"gone":1,"n":1,"o":{"a":1,"b":2}}', '{"z":null,"n":1.0,"o":{"a":1},"__proto__":{}}'),
    '{"gone":null,"n":1.0,"o":{"b":null},"__proto__":{}}',
  );
  assert.throws(() => patch('{}', '{"o":{"a":null}}'), /cannot store null/);
});

test('invisible characters and whitespace in a value are named', () => {
  for (const value of ['', 'a b', 'a\n\tb\n', '👩‍💻', 1]) assert.equal(unseenIn(value), undefined);
  for (const value of ['a\0', 'a\rb', '\ud800', 'a\u200bb', 'a\u00a0b'])
    assert.equal(unseenIn(value), 'has invisible characters');
  assert.deepEqual([' ', 'a\n', 'a\r\nb'].map(unseenIn), [
    'is only whitespace',
    'ends with a line break',
    'has CRLF line endings',
  ]);
});

test('what the server would replace with U+FFFD is refused', () => {
  checkStorable(parseDocument(String.raw`{"a": ["\ud83d\udd11", "\\ud800", null, 1.0, true]}`));
  for (const k of ['\ud800', [['\udc00']], { '\ud800': 1 }])
    assert.throws(() => checkStorable({ a: '', k }), /"k" is not valid Unicode/);
});
