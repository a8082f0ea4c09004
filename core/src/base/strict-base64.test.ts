import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toBase64, utf8 } from './bytes.ts';
import { strictBase64 } from './strict-base64.ts';

test('base64 may contain line breaks', () => {
  for (let length = 0; length < 20; length++) {
    const bytes = utf8('The quick brown fox jumps'.slice(0, length));
    const encoded = toBase64(bytes);
    for (const text of [
      encoded,
      `${encoded}\r\n`,
      ` ${encoded} \t`,
      ` ${encoded.replaceAll(/(.{3})/g, '$1\n')}`,
    ]) {
      assert.deepEqual(strictBase64(text), bytes, text);
    }
  }
});

test('invalid base64 is refused at the offset where Go’s decoder stops', () => {
  // Positions as Go 1.24 gives them.
  const cases: [string, number][] = [
    ['!!', 0],
    ['YWFh!', 4],
    ['YQ', 0],
    ['YWFhY', 4],
    ['YW\fFh', 2],
    ['YWFhYQ', 4],
    ['YQ=', 3],
    ['YQ=x', 2],
    ['Y===', 1],
    ['====', 0],
    ['YQ==YQ==', 4],
    ['_-8=', 0],
    ['YWFhé', 4],
    ['4111 1111 1111 1111', 4],
    [' 4111\t1111', 5],
    ['YQ= =', 2],
  ];
  for (const [text, at] of cases) assert.equal(strictBase64(text), at, text);
});
