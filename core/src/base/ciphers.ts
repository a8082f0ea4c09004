/**
 * Symmetric ciphers and HMACs with caller-supplied keys, in batches: `env.crypto.ciphers`. For the few keys that the server
 * itself uses all the time, `aeadKey` and `macKey` of `env.crypto` are faster.
 */
import type { Bytes } from './bytes.ts';
import type { HashAlgorithm } from './keys.ts';

/** The supported AEAD ciphers. All have 16-byte tags. */
export type Cipher = 'aes-128-gcm' | 'aes-256-gcm' | 'chacha20-poly1305' | 'xchacha20-poly1305';

export const NONCE_BYTES: { readonly [cipher in Cipher]: number } = {
  'aes-128-gcm': 12,
  'aes-256-gcm': 12,
  'chacha20-poly1305': 12,
  'xchacha20-poly1305': 24,
};

export type CipherTask =
  /** Encrypts. The result is ciphertext || tag. */
  | {
      readonly kind: 'seal';
      readonly cipher: Cipher;
      readonly key: Bytes;
      readonly nonce: Bytes;
      readonly aad: Bytes;
      readonly message: Bytes;
    }
  /** Decrypts. The result is the plaintext, or undefined if the tag does not match. */
  | {
      readonly kind: 'open';
      readonly cipher: Cipher;
      readonly key: Bytes;
      readonly nonce: Bytes;
      readonly aad: Bytes;
      readonly message: Bytes;
    }
  | { readonly kind: 'hmac'; readonly hash: HashAlgorithm; readonly key: Bytes; readonly message: Bytes };

export interface Ciphers {
  /**
   * Returns the results in the order of the tasks. Small batches run on the main thread, others on a worker thread. Throws
   * Refusal 503 if its queue is full.
   */
  run(tasks: readonly CipherTask[]): Promise<readonly (Bytes | undefined)[]>;
  /** AES key wrap with padding (RFC 5649). */
  wrapKey(wrappingKey: Bytes, key: Bytes): Bytes;
  /** The inverse of `wrapKey`. Returns undefined if the key was wrapped with another key. */
  unwrapKey(wrappingKey: Bytes, wrapped: Bytes): Bytes | undefined;
}
