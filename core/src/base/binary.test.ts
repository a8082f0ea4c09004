import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BinaryWriter } from './binary.ts';
import { toHex } from './bytes.ts';

test('a number of any width makes the buffer grow', () => {
  assert.equal(
    toHex(new BinaryWriter(0).uint8(1).uint16(2).uint32(3).uint64(4).finish()),
    '010002000000030000000000000004',
  );
});
