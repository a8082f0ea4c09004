/**
 * AES-256-GCM, HMAC and hashing. Keys are KeyObjects: with a raw key node:crypto builds one for every call,
 * which measured five times slower for records of a kilobyte.
 */
import { createCipheriv, createDecipheriv, createHmac, createSecretKey, hash, hkdfSync } from 'node:crypto';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { AeadKey, MacKey } from '@holdfast/core/base/crypto';
import type { HashAlgorithm } from '@holdfast/core/base/keys';
import { runSync, type Steps, slicesOf } from '@holdfast/core/base/pace';

const ALGORITHM = 'aes-256-gcm';
const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
/** The length of a SHA-256 hash. */
const HASH_BYTES = 32;
const BLOCK_BYTES = 64;

/** SHA-256, 32 bytes. */
export function sha256(message: Bytes): Bytes {
  // A Buffer from node:crypto has memory outside of the heap, which costs twice as much as the hash itself.
  const binary = hash('sha256', message, 'binary');
  const bytes = new Uint8Array(HASH_BYTES);
  for (let i = 0; i < HASH_BYTES; i++) bytes[i] = binary.charCodeAt(i);
  return bytes;
}

let zlib: typeof import('node:zlib') | undefined;

/**
 * Computes the CRC-32 of `message`, continuing from `previous`. node:zlib is loaded at the first call, so that startup does not
 * wait for it.
 */
export function crc32(message: Bytes, previous = 0): number {
  zlib ??= process.getBuiltinModule('node:zlib');
  // zlib would restart the checksum for an array without backing memory.
  return message.length === 0 ? previous : zlib.crc32(message, previous);
}

/** What node:crypto calls the algorithms. */
const DIGESTS: { readonly [algorithm in HashAlgorithm]: string } = {
  sha1: 'sha1',
  'sha2-224': 'sha224',
  'sha2-256': 'sha256',
  'sha2-384': 'sha384',
  'sha2-512': 'sha512',
  'sha3-224': 'sha3-224',
  'sha3-256': 'sha3-256',
  'sha3-384': 'sha3-384',
  'sha3-512': 'sha3-512',
};

/** The hash of `message`; its length follows from the algorithm's name. */
export function digest(algorithm: HashAlgorithm, message: Bytes): Bytes {
  return plain(hash(DIGESTS[algorithm], message, 'buffer'));
}

/** An AES-256-GCM key. Throws RangeError unless `key` has 32 bytes. Copies the key. */
export function aeadKey(key: Bytes): AeadKey {
  if (key.length !== KEY_BYTES) throw new RangeError('AES-256 needs a key of 32 bytes');
  const secret = createSecretKey(key);
  return {
    seal(nonce, plaintext, aad, sealed = new Uint8Array(plaintext.length + TAG_BYTES)) {
      if (nonce.length !== NONCE_BYTES) throw new RangeError('AES-GCM needs a nonce of 12 bytes');
      const cipher = createCipheriv(ALGORITHM, secret, nonce, { authTagLength: TAG_BYTES });
      cipher.setAAD(aad);
      // Skip the call for an empty plaintext, which is common: index rows are empty.
      if (plaintext.length > 0) sealed.set(cipher.update(plaintext));
      cipher.final();
      sealed.set(cipher.getAuthTag(), plaintext.length);
      return sealed;
    },
    open(nonce, sealed, aad) {
      if (nonce.length !== NONCE_BYTES || sealed.length < TAG_BYTES) return undefined;
      const end = sealed.length - TAG_BYTES;
      const decipher = createDecipheriv(ALGORITHM, secret, nonce, { authTagLength: TAG_BYTES });
      decipher.setAAD(aad);
      decipher.setAuthTag(sealed.subarray(end));
      const plaintext = decipher.update(sealed.subarray(0, end));
      try {
        decipher.final();
      } catch {
        // node:crypto reports a wrong tag only by throwing.
        plaintext.fill(0);
        return undefined;
      }
      return plain(plaintext);
    },
  };
}

/** An HMAC-SHA-256 key. Copies the key. */
export function macKey(key: Bytes): MacKey {
  const secret = createSecretKey(key);
  return { mac: (message) => plain(createHmac('sha256', secret).update(message).digest()) };
}

/** Texts up to this length fit `inner`: a UTF-16 unit takes at most three bytes. */
const SHORT_TEXT_MAX = 2048;
const innerMemory = new ArrayBuffer(BLOCK_BYTES + 3 * SHORT_TEXT_MAX);
const inner = Buffer.from(innerMemory);
const outer = new Uint8Array(BLOCK_BYTES + HASH_BYTES);

/**
 * HMAC-SHA-256 as RFC 2104 defines it, H(K ^ opad, H(K ^ ipad, text)), by two calls of the one-shot hash. `createHmac` spends
 * most of its time on its own object. Both scratch arrays hold zeros between calls.
 */
export function textMac(salt: Bytes): (text: string) => string {
  const key = new Uint8Array(BLOCK_BYTES);
  key.set(salt.length > BLOCK_BYTES ? sha256(salt) : salt);
  return (text) => {
    if (text.length > SHORT_TEXT_MAX) return runSync(longTextMac(key, text));
    for (let i = 0; i < BLOCK_BYTES; i++) {
      inner[i] = (key[i] as number) ^ 0x36;
      outer[i] = (key[i] as number) ^ 0x5c;
    }
    const message = new Uint8Array(innerMemory, 0, BLOCK_BYTES + inner.write(text, BLOCK_BYTES));
    const first = hash('sha256', message, 'binary');
    for (let i = 0; i < HASH_BYTES; i++) outer[BLOCK_BYTES + i] = first.charCodeAt(i);
    const mac = hash('sha256', outer, 'hex');
    message.fill(0);
    outer.fill(0);
    return mac;
  };
}

/** Characters per step, which take less than a millisecond. */
const STEP_CHARACTERS: number = 64 * 1024;

/** The HMAC-SHA-256 of a long text, in hex. It yields between slices, so that other work can run. */
export function* longTextMac(salt: Bytes, text: string): Steps<string> {
  const mac = createHmac('sha256', createSecretKey(salt));
  for (const part of slicesOf(text, STEP_CHARACTERS)) {
    mac.update(part);
    yield;
  }
  return mac.digest('hex');
}

/** HKDF-SHA-256 (RFC 5869). */
export function hkdf(secret: Bytes, salt: Bytes, info: Bytes, length: number): Bytes {
  return new Uint8Array(hkdfSync('sha256', secret, salt, info, length));
}

/** A plain Uint8Array view of the same memory. Buffer's methods differ from Uint8Array's (`slice` shares memory). */
export function plain(buffer: Uint8Array): Bytes {
  return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.length);
}
