import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findOuterWhitespace, tokenText } from './pasted.ts';

const JWT = 'eyJhbGciOiJFUzUxMiJ9.eyJhZGRyIjoiaHR0cHM6Ly9hLmV4YW1wbGUuY29tIn0.AbC-_123';
const KEY = 'q1Zk9+/x7c2bq1Zk9+/x7c2bq1Zk9+/x7c2bq1Zk9+8=';

test('a token means the same however it was pasted', () => {
  const table: readonly (readonly [string, string])[] = [
    [JWT, JWT],
    [`  ${JWT}\n`, JWT],
    [JWT.replace(/(.{20})/g, '$1\r\n'), JWT],
    [JWT.replace(/(.{20})/g, '$1\n> '), JWT],
    [`> > ${JWT.replace(/(.{20})/g, '$1\n> > ')}`, JWT],
    [`> ${JWT.replace(/(.{20})/g, '$1 > ')} `, JWT],
    [`"${JWT}"`, JWT],
    [`“${JWT}”`, JWT],
    [`<${JWT}>`, JWT],
    [`wrapping_token:                  ${JWT}\n`, JWT],
    [`"token": "${JWT}",`, JWT],
    [`token                hvs.CAESIJ`, 'hvs.CAESIJ'],
    [`Initial Root Token: hvs.CAESIJ`, 'hvs.CAESIJ'],
    [`Unseal Key 1: ${KEY}`, KEY],
    [`${KEY.slice(0, 10)}\u200b${KEY.slice(10)}\u00a0`, KEY],
    [`'${KEY}' `, KEY],
    // A name that an operator chose for the root token of a development server.
    ['my:root', 'my:root'],
    ['token', 'token'],
    ['', ''],
    ['  ', ''],
  ];
  for (const [pasted, meant] of table) assert.equal(tokenText(pasted), meant, JSON.stringify(pasted));
});

test('a password keeps its whitespace unless the user removes it', () => {
  const table: readonly (readonly [string, string | undefined])[] = [
    ['secret', undefined],
    ['two words', undefined],
    ['secret\n', 'ends with a line break'],
    ['secret ', 'ends with a space'],
    [' secret', 'begins with a space'],
    [' secret\r\n', 'begins with a space and ends with a line break'],
    ['-----BEGIN KEY-----\nabc\n-----END KEY-----\n', undefined],
    ['   ', undefined],
    ['', undefined],
  ];
  for (const [value, text] of table) {
    const edge = findOuterWhitespace(value);
    assert.equal(edge?.text, text, JSON.stringify(value));
    if (edge !== undefined) assert.equal(edge.without, 'secret');
  }
});
