import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from './bytes.ts';
import { slabBytes, slabUtf8 } from './slab.ts';

test('arrays from many slabs are zeroed, and none overlaps another', () => {
  const pieces = Array.from({ length: 255 }, (_, i) => {
    const piece = slabBytes(i * 37);
    assert.deepEqual(piece, new Uint8Array(i * 37));
    return piece.fill(i);
  });
  for (const [i, piece] of pieces.entries()) assert.deepEqual(piece, new Uint8Array(i * 37).fill(i));
});

test('slabUtf8 encodes any characters correctly', () => {
  for (const text of ['', 'a\x7f', 'a\x80', 'é', 'k😀']) assert.deepEqual(slabUtf8(text), utf8(text));
});
