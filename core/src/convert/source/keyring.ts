/**
 * The keys of a barrier of Vault. An entry is four bytes of key term, a version byte, and AES-256-GCM: nonce, ciphertext and tag.
 * Version 2 authenticates the entry's key too, so it does not decrypt as version 1 or under another key.
 */

import { assert } from '../../base/assert.ts';
import { dataViewOf } from '../../base/binary.ts';
import { type Bytes, concat, EMPTY, fromBase64, wipe } from '../../base/bytes.ts';
import type { AeadKey, Crypto } from '../../base/crypto.ts';
import type { Entropy } from '../../base/env.ts';
import { fieldOf, textAt } from '../../base/parsed.ts';
import { slabBytes, slabUtf8 } from '../../base/slab.ts';
import { damaged, jsonIn, WRAPPED_ROOT_KEY } from './seal-entries.ts';

const KEY_BYTES = 32;
const TERM_BYTES = 4;
const NONCE_BYTES = 12;
const HEAD_BYTES = TERM_BYTES + 1 + NONCE_BYTES;
const TAG_BYTES = 16;

export class Keyring {
  readonly terms: ReadonlyMap<number, Bytes>;
  /** The keyring without its keys, as JSON: the settings of `sys/rotate/config`. Old keyrings have none. */
  readonly settings: string | undefined;
  readonly #keys: Map<number, AeadKey>;

  private constructor(crypto: Crypto, terms: ReadonlyMap<number, Bytes>, RotationConfig?: unknown) {
    this.terms = terms;
    this.settings = RotationConfig === undefined ? undefined : JSON.stringify({ RotationConfig });
    this.#keys = new Map([...terms].map(([term, key]) => [term, crypto.aeadKey(key)]));
  }

  /** Opens the keyring, which is stored as an entry of term 1 under the root key. Returns undefined if `rootKey` is wrong. */
  static open(crypto: Crypto, rootKey: Bytes, key: string, stored: Bytes = EMPTY): Keyring | undefined {
    if (rootKey.length !== KEY_BYTES) return undefined;
    const plaintext = new Keyring(crypto, new Map([[1, rootKey]])).decrypt(key, stored);
    if (plaintext === undefined) return undefined;
    const keyring = jsonIn(key, plaintext);
    const listed = fieldOf(keyring, 'Keys');
    wipe(plaintext);
    if (!Array.isArray(listed)) throw damaged(key);
    const terms = listed.map((one): [number, Bytes] => {
      const [term, value] = [fieldOf(one, 'Term'), fromBase64(textAt(one, 'Value'))];
      if (typeof term !== 'number' || value?.length !== KEY_BYTES) throw damaged(key);
      return [term, value];
    });
    return new Keyring(crypto, new Map(terms), fieldOf(keyring, 'RotationConfig'));
  }

  decrypt(key: string, stored: Bytes): Bytes | undefined {
    const version = stored[TERM_BYTES];
    if (version !== 1 && version !== 2) return undefined;
    const termKey = this.#keys.get(dataViewOf(stored).getUint32(0));
    return (
      termKey && openGcm(termKey, stored.subarray(TERM_BYTES + 1), version === 2 ? slabUtf8(key) : EMPTY)
    );
  }

  /** Encrypts an entry under the latest term. */
  encrypt(entropy: Entropy, key: string, plaintext: Bytes): Bytes {
    const term = Math.max(...this.#keys.keys());
    const termKey = this.#keys.get(term);
    assert(termKey !== undefined, 'a wiped keyring encrypts nothing');
    const nonce = entropy.bytes(NONCE_BYTES);
    const stored = slabBytes(HEAD_BYTES + plaintext.length + TAG_BYTES);
    stored.set([term >>> 24, term >>> 16, term >>> 8, term, 2]);
    stored.set(nonce, TERM_BYTES + 1);
    termKey.seal(nonce, plaintext, slabUtf8(key), stored.subarray(HEAD_BYTES));
    return stored;
  }

  wipe(): void {
    for (const key of this.terms.values()) wipe(key);
    this.#keys.clear();
  }
}

/** Extracts the root key, which a seal encrypts as a JSON array of one. Wipes `unwrapped`. */
export function rootKeyIn(unwrapped: Bytes): Bytes {
  const keys = jsonIn(WRAPPED_ROOT_KEY, unwrapped);
  wipe(unwrapped);
  const key =
    Array.isArray(keys) && keys.length === 1 && typeof keys[0] === 'string' ? fromBase64(keys[0]) : undefined;
  if (key === undefined) throw damaged(WRAPPED_ROOT_KEY);
  return key;
}

/** Decrypts what a Shamir seal has written: nonce, ciphertext and tag, without associated data. Undefined for a wrong key. */
export function decryptWith(crypto: Crypto, key: Bytes, sealed: Bytes): Bytes | undefined {
  return key.length === KEY_BYTES ? openGcm(crypto.aeadKey(key), sealed, EMPTY) : undefined;
}

/** The inverse of `decryptWith`. */
export function encryptWith(crypto: Crypto, entropy: Entropy, key: Bytes, plaintext: Bytes): Bytes {
  const nonce = entropy.bytes(NONCE_BYTES);
  return concat(nonce, crypto.aeadKey(key).seal(nonce, plaintext, EMPTY));
}

function openGcm(key: AeadKey, sealed: Bytes, aad: Bytes): Bytes | undefined {
  if (sealed.length < NONCE_BYTES + TAG_BYTES) return undefined;
  return key.open(sealed.subarray(0, NONCE_BYTES), sealed.subarray(NONCE_BYTES), aad);
}
