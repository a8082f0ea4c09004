/**
 * Encryption and decryption with a transit key. A ciphertext is `vault:v<version>:` and the base64 of nonce || ciphertext || tag.
 * Nonces are random. Those of convergent keys are derived from key, context and plaintext, so that equal plaintexts give equal
 * ciphertexts and different ones never share a nonce.
 */
import { type Bytes, concat, EMPTY, fromBase64, toBase64 } from '../../../base/bytes.ts';
import { type Cipher, type CipherTask, NONCE_BYTES } from '../../../base/ciphers.ts';
import type { Env } from '../../../base/env.ts';
import type { RsaPadding } from '../../../base/keys.ts';
import { JSON_FREE_FORM_STRING_MAX } from '../../../base/limits.ts';
import { paceOf } from '../../../base/pace.ts';
import { Refusal } from '../../../base/refusal.ts';
import { attempt, attemptAll, type Item } from './batch.ts';
import { base64Bytes, ItemFailure, internalError, userError } from './failure.ts';
import type { Key, KeyVersion, Versions } from './key.ts';
import { KEY_TYPES } from './key-type.ts';
import { paddingOf } from './padding.ts';

export const PREFIX = 'vault:v';
const CONVERGENT_KEY_BYTES = 32;
/** The longest `info` that `crypto.hkdf` takes. Vault has no limit for a context. */
const HKDF_INFO_BYTES_MAX = 1024;
const SHA256_BYTES = 32;

/** A key with those of its versions that a request needs. */
export type Ring = { readonly key: Key; readonly versions: Versions };

export type Encrypted = { readonly ciphertext: string; readonly key_version: number };

/** Decodes one of an item's fields; empty if it is missing. */
function bytesOf(item: Item, name: string): Bytes {
  const text = item.texts[name];
  return text === undefined || text === '' ? EMPTY : base64Bytes(text);
}

function associatedData(item: Item, key: Key, index: number): Bytes {
  if ((item.texts['associated_data'] ?? '') === '') return EMPTY;
  if (KEY_TYPES[key.type].cipher === undefined) {
    throw userError(`'[${index}].associated_data' provided for non-AEAD cipher suite ${key.type}`);
  }
  const found = attempt(() => bytesOf(item, 'associated_data'));
  if (!(found instanceof ItemFailure)) return found;
  throw internalError(`unable to get associated_data/additional_data from factory[0]: ${found.text}`);
}

/** Returns a version that may still decrypt or verify. */
export function versionOf({ key, versions }: Ring, number: number): KeyVersion {
  const version = number < key.minDecryptionVersion ? undefined : versions.get(number);
  if (version === undefined) throw userError('no such key version');
  return version;
}

const MISSING_CONTEXT =
  "missing 'context' for key derivation; the key was created using a derived key, which means additional, per-request information must be included in order to perform operations with the key";

/** The decoded secrets of the versions that one step of a batch has used. */
type Secrets = Map<KeyVersion, Bytes>;

/** Derives `length` bytes of key for `context`. A key that is not derived is the same for every context. */
export function keyFor(
  env: Env,
  key: Key,
  version: KeyVersion,
  context: Bytes,
  length: number,
  secrets?: Secrets,
): Bytes {
  const secret = secrets?.get(version) ?? fromBase64(version.secret ?? '') ?? EMPTY;
  secrets?.set(version, secret);
  if (!key.derived) return secret;
  if (context.length === 0) throw userError(MISSING_CONTEXT);
  if (key.kdf === 'hkdf') return hkdf(env, secret, context, length);
  // One round of the counter mode: 256 bits, counted from 0.
  const bits = Uint8Array.of(0, 0, 1, 0);
  return env.crypto.macKey(secret).mac(concat(new Uint8Array(4), context, bits));
}

