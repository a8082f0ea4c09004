import assert from 'node:assert/strict';
import { test } from 'node:test';
import { responseIn } from './connection.ts';

test('a response counts only when its last byte has arrived', () => {
  for (const [rest, status, body, isLast] of [
    ['204 No Content\r\nDate: today\r\n\r\n', 204, '', false],
    ['403 Forbidden\r\ncontent-length: 2\r\nConnection: close\r\n\r\n{}', 403, '{}', true],
    [
      '200 OK\r\nTransfer-Encoding: chunked\r\n\r\na\r\n12340\r\n\r\n5\r\n1\r\n6\r\n0\r\n\r\n',
      200,
      '12340\r\n\r\n56',
      false,
    ],
  ] as const) {
    const text = `HTTP/1.1 ${rest}`;
    assert.deepEqual(responseIn(text), { status, body, isLast });
    for (let end = 0; end < text.length; end++) assert.equal(responseIn(text.slice(0, end)), undefined);
  }
});
