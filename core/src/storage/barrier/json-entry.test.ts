import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Bytes, text, utf8 } from '../../base/bytes.ts';
import { type DocumentFormat, parseJsonEntry, putJson } from './json-entry.ts';
import type { Tx } from './store.ts';

function stored(document: unknown, format?: DocumentFormat): Bytes {
  const written: Bytes[] = [];
  const tx: Pick<Tx, 'put'> = { put: (_key, value) => written.push(value) };
  putJson(tx as Tx, 'key', document, format);
  return written[0] as Bytes;
}

test('a document without a new restriction is the plain JSON that released versions read', () => {
  assert.equal(text(stored({ name: 'a' })), '{"name":"a"}');
});

test('a document in format 3 is read back, and a reader of plain JSON fails on it', () => {
  const bytes = stored({ allowed: ['Ops'] }, 3);
  assert.deepEqual(parseJsonEntry(bytes), { allowed: ['Ops'] });
  assert.throws(() => JSON.parse(text(bytes)), SyntaxError);
});

test('a document in a newer format is refused by name', () => {
  assert.throws(() => parseJsonEntry(utf8('format 5\n{}')), /format 5 by a newer version/);
});
