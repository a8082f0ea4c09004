/**
 * Implements core's asymmetric keys with node:crypto. Keys are parsed and encoded on the calling thread, and slow work runs on
 * worker threads.
 */
import type { KeyObject } from 'node:crypto';
import { pem, pemBlocks } from '@holdfast/api/pem';
import { undefinedOnError } from '@holdfast/api/values';
import { type Bytes, EMPTY, fromBase64 } from '@holdfast/core/base/bytes';
import type { Requester } from '@holdfast/core/base/crypto';
import type { CertificateKeyInfo, Jwk, Key, KeyKind, Keys } from '@holdfast/core/base/keys';
import { Refusal } from '@holdfast/core/base/refusal';
import type { GivenKey, KeyOperations } from './key-operations.ts';
import { keyOf, onThread } from './key-threads.ts';
import { localKeys } from './local-keys.ts';
import { nodeLibrary } from './node-library.ts';
import { isQuick, isUsualPublicKey, quickPair } from './quick-keys.ts';
import { plain } from './symmetric.ts';

// After an `import *`, the bundle would reach every function of node:crypto through a getter, in all files.
const crypto = process.getBuiltinModule('node:crypto');

type Run = <Name extends keyof KeyOperations>(
  name: Name,
  input: Parameters<KeyOperations[Name]>,
  asker?: Requester,
) => Promise<ReturnType<KeyOperations[Name]>>;

/** Keys for a server: nothing slow runs on the main thread. */
export function threadKeys(run: Run = onThread): Keys {
  return keysBy(run);
}

/** Keys for tests and the simulation: every call completes on the calling thread. */
export function directKeys(): Keys {
  return keysBy(runInline);
}

/** SHA-256 of the subject public key info of a DER certificate. Throws Error for an invalid certificate. */
export function spkiFingerprint(certificate: Bytes): Bytes {
  const spki = new crypto.X509Certificate(certificate).publicKey.export({ type: 'spki', format: 'der' });
  return plain(crypto.createHash('sha256').update(spki).digest());
}

const runInline: Run = async (name, input) => {
  const operation = localKeys[name] as (...input: unknown[]) => ReturnType<KeyOperations[typeof name]>;
  return operation(...input);
};

const TOO_LONG = 'the input is too long for this key, or is not the hash that it should be';

/** A parsed key. `asker` names the queue that all jobs with this key share. */
type Parsed = { readonly key: GivenKey; readonly asker: Requester };

/** Parses each source once. The map is weak, so a key is reachable only through the object that already holds its DER. */
function parser<Field extends string>(
  field: Field,
  parse: (der: Buffer) => KeyObject | undefined,
): (source: Bytes | { readonly [name in Field]?: string }) => Parsed {
  const known = new WeakMap<object, Parsed>();
  return (source) => {
    const found = known.get(source);
    if (found !== undefined) return found;
    const der = source instanceof Uint8Array ? source : (fromBase64(source[field] ?? '') ?? EMPTY);
    // A key that does not parse is passed on as DER, because each operation reports a malformed key in its own way.
    const key = undefinedOnError(() => parse(Buffer.from(der.buffer, der.byteOffset, der.length))) ?? der;
    const parsed = { key, asker: { queueKey: keyOf([der]) } };
    known.set(source, parsed);
    return parsed;
  };
}

const privateOf = parser('privateKey', (key) =>
  crypto.createPrivateKey({ key, format: 'der', type: 'pkcs8' }),
);
const publicOf = parser('publicKey', (key) =>
  isUsualPublicKey(key) ? crypto.createPublicKey({ key, format: 'der', type: 'spki' }) : undefined,
);

function keysBy(run: Run): Keys {
  const runFor = (key: GivenKey, message: Bytes): Run => (isQuick(key, message) ? runInline : run);
  return {
    read,
    readJwk,
    readCertificate,
    toPem,
    toJwk,
    generate: async (type, asker) => (await run('generate', [type], asker)).privateKey,
    generatePair: async (type, asker) => quickPair(type) ?? run('generate', [type], asker),
    async sign(source, scheme, message) {
      const { key, asker } = privateOf(source);
      return requireResult(await runFor(key, message)('sign', [key, scheme, message], asker));
    },
    verify(source, scheme, message, signature) {
      const { key, asker } = publicOf(source);
      return runFor(key, message)('verify', [key, scheme, message, signature], asker);
    },
    async encrypt(source, padding, message) {
      const { key, asker } = publicOf(source);
      return requireResult(await runFor(key, message)('encrypt', [key, padding, message], asker));
    },
    async decrypt(source, padding, ciphertext) {
      const { key, asker } = privateOf(source);
      const found = await run('decrypt', [key, padding, ciphertext], asker);
      return found === undefined ? undefined : plain(found);
    },
  };
}

function requireResult(found: Uint8Array | undefined): Bytes {
  if (found === undefined) throw new Refusal(400, TOO_LONG);
  return plain(found);
}

/** The longest accepted modulus, bits (OpenSSL's own limit for verifying). A longer one would delay other requests. */
const MODULUS_BITS_MAX = 16_384;

const CURVES: { readonly [name: string]: readonly [kind: KeyKind, bits: number] } = {
  secp224r1: ['ecdsa-p224', 224],
  prime256v1: ['ecdsa-p256', 256],
  secp384r1: ['ecdsa-p384', 384],
  secp521r1: ['ecdsa-p521', 521],
};

