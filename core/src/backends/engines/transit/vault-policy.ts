/**
 * Converts a transit key and its versions to and from the format in which Vault and OpenBao store keys and write them into
 * backups ("policy" is their old word for a key). Numbers of elliptic curves and RSA are JSON numbers of hundreds of digits.
 */

import { isObject } from '@holdfast/api/values';
import { displayTime, withTimeTexts } from '../../../base/as-migrated.ts';
import {
  type Bytes,
  concat,
  fromBase64,
  fromHex,
  toBase64,
  toBase64Url,
  toHex,
} from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { exactNumber, exactNumberText } from '../../../base/json.ts';
import type { Jwk, Key as KeyPair } from '../../../base/keys.ts';
import type { Steps } from '../../../base/pace.ts';
import { ZERO_TIME } from '../../../base/time.ts';
import { pem } from '../../../base/x509/pem.ts';
import { eachVaultRow, type Values } from '../../../model/logical/field-table.ts';
import type { Json } from '../../../model/logical/request.ts';
import { blankKey } from './create.ts';
import { internalError } from './failure.ts';
import { ed25519Point, ed25519PrivateKey, ed25519PublicKey, privateHalf } from './generate-version.ts';
import {
  converting,
  type Event,
  KEY_FIELDS,
  type Key,
  type KeyVersion,
  VERSIONS_MAX,
  type Versions,
} from './key.ts';
import { KEY_TYPES, type KeyType } from './key-type.ts';

/** Vault's numbers of the types, and OpenBao's for the cipher that Vault lacks. */
const TYPE_NUMBERS: { readonly [type in KeyType]: number } = {
  'aes256-gcm96': 0,
  'ecdsa-p256': 1,
  ed25519: 2,
  'rsa-2048': 3,
  'rsa-4096': 4,
  'chacha20-poly1305': 5,
  'ecdsa-p384': 6,
  'ecdsa-p521': 7,
  'aes128-gcm96': 8,
  'rsa-3072': 9,
  hmac: 11,
  'xchacha20-poly1305': 11,
};

/** OpenBao has 10 for `hmac`. Only `hmac` keys have a size, which tells the two meanings of 11 apart. */
const HMAC_NUMBERS: readonly number[] = [10, 11];

const CURVES: { readonly [type: string]: readonly [crv: string, bytes: number] } = {
  'ecdsa-p256': ['P-256', 32],
  'ecdsa-p384': ['P-384', 48],
  'ecdsa-p521': ['P-521', 66],
};

const NS_PER_MS = 1_000_000n;

export type Stored = { readonly key: Key; readonly versions: Versions };

/** Converts a key to Vault's format. `versions` are all that exist, including those that are no longer usable. */
export function* toVault(
  env: Env,
  { key, versions }: Stored,
): Steps<Record<'policy' | 'archived_keys', Json>> {
  const entries = yield* converting(versions, (version) => entryOf(env, key, version));
  const usable = [...entries].filter(([number]) => number >= key.minDecryptionVersion);
  const archived = Array.from(
    { length: key.latestVersion - key.minAvailableVersion + 1 },
    (_, i) => entries.get(i + key.minAvailableVersion) ?? NO_ENTRY,
  );
  const settings: Json = {
    ...key,
    autoRotatePeriodMs: exactNumber(BigInt(key.autoRotatePeriodMs) * NS_PER_MS),
  };
  return {
    policy: {
      ...Object.fromEntries(eachVaultRow(KEY_FIELDS).map(([stored, name]) => [name, settings[stored]])),
      keys: Object.fromEntries(usable),
      kdf: key.derived && key.kdf === 'hkdf' ? 1 : 0,
      archive_version: key.latestVersion,
      archive_min_version: key.minAvailableVersion,
      type: TYPE_NUMBERS[key.type],
      backup_info: eventEntry(key.backupInfo),
      restore_info: eventEntry(key.restoreInfo),
      version_template: '',
      storage_prefix: '',
    },
    archived_keys: { keys: archived },
  };
}

const NO_ENTRY: Json = {
  key: null,
  hmac_key: null,
  time: ZERO_TIME,
  ec_x: null,
  ec_y: null,
  ec_d: null,
  rsa_key: null,
  rsa_public_key: null,
  public_key: '',
  convergent_version: 0,
  creation_time: 0,
  certificate_chain: null,
};

