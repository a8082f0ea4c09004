import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ACTIONS, actionsOf } from './actions.ts';
import { textIn, toBase64 } from './data.ts';

test('texts of every script come back as they were', () => {
  for (const text of ['', 'a', 'two\r\nlines\t', 'ключ 鍵 🔑', '\ufeffx']) {
    assert.equal(toBase64(text), Buffer.from(text).toString('base64'));
    assert.equal(textIn(toBase64(text)), text);
  }
});

test('binary data stays base64', () => {
  for (const bytes of [[0xff, 0xfe], [0, 1, 2], [0xc3]]) {
    assert.equal(textIn(Buffer.from(bytes).toString('base64')), undefined);
  }
  assert.equal(textIn('not base64!'), undefined);
});

test('a key offers what its type can do', () => {
  const names = (data: object) => actionsOf({ ...data }).map(({ name }) => name);
  assert.deepEqual(names({ supports_encryption: true, supports_signing: false }), [
    'encrypt',
    'decrypt',
    'rewrap',
    'datakey',
    'hmac',
    'verify',
  ]);
  assert.deepEqual(names({ supports_encryption: false, supports_signing: true }), ['sign', 'hmac', 'verify']);
  assert.deepEqual(names({ type: 'hmac' }), ['hmac', 'verify']);
  for (const { endpoint, data, fields, more } of ACTIONS) {
    for (const field of [...data, ...fields, ...more])
      assert.ok(endpoint.fields[field], `${endpoint.path}: ${field}`);
  }
});
