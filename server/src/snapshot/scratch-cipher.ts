/** Encrypts a temporary file under a key that is in memory only, so that its blocks show nothing on a stolen disk. */
import { createCipheriv, generateKeySync } from 'node:crypto';

const BLOCK_BYTES = 16;

/** Encrypts or decrypts the `bytes` at an `offset` of the file. Each offset must be written only once. */
export type ScratchCipher = (offset: number, bytes: Uint8Array) => Uint8Array;

export function scratchCipher(): ScratchCipher {
  const key = generateKeySync('aes', { length: 256 });
  return (offset, bytes) => {
    const counter = Buffer.alloc(BLOCK_BYTES);
    counter.writeUIntBE(Math.floor(offset / BLOCK_BYTES), 10, 6);
    const cipher = createCipheriv('aes-256-ctr', key, counter);
    cipher.update(new Uint8Array(offset % BLOCK_BYTES));
    const { buffer, byteOffset, length } = cipher.update(bytes);
    return new Uint8Array(buffer, byteOffset, length);
  };
}
