import assert from 'node:assert/strict';
import { createPublicKey, generateKeyPairSync, type KeyObject } from 'node:crypto';
import { test } from 'node:test';
import { isStandardKey } from './key-info.ts';

const der = (key: KeyObject) => new Uint8Array(key.export({ type: 'spki', format: 'der' }));

test('a standard key has a named curve, or a short exponent', () => {
  const n = Buffer.alloc(256, 0xff).toString('base64url');
  const rsa = (e: string) => der(createPublicKey({ format: 'jwk', key: { kty: 'RSA', n, e } }));
  const ec = (paramEncoding: 'named' | 'explicit') =>
    der(generateKeyPairSync('ec', { namedCurve: 'P-256', paramEncoding }).publicKey);
  assert.deepEqual([rsa('AQAB'), ec('named')].map(isStandardKey), [true, true]);
  assert.deepEqual([rsa('AQAAAAE'), ec('explicit')].map(isStandardKey), [false, false]);
});
