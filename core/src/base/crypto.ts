/**
 * Cryptography as core sees it. `server/src/crypto` implements it over node:crypto; the simulation uses
 * the same. Keys that are used often live behind opaque handles, so that an implementation can keep them in
 * native memory.
 */
import type { Bytes } from './bytes.ts';
import type { Ciphers } from './ciphers.ts';
import type { Signal } from './env.ts';
import type { HashAlgorithm, Keys } from './keys.ts';
import type { Steps } from './pace.ts';

/** An AES-256-GCM key held by the implementation. */
export interface AeadKey {
  /** ciphertext || 16-byte tag. `nonce` is 12 bytes and must never repeat under one key. `sealed` is room for the result. */
  seal(nonce: Bytes, plaintext: Bytes, aad: Bytes, sealed?: Bytes): Bytes;
  /** The plaintext, or undefined when the tag does not match. */
  open(nonce: Bytes, sealed: Bytes, aad: Bytes): Bytes | undefined;
}

export interface MacKey {
  /** HMAC-SHA-256, 32 bytes. */
  mac(message: Bytes): Bytes;
}

/** Certificates that browsers have to accept are on P-256: they know no P-521. */
export type CertificateCurve = 'P-521' | 'P-256';

/** Public and private halves in portable form: JWK members d, x, y as base64url for P-521. */
export type P521Jwk = { readonly x: string; readonly y: string; readonly d?: string };

export type Certificate = {
  /** DER of the certificate. */
  readonly certificate: Bytes;
  /** PKCS#8 DER of its private key. Secret. */
  readonly privateKey: Bytes;
};

/** Hashes that `sys/tools/hash` offers, by the names Vault gives them (FIPS 180-4 and FIPS 202). */
export type DigestAlgorithm =
  | 'sha2-224'
  | 'sha2-256'
  | 'sha2-384'
  | 'sha2-512'
  | 'sha3-224'
  | 'sha3-256'
  | 'sha3-384'
  | 'sha3-512';

/**
 * Who asks for long work. All who have the same `turn` share one place in its queue, so that nobody's work holds up that of
 * others; what `signal` gives up is not begun.
 */
export type Requester = { readonly turn: string; readonly signal?: Signal };

export interface Crypto {
  /** Asymmetric keys of every kind. */
  readonly keys: Keys;
  readonly ciphers: Ciphers;
  sha256(message: Bytes): Bytes;
  /** CRC-32 (IEEE 802.3). It detects damage, not tampering. */
  crc32(message: Bytes): number;
  /** SHA-1 is there for documents that name things by it, and proves nothing. */
  digest(algorithm: HashAlgorithm, message: Bytes): Bytes;
  aeadKey(key: Bytes): AeadKey;
  macKey(key: Bytes): MacKey;
  /** HMAC-SHA-256 of texts in UTF-8, as lower-case hex. Three times as fast as `macKey` for the short texts of a request. */
  textMac(salt: Bytes): (text: string) => string;
  /** The same for a text of megabytes. */
  longTextMac(salt: Bytes, text: string): Steps<string>;
  /** HKDF-SHA-256 (RFC 5869). */
  hkdf(secret: Bytes, salt: Bytes, info: Bytes, length: number): Bytes;
  /**
   * bcrypt with `cost`; runs off the main thread. Refusal 429 when too much of the asker waits, 503 when too much of all
   * does.
   */
  passwordHash(password: string, cost: number, asker: Requester): Promise<string>;
  /**
   * `remoteAddress` is whose password it is said to be: no address may fill the queue for all others. Refusal 429
   * when too many of its checks wait, 503 when too many of all do. What `signal` gives up is not begun.
   */
  passwordMatches(password: string, hash: string, remoteAddress: string, signal?: Signal): Promise<boolean>;

  p521Generate(): P521Jwk;
  /** ECDSA P-521 with SHA-512, raw R||S of 132 bytes (RFC 7518 ES512). */
  p521Sign(key: P521Jwk, message: Bytes): Bytes;
  /** Verifies a raw R||S or ASN.1 DER signature. */
  p521Verify(key: P521Jwk, message: Bytes, signature: Bytes): boolean;

  /** X25519 key pair, raw 32 bytes each. */
  x25519Generate(): { readonly publicKey: Bytes; readonly privateKey: Bytes };
  x25519Shared(privateKey: Bytes, publicKey: Bytes): Bytes;

  /** A self-signed CA certificate, on P-521 unless asked otherwise. Times are milliseconds since 1970. */
  createAuthority(options: {
    commonName: string;
    notBefore: number;
    notAfter: number;
    curve?: CertificateCurve;
  }): Promise<Certificate>;
  /** A leaf signed by `authority`, on the same curve; usable as TLS client and server. */
  createLeaf(
    authority: Certificate,
    options: {
      commonName: string;
      dnsNames: readonly string[];
      notBefore: number;
      notAfter: number;
      curve?: CertificateCurve;
    },
  ): Promise<Certificate>;
  /** SHA-256 of a certificate's subject public key info, by which peers are pinned (R23). */
  spkiFingerprint(certificate: Bytes): Bytes;
  /** Private key PKCS#8 DER of P-521 <-> JWK, for the activation payload. */
  p521ToPkcs8(key: P521Jwk): Bytes;
  p521FromPkcs8(der: Bytes): P521Jwk;

  /** Encrypts `message` to an OpenPGP public key (base64 or armoured text). Throws Error on a bad key. */
  pgpEncrypt(publicKey: string, message: Bytes): Promise<Bytes>;
  /** Lower-case hex fingerprint of an OpenPGP public key. Throws Error on a bad key. */
  pgpFingerprint(publicKey: string): Promise<string>;
}