/** HKDF-SHA-256 (RFC 5869) without a salt, for a context of any length. */
export function hkdf({ crypto }: Env, secret: Bytes, context: Bytes, length: number): Bytes {
  if (context.length <= HKDF_INFO_BYTES_MAX) return crypto.hkdf(secret, EMPTY, context, length);
  const extracted = crypto.macKey(crypto.macKey(new Uint8Array(SHA256_BYTES)).mac(secret));
  let derived = EMPTY;
  for (let block = 1; derived.length < length; block++) {
    const previous = derived.subarray(-SHA256_BYTES);
    derived = concat(derived, extracted.mac(concat(previous, context, Uint8Array.of(block))));
  }
  return firstBytes(derived, length);
}

function firstBytes(bytes: Bytes, length: number): Bytes {
  return bytes.length === length ? bytes : bytes.slice(0, length);
}

/**
 * Returns the convergent scheme of a key version: 0 for none, 1 for nonces that the caller supplies, and 2 or 3 for derived
 * nonces.
 */
function convergentVersion(key: Key, version: KeyVersion): number {
  return key.convergent ? (version.convergentVersion ?? key.convergentVersion) : 0;
}

/** Returns the version to use for new data. Fails if the requested one is not allowed. */
export function versionFor(use: 'encryption' | 'signing', key: Key, requested: number): number {
  if (requested === 0) return key.latestVersion;
  const failure = use === 'signing' ? internalError : userError;
  const refused = (why: string) => failure(`requested version for ${use} is ${why}`);
  if (requested < 0) throw refused('negative');
  if (requested > key.latestVersion) throw refused('higher than the latest key version');
  if (requested < key.minEncryptionVersion) throw refused('less than the minimum encryption key version');
  return requested;
}

/** An item that may be encrypted with the version `number`. */
type Plain = {
  readonly item: Item;
  readonly message: Bytes;
  readonly padding: RsaPadding;
  readonly aad: Bytes;
  readonly number: number;
};

type Sealing = { readonly number: number; readonly task: CipherTask; readonly head: Bytes };

/** Prepares the symmetric encryption of one item: derives its key and chooses its nonce. */
function sealing(
  env: Env,
  ring: Ring,
  cipher: Cipher,
  { item, message, number, aad }: Plain,
  secrets: Secrets,
): Sealing {
  const { key } = ring;
  const { keyBytes = 0 } = KEY_TYPES[key.type];
  const version = versionOf(ring, number);
  const context = bytesOf(item, 'context');
  const given = bytesOf(item, 'nonce');
  const scheme = convergentVersion(key, version);
  if (given.length > 0 && scheme !== 1) throw userError('provided nonce not allowed for this key');
  const derived = keyFor(
    env,
    key,
    version,
    context,
    keyBytes + (scheme > 2 ? CONVERGENT_KEY_BYTES : 0),
    secrets,
  );
  const macKey = scheme > 2 ? derived.slice(keyBytes) : context;
  const nonce = nonceFor(env, NONCE_BYTES[cipher], scheme, message, given, macKey);
  const task = {
    kind: 'seal' as const,
    cipher,
    key: firstBytes(derived, keyBytes),
    nonce,
    aad,
    message,
  };
  return { number, task, head: scheme === 1 ? EMPTY : nonce };
}

function nonceFor(
  env: Env,
  length: number,
  scheme: number,
  message: Bytes,
  given: Bytes,
  macKey: Bytes,
): Bytes {
  if (scheme === 0) return env.entropy.bytes(length);
  if (scheme > 1) return env.crypto.macKey(macKey).mac(message).slice(0, length);
  if (given.length === length) return given;
  throw userError(
    `base64-decoded nonce must be ${length} bytes long when using convergent encryption with this key`,
  );
}

/** Encrypts the `plaintext` of each item; `from` is the index of the first within its batch. */
export async function encryptItems(
  env: Env,
  ring: Ring,
  items: readonly Item[],
  from: number,
): Promise<readonly (Encrypted | ItemFailure)[]> {
  const pace = paceOf(env);
  const messages = items.map((item) => attempt(() => bytesOf(item, 'plaintext')));
  // A message of megabytes is copied once for its decoding, and once more for a thread.
  await pace();
  return encryptMessages(env, ring, items, messages, from);
}

