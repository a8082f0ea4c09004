/**
 * Keys as they are stored, in the mount's own storage: `policy/<name>` has the settings, `version/<name>/<number>` the
 * material of each version. So using a key reads two small entries however often it was rotated, and writes none: any
 * number of requests use one key at a time.
 */

import { transitKey, transitKeyConfig } from '@holdfast/api/endpoints/transit-keys';
import type { Migrated } from '../../../base/as-migrated.ts';
import type { Env } from '../../../base/env.ts';
import { isIdentifier } from '../../../base/identifier.ts';
import { paceOf, runPaced, type Steps } from '../../../base/pace.ts';
import { Refusal } from '../../../base/refusal.ts';
import { computed, type Entry, hidden, rowsOf, SAME } from '../../../model/logical/field-table.ts';
import { getFrozenJson, getFrozenKeys, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { userError } from './failure.ts';
import type { KeyType } from './key-type.ts';

const field = rowsOf({ ...transitKey.fields, ...transitKeyConfig.fields });

export const KEY_FIELDS = {
  name: field('name', { vault: SAME }),
  type: computed<KeyType>(),
  /** Each context has a key of its own; the stored one is never used itself. */
  derived: field('derived', { vault: SAME }),
  /** Imported keys, and those from before Vault 0.6, derive by the counter mode of NIST SP 800-108. */
  kdf: computed<'hkdf' | 'counter'>(),
  convergent: field('convergent_encryption', { vault: SAME, show: hidden }),
  /** The convergent nonce scheme for versions that do not record one: 1 or 2, or -1 if all versions do. */
  convergentVersion: { type: 'int', vault: 'convergent_version', show: hidden },
  exportable: field('exportable', { vault: SAME }),
  allowPlaintextBackup: field('allow_plaintext_backup', { vault: SAME }),
  deletionAllowed: field('deletion_allowed', { vault: SAME }),
  latestVersion: { api: 'latest_version', type: 'int', vault: SAME },
  /** Older versions are deleted; 0 until the key is trimmed. */
  minAvailableVersion: { api: 'min_available_version', type: 'int', vault: SAME },
  minDecryptionVersion: field('min_decryption_version', { vault: SAME, default: 1 }),
  /** 0 sets no minimum. */
  minEncryptionVersion: field('min_encryption_version', { vault: SAME }),
  /** 0 disables automatic rotation. */
  autoRotatePeriodMs: field('auto_rotate_period', { vault: SAME, show: (ms) => ms / 1000 }),
  /** The size of an `hmac` key, bytes. */
  keySize: { api: 'key_size', type: 'int', vault: SAME, optional: true },
  /** Whether its latest version was generated elsewhere. */
  imported: { api: 'imported_key', type: 'bool', vault: 'Imported' },
  allowImportedRotation: { type: 'bool', vault: 'AllowImportedKeyRotation', show: hidden },
} as const;

export type Key = Entry<typeof KEY_FIELDS> & {
  /** The key is unusable until it is restored. */
  readonly softDeleted?: true;
  readonly backupInfo?: Event;
  readonly restoreInfo?: Event;
};

/** A backup or restore of a key: its time in ms since 1970, and the latest version at that time. */
export type Event = Migrated & { readonly time: number; readonly version: number };

export type KeyVersion = Migrated & {
  readonly creationTime: number;
  /** The HMAC key, in base64. For `hmac` keys it is the key itself. */
  readonly hmacKey: string;
  /**
   * Base64 of a symmetric key. For `ed25519` the 64 bytes that Vault keeps, seed and public key: a derived key follows
   * from all of them.
   */
  readonly secret?: string;
  /** Base64 of PKCS#8. Missing when only the public half was imported. */
  readonly privateKey?: string;
  /** Base64 of SubjectPublicKeyInfo. */
  readonly publicKey?: string;
  readonly convergentVersion?: number;
  /** Base64 of DER. */
  readonly certificates?: readonly string[];
  /** Material that former primaries generated under the same version number (recovered.ts). It is deleted with this entry. */
  readonly recovered?: readonly RecoveredKey[];
};

export type RecoveredKey = {
  readonly settings: Pick<Key, 'type' | 'derived' | 'kdf' | 'convergent' | 'convergentVersion'>;
  readonly version: Omit<KeyVersion, 'recovered'>;
};

export type Versions = ReadonlyMap<number, KeyVersion>;

/**
 * The maximum number of versions of one key: deleting it is one WAL entry (RECORD_OPS_MAX). Daily rotation takes ten years to get
 * here.
 */
export const VERSIONS_MAX = 4000;

export const KEYS = 'policy/';

/** Validates a key name and returns it. Throws Refusal 404, as for any unknown path, if it is invalid. */
export function keyName(name: string): string {
  if (isIdentifier(name)) return name;
  throw new Refusal(
    404,
    'unsupported path; the name of a key has letters, digits and "_", and within it also "-" and "."',
  );
}

function versionPrefix(name: string): string {
  return `version/${name}/`;
}

export function getKey(view: ReadTx, name: string): Promise<Key | undefined> {
  return getFrozenJson<Key>(view, KEYS + keyName(name));
}

/** Returns the key for a cryptographic operation. Fails if it is soft-deleted. */
export async function usableKey(view: ReadTx, name: string): Promise<Key | undefined> {
  const key = await getKey(view, name);
  if (key?.softDeleted) throw userError('refusing to use soft-deleted key');
  return key;
}

/** Like `usableKey`, but fails with Vault's message `missing` if there is no such key. */
export async function requireKey(view: ReadTx, name: string, missing: string): Promise<Key> {
  return present(await usableKey(view, name), missing);
}

/** Returns the key for a change of settings, even if it is soft-deleted. Fails with Vault's message `missing` if there is none. */
export async function requireStoredKey(view: ReadTx, name: string, missing: string): Promise<Key> {
  return present(await getKey(view, name), missing);
}

function present(key: Key | undefined, missing: string): Key {
  if (key === undefined) throw userError(missing);
  return key;
}

export function putKey(view: Tx, key: Key): void {
  putJson(view, KEYS + key.name, key);
}

export function listKeys(
  view: ReadTx,
  page?: { readonly after?: string; readonly limit?: number },
): Promise<readonly string[]> {
  return view.list(KEYS, page);
}

export function putVersion(view: Tx, name: string, number: number, version: KeyVersion): void {
  putJson(view, versionPrefix(name) + number, version);
}

/** Returns those of the versions `numbers` that exist. */
export async function getVersions(view: ReadTx, name: string, numbers: Iterable<number>): Promise<Versions> {
  const found = new Map<number, KeyVersion>();
  for (const number of new Set(numbers)) {
    const version = await getFrozenKeys<KeyVersion>(view, versionPrefix(name) + number);
    if (version !== undefined) found.set(number, version);
  }
  return found;
}

/** Every version from `first` to the latest, in order. */
export function versionsFrom(view: ReadTx, key: Key, first: number): Promise<Versions> {
  const numbers = Array.from({ length: key.latestVersion - first + 1 }, (_, i) => first + i);
  return getVersions(view, key.name, numbers);
}

/** Versions that decrypt and verify. */
export function usableVersions(view: ReadTx, key: Key): Promise<Versions> {
  return versionsFrom(view, key, key.minDecryptionVersion);
}

/** Applies `convert` to each version, in steps. A key pair takes about a millisecond, and a key may have thousands. */
export function* converting<From, To>(
  versions: Iterable<readonly [number, From]>,
  convert: (version: From) => To,
): Steps<ReadonlyMap<number, To>> {
  const converted = new Map<number, To>();
  for (const [number, version] of versions) {
    converted.set(number, convert(version));
    yield;
  }
  return converted;
}

/** Builds the `keys` field of a response. */
export async function shownVersions<T>(
  env: Env,
  versions: Versions,
  show: (version: KeyVersion) => T,
): Promise<Readonly<Record<string, T>>> {
  return Object.fromEntries(await runPaced(converting(versions, show), paceOf(env)));
}

/** Deletes the versions from `first` to `last`. Only a key that was converted from a snapshot can have too many for that. */
export function deleteVersions(view: Tx, name: string, first: number, last: number): void {
  if (last - first > VERSIONS_MAX)
    throw userError(`one request deletes ${VERSIONS_MAX} versions at most; trim the key in steps`);
  for (let number = first; number <= last; number++) view.delete(versionPrefix(name) + number);
}

export function deleteKey(view: Tx, key: Key): void {
  view.delete(KEYS + key.name);
  deleteVersions(view, key.name, Math.max(1, key.minAvailableVersion), key.latestVersion);
}
