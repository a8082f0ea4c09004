/**
 * The slow operations with asymmetric keys, implemented synchronously with node:crypto. The threads of key-threads.ts run them,
 * and the simulation runs them inline. All code is in one self-contained function, because its source text is sent to worker
 * threads.
 */
import type { KeyObject } from 'node:crypto';
import type { KeyPair, KeyType, RsaPadding, SignatureScheme } from '@holdfast/core/base/keys';
import type { DigestSignatures, KeyOptions } from './digest-signatures.ts';

type NodeCrypto = typeof import('node:crypto');

/** DER, or the parsed key. Threads share a parsed one, with the numbers that OpenSSL precomputes at its first use. */
export type GivenKey = Uint8Array | KeyObject;

export type KeyOperations = {
  generate(type: KeyType): KeyPair;
  /** Undefined when the message or salt is too long for the key. */
  sign(privateKey: GivenKey, scheme: SignatureScheme, message: Uint8Array): Uint8Array | undefined;
  verify(publicKey: GivenKey, scheme: SignatureScheme, message: Uint8Array, signature: Uint8Array): boolean;
  /** Undefined when the message is too long for the key. */
  encrypt(publicKey: GivenKey, padding: RsaPadding, message: Uint8Array): Uint8Array | undefined;
  decrypt(privateKey: GivenKey, padding: RsaPadding, ciphertext: Uint8Array): Uint8Array | undefined;
};

export type Signatures = {
  /**
   * The arguments for `sign` or `verify` of node:crypto. Undefined if the key does not match the scheme, or if the message is
   * already hashed, which node:crypto does not support.
   */
  argumentsOf(
    key: KeyObject,
    scheme: SignatureScheme,
  ): readonly [algorithm: string | null, options: { key: KeyObject }] | undefined;
  /** RFC 8017 demands the length of the modulus, but OpenSSL also accepts a PSS signature without its leading zeros. */
  hasWrongLength(key: KeyObject, signature: Uint8Array): boolean;
};

