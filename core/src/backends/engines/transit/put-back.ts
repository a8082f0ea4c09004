/**
 * Put-back for the transit secrets engine: reapplies the keys, rotations and settings that a failover lost. Without the lost key
 * versions, what clients encrypted with them stays unreadable. `lost` is a key as the former primary left it, and `here` is this
 * cluster's. An encryption writes nothing, so even a key that this cluster has not changed may be in use. Put-back therefore adds
 * lost key material first, and takes material away only in a second step, which the operator must confirm with `cas`. If both
 * clusters generated the same version number, the lost material is stored in this cluster's version as a "recovered key".
 */

import {
  copyRows,
  type LostRows,
  type PutBack,
  type PutBackContext,
  type PutBackPlan,
  RESTRICTS,
  type Restriction,
  refused,
} from '../../../model/logical/lost-writes.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import {
  deleteKey,
  deleteVersions,
  getKey,
  getVersions,
  type Key,
  type KeyVersion,
  putKey,
  putVersion,
  type RecoveredKey,
  type Versions,
} from './key.ts';

const ROW = /^(?:policy\/([^/]+)|version\/([^/]+)\/(\d+))$/;

const BOTH_CHANGED =
  'both clusters changed this key: deleting it would make what this cluster has encrypted unreadable';
const IN_USE =
  'it destroys or disables a key version that this cluster may have encrypted with since the failover';
const SETTINGS_DIFFER = 'this cluster has changed the settings of the key since the failover';
const DELETED_HERE = 'this cluster has deleted the key since the failover: only the lost versions come back';
const TRIMMED_HERE = 'this cluster has trimmed the version numbers that the lost key material needs';

/** A key as the former primary left it. */
type Lost = {
  readonly name: string;
  /** Undefined when it deleted the key. */
  readonly key: Key | undefined;
  /** The versions that it wrote, in order. */
  readonly versions: Versions;
};

export const transitPutBack: PutBack = {
  kind: 'key',
  pathOf(key) {
    const name = nameIn(key);
    return name && `keys/${name}`;
  },
  async plan(at, rows) {
    const name = nameIn([...rows.keys()][0] ?? '') ?? '';
    const here = await getKey(at.view, name);
    const lost = lostKey(name, rows, here);
    if (here === undefined)
      return at.untouched || (lost.versions.size === 0 && lost.key === undefined)
        ? copyRows(at, rows)
        : recreate(at.view, lost);
    if (lost.key === undefined) return planDeletion(at, here);
    const missing = await missingMaterial(at.view, lost.key, lost.versions);
    if (at.untouched && keepsLatest(here, lost.key) && (await onlyAdds(at.view, here, lost, missing)))
      return copyRows(at, rows);
    if (missing.size > 0) return planAddition(at.view, here, lost.key, missing);
    return planSettings(at.view, here, lost.key);
  },
  restrictions,
};

/**
 * Lists the access that the lost writes took away. Only stricter settings are applied without an operator, and only if they leave
 * the latest version usable.
 */
async function restrictions(
  { view, isNew, untouched }: PutBackContext,
  rows: LostRows,
): Promise<readonly Restriction[]> {
  const name = nameIn([...rows.keys()][0] ?? '') ?? '';
  const here = await getKey(view, name);
  if (here === undefined || here.softDeleted || isNew) return [];
  const { key: lost } = lostKey(name, rows, here);
  if (lost === undefined || lost.softDeleted) return [RESTRICTS];
  const isStricter =
    lost.minDecryptionVersion > here.minDecryptionVersion ||
    lost.minEncryptionVersion > here.minEncryptionVersion ||
    (here.deletionAllowed && !lost.deletionAllowed);
  if (!isStricter) return [];
  if (!untouched || Math.max(lost.minDecryptionVersion, lost.minEncryptionVersion) > here.latestVersion)
    return [RESTRICTS];
  const minDecryptionVersion = Math.max(here.minDecryptionVersion, lost.minDecryptionVersion);
  const minEncryption = Math.max(here.minEncryptionVersion, lost.minEncryptionVersion);
  const stricter = {
    ...here,
    deletionAllowed: here.deletionAllowed && lost.deletionAllowed,
    minDecryptionVersion,
    minEncryptionVersion: minEncryption && Math.max(minEncryption, minDecryptionVersion),
  };
  return [{ narrow: () => putKey(view, stricter) }];
}

