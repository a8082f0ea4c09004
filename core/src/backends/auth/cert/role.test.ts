import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pem } from '@holdfast/api/pem';
import { fromBase64, toBase64, utf8 } from '../../../base/bytes.ts';
import { unwrapped } from './role.ts';

test('PEM that is also valid base64url is read as PEM', () => {
  const text = pem('CERTIFICATE', 'AAAA').repeat(2);
  assert.notEqual(fromBase64(text.replaceAll(/\s/g, '')), undefined);
  assert.equal(unwrapped(text), text);
  assert.equal(unwrapped(toBase64(utf8(text))), text);
});

test('a stored role with UTF-16 that lacks a byte-order mark keeps its certificates', () => {
  const text = pem('CERTIFICATE', 'AAAA');
  assert.equal(unwrapped(toBase64(Buffer.from(text, 'utf16le'))), text);
});
