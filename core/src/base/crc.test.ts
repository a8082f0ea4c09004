import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 } from 'node:zlib';
import { utf8 } from './bytes.ts';
import { crcOf } from './crc.ts';

test("the IEEE CRC equals zlib's, at every length and offset", () => {
  const ours = crcOf(0xedb88320);
  const bytes = Uint8Array.from({ length: 100 }, (_, i) => i * 151);
  for (let at = 0; at <= bytes.length; at++)
    assert.equal(ours(bytes.subarray(at)), crc32(bytes.subarray(at)));
});

test('the Castagnoli CRC gives its check value', () => {
  assert.equal(crcOf(0x82f63b78)(utf8('123456789')), 0xe3069283);
});
