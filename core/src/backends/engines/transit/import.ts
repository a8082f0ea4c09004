/** <mount>/keys/{name}/import and import_version: keys that were generated elsewhere. */
import { transitKeyImport, transitKeyImportVersion } from '@holdfast/api/endpoints/transit-keys';
import { type Bytes, fromBase64, toBase64 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import type { HashAlgorithm } from '../../../base/keys.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import { NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { attempt } from './batch.ts';
import { autoRotatePeriod, blankKey } from './create.ts';
import { base64Bytes, ItemFailure, internalError, userError } from './failure.ts';
import { privateHalf } from './generate-version.ts';
import {
  getKey,
  getVersions,
  type Key,
  type KeyVersion,
  keyName,
  putKey,
  putVersion,
  usableKey,
} from './key.ts';
import { HMAC_KEY_BYTES_MAX, HMAC_KEY_BYTES_MIN, isKeyType, KEY_TYPES, type KeyType } from './key-type.ts';
import { checkVersionLimit, isAlike, keyChangedError } from './rotate.ts';
import { isOfType } from './vault-policy.ts';
import { getWrappingKey, oaepHash, unwrapKey, type WrappingKey } from './wrapping-key.ts';

/** The material being imported, and its key as it was when the request arrived. */
type Given = { readonly key: Key; readonly material: Material };
type Found = { readonly key: Key; readonly version: KeyVersion };

type Material =
  | { readonly publicPem: string }
  | {
      readonly wrapped: Bytes;
      readonly hash: HashAlgorithm;
      readonly wrappingKey: WrappingKey | undefined;
    };

async function unwrapped({ key, material }: Given, { env }: { readonly env: Env }): Promise<Found> {
  if ('publicPem' in material) return { key, version: publicVersion(env, key, material.publicPem) };
  const secret = await unwrapKey(env, material.wrappingKey, material.wrapped, material.hash);
  return { key, version: secretVersion(env, key, secret) };
}

type ImportCall = Context<typeof transitKeyImport>;

export const keyImportRoute = route(transitKeyImport, {
  update: withExternalCall({
    prepare: newKey,
    call: unwrapped,
    handle: async ({ view, fields }: ImportCall, { key, version }) => {
      await requireNone(view, fields.name);
      return putImported(view, key, version);
    },
  }),
});

async function requireNone(view: ReadTx, name: string): Promise<void> {
  if ((await getKey(view, name)) === undefined) return;
  throw internalError(
    'the import path cannot be used with an existing key; use import-version to rotate an existing imported key',
  );
}

async function newKey({ view, fields, request }: ImportCall): Promise<Given> {
  const autoRotatePeriodMs = autoRotatePeriod(fields.auto_rotate_period);
  if ('convergent_encryption' in request.body) {
    throw internalError('import cannot be used on keys with convergent encryption enabled');
  }
  if (autoRotatePeriodMs > 0 && !fields.allow_rotation) {
    throw internalError('allow_rotation must be set to true if auto-rotation is enabled');
  }
  const type = fields.type.toLowerCase();
  if (!isKeyType(type)) throw userError(`unknown key type: ${fields.type}`);
  await requireNone(view, fields.name);
  const blank = blankKey({
    name: keyName(fields.name),
    type,
    derived: fields.derived,
    convergent: false,
    exportable: fields.exportable ?? false,
    allowPlaintextBackup: fields.allow_plaintext_backup ?? false,
    autoRotatePeriodMs,
  });
  const key: Key = {
    ...blank,
    kdf: importedKdf(type),
    imported: true,
    allowImportedRotation: fields.allow_rotation,
  };
  return { key, material: await givenMaterial(view, fields, key) };
}

/** The output of one round of the counter mode. */
const COUNTER_KEY_BYTES = 32;

/**
 * Chooses the KDF of an imported key. OpenBao and Vault 1.19 derive from imported keys by the counter mode, so their ciphertexts
 * decrypt here and ours there; Vault 1.21.4 and 2.0 use HKDF. Types that need another length have no derived keys in the counter
 * mode. Keys imported by earlier versions, or from a snapshot or a backup, keep the mode that is stored with them.
 */
function importedKdf(type: KeyType): Key['kdf'] {
  return KEY_TYPES[type].keyBytes === COUNTER_KEY_BYTES ? 'counter' : 'hkdf';
}

type MaterialFields = Pick<ImportCall['fields'], 'ciphertext' | 'public_key' | 'hash_function'>;
async function givenMaterial(view: ReadTx, fields: MaterialFields, key: Key): Promise<Material> {
  const { ciphertext, public_key: publicPem = '', hash_function } = fields;
  if (ciphertext !== undefined) {
    const hash = oaepHash(hash_function);
    const wrapped = attempt(() => base64Bytes(ciphertext));
    if (wrapped instanceof ItemFailure) throw internalError(wrapped.text);
    return { wrapped, hash, wrappingKey: await getWrappingKey(view) };
  }
  if (KEY_TYPES[key.type].asymmetric === undefined) {
    throw internalError('provided type does not support public_key import');
  }
  return { publicPem };
}

function failed(why: string): ItemFailure {
  return internalError(`error importing key: ${why}`);
}

function commonFields(env: Env): Pick<KeyVersion, 'creationTime' | 'hmacKey'> {
  return { creationTime: env.clock.now(), hmacKey: toBase64(env.entropy.bytes(HMAC_KEY_BYTES_MIN)) };
}

function publicVersion(env: Env, key: Key, publicPem: string): KeyVersion {
  if (key.derived)
    throw failed('a derived key requires secret key material, so a public key alone cannot be imported');
  const pair = env.crypto.keys.read(publicPem);
  if (pair === undefined) throw failed('error parsing public key: not in PEM format');
  if (!isOfType(pair, key.type)) throw wrongType(key, pair);
  return { ...commonFields(env), publicKey: toBase64(pair.publicKey) };
}

/** `secret` is PKCS#8, or the bytes of a symmetric key. */
function secretVersion(env: Env, key: Key, secret: Bytes): KeyVersion {
  const { type } = key;
  const { asymmetric, keyBytes } = KEY_TYPES[type];
  if (asymmetric !== undefined) {
    const pair = env.crypto.keys.read(secret);
    if (pair?.privateKey === undefined) {
      throw failed('error parsing asymmetric key: it is not a PKCS#8 private key');
    }
    if (!isOfType(pair, type)) throw wrongType(key, pair);
    return { ...commonFields(env), ...privateHalf(env, type, pair.privateKey) };
  }
  const fits =
    type === 'hmac'
      ? secret.length >= HMAC_KEY_BYTES_MIN && secret.length <= HMAC_KEY_BYTES_MAX
      : secret.length === keyBytes;
  if (!fits) throw failed(`invalid key size ${secret.length} bytes for key type ${type}`);
  const encoded = toBase64(secret);
  return { ...commonFields(env), secret: encoded, ...(type === 'hmac' && { hmacKey: encoded }) };
}

function wrongType({ type }: Key, pair: { readonly kind: string; readonly bits: number }): ItemFailure {
  const found = pair.kind === 'rsa' ? `rsa-${pair.bits}` : pair.kind;
  return failed(`invalid key type: expected ${type}, got ${found}`);
}

/** Stores `version` as the latest. */
function putImported(view: Tx, key: Key, version: KeyVersion): Response {
  const latestVersion = key.latestVersion + 1;
  const size = key.type === 'hmac' && { keySize: fromBase64(version.secret ?? '')?.length ?? 0 };
  putKey(view, { ...key, latestVersion, ...size });
  putVersion(view, key.name, latestVersion, version);
  return NO_CONTENT;
}

type VersionCall = Context<typeof transitKeyImportVersion>;

export const keyImportVersionRoute = route(transitKeyImportVersion, {
  update: withExternalCall({
    prepare: async (call: VersionCall) => {
      const key = await importedKey(call);
      return { key, material: await givenMaterial(call.view, call.fields, key) };
    },
    call: unwrapped,
    handle: importVersion,
  }),
});

async function importedKey({ view, fields }: VersionCall): Promise<Key> {
  const key = await usableKey(view, fields.name);
  if (key === undefined) {
    throw internalError(
      `no key found with name ${fields.name}; to import a new key, use the import/ endpoint`,
    );
  }
  if (key.imported) return key;
  throw internalError('the import_version endpoint can only be used with an imported key');
}

async function importVersion(call: VersionCall, found: Found): Promise<Response> {
  const { env, view, fields } = call;
  const key = await importedKey(call);
  const imported = found.version;
  if (!isAlike({ ...key, keySize: 0 }, { ...found.key, keySize: 0 })) throw keyChangedError();
  const number = fields.version ?? key.latestVersion;
  const before = (await getVersions(view, key.name, [number])).get(number);
  const isPrivate = imported.publicKey === undefined || imported.privateKey !== undefined;
  if (fields.version !== undefined) checkUpdate(before, isPrivate);
  const completes = before !== undefined && isPublicOnly(before) && before.publicKey === imported.publicKey;
  if (fields.version !== undefined && !completes) {
    throw internalError('cannot import key, key pair does not match');
  }
  if (completes && imported.privateKey !== undefined) {
    const privateKey = fromBase64(imported.privateKey) as Bytes;
    putVersion(view, key.name, number, { ...before, ...privateHalf(env, key.type, privateKey) });
    return NO_CONTENT;
  }
  checkVersionLimit(key);
  return putImported(view, key, imported);
}

/** Whether the version has only a public key. */
function isPublicOnly(version: KeyVersion): boolean {
  return version.publicKey !== undefined && version.privateKey === undefined;
}

function checkUpdate(before: KeyVersion | undefined, isPrivate: boolean): void {
  if (before === undefined) throw internalError('no such key version');
  if (!isPublicOnly(before)) throw internalError('private key imported, key version cannot be updated');
  if (!isPrivate) {
    throw internalError('cannot add a public key to a key version that already has a public key set');
  }
}