/** Like `encryptItems`, with plaintexts that are already decoded. */
export async function encryptMessages(
  env: Env,
  ring: Ring,
  items: readonly Item[],
  messages: readonly (Bytes | ItemFailure)[],
  from: number,
): Promise<readonly (Encrypted | ItemFailure)[]> {
  const { key } = ring;
  const { encrypts, cipher } = KEY_TYPES[key.type];
  const checked = items.map((item, i) =>
    attempt((): Plain => {
      const message = messages[i] as Bytes | ItemFailure;
      if (message instanceof ItemFailure) throw message;
      const padding = paddingOf(item, key.type, from + i, 'encrypt_padding_scheme');
      const aad = associatedData(item, key, from + i);
      if (!encrypts) throw userError(`message encryption not supported for key type ${key.type}`);
      return { item, message, padding, aad, number: versionFor('encryption', key, item.keyVersion) };
    }),
  );
  if (cipher === undefined)
    return attemptAll(env, checked, async (one) =>
      one instanceof ItemFailure ? one : encryptWithRsa(env, ring, one),
    );
  const secrets: Secrets = new Map();
  const prepared = checked.map((one) =>
    one instanceof ItemFailure ? one : attempt(() => sealing(env, ring, cipher, one, secrets)),
  );
  const sealed = await env.crypto.ciphers.run(tasksOf(prepared));
  let next = 0;
  // The length of a nonce is a multiple of three, so its base64 has no padding.
  return prepared.map((one) =>
    one instanceof ItemFailure
      ? one
      : encrypted(one.number, toBase64(one.head) + toBase64(sealed[next++] as Bytes)),
  );
}

function tasksOf(prepared: readonly (Sealing | Opening | ItemFailure)[]): readonly CipherTask[] {
  return prepared
    .map((one) => (one instanceof ItemFailure ? undefined : one.task))
    .filter((task) => task !== undefined);
}

function encrypted(number: number, base64: string): Encrypted | ItemFailure {
  const ciphertext = `${PREFIX}${number}:${base64}`;
  if (ciphertext.length <= JSON_FREE_FORM_STRING_MAX) return { ciphertext, key_version: number };
  return userError('plaintext is too long: decrypt would refuse its ciphertext; the limit is 3 MiB');
}

async function encryptWithRsa(
  env: Env,
  ring: Ring,
  { number, padding, message }: Plain,
): Promise<Encrypted | ItemFailure> {
  const version = versionOf(ring, number);
  try {
    return encrypted(number, toBase64(await env.crypto.keys.encrypt(version, padding, message)));
  } catch (failure) {
    if (!(failure instanceof Refusal) || failure.status !== 400) throw failure;
    return internalError(
      'failed to RSA encrypt the plaintext: crypto/rsa: message too long for RSA key size',
    );
  }
}

/** Parses `vault:v<version>:<rest>`. `what` names the value in Vault's error message. */
export function versioned(text: string, what: string): { readonly number: number; readonly rest: string } {
  const whole = text.trim();
  if (!whole.startsWith(PREFIX)) throw userError(`invalid ${what}: no prefix`);
  const colon = whole.indexOf(':', PREFIX.length);
  if (colon < 0) throw userError(`invalid ${what}: wrong number of fields`);
  const digits = whole.slice(PREFIX.length, colon);
  if (!/^[+-]?\d{1,15}$/.test(digits)) {
    throw userError(`invalid ${what}: version number could not be decoded`);
  }
  return { number: Number(digits), rest: whole.slice(colon + 1) };
}

/** Returns the key versions that the field `name` of the items refers to. */
export function versionsNamed(key: Key, items: readonly Item[], name: string): ReadonlySet<number> {
  const numbers = new Set<number>();
  for (const { texts } of items) {
    const found = /^\s*vault:v\+?(\d{1,15}):/.exec((texts[name] ?? '').slice(0, HEAD_LENGTH_MAX));
    if (found !== null) numbers.add(Math.max(1, Number(found[1])));
  }
  return new Set(
    [...numbers].filter((number) => number <= key.latestVersion && number >= key.minDecryptionVersion),
  );
}