function nameIn(row: string): string | undefined {
  const found = ROW.exec(row);
  return found?.[1] ?? found?.[2];
}

function lostKey(name: string, rows: LostRows, here: Key | undefined): Lost {
  const versions: [number, KeyVersion][] = [];
  let key = here;
  for (const [row, bytes] of rows) {
    const number = ROW.exec(row)?.[3];
    if (number === undefined) key = bytes && parseJsonEntry<Key>(bytes);
    else if (bytes !== undefined) versions.push([Number(number), parseJsonEntry(bytes)]);
  }
  return { name, key, versions: new Map(versions.sort(([a], [b]) => a - b)) };
}

/** Returns a version's own material and each key that was recovered into it, separately. */
export function materialOf(key: Key, { recovered = [], ...version }: KeyVersion): readonly RecoveredKey[] {
  const { type, derived, kdf, convergent, convergentVersion } = key;
  return [{ settings: { type, derived, kdf, convergent, convergentVersion }, version }, ...recovered];
}

export function isSameMaterial(a: KeyVersion, b: KeyVersion): boolean {
  return (
    a.hmacKey === b.hmacKey &&
    a.secret === b.secret &&
    a.privateKey === b.privateKey &&
    a.publicKey === b.publicKey
  );
}

/** Returns the key material of lost versions that this cluster lacks, by version number. */
export async function missingMaterial(
  view: ReadTx,
  key: Key,
  versions: Versions,
): Promise<ReadonlyMap<number, readonly RecoveredKey[]>> {
  const stored = await getVersions(view, key.name, versions.keys());
  const missing = new Map<number, readonly RecoveredKey[]>();
  for (const [number, version] of versions) {
    const storedVersion = stored.get(number);
    const known = storedVersion === undefined ? [] : materialOf(key, storedVersion);
    const lacking = materialOf(key, version).filter(
      (one) => !known.some((other) => isSameMaterial(one.version, other.version)),
    );
    if (lacking.length > 0) missing.set(number, lacking);
  }
  return missing;
}

/** Whether the version that this cluster encrypts with still decrypts under the lost settings. */
function keepsLatest(here: Key, lost: Key): boolean {
  return lost.minDecryptionVersion <= here.latestVersion && lost.latestVersion >= here.latestVersion;
}

/** Whether the lost rows leave every version of this cluster as it is, but for its certificates. */
async function onlyAdds(
  view: ReadTx,
  here: Key,
  lost: Lost,
  missing: ReadonlyMap<number, unknown>,
): Promise<boolean> {
  const stored = await getVersions(view, here.name, lost.versions.keys());
  return (
    lost.key?.minAvailableVersion === here.minAvailableVersion &&
    [...stored].every(([number, { recovered }]) => !missing.has(number) && recovered === undefined)
  );
}

