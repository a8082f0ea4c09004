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
  /**
   * Returns ciphertext || 16-byte tag. `nonce` is 12 bytes and must never repeat under one key. `sealed` is an optional output
   * buffer.
   */
  seal(nonce: Bytes, plaintext: Bytes, aad: Bytes, sealed?: Bytes): Bytes;
  /** The plaintext, or undefined when the tag does not match. */
  open(nonce: Bytes, sealed: Bytes, aad: Bytes): Bytes | undefined;
}

export interface MacKey {
  /** HMAC-SHA-256, 32 bytes. */
  mac(message: Bytes): Bytes;
}

/** The curve of a generated certificate. Browsers do not support P-521, so certificates for them use P-256. */
export type CertificateCurve = 'P-521' | 'P-256';

/** A P-521 key in portable form: the JWK fields d, x and y, in base64url. */
export type P521Jwk = { readonly x: string; readonly y: string; readonly d?: string };

export type Certificate = {
  /** DER of the certificate. */
  readonly certificate: Bytes;
  /** PKCS#8 DER of its private key. Secret. */
  readonly privateKey: Bytes;
};

/** Hashes that `sys/tools/hash` offers, by the names Vault gives them (FIPS 180-4 and FIPS 202). */
export type DigestAlgorithm =
  'sha2-224' | 'sha2-256' | 'sha2-384' | 'sha2-512' | 'sha3-224' | 'sha3-256' | 'sha3-384' | 'sha3-512';

/**
 * Identifies who requests CPU-heavy work. Requesters with the same `queueKey` share one position in a fair queue, so none of them
 * can starve the others. Work whose `signal` is aborted is not started.
 */
export type Requester = { readonly queueKey: string; readonly signal?: Signal };

export interface Crypto {
  /** Asymmetric keys of every kind. */
  readonly keys: Keys;
  readonly ciphers: Ciphers;
  sha256(message: Bytes): Bytes;
  /** CRC-32 (IEEE 802.3). It detects damage, not tampering. */
  crc32(message: Bytes): number;
  /** Hashes `message`. SHA-1 is only for formats that use it as an identifier, and provides no security. */
  digest(algorithm: HashAlgorithm, message: Bytes): Bytes;
  aeadKey(key: Bytes): AeadKey;
  macKey(key: Bytes): MacKey;
  /** HMAC-SHA-256 of texts in UTF-8, as lower-case hex. Three times as fast as `macKey` for the short texts of a request. */
  textMac(salt: Bytes): (text: string) => string;
  /** Like `textMac`, but in steps, for a text of megabytes. */
  longTextMac(salt: Bytes, text: string): Steps<string>;
  /** HKDF-SHA-256 (RFC 5869). */
  hkdf(secret: Bytes, salt: Bytes, info: Bytes, length: number): Bytes;
  /**
   * Hashes a password with bcrypt at `cost`, off the main thread. Throws Refusal 429 if the requester has too much queued, and
   * 503 if the whole queue is full.
   */
  passwordHash(password: string, cost: number, requester: Requester): Promise<string>;
  /**
   * Checks a password against a bcrypt hash. The queue is shared fairly by `remoteAddress`, so that no client can fill it. Throws
   * Refusal 429 if that address has too many checks queued, and 503 if the whole queue is full. A check whose `signal` is aborted
   * is not started.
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

  /** Creates a self-signed CA certificate, on P-521 by default. Times are milliseconds since 1970. */
  createAuthority(options: {
    commonName: string;
    notBefore: number;
    notAfter: number;
    curve?: CertificateCurve;
  }): Promise<Certificate>;
  /** Creates a leaf certificate signed by `ca`, on the same curve, for use by TLS clients and servers. */
  createLeaf(
    ca: Certificate,
    options: {
      commonName: string;
      dnsNames: readonly string[];
      notBefore: number;
      notAfter: number;
      curve?: CertificateCurve;
    },
  ): Promise<Certificate>;
  /** SHA-256 of a certificate's subject public key info. Replication peers recognize each other by this fingerprint (R23). */
  spkiFingerprint(certificate: Bytes): Bytes;
  /** Private key PKCS#8 DER of P-521 <-> JWK, for the activation payload. */
  p521ToPkcs8(key: P521Jwk): Bytes;
  p521FromPkcs8(der: Bytes): P521Jwk;

  /** Encrypts `message` to an OpenPGP public key (base64 or armoured text). Throws Error on a bad key. */
  pgpEncrypt(publicKey: string, message: Bytes): Promise<Bytes>;
  /** Lower-case hex fingerprint of an OpenPGP public key. Throws Error on a bad key. */
  pgpFingerprint(publicKey: string): Promise<string>;
}
