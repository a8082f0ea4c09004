/**
 * Symmetric ciphers and HMACs with keys that callers bring along, many at once: `env.crypto.ciphers`. For the few keys
 * that the server itself uses all the time, `aeadKey` and `macKey` of `env.crypto` are faster.
 */
import type { Bytes } from './bytes.ts';
import type { HashAlgorithm } from './keys.ts';

/** All have tags of 16 bytes. */
export type Cipher = 'aes-128-gcm' | 'aes-256-gcm' | 'chacha20-poly1305' | 'xchacha20-poly1305';

export const NONCE_BYTES: { readonly [cipher in Cipher]: number } = {
  'aes-128-gcm': 12,
  'aes-256-gcm': 12,
  'chacha20-poly1305': 12,
  'xchacha20-poly1305': 24,
};

export type CipherTask =
  /** Gives ciphertext || tag. */
  | {
      readonly kind: 'seal';
      readonly cipher: Cipher;
      readonly key: Bytes;
      readonly nonce: Bytes;
      readonly aad: Bytes;
      readonly message: Bytes;
    }
  /** Gives the plaintext of such a message, or undefined when the tag does not match. */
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
   * The results in the order of the tasks. Few and small ones are done at once, others beside the main thread; Refusal
   * 503 when too much waits there.
   */
  run(tasks: readonly CipherTask[]): Promise<readonly (Bytes | undefined)[]>;
  /** AES key wrap with padding (RFC 5649). */
  wrapKey(wrappingKey: Bytes, key: Bytes): Bytes;
  /** Undefined when it was wrapped with another key. */
  unwrapKey(wrappingKey: Bytes, wrapped: Bytes): Bytes | undefined;
}
