/** The types of keys, and what each can do. Names and abilities are Vault's; `xchacha20-poly1305` is OpenBao's. */
import type { Cipher } from '../../../base/ciphers.ts';
import type { KeyType as AsymmetricType } from '../../../base/keys.ts';

export type KeyType =
  | 'aes128-gcm96'
  | 'aes256-gcm96'
  | 'chacha20-poly1305'
  | 'xchacha20-poly1305'
  | 'ed25519'
  | 'ecdsa-p256'
  | 'ecdsa-p384'
  | 'ecdsa-p521'
  | 'rsa-2048'
  | 'rsa-3072'
  | 'rsa-4096'
  | 'hmac';

export type Abilities = {
  readonly encrypts: boolean;
  readonly signs: boolean;
  /** Each context can have a key of its own. */
  readonly derives: boolean;
  /** The same plaintext can give the same ciphertext. */
  readonly converges: boolean;
  /** Of the symmetric ciphers only. */
  readonly cipher?: Cipher;
  readonly keyBytes?: number;
  /** Of keys with a public half only. */
  readonly asymmetric?: AsymmetricType;
  /** What Vault calls the public key in a list of versions. */
  readonly publicName?: string;
};

function symmetric(cipher: Cipher, keyBytes: number): Abilities {
  return { encrypts: true, signs: false, derives: true, converges: true, cipher, keyBytes };
}

function ecdsa(asymmetric: AsymmetricType, publicName: string): Abilities {
  return { encrypts: false, signs: true, derives: false, converges: false, asymmetric, publicName };
}

function rsa(asymmetric: AsymmetricType): Abilities {
  return {
    encrypts: true,
    signs: true,
    derives: false,
    converges: false,
    asymmetric,
    publicName: asymmetric,
  };
}

export const KEY_TYPES: { readonly [type in KeyType]: Abilities } = {
  'aes128-gcm96': symmetric('aes-128-gcm', 16),
  'aes256-gcm96': symmetric('aes-256-gcm', 32),
  'chacha20-poly1305': symmetric('chacha20-poly1305', 32),
  'xchacha20-poly1305': symmetric('xchacha20-poly1305', 32),
  ed25519: {
    encrypts: false,
    signs: true,
    derives: true,
    converges: false,
    asymmetric: 'ed25519',
    publicName: 'ed25519',
  },
  'ecdsa-p256': ecdsa('ecdsa-p256', 'P-256'),
  'ecdsa-p384': ecdsa('ecdsa-p384', 'P-384'),
  'ecdsa-p521': ecdsa('ecdsa-p521', 'P-521'),
  'rsa-2048': rsa('rsa-2048'),
  'rsa-3072': rsa('rsa-3072'),
  'rsa-4096': rsa('rsa-4096'),
  hmac: { encrypts: false, signs: false, derives: false, converges: false },
};

export function isKeyType(name: string): name is KeyType {
  return Object.hasOwn(KEY_TYPES, name);
}

/** Bytes of an `hmac` key. */
export const HMAC_KEY_BYTES_MIN = 32;
export const HMAC_KEY_BYTES_MAX = 512;
