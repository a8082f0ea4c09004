/**
 * Asymmetric keys as core sees them: `env.crypto.keys`. Keys travel as DER, PKCS#8 for private and SubjectPublicKeyInfo for
 * public ones, so that they can be stored as they are. Slow operations run on a worker thread. If too many are queued, the call
 * fails immediately: with Refusal 429 if they are of the same requester or key, otherwise with 503. So call them outside
 * transactions where possible. Operations of about 0.1 ms run on the main thread, so a loop needs a `Pace`.
 *
 * A key is parsed once for each array or document that holds it, and stays parsed for as long as that object lives. So pass the
 * same object each time, and never change it. One from `ReadTx.parsed` ends when its entry changes, and at a seal.
 */
import type { Bytes } from './bytes.ts';
import type { DigestAlgorithm, Requester } from './crypto.ts';

/** The key types that can be generated. */
export type KeyType = 'rsa-2048' | 'rsa-3072' | 'rsa-4096' | 'rsa-8192' | Exclude<KeyKind, 'rsa'>;

export type KeyKind =
  'rsa' | 'ecdsa-p224' | 'ecdsa-p256' | 'ecdsa-p384' | 'ecdsa-p521' | 'ed25519' | 'x25519';

/** A parsed key. */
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
  /** Undefined for an unsupported key type. */
  readonly publicKey: Key | undefined;
  /** Whether it may sign other certificates. */
  readonly isAuthority: boolean;
};

/** The key fields of a JWK (RFC 7517, RFC 8037). Others, such as `kid` and `use`, are ignored. */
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

/** The PEM encodings of a key: PKCS#8, SubjectPublicKeyInfo, and the older forms of RSA (PKCS#1) and EC (SEC 1). */
export type PemForm = 'pkcs8' | 'spki' | 'pkcs1' | 'sec1';

export type HashAlgorithm = DigestAlgorithm | 'sha1';

/**
 * How a message is signed. With `prehashed` the message is already the hash. `none` signs the message as it is, without a hash
 * identifier (RSASSA-PKCS1-v1_5 only).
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
  /** Generates a private key, as PKCS#8 DER. */
  generate(type: KeyType, requester: Requester): Promise<Bytes>;
  /** Generates a key pair. Call it at most once in a request: P-256 and Ed25519 do not use a worker thread. */
  generatePair(type: KeyType, requester: Requester): Promise<KeyPair>;

  /**
   * Parses a key from DER or any PEM form, including a certificate; white space is ignored. Returns undefined if it is invalid,
   * encrypted, or of an unsupported type.
   */
  read(source: Bytes | string): Key | undefined;
  readJwk(jwk: Jwk): Key | undefined;
  /** Reads the public key and CA flag of an X.509 certificate (DER). Returns undefined if it is invalid. */
  readCertificate(der: Bytes): CertificateKeyInfo | undefined;
  /** Encodes a DER key as PEM, with a trailing newline. Throws Error if `form` does not apply to the key. */
  toPem(der: Bytes, form: PemForm): string;
  /** Converts a DER key to a JWK. A public key gives only the public fields. */
  toJwk(der: Bytes): Jwk;

  /** Signs `message`. Throws Refusal 400 if message or salt are too long for the key, or a prehashed message is not a hash. */
  sign(privateKey: PrivateKeySource, scheme: SignatureScheme, message: Bytes): Promise<Bytes>;
  /** Verifies a signature. Also returns false for a key of another type and for a malformed signature. */
  verify(
    publicKey: PublicKeySource,
    scheme: SignatureScheme,
    message: Bytes,
    signature: Bytes,
  ): Promise<boolean>;

  /** Encrypts with RSA. Throws Refusal 400 if the message is too long for the key. */
  encrypt(publicKey: PublicKeySource, padding: RsaPadding, message: Bytes): Promise<Bytes>;
  /**
   * Decrypts with RSA. Returns undefined for a wrong key or padding. With `pkcs1v15`, bad padding returns deterministic
   * pseudorandom bytes instead, so success proves nothing.
   */
  decrypt(privateKey: PrivateKeySource, padding: RsaPadding, ciphertext: Bytes): Promise<Bytes | undefined>;
}