/** Adds the lost material, and leaves the settings of this cluster alone. */
export async function planAddition(
  view: Tx,
  here: Key,
  lost: Key,
  missing: ReadonlyMap<number, readonly RecoveredKey[]>,
): Promise<PutBackPlan> {
  const numbers = [...missing.keys()].filter((number) => number >= here.minAvailableVersion);
  if (numbers.length === 0) return refused({ action: 'write' }, TRIMMED_HERE);
  const latestVersion = Math.max(here.latestVersion, ...numbers);
  const stored = await getVersions(view, here.name, [here.latestVersion, ...numbers]);
  return {
    action: 'write',
    state: 'ready',
    isPartial: true,
    apply() {
      const { recovered: _ofLatest, ...latest } = stored.get(here.latestVersion) as KeyVersion;
      // A version number that the former primary has used must never be generated again. Where the lost material cannot serve as
      // this key's, a copy of this cluster's latest material takes that number.
      for (let number = here.latestVersion + 1; number < latestVersion; number++)
        putVersion(view, here.name, number, latest);
      for (const number of numbers) {
        const lacking = missing.get(number) ?? [];
        const [first, ...others] = lacking;
        const adopts = !stored.has(number) && first !== undefined && isInterchangeable(here, lost);
        const base = adopts ? first.version : (stored.get(number) ?? latest);
        const recovered = [...(stored.get(number)?.recovered ?? []), ...(adopts ? others : lacking)];
        putVersion(view, here.name, number, { ...base, ...(recovered.length > 0 && { recovered }) });
      }
      putKey(view, { ...here, latestVersion });
    },
  };
}

/** Whether a version of `lost` can encrypt as a version of `here`, without becoming exportable by that. */
function isInterchangeable(here: Key, lost: Key): boolean {
  const fields = [
    'type',
    'derived',
    'kdf',
    'convergent',
    'convergentVersion',
    'keySize',
    'imported',
  ] as const;
  return fields.every((field) => here[field] === lost[field]) && (lost.exportable || !here.exportable);
}

/** Applies the lost settings to this cluster's key, which already has all lost material. */
function planSettings(view: Tx, here: Key, lost: Key): PutBackPlan {
  const minAvailableVersion = Math.max(here.minAvailableVersion, lost.minAvailableVersion);
  const limit = (version: number) => Math.min(here.latestVersion, Math.max(version, minAvailableVersion));
  const { softDeleted: _here, ...usable } = here;
  const next: Key = {
    ...usable,
    ...(lost.softDeleted && { softDeleted: true }),
    exportable: here.exportable || lost.exportable,
    allowPlaintextBackup: here.allowPlaintextBackup || lost.allowPlaintextBackup,
    deletionAllowed: lost.deletionAllowed,
    autoRotatePeriodMs: lost.autoRotatePeriodMs,
    minAvailableVersion: limit(0),
    minDecryptionVersion: limit(lost.minDecryptionVersion),
    minEncryptionVersion: limit(lost.minEncryptionVersion),
  };
  const fields = Object.keys({ ...here, ...next }) as (keyof Key)[];
  if (fields.every((field) => here[field] === next[field]))
    return { action: 'write', state: 'same', apply() {} };
  const destroys = next.minAvailableVersion > here.minAvailableVersion;
  return {
    action: destroys ? 'destroy' : 'write',
    state: 'conflict',
    isKeyHere: true,
    danger: destroys || next.minDecryptionVersion > here.minDecryptionVersion ? IN_USE : SETTINGS_DIFFER,
    apply() {
      deleteVersions(view, here.name, Math.max(1, here.minAvailableVersion), next.minAvailableVersion - 1);
      putKey(view, next);
    },
  };
}

function planDeletion({ view, untouched }: PutBackContext, here: Key): PutBackPlan {
  if (!untouched) return refused({ action: 'destroy' }, BOTH_CHANGED);
  return { action: 'destroy', state: 'conflict', danger: IN_USE, apply: () => deleteKey(view, here) };
}

/** Recreates a key that is deleted here. Its versions from before the loss window were deleted with it. */
function recreate(view: Tx, { name, key, versions }: Lost): PutBackPlan | undefined {
  if (key === undefined || !versions.has(key.latestVersion)) return undefined;
  let first = key.latestVersion;
  while (versions.has(first - 1)) first--;
  return {
    action: 'write',
    state: 'conflict',
    danger: DELETED_HERE,
    apply() {
      for (const [number, version] of versions) if (number >= first) putVersion(view, name, number, version);
      putKey(view, {
        ...key,
        minAvailableVersion: first,
        minDecryptionVersion: Math.max(first, key.minDecryptionVersion),
        minEncryptionVersion: Math.max(first, key.minEncryptionVersion),
      });
    },
  };
}
