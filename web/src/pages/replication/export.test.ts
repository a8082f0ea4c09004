import assert from 'node:assert/strict';
import { test } from 'node:test';
import { recordLines } from './export.ts';

function answer(...records: readonly string[]): string {
  return `{"request_id":"x","data":{"id":"records","records":[${records.join(',')}],"next_index":null},"warnings":null}`;
}

test('a line for each record, with every digit of its numbers', () => {
  const one = '{"index":1,"value":{"id":12345678901234567890,"rate":1.10,"none":null}}';
  const two = '{"index":2,"value":{"list":[1,{"a":[]}],"deep":{"data":{"records":[{"x":1}]}}}}';
  assert.deepEqual(recordLines(answer(one, two)), [one, two]);
});

test('texts that look like JSON stay texts', () => {
  const text = JSON.stringify({ key: '"data":{"records":[{}]}\\', value: ']},{"a\nb' });
  assert.deepEqual(recordLines(answer(text, text)), [text, text]);
});

test('whitespace between tokens is dropped, because each record is one line', () => {
  const spread = JSON.stringify({ data: { records: [{ a: 'b c', n: [1, 2] }] } }, null, 2);
  assert.deepEqual(recordLines(spread), ['{"a":"b c","n":[1,2]}']);
});

test('nested lists of the same name are not records', () => {
  assert.deepEqual(recordLines(answer()), []);
  assert.deepEqual(recordLines('{"records":[{"a":1}],"data":{"x":{"records":[{"a":1}]}}}'), []);
});
