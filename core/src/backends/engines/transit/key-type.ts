/** The key types and their capabilities. They are Vault's, except `xchacha20-poly1305`, which is OpenBao's. */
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

export type Capabilities = {
  readonly encrypts: boolean;
  readonly signs: boolean;
  /** Whether it supports key derivation: a separate key for each context. */
  readonly derives: boolean;
  /** Whether it supports convergent encryption: the same ciphertext for the same plaintext. */
  readonly converges: boolean;
  /** Only for symmetric types. */
  readonly cipher?: Cipher;
  readonly keyBytes?: number;
  /** Only for asymmetric types. */
  readonly asymmetric?: AsymmetricType;
  /** What Vault calls the public key in a list of versions. */
  readonly publicName?: string;
};

function symmetric(cipher: Cipher, keyBytes: number): Capabilities {
  return { encrypts: true, signs: false, derives: true, converges: true, cipher, keyBytes };
}

function ecdsa(asymmetric: AsymmetricType, publicName: string): Capabilities {
  return { encrypts: false, signs: true, derives: false, converges: false, asymmetric, publicName };
}

function rsa(asymmetric: AsymmetricType): Capabilities {
  return {
    encrypts: true,
    signs: true,
    derives: false,
    converges: false,
    asymmetric,
    publicName: asymmetric,
  };
}

export const KEY_TYPES: { readonly [type in KeyType]: Capabilities } = {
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

/** The minimum size of an `hmac` key, bytes. */
export const HMAC_KEY_BYTES_MIN = 32;
export const HMAC_KEY_BYTES_MAX = 512;
