import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { test } from 'node:test';
import { textMac } from './symmetric.ts';

test('the HMAC of a text is that of OpenSSL, at every edge of key, block and scratch array', () => {
  for (const keyBytes of [0, 1, 32, 36, 63, 64, 65, 131]) {
    const key = Uint8Array.from({ length: keyBytes }, (_, i) => 255 - i);
    const mac = textMac(key);
    for (const letter of ['a', '\0', 'ü', '€', '😀', '\ud800']) {
      for (const count of [2049, 2048, 1024, 65, 64, 56, 55, 1, 0]) {
        const text = letter.repeat(count);
        const expected = createHmac('sha256', key).update(new TextEncoder().encode(text)).digest('hex');
        assert.equal(mac(text), expected, `${keyBytes} ${letter} ${count}`);
      }
    }
  }
});