function eventEntry(event: Event | undefined): Json | null {
  return event === undefined ? null : { time: displayTime(event, 'time'), version: event.version };
}

function entryOf(env: Env, key: Key, version: KeyVersion): Json {
  return {
    ...NO_ENTRY,
    ...(version.secret !== undefined && { key: version.secret }),
    // Go reads an empty string as a zero-length key, with which anyone could compute a valid HMAC.
    hmac_key: version.hmacKey || null,
    time: displayTime(version, 'creationTime'),
    creation_time: Math.floor(version.creationTime / 1000),
    convergent_version: version.convergentVersion ?? 0,
    ...(version.certificates && { certificate_chain: version.certificates }),
    ...pairEntry(env, key.type, version),
  };
}

function pairEntry(env: Env, type: KeyType, { privateKey, publicKey = '' }: KeyVersion): Json {
  if (KEY_TYPES[type].asymmetric === undefined) return {};
  if (type === 'ed25519') return { public_key: toBase64(ed25519Point(fromBase64(publicKey) as Bytes)) };
  const jwk = env.crypto.keys.toJwk(fromBase64(privateKey ?? publicKey) as Bytes);
  if (type in CURVES) {
    return {
      ec_x: numberOf(jwk.x),
      ec_y: numberOf(jwk.y),
      ec_d: numberOf(jwk.d),
      public_key: pem('PUBLIC KEY', publicKey),
    };
  }
  const publicHalf = { N: numberOf(jwk.n), E: numberOf(jwk.e) };
  if (privateKey === undefined) return { rsa_public_key: publicHalf };
  return {
    rsa_key: {
      ...publicHalf,
      D: numberOf(jwk.d),
      Primes: [numberOf(jwk.p), numberOf(jwk.q)],
      Precomputed: { Dp: numberOf(jwk.dp), Dq: numberOf(jwk.dq), Qinv: numberOf(jwk.qi), CRTValues: [] },
    },
  };
}

function numberOf(base64Url: string | undefined): object | null {
  const bytes = base64Url === undefined ? undefined : fromBase64(base64Url);
  return bytes === undefined ? null : exactNumber(BigInt(`0x0${toHex(bytes)}`));
}

/** Parses the key in a backup, and names it `name` unless that is empty. Fails for a malformed backup. */
export function* fromVault(
  env: Env,
  backup: unknown,
  name: string,
  versionsMax: number = VERSIONS_MAX,
): Steps<Stored> {
  const { policy, archived_keys: archive } = object(backup, 'the backup');
  const from = object(policy, 'policy');
  const type = typeOf(from);
  const entries = entriesOf(from, archive);
  const { keySize, ...settings } = settingsOf(from);
  const { derived, convergent } = settings;
  const key: Key = {
    ...blankKey({ name: settings.name, type, derived, convergent }),
    ...settings,
    name: name || settings.name,
    kdf: derived && integerField(from, 'kdf') === 0 ? 'counter' : 'hkdf',
    convergentVersion: convergent ? settings.convergentVersion || 1 : 0,
    latestVersion: settings.latestVersion || [...entries.keys()].reduce((a, b) => Math.max(a, b), 0),
    minDecryptionVersion: settings.minDecryptionVersion || 1,
    autoRotatePeriodMs: Math.trunc(settings.autoRotatePeriodMs / Number(NS_PER_MS)),
    ...(type === 'hmac' && { keySize }),
    ...eventOf(from, 'backup_info', 'backupInfo'),
  };
  checkNumbers(key, versionsMax);
  const oldest = Math.max(1, key.minAvailableVersion);
  const availableEntries = [...entries].filter(([number]) => number >= oldest && number <= key.latestVersion);
  const versions = yield* converting(availableEntries, (entry) => versionOf(env, key, entry));
  if (!versions.has(key.latestVersion)) throw unreadable('its latest version is missing');
  return { key, versions };
}

/** Reads the fields of the table as they are, so the period is in ns. */
function settingsOf(policy: Json): Values<typeof KEY_FIELDS> {
  const values = eachVaultRow(KEY_FIELDS).map(([stored, name, { type }]) => {
    const read = type === 'bool' ? flag : type === 'string' ? text : integerField;
    return [stored, read(policy, name)];
  });
  return Object.fromEntries(values);
}

