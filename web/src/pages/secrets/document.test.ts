import assert from 'node:assert/strict';
import { test } from 'node:test';
import { jsonBody, jsonText } from '../../api/exact-json.ts';
import { parseDocument, patchBetween, readRows, rowsOf, shownText } from './document.ts';

test('every value comes back from its row unchanged', () => {
  const text = String.raw`{"__proto__":"x"," k ":" a\r\n\u0000 ","n":1.0,"s":"1.0","z":null,"o":{"__proto__":[-0]},"e":""}`;
  assert.equal(jsonBody(readRows(rowsOf(parseDocument(text)) ?? []).document), text);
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

test('what is no JSON object is refused with the line, and without the secret', () => {
  assert.throws(() => parseDocument('{\n  "password": hunter2\n}'), {
    message: 'This is not valid JSON: check line 2.',
  });
  assert.throws(() => parseDocument('{\n  "a": "b"'), { message: 'This is not valid JSON: check line 2.' });
  for (const text of ['[1]', '"x"', 'null', '3']) assert.throws(() => parseDocument(text), /JSON object/);
});

test('a patch holds only what changed, and refuses a new null', () => {
  const patch = (a: string, b: string) => jsonBody(patchBetween(parseDocument(a), parseDocument(b)));
  assert.equal(
    patch('{"z":null,"gone":1,"n":1,"o":{"a":1,"b":2}}', '{"z":null,"n":1.0,"o":{"a":1},"__proto__":{}}'),
    '{"gone":null,"n":1.0,"o":{"b":null},"__proto__":{}}',
  );
  assert.throws(() => patch('{}', '{"o":{"a":null}}'), /cannot store null/);
});