export function keyOperations(
  crypto: NodeCrypto,
  loadDigestSignatures: () => DigestSignatures,
): KeyOperations & Signatures {
  const { RSA_PKCS1_PADDING, RSA_PKCS1_PSS_PADDING, RSA_PKCS1_OAEP_PADDING } = crypto.constants;
  const { RSA_PSS_SALTLEN_AUTO, RSA_PSS_SALTLEN_DIGEST, RSA_PSS_SALTLEN_MAX_SIGN } = crypto.constants;

  const CURVES: { readonly [type: string]: string } = {
    'ecdsa-p224': 'P-224',
    'ecdsa-p256': 'P-256',
    'ecdsa-p384': 'P-384',
    'ecdsa-p521': 'P-521',
  };

  /** Bytes of each of the two numbers of a signature. */
  const CURVE_BYTES: { readonly [name: string]: number } = {
    secp224r1: 28,
    prime256v1: 32,
    secp384r1: 48,
    secp521r1: 66,
  };

  let digestSignatures: DigestSignatures | undefined;
  const ofDigests = (): DigestSignatures => (digestSignatures ??= loadDigestSignatures());

  const nameOf = (hash: string): string => hash.replace('sha2-', 'sha');
  const privateOf = (key: GivenKey): KeyObject =>
    key instanceof Uint8Array
      ? crypto.createPrivateKey({ key: Buffer.from(key), type: 'pkcs8', format: 'der' })
      : key;
  const publicOf = (key: GivenKey): KeyObject =>
    key instanceof Uint8Array
      ? crypto.createPublicKey({ key: Buffer.from(key), type: 'spki', format: 'der' })
      : key;
  const widthOf = (key: KeyObject): number => CURVE_BYTES[key.asymmetricKeyDetails?.namedCurve ?? ''] ?? 0;

  /** Whether node:crypto hashes the message itself. */
  const hashesMessage = (scheme: SignatureScheme): boolean =>
    scheme.kind === 'ed25519' || (scheme.prehashed !== true && scheme.hash !== 'none');

  /** Options of node:crypto for a message that it hashes itself. */
  function optionsOf(scheme: SignatureScheme, signs: boolean): object {
    if (scheme.kind === 'rsa-pkcs1v15') return { padding: RSA_PKCS1_PADDING };
    if (scheme.kind === 'ecdsa') return { dsaEncoding: scheme.form === 'jws' ? 'ieee-p1363' : 'der' };
    if (scheme.kind === 'ed25519' || scheme.kind === 'dsa') return {};
    const auto = signs ? RSA_PSS_SALTLEN_MAX_SIGN : RSA_PSS_SALTLEN_AUTO;
    const saltLength =
      scheme.saltLength === 'auto'
        ? auto
        : scheme.saltLength === 'hash'
          ? RSA_PSS_SALTLEN_DIGEST
          : scheme.saltLength;
    return { padding: RSA_PKCS1_PSS_PADDING, saltLength };
  }

  const algorithmOf = (scheme: SignatureScheme): string | null =>
    scheme.kind === 'ed25519' ? null : nameOf(scheme.hash);

  /** ASN.1 SEQUENCE of two INTEGERs from R||S. */
  function toDer(raw: Uint8Array): Buffer {
    const integers = [raw.subarray(0, raw.length / 2), raw.subarray(raw.length / 2)].map((half) => {
      const from = half.findIndex((byte) => byte !== 0);
      const digits = half.subarray(from);
      const body = (digits[0] as number) > 127 ? Buffer.concat([Uint8Array.of(0), digits]) : digits;
      return Buffer.concat([Uint8Array.of(2, body.length), body]);
    });
    const body = Buffer.concat(integers);
    return Buffer.concat([
      body.length > 127 ? Uint8Array.of(0x30, 0x81, body.length) : Uint8Array.of(0x30, body.length),
      body,
    ]);
  }

  /** Converts a DER signature from OpenSSL to R||S. */
  function fromDer(der: Uint8Array, width: number): Uint8Array {
    const raw = new Uint8Array(2 * width);
    let at = der[1] === 0x81 ? 3 : 2;
    for (const end of [width, 2 * width]) {
      const size = der[at + 1] ?? 0;
      const digits = der.subarray(at + 2, at + 2 + size).subarray(-width);
      raw.set(digits, end - digits.length);
      at += 2 + size;
    }
    return raw;
  }

  /**
   * OpenSSL's options for signing or verifying a precomputed hash. With the option `digest`, OpenSSL requires input of that
   * hash's length. ECDSA needs no option: it uses the leading bits of any input.
   */
  function keyOptionsOf(scheme: SignatureScheme, signs: boolean): KeyOptions {
    if (scheme.kind === 'ecdsa') return {};
    if (scheme.kind === 'rsa-pkcs1v15')
      return { rsa_padding_mode: 'pkcs1', ...(scheme.hash !== 'none' && { digest: nameOf(scheme.hash) }) };
    if (scheme.kind !== 'rsa-pss') throw new Error(`${scheme.kind} signs whole messages`);
    const { hash, saltLength } = scheme;
    const salt =
      typeof saltLength === 'number'
        ? saltLength
        : { auto: signs ? 'max' : 'auto', hash: 'digest' }[saltLength];
    return { rsa_padding_mode: 'pss', digest: nameOf(hash), rsa_pss_saltlen: String(salt) };
  }

  const isRaw = (scheme: SignatureScheme): boolean => scheme.kind === 'ecdsa' && scheme.form === 'jws';

  function signHashed(key: KeyObject, scheme: SignatureScheme, message: Uint8Array): Uint8Array | undefined {
    // Anyone can forge an ECDSA signature for a digest of zeros.
    if (scheme.kind === 'ecdsa' && message.subarray(0, widthOf(key)).every((byte) => byte === 0))
      return undefined;
    const signature = ofDigests().sign(key, keyOptionsOf(scheme, true), message);
    return signature && isRaw(scheme) ? fromDer(signature, widthOf(key)) : signature;
  }

  function verifyHashed(
    key: KeyObject,
    scheme: SignatureScheme,
    message: Uint8Array,
    signature: Uint8Array,
  ): boolean {
    if (isRaw(scheme) && signature.length !== 2 * widthOf(key)) return false;
    return ofDigests().verify(
      key,
      keyOptionsOf(scheme, false),
      message,
      isRaw(scheme) ? toDer(signature) : signature,
    );
  }

  /** Whether the key matches the scheme. OpenSSL would accept another kind of key, and follow the key. */
  const matchesScheme = (key: KeyObject, scheme: SignatureScheme): boolean =>
    key.asymmetricKeyType ===
    { 'rsa-pkcs1v15': 'rsa', 'rsa-pss': 'rsa', ecdsa: 'ec', dsa: 'dsa', ed25519: 'ed25519' }[scheme.kind];

  const hasWrongLength = (key: KeyObject, signature: Uint8Array): boolean =>
    key.asymmetricKeyType === 'rsa' &&
    signature.length !== Math.ceil((key.asymmetricKeyDetails?.modulusLength ?? 0) / 8);

  /** Runs `work`. Returns undefined if OpenSSL reports that the data does not fit the key. */
  function unlessTooLarge<T>(work: () => T): T | undefined {
    try {
      return work();
    } catch (error) {
      const { code, message } = error as { code?: string; message: string };
      if (/data.?too.?large|digest.?too.?big|illegal.?or.?unsupported|salt/i.test(`${code} ${message}`))
        return undefined;
      throw error;
    }
  }

  function paddingOptions(padding: RsaPadding) {
    if (padding === 'pkcs1v15') return { padding: RSA_PKCS1_PADDING };
    const { hash, label } = padding;
    return {
      padding: RSA_PKCS1_OAEP_PADDING,
      oaepHash: nameOf(hash),
      ...(label === undefined ? {} : { oaepLabel: label }),
    };
  }

  return {
    hasWrongLength,
    argumentsOf: (key, scheme) =>
      matchesScheme(key, scheme) && hashesMessage(scheme)
        ? [algorithmOf(scheme), { key, ...optionsOf(scheme, key.type === 'private') }]
        : undefined,

    generate(type) {
      const { privateKey, publicKey } = type.startsWith('rsa-')
        ? crypto.generateKeyPairSync('rsa', { modulusLength: Number(type.slice(4)) })
        : type.startsWith('ecdsa-')
          ? crypto.generateKeyPairSync('ec', { namedCurve: CURVES[type] as string })
          : crypto.generateKeyPairSync(type as 'ed25519');
      return {
        privateKey: new Uint8Array(privateKey.export({ type: 'pkcs8', format: 'der' })),
        publicKey: new Uint8Array(publicKey.export({ type: 'spki', format: 'der' })),
      };
    },

    sign(given, scheme, message) {
      const key = privateOf(given);
      if (!matchesScheme(key, scheme)) throw new Error(`a key of another kind cannot sign by ${scheme.kind}`);
      return unlessTooLarge(() =>
        hashesMessage(scheme)
          ? crypto.sign(algorithmOf(scheme), message, { key, ...optionsOf(scheme, true) })
          : signHashed(key, scheme, message),
      );
    },

    verify(given, scheme, message, signature) {
      // Load the library first, so that a failure to load is not reported as an invalid signature.
      if (!hashesMessage(scheme)) ofDigests();
      try {
        const key = publicOf(given);
        if (!matchesScheme(key, scheme) || hasWrongLength(key, signature)) return false;
        return hashesMessage(scheme)
          ? crypto.verify(algorithmOf(scheme), message, { key, ...optionsOf(scheme, false) }, signature)
          : verifyHashed(key, scheme, message, signature);
      } catch {
        // node:crypto throws for signatures that no key could have made.
        return false;
      }
    },

    encrypt: (given, padding, message) =>
      unlessTooLarge(() =>
        crypto.publicEncrypt({ key: publicOf(given), ...paddingOptions(padding) }, message),
      ),

    decrypt(given, padding, ciphertext) {
      const key = privateOf(given);
      if (key.asymmetricKeyType !== 'rsa') throw new Error('only RSA keys decrypt');
      const opened = (by: RsaPadding) => {
        try {
          return crypto.privateDecrypt({ key, ...paddingOptions(by) }, ciphertext);
        } catch {
          return undefined;
        }
      };
      // For bad PKCS#1 v1.5 padding, OpenSSL returns bytes that it derives from the key and ciphertext (implicit rejection). We
      // must not add a padding check, which would be the oracle that Bleichenbacher's attack needs. The likeliest mistake is a
      // ciphertext of the default scheme, OAEP, so reject that: OAEP's own check leaks nothing.
      if (padding === 'pkcs1v15' && opened({ hash: 'sha2-256' }) !== undefined) return undefined;
      return opened(padding);
    },
  };
}
