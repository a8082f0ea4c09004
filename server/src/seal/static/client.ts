/**
 * AES-256-GCM with a key from the configuration. The ciphertext is nonce, encrypted value and tag. `unwrapForeign` decrypts a
 * value that OpenBao wrapped.
 */
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import type { Bytes } from '@holdfast/core/base/bytes';
import { SealError } from '@holdfast/core/storage/seal/key-wrapper';
import type { KeyService } from '../key-service.ts';
import type { StaticKey } from './settings.ts';

/** Random nonces are safe for 2^32 messages per key (NIST SP 800-38D), far more than a seal ever wraps. */
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/** Returns a key service that wraps with `current`, and unwraps with either key. */
export function staticKeys(current: StaticKey, previous: StaticKey | undefined): KeyService {
  const keys = previous === undefined ? [current] : [current, previous];
  return {
    async wrap(plaintext) {
      const nonce = randomBytes(NONCE_BYTES);
      const cipher = createCipheriv('aes-256-gcm', current.key, nonce);
      const parts = [nonce, cipher.update(plaintext), cipher.final(), cipher.getAuthTag()];
      return { keyId: current.id, ciphertext: new Uint8Array(Buffer.concat(parts)) };
    },
    unwrapForeign({ keyId, iv, ciphertext }, signal) {
      return this.unwrap({ keyId, ciphertext: Buffer.concat([iv, ciphertext]) }, signal, 'any-key');
    },
    async unwrap({ keyId, ciphertext }) {
      const key = keys.find(({ id }) => id === keyId)?.key;
      if (key === undefined) {
        throw new SealError(
          'wrong-key',
          `the value was wrapped with the static key "${keyId}", which is not configured: set it as previous_key and previous_key_id`,
        );
      }
      const plaintext = unwrapStatic(key, ciphertext);
      if (plaintext !== undefined) return plaintext;
      throw new SealError(
        'wrong-key',
        `the static key "${keyId}" does not decrypt the value: it is not the key that had this ID before`,
      );
    },
  };
}

/** Decrypts a wrapped value. Returns undefined for a wrong key or damaged input. */
export function unwrapStatic(key: Bytes, sealed: Bytes): Bytes | undefined {
  try {
    const nonce = sealed.subarray(0, NONCE_BYTES);
    const cipher = createDecipheriv('aes-256-gcm', key, nonce, { authTagLength: TAG_BYTES });
    cipher.setAuthTag(sealed.subarray(-TAG_BYTES));
    const plaintext = cipher.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES));
    cipher.final();
    return new Uint8Array(plaintext.buffer, plaintext.byteOffset, plaintext.length);
  } catch {
    return undefined;
  }
}
