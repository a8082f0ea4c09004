import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../base/bytes.ts';
import { parseJsonEntry } from './json-entry.ts';

test('a document that an earlier release stored after a format line is read', () => {
  for (const format of [3, 4])
    assert.deepEqual(parseJsonEntry(utf8(`format ${format}\n{"allowed":["Ops"]}`)), { allowed: ['Ops'] });
});

test('a document in a newer format is refused by name', () => {
  assert.throws(() => parseJsonEntry(utf8('format 5\n{}')), /format 5 by a newer version/);
});