function read(source: Bytes | string): Key | undefined {
  if (typeof source === 'string') {
    const block = extractKeyPem(source);
    return block === undefined
      ? undefined
      : (tryReadKey(() => crypto.createPrivateKey(block)) ?? tryReadKey(() => crypto.createPublicKey(block)));
  }
  const key = Buffer.from(source);
  return (
    tryReadKey(() => crypto.createPrivateKey({ key, format: 'der', type: 'pkcs8' })) ??
    tryReadKey(() => crypto.createPublicKey({ key, format: 'der', type: 'spki' }))
  );
}

function readJwk(jwk: Jwk): Key | undefined {
  const key = { ...jwk };
  return jwk.d === undefined
    ? tryReadKey(() => crypto.createPublicKey({ key, format: 'jwk' }))
    : tryReadKey(() => crypto.createPrivateKey({ key: { ...withCrtExponents(jwk) }, format: 'jwk' }));
}

function readCertificate(der: Bytes): CertificateKeyInfo | undefined {
  return undefinedOnError(() => {
    const certificate = new crypto.X509Certificate(der);
    return { publicKey: tryReadKey(() => certificate.publicKey), isAuthority: certificate.ca };
  });
}

/** Extracts the key's PEM block, however it was pasted. Curve parameters or certificates may precede a private key. */
function extractKeyPem(text: string): string | undefined {
  const blocks = pemBlocks(text).filter(({ label }) => !label.endsWith('PARAMETERS'));
  const found = blocks.find(({ label }) => label.endsWith('PRIVATE KEY')) ?? blocks[0];
  return found && /^[A-Za-z0-9+/]+=*$/.test(found.base64) ? pem(found.label, found.base64) : undefined;
}

function tryReadKey(open: () => KeyObject): Key | undefined {
  const key = undefinedOnError(open);
  const named = key && kindOf(key);
  if (key === undefined || named === undefined) return undefined;
  const isPrivate = key.type === 'private';
  const publicKey = isPrivate ? crypto.createPublicKey(key) : key;
  return {
    kind: named[0],
    bits: named[1],
    publicKey: plain(publicKey.export({ type: 'spki', format: 'der' })),
    privateKey: isPrivate ? plain(key.export({ type: 'pkcs8', format: 'der' })) : undefined,
  };
}

function kindOf(key: KeyObject): readonly [kind: KeyKind, bits: number] | undefined {
  const details = key.asymmetricKeyDetails;
  if (key.asymmetricKeyType === 'ec') return CURVES[details?.namedCurve ?? ''];
  if (key.asymmetricKeyType === 'ed25519' || key.asymmetricKeyType === 'x25519') {
    return [key.asymmetricKeyType, 255];
  }
  const bits = details?.modulusLength ?? 0;
  return key.asymmetricKeyType === 'rsa' && bits <= MODULUS_BITS_MAX ? ['rsa', bits] : undefined;
}

function objectOf(der: Bytes): KeyObject {
  const key = Buffer.from(der);
  try {
    return crypto.createPrivateKey({ key, format: 'der', type: 'pkcs8' });
  } catch {
    return crypto.createPublicKey({ key, format: 'der', type: 'spki' });
  }
}

const toPem: Keys['toPem'] = (der, form) => {
  const key = objectOf(der);
  const shown = form === 'spki' && key.type === 'private' ? crypto.createPublicKey(key) : key;
  return shown.export({ type: form as 'pkcs8', format: 'pem' }) as string;
};

const toJwk: Keys['toJwk'] = (der) => objectOf(der).export({ format: 'jwk' }) as Jwk;

/**
 * OpenSSH stores an RSA key without the exponents d mod (p - 1) and d mod (q - 1), which node:crypto needs. OpenSSL computes them.
 * Adds the CRT exponents to an RSA key. Throws Error if its numbers do not form a key.
 */
function withCrtExponents(jwk: Jwk): Jwk {
  const { d, p, q, dp } = jwk;
  if (d === undefined || p === undefined || q === undefined || dp !== undefined) return jwk;
  return { ...jwk, dp: exponentFor(d, p), dq: exponentFor(d, q) };
}

let openssl: ReturnType<typeof bind> | undefined;

function bind() {
  const node = nodeLibrary(import.meta.url);
  return {
    clearErrors: node.func('void ERR_clear_error()'),
    read: node.func('void *BN_bin2bn(const void *bytes, int length, void *reused)'),
    write: node.func('int BN_bn2binpad(void *number, void *bytes, int length)'),
    clearBit: node.func('int BN_clear_bit(void *number, int bit)'),
    modulo: node.func('int BN_nnmod(void *result, void *number, void *modulus, void *context)'),
    free: node.func('void BN_clear_free(void *number)'),
    newContext: node.func('void *BN_CTX_new()'),
    freeContext: node.func('void BN_CTX_free(void *context)'),
  };
}

function exponentFor(d: string, prime: string): string {
  openssl ??= bind();
  const { read, write, clearBit, modulo } = openssl;
  const [number, modulus] = [d, prime]
    .map((digits) => Buffer.from(digits, 'base64url'))
    .map((bytes) => read(bytes, bytes.length, null));
  const context = openssl.newContext();
  const exponent = Buffer.alloc(Buffer.byteLength(prime, 'base64url'));
  const isComputed =
    [number, modulus, context].every(Boolean) &&
    // The prime is odd, so this subtracts one.
    clearBit(modulus, 0) === 1 &&
    modulo(number, number, modulus, context) === 1 &&
    write(number, exponent, exponent.length) > 0;
  openssl.free(number);
  openssl.free(modulus);
  openssl.freeContext(context);
  openssl.clearErrors();
  if (!isComputed) throw new Error('not an RSA key');
  return exponent.toString('base64url');
}