/** `operator import` adds `migrated` to a backup: the key then shows the source's last restore, not this one. */
export function migratedEvent(backup: unknown): Pick<Key, 'restoreInfo'> | undefined {
  const { migrated } = object(backup, 'the backup');
  return isObject(migrated) ? eventOf(migrated, 'restore_info', 'restoreInfo') : undefined;
}

/** Validates the version numbers. Code iterates from the oldest version to the latest, so they must be as this server sets them. */
function checkNumbers(key: Key, versionsMax: number): void {
  const { latestVersion, minAvailableVersion, minDecryptionVersion, minEncryptionVersion } = key;
  const isOrdered =
    minAvailableVersion >= 0 &&
    minDecryptionVersion >= Math.max(1, minAvailableVersion) &&
    minDecryptionVersion <= latestVersion &&
    (minEncryptionVersion === 0 || minEncryptionVersion >= minDecryptionVersion) &&
    minEncryptionVersion <= latestVersion;
  if (!isOrdered) throw unreadable('its version numbers are inconsistent');
  if (latestVersion - minAvailableVersion > versionsMax) {
    throw unreadable(`a key has ${versionsMax} versions at most`);
  }
  if (key.autoRotatePeriodMs < 0) throw unreadable('auto_rotate_period is negative');
}

function unreadable(why: string): Error {
  return internalError(`the backup cannot be read: ${why}`);
}

/** `operator import` gives the name of the type in place of its number. */
function typeOf(policy: Json): KeyType {
  const name = text(policy, 'type');
  if (Object.hasOwn(TYPE_NUMBERS, name)) return name as KeyType;
  if (name !== '') throw unreadable(`this server does not support its key type (${name.slice(0, 32)})`);
  const number = integerField(policy, 'type');
  if (HMAC_NUMBERS.includes(number) && integerField(policy, 'key_size') > 0) return 'hmac';
  const found = Object.entries(TYPE_NUMBERS).find(([type, known]) => known === number && type !== 'hmac');
  if (found === undefined) throw unreadable(`this server does not support its key type (${number})`);
  return found[0] as KeyType;
}

/**
 * Returns the key's version entries by version number: those in use, and those in the archive, which begins with the oldest
 * version that was not trimmed.
 */
function entriesOf(policy: Json, archive: unknown): ReadonlyMap<number, Json> {
  const first = integerField(policy, 'min_available_version');
  const entries = new Map<number, Json>();
  const archived = archive === null || archive === undefined ? [] : object(archive, 'archived_keys')['keys'];
  if (Array.isArray(archived)) {
    for (const [i, entry] of archived.entries()) {
      if (i + first > 0) entries.set(i + first, object(entry, 'a version'));
    }
  }
  for (const [number, entry] of Object.entries(object(policy['keys'], 'keys'))) {
    entries.set(Number(number), object(entry, 'a version'));
  }
  return entries;
}

function versionOf(env: Env, key: Key, entry: Json): KeyVersion {
  const secret = entry['key'];
  // An HMAC key may have an unrelated `hmac_key`, which Vault never uses.
  const hmacKey = key.type === 'hmac' ? secret : entry['hmac_key'];
  const certificates = entry['certificate_chain'];
  const convergentVersion = integerField(entry, 'convergent_version');
  return withTimeTexts<KeyVersion>(
    {
      creationTime: Date.parse(text(entry, 'time')) || integerField(entry, 'creation_time') * 1000,
      hmacKey: typeof hmacKey === 'string' && fromBase64(hmacKey) !== undefined ? hmacKey : '',
      ...(convergentVersion > 0 && { convergentVersion }),
      ...(Array.isArray(certificates) && { certificates: certificates.map(String) }),
      ...keyMaterialOf(env, key.type, entry),
    },
    { creationTime: text(entry, 'time') },
  );
}

function keyMaterialOf(env: Env, type: KeyType, entry: Json): Partial<KeyVersion> {
  const { keyBytes, asymmetric } = KEY_TYPES[type];
  const secret = typeof entry['key'] === 'string' ? fromBase64(entry['key']) : undefined;
  if (asymmetric === undefined) {
    if (secret === undefined || (keyBytes !== undefined && secret.length !== keyBytes)) {
      throw unreadable('a version has no key of the right length');
    }
    return { secret: toBase64(secret) };
  }
  const pair =
    type === 'ed25519' ? ed25519Pair(env, secret, text(entry, 'public_key')) : pairOf(env, type, entry);
  if (pair === undefined || !isOfType(pair, type)) throw unreadable('a version has no key pair of its type');
  return pair.privateKey === undefined
    ? { publicKey: toBase64(pair.publicKey) }
    : privateHalf(env, type, pair.privateKey);
}

