/** Signatures with a key: `vault:v<version>:` and the base64 of what the algorithm gives. */
import { type Bytes, EMPTY, fromBase64, toBase64, toBase64Url } from '../../../base/bytes.ts';
import { INTEGER, readElement, SEQUENCE } from '../../../base/der.ts';
import type { Env } from '../../../base/env.ts';
import type { HashAlgorithm, KeyPair, PrivateKeySource, SignatureScheme } from '../../../base/keys.ts';
import { Refusal } from '../../../base/refusal.ts';
import { attempt, type Item } from './batch.ts';
import { keyFor, PREFIX, type Ring, TOO_OLD, versioned, versionFor } from './cipher.ts';
import { base64Bytes, ItemFailure, internalError, userError } from './failure.ts';
import { ed25519Point, ed25519PrivateKey } from './generate-version.ts';
import type { Key, KeyVersion } from './key.ts';
import { KEY_TYPES } from './key-type.ts';

/** Hashes by the names that Vault gives them, with their lengths in bytes. */
const HASH_BYTES: { readonly [hash in HashAlgorithm]: number } = {
  sha1: 20,
  'sha2-224': 28,
  'sha2-256': 32,
  'sha2-384': 48,
  'sha2-512': 64,
  'sha3-224': 28,
  'sha3-256': 32,
  'sha3-384': 48,
  'sha3-512': 64,
};

export function isHash(name: string): name is HashAlgorithm {
  return Object.hasOwn(HASH_BYTES, name);
}

export type SignatureOptions = {
  readonly hash: HashAlgorithm | 'none';
  readonly prehashed: boolean;
  /** For RSA keys. It is not validated until such a key is used. */
  readonly algorithm: string;
  readonly form: 'asn1' | 'jws';
  readonly saltLength: 'auto' | 'hash' | number;
};

type Fields = {
  readonly urlalgorithm?: string | undefined;
  readonly hash_algorithm: string | undefined;
  readonly algorithm: string | undefined;
  readonly prehashed: boolean;
  readonly signature_algorithm: string;
  readonly marshaling_algorithm: string;
  readonly salt_length: string;
};

const DEFAULT_HASH = 'sha2-256';

/** Returns the hash that a request names: the path wins, then the newer field. */
export function hashName(fields: Pick<Fields, 'urlalgorithm' | 'hash_algorithm' | 'algorithm'>): string {
  return fields.urlalgorithm || fields.hash_algorithm || fields.algorithm || DEFAULT_HASH;
}

export function signatureOptions(fields: Fields): SignatureOptions {
  const hash = hashName(fields);
  if (!isHash(hash) && hash !== 'none') throw userError(`invalid hash algorithm ${JSON.stringify(hash)}`);
  const form = fields.marshaling_algorithm;
  if (form !== 'asn1' && form !== 'jws') throw userError(`invalid marshaling type ${JSON.stringify(form)}`);
  return {
    hash,
    prehashed: fields.prehashed,
    algorithm: fields.signature_algorithm || 'pss',
    form,
    saltLength: saltLength(fields.salt_length),
  };
}

/** Parses the salt length. Go encodes the maximum as 0, and the hash's length as -1. */
function saltLength(given: string): SignatureOptions['saltLength'] {
  const text = given.toLowerCase();
  if (text === 'auto' || text === 'hash') return text;
  if (!/^[+-]?\d{1,9}$/.test(text)) {
    throw userError(`salt length neither 'auto', 'hash', nor an int: ${given}`);
  }
  const number = Number(text);
  if (number < -1) throw userError(`salt length is invalid: ${number}`);
  return number === 0 ? 'auto' : number === -1 ? 'hash' : number;
}

/** Fails for invalid options. */
export function checkOptions(
  key: Key,
  options: SignatureOptions,
  operation: 'signing' | 'verification',
): void {
  if (!KEY_TYPES[key.type].signs) throw userError(`key type ${key.type} does not support ${operation}`);
  if (options.hash === 'none' && (!options.prehashed || options.algorithm !== 'pkcs1v15')) {
    throw userError('hash_algorithm=none requires both prehashed=true and signature_algorithm=pkcs1v15');
  }
}

/** Returns the scheme for the crypto port. Fails as Vault does for options that do not fit the key. */
function schemeFor(key: Key, options: SignatureOptions, message: Bytes): SignatureScheme {
  const { hash, prehashed, algorithm, form, saltLength: salt } = options;
  if (key.type === 'ed25519') return { kind: 'ed25519' };
  if (!key.type.startsWith('rsa-')) {
    if (prehashed && message.length === 0) throw internalError('ecdsa: hash cannot be empty');
    return { kind: 'ecdsa', hash: hash === 'none' ? DEFAULT_HASH : hash, form, prehashed };
  }
  if (algorithm === 'pkcs1v15') {
    if (hash !== 'none' && prehashed && message.length !== HASH_BYTES[hash]) {
      throw internalError('crypto/rsa: input must be hashed message');
    }
    return { kind: 'rsa-pkcs1v15', hash, prehashed };
  }
  if (algorithm !== 'pss' || hash === 'none') {
    throw internalError(`unsupported rsa signature algorithm ${algorithm}`);
  }
  const longest = Number(key.type.slice('rsa-'.length)) / 8 - HASH_BYTES[hash] - 2;
  if (typeof salt === 'number' && salt > longest) throw userError(`requested salt length ${salt} is invalid`);
  if (prehashed && message.length !== HASH_BYTES[hash]) {
    throw internalError('crypto/rsa: input must be hashed with given hash');
  }
  return { kind: 'rsa-pss', hash, prehashed, saltLength: salt };
}

