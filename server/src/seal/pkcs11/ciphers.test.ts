import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SealError } from '@holdfast/core/storage/seal/key-wrapper';
import { withNonce } from './ciphers.ts';

/** Encrypts on a fake HSM that expects a nonce of zeros, and replaces each byte with `generated`. */
function encrypt(generated: number): Buffer {
  const nonce = Buffer.alloc(12, 1);
  return withNonce(nonce, () => {
    if (nonce.some(Boolean))
      throw new SealError('key-unusable', 'C_EncryptInit returned CKR_MECHANISM_PARAM_INVALID');
    return nonce.fill(generated);
  });
}

test('an HSM that generates the GCM nonce gets zeros, and a nonce of zeros is never used', () => {
  assert.deepEqual(encrypt(7), Buffer.alloc(12, 7));
  assert.throws(() => encrypt(0), /CKR_MECHANISM_PARAM_INVALID/);
});
