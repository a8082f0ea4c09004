import type { Bytes } from '../../base/bytes.ts';

/** Encryption with the barrier's keyring for values that leave the store (batch tokens, JWTs). */
export interface BarrierCipher {
  seal(plaintext: Bytes, aad: Bytes): Bytes;
  /** Decrypts `sealed`. Returns undefined if it was not encrypted with this keyring, or was modified. */
  open(sealed: Bytes, aad: Bytes): Bytes | undefined;
}