function contextOf(item: Item): Bytes {
  const context = attempt(() => base64Bytes(item.texts['context'] ?? ''));
  if (context instanceof ItemFailure) throw userError('failed to base64-decode context');
  return context;
}

export function inputOf(item: Item, missing = 'missing input'): Bytes {
  const text = item.texts['input'];
  if (text === undefined) throw userError(missing);
  const input = attempt(() => base64Bytes(text));
  if (input instanceof ItemFailure) throw userError(`unable to decode input as base64: ${input.text}`);
  return input;
}

/** The key pair of `context`. Undefined unless the key is derived. */
function derivedPair(env: Env, key: Key, version: KeyVersion, context: Bytes): KeyPair | undefined {
  if (!key.derived) return undefined;
  const seed = attempt(() => keyFor(env, key, version, context, 32));
  if (seed instanceof ItemFailure) throw internalError(`error deriving key: ${seed.text}`);
  const privateKey = ed25519PrivateKey(seed);
  return { privateKey, publicKey: env.crypto.keys.read(privateKey)?.publicKey ?? EMPTY };
}

/** The public key of `context`, as Vault shows it for derived keys. */
export function derivedPoint(env: Env, key: Key, version: KeyVersion, context: Bytes): Bytes {
  return ed25519Point(
    derivedPair(env, key, version, context)?.publicKey ?? fromBase64(version.publicKey ?? '') ?? EMPTY,
  );
}

export type Signed = {
  readonly signature: string;
  readonly key_version: number;
  /** The context's public key, for derived keys. */
  readonly publicKey: string | undefined;
};

/** Signs an item's `input` with the version `requested`. */
export async function signItem(
  env: Env,
  { key, versions }: Ring,
  item: Item,
  options: SignatureOptions,
  requested: number,
): Promise<Signed> {
  const message = inputOf(item);
  const context = contextOf(item);
  const number = versionFor('signing', key, requested);
  const version = number < key.minDecryptionVersion ? undefined : versions.get(number);
  if (version === undefined) throw internalError('no such key version');
  const derived = derivedPair(env, key, version, context);
  if (derived === undefined && !version.privateKey) {
    throw internalError('requested version for signing does not contain a private part');
  }
  const scheme = attempt(() => schemeFor(key, options, message));
  if (scheme instanceof ItemFailure) throw internalError(scheme.text);
  const signature = await signed(env, derived?.privateKey ?? version, scheme, message);
  const encoded = options.form === 'jws' ? toBase64Url(signature) : toBase64(signature);
  return {
    signature: `${PREFIX}${number}:${encoded}`,
    key_version: number,
    publicKey: derived && toBase64(ed25519Point(derived.publicKey)),
  };
}

async function signed(
  env: Env,
  privateKey: PrivateKeySource,
  scheme: SignatureScheme,
  message: Bytes,
): Promise<Bytes> {
  try {
    return await env.crypto.keys.sign(privateKey, scheme, message);
  } catch (failure) {
    if (!(failure instanceof Refusal) || failure.status !== 400) throw failure;
    throw internalError(
      scheme.kind === 'ecdsa'
        ? 'ecdsa: anybody can sign a hash of zeros, so this key does not'
        : 'crypto/rsa: message too long for RSA key size',
    );
  }
}

/** Whether an item's `signature` is valid. */
export async function verifyItem(
  env: Env,
  { key, versions }: Ring,
  item: Item,
  options: SignatureOptions,
): Promise<boolean> {
  const message = inputOf(item);
  const text = item.texts['signature'];
  if (text === undefined) throw userError('missing signature');
  const context = contextOf(item);
  const { number, rest } = versioned(text, 'signature');
  if (number > key.latestVersion) throw userError('invalid signature: version is too new');
  if (number < key.minDecryptionVersion) throw userError(TOO_OLD);
  const version = versions.get(number);
  if (version === undefined) throw userError('no such key version');
  const signature = signatureBytes(rest, options.form);
  if (key.type.startsWith('ecdsa-') && options.form === 'asn1') checkPair(signature);
  if (options.prehashed && key.type.startsWith('ecdsa-') && message.length === 0) return false;
  const scheme = attempt(() => schemeFor(key, options, message));
  // A hash of another length is not an error here: it cannot have been signed.
  if (scheme instanceof ItemFailure && scheme.text.includes('must be hashed')) return false;
  if (scheme instanceof ItemFailure) throw scheme;
  const publicKey = derivedPair(env, key, version, context)?.publicKey ?? version;
  return env.crypto.keys.verify(publicKey, scheme, message, signature);
}

function signatureBytes(text: string, form: 'asn1' | 'jws'): Bytes {
  const bytes = form === 'asn1' ? attempt(() => base64Bytes(text)) : urlSafeBytes(text);
  if (bytes === undefined || bytes instanceof ItemFailure) throw userError('invalid base64 signature value');
  return bytes;
}

function urlSafeBytes(text: string): Bytes | undefined {
  return /^[\w-]*$/.test(text) ? fromBase64(text) : undefined;
}

/** Fails unless `der` is a SEQUENCE of two INTEGERs and nothing else. */
function checkPair(der: Bytes): void {
  const pair = readElement(der, SEQUENCE);
  const first = pair && readElement(pair.content, INTEGER);
  const second = first && readElement(first.after, INTEGER);
  if (pair === undefined || second === undefined) throw userError('supplied signature is invalid');
  if (pair.after.length > 0) throw userError('supplied signature contains extra data');
}