/** Whether a pair is of the kind and size that `type` says. */
export function isOfType({ kind, bits }: KeyPair, type: KeyType): boolean {
  return kind === 'rsa' ? type === `rsa-${bits}` : kind === type;
}

function ed25519Pair(env: Env, secret: Bytes | undefined, point: string): KeyPair | undefined {
  if (secret !== undefined && secret.length >= 32) {
    return env.crypto.keys.read(ed25519PrivateKey(secret.slice(0, 32)));
  }
  return env.crypto.keys.read(ed25519PublicKey(fromBase64(point) ?? new Uint8Array(0)));
}

function pairOf(env: Env, type: KeyType, entry: Json): KeyPair | undefined {
  // `operator import` gives an exported key as it got it, in PEM.
  if (text(entry, 'key').startsWith('-----')) return env.crypto.keys.read(text(entry, 'key'));
  const curve = CURVES[type];
  if (curve !== undefined) {
    const [crv, bytes] = curve;
    const coordinate = (name: string) => base64Url(entry[name], bytes);
    const d = coordinate('ec_d');
    return readJwk(env, { kty: 'EC', crv, x: coordinate('ec_x'), y: coordinate('ec_y'), d });
  }
  const both = entry['rsa_key'];
  if (both === null || both === undefined) {
    const half = object(entry['rsa_public_key'], 'rsa_public_key');
    return readJwk(env, { kty: 'RSA', n: base64Url(half['N']), e: base64Url(half['E']) });
  }
  const rsa = object(both, 'rsa_key');
  const primes = Array.isArray(rsa['Primes']) ? rsa['Primes'] : [];
  const computed = object(rsa['Precomputed'], 'Precomputed');
  return readJwk(env, {
    kty: 'RSA',
    n: base64Url(rsa['N']),
    e: base64Url(rsa['E']),
    d: base64Url(rsa['D']),
    p: base64Url(primes[0]),
    q: base64Url(primes[1]),
    dp: base64Url(computed['Dp']),
    dq: base64Url(computed['Dq']),
    qi: base64Url(computed['Qinv']),
  });
}

function readJwk(
  env: Env,
  jwkFields: { readonly [name in keyof Jwk]: string | undefined },
): KeyPair | undefined {
  return env.crypto.keys.readJwk(
    Object.fromEntries(Object.entries(jwkFields).filter(([, value]) => value !== undefined)),
  );
}

/** The maximum decimal digits of a number in a key: a 16,384-bit RSA modulus has 4,933. */
const DIGITS_MAX = 5000;

function base64Url(value: unknown, bytes = 0): string | undefined {
  const digits = exactNumberText(value) ?? (typeof value === 'number' ? String(value) : '');
  if (digits.length > DIGITS_MAX || !/^\d+$/.test(digits)) return undefined;
  const hex = BigInt(digits).toString(16);
  const octets = fromHex(hex.length % 2 === 0 ? hex : `0${hex}`) as Bytes;
  const missing = Math.max(0, bytes - octets.length);
  return toBase64Url(concat(new Uint8Array(missing), octets));
}

function object(value: unknown, what: string): Json {
  if (!isObject(value)) throw unreadable(`${what} is not an object`);
  return value;
}

function integerField(from: Json, name: string): number {
  const value = from[name];
  const number = typeof value === 'number' ? value : Number(exactNumberText(value) ?? 0);
  if (!Number.isInteger(number)) throw unreadable(`${name} is not a whole number`);
  return number;
}

function flag(from: Json, name: string): boolean {
  return from[name] === true;
}

function text(from: Json, name: string): string {
  const value = from[name];
  return typeof value === 'string' ? value : '';
}

function eventOf<N extends string>(from: Json, name: string, as: N): { readonly [name in N]?: Event } {
  const value = from[name];
  if (value === null || value === undefined) return {};
  const event = object(value, name);
  const found = withTimeTexts(
    { time: Date.parse(text(event, 'time')) || 0, version: integerField(event, 'version') },
    { time: text(event, 'time') },
  );
  return { [as]: found } as { readonly [name in N]?: Event };
}