const HEAD_LENGTH_MAX = 100;

export const TOO_OLD = 'ciphertext or signature version is disallowed by policy (too old)';

type Opening = {
  readonly version: KeyVersion;
  readonly message: Bytes;
  readonly padding: RsaPadding;
  readonly task: CipherTask | undefined;
};

/** Parses and checks one item's ciphertext, and prepares its decryption. */
function opening(env: Env, ring: Ring, item: Item, index: number, secrets: Secrets): Opening {
  const { key } = ring;
  const { cipher, keyBytes = 0, encrypts } = KEY_TYPES[key.type];
  const text = item.texts['ciphertext'] ?? '';
  if (text === '') throw userError('missing ciphertext to decrypt');
  const context = bytesOf(item, 'context');
  const given = bytesOf(item, 'nonce');
  const padding = paddingOf(item, key.type, index, 'decrypt_padding_scheme');
  const aad = associatedData(item, key, index);
  if (!encrypts) throw userError(`message decryption not supported for key type ${key.type}`);
  const { number: named, rest } = versioned(text, 'ciphertext');
  // Vault's earliest ciphertexts counted versions from zero.
  const number = named === 0 ? 1 : named;
  if (number > key.latestVersion) throw userError('invalid ciphertext: version is too new');
  if (number < key.minDecryptionVersion) throw userError(TOO_OLD);
  const version = versionOf(ring, number);
  const scheme = convergentVersion(key, version);
  if (scheme === 1 && given.length === 0) throw userError('invalid convergent nonce supplied');
  const decoded = attempt(() => base64Bytes(rest));
  if (decoded instanceof ItemFailure) throw userError('invalid ciphertext: could not decode base64');
  if (cipher === undefined) return { version, message: decoded, padding, task: undefined };
  const derived = firstBytes(keyFor(env, key, version, context, keyBytes, secrets), keyBytes);
  const head = scheme === 1 ? 0 : NONCE_BYTES[cipher];
  const nonce = scheme === 1 ? given : decoded.slice(0, head);
  if (nonce.length !== NONCE_BYTES[cipher]) throw userError('invalid ciphertext length');
  const message = decoded.subarray(head);
  return { version, message, padding, task: { kind: 'open', cipher, key: derived, nonce, aad, message } };
}

/** Decrypts each item's `ciphertext`. */
export async function decryptItems(
  env: Env,
  ring: Ring,
  items: readonly Item[],
  from: number,
): Promise<readonly (Bytes | ItemFailure)[]> {
  const pace = paceOf(env);
  const secrets: Secrets = new Map();
  const prepared = items.map((item, i) => attempt(() => opening(env, ring, item, from + i, secrets)));
  await pace();
  const { type } = ring.key;
  if (KEY_TYPES[type].cipher === undefined)
    return attemptAll(env, prepared, async (one) =>
      one instanceof ItemFailure ? one : decryptWithRsa(env, one),
    );
  const opened = await env.crypto.ciphers.run(tasksOf(prepared));
  const name = type.endsWith('chacha20-poly1305') ? 'chacha20poly1305' : 'cipher';
  let next = 0;
  return prepared.map((one) =>
    one instanceof ItemFailure
      ? one
      : (opened[next++] ?? userError(`${name}: message authentication failed`)),
  );
}

async function decryptWithRsa(
  env: Env,
  { version, padding, message }: Opening,
): Promise<Bytes | ItemFailure> {
  if (!version.privateKey) {
    return internalError('cannot decrypt ciphertext, key version does not have a private counterpart');
  }
  const plaintext = await env.crypto.keys.decrypt(version, padding, message);
  return plaintext ?? internalError('failed to RSA decrypt the ciphertext: crypto/rsa: decryption error');
}
