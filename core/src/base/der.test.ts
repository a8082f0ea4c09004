import assert from 'node:assert/strict';
import { test } from 'node:test';
import { concat } from './bytes.ts';
import { element, readElement, SEQUENCE } from './der.ts';

test('an element of every length round-trips', () => {
  for (const length of [0, 1, 127, 128, 255, 256, 65_535, 65_536, 16_777_216]) {
    const content = new Uint8Array(length).fill(7);
    const whole = element(SEQUENCE, content);
    const after = Uint8Array.of(1, 2);
    assert.deepEqual(readElement(concat(whole, after), SEQUENCE), { content, whole, after });
  }
  assert.equal(element(SEQUENCE, new Uint8Array(127)).length, 129);
  assert.equal(element(SEQUENCE, new Uint8Array(128)).length, 131);
});

test('a truncated or indefinite-length element, or one with another tag, is rejected', () => {
  const whole = element(SEQUENCE, new Uint8Array(200));
  assert.equal(readElement(whole, 0x31), undefined);
  for (let length = 0; length < whole.length; length++) {
    assert.equal(readElement(whole.subarray(0, length), SEQUENCE), undefined);
  }
  assert.equal(readElement(Uint8Array.of(SEQUENCE, 0x80, 0, 0), SEQUENCE), undefined);
});
