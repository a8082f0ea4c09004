/**
 * Asymmetric keys as core sees them: `env.crypto.keys`. Keys travel as DER, PKCS#8 for private and SubjectPublicKeyInfo
 * for public ones, so that they can be stored as they are. What takes long runs beside the main thread; when too much of
 * it waits already, the call ends at once: with Refusal 429 when it is of the same asker or key, otherwise with 503. So call
 * it outside of transactions where that is possible. What takes about 0.1 ms is done at once, so a loop needs a `Pace`.
 *
 * A key is parsed once for each array or document that holds it, and stays parsed for as long as that object lives. So pass
 * the same object each time, and never change it. One from `ReadTx.parsed` ends when its entry changes, and at a seal.
 */
import type { Bytes } from './bytes.ts';
import type { DigestAlgorithm, Requester } from './crypto.ts';

/** Keys that can be made. */
export type KeyType = 'rsa-2048' | 'rsa-3072' | 'rsa-4096' | 'rsa-8192' | Exclude<KeyKind, 'rsa'>;

export type KeyKind =
  | 'rsa'
  | 'ecdsa-p224'
  | 'ecdsa-p256'
  | 'ecdsa-p384'
  | 'ecdsa-p521'
  | 'ed25519'
  | 'x25519';

/** A key that was read. */
export type Key = {
  readonly kind: KeyKind;
  /** Length of the modulus or of the curve's field. */
  readonly bits: number;
  /** SubjectPublicKeyInfo DER. */
  readonly publicKey: Bytes;
  /** PKCS#8 DER; undefined for a public key. Secret. */
  readonly privateKey: Bytes | undefined;
};

export type KeyPair = { readonly publicKey: Bytes; readonly privateKey: Bytes };

/** DER, or a stored document that has it in base64. */
export type PrivateKeySource = Bytes | { readonly privateKey?: string };
export type PublicKeySource = Bytes | { readonly publicKey?: string };

export type Sign = (scheme: SignatureScheme, message: Bytes) => Promise<Bytes>;

export type CertificateKeyInfo = {
  /** Undefined for a key of a kind that nobody here uses. */
  readonly publicKey: Key | undefined;
  /** It may sign other certificates. */
  readonly isAuthority: boolean;
};

/** Members of RFC 7517 and RFC 8037. Others, such as `kid` and `use`, are nobody's business here. */
export type Jwk = {
  readonly kty?: string;
  readonly crv?: string;
  readonly n?: string;
  readonly e?: string;
  readonly x?: string;
  readonly y?: string;
  readonly d?: string;
  readonly p?: string;
  readonly q?: string;
  readonly dp?: string;
  readonly dq?: string;
  readonly qi?: string;
};

/** How PEM text names what it holds: PKCS#8, SubjectPublicKeyInfo, and the older forms of RSA (PKCS#1) and EC (SEC 1). */
export type PemForm = 'pkcs8' | 'spki' | 'pkcs1' | 'sec1';

export type HashAlgorithm = DigestAlgorithm | 'sha1';

/**
 * How a signature is made of a message. With `prehashed` the message is already the hash. `none` signs the message as it
 * is, without a word about its hash (RSASSA-PKCS1-v1_5 only).
 */
export type SignatureScheme =
  | { readonly kind: 'rsa-pkcs1v15'; readonly hash: HashAlgorithm | 'none'; readonly prehashed?: boolean }
  | {
      readonly kind: 'rsa-pss';
      readonly hash: HashAlgorithm;
      readonly prehashed?: boolean;
      /** Bytes. `auto`: the longest that fits when signing, any when verifying. `hash`: as long as the hash. */
      readonly saltLength: 'auto' | 'hash' | number;
    }
  | {
      readonly kind: 'ecdsa';
      readonly hash: HashAlgorithm;
      readonly prehashed?: boolean;
      /** ASN.1 DER, or R||S as JSON Web Signatures have it. */
      readonly form: 'asn1' | 'jws';
    }
  /** Only for verifying: AWS signs instance identity documents with it. */
  | { readonly kind: 'dsa'; readonly hash: HashAlgorithm; readonly prehashed?: false }
  | { readonly kind: 'ed25519' };

/** RFC 8017: OAEP by its hash, which MGF1 uses too, or the older PKCS#1 v1.5. */
export type RsaPadding = { readonly hash: HashAlgorithm; readonly label?: Bytes } | 'pkcs1v15';

export interface Keys {
  /** A new private key, PKCS#8 DER. */
  generate(type: KeyType, asker: Requester): Promise<Bytes>;
  /** The same with its public half, once in a request. P-256 and Ed25519 wait for no thread. */
  generatePair(type: KeyType, asker: Requester): Promise<KeyPair>;

  /**
   * Reads DER, or PEM text of any form, also a certificate's; line ends and spaces do not matter. Undefined when it is no
   * key, is encrypted, or is of a kind that nobody here uses.
   */
  read(source: Bytes | string): Key | undefined;
  readJwk(jwk: Jwk): Key | undefined;
  /** What an X.509 certificate (DER) says of its subject; undefined when it is none. */
  readCertificate(der: Bytes): CertificateKeyInfo | undefined;
  /** PEM text of a DER key, with a line end at its end. Throws Error for a form that the key does not have. */
  toPem(der: Bytes, form: PemForm): string;
  /** A public DER key gives public members only. */
  toJwk(der: Bytes): Jwk;

  /** Refusal 400 when message or salt are too long for the key, or the message is no hash but should be one. */
  sign(privateKey: PrivateKeySource, scheme: SignatureScheme, message: Bytes): Promise<Bytes>;
  /** False also for a key of another kind and for a malformed signature. */
  verify(
    publicKey: PublicKeySource,
    scheme: SignatureScheme,
    message: Bytes,
    signature: Bytes,
  ): Promise<boolean>;

  /** RSA. Refusal 400 when the message is too long for the key. */
  encrypt(publicKey: PublicKeySource, padding: RsaPadding, message: Bytes): Promise<Bytes>;
  /**
   * Undefined when it was not encrypted to this key, or otherwise. With `pkcs1v15` bad padding gives made-up bytes
   * instead, the same each time: success proves nothing.
   */
  decrypt(privateKey: PrivateKeySource, padding: RsaPadding, ciphertext: Bytes): Promise<Bytes | undefined>;
}
