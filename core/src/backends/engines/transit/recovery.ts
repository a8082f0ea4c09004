/**
 * Recovery of transit keys from a snapshot. The writes since the snapshot (`later`) may have rotated a key, or replaced it with
 * another of the same name. A state "continues" an earlier one if it has that one's latest key material. A key is recovered in
 * the last state that continues the snapshot's, with its newer versions and its minimum versions. A different key of that name
 * stays, and gets the old material added, as by a put-back.
 */

import { sameJson } from '../../../base/json.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import type {
  Recoverable,
  RecoverKey,
  Recovery,
  RecoveryContext,
  RecoveryPlan,
  WritesSinceSnapshot,
} from '../../../model/logical/recovery.ts';
import { keptRemarks } from '../../../model/logical/recovery.ts';
import type { RestoreKey } from '../../../model/logical/restore.ts';
import { jsonEntry, parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import {
  getKey,
  KEYS,
  type Key,
  type KeyVersion,
  putKey,
  putVersion,
  type Versions,
  versionsFrom,
} from './key.ts';
import { isSameMaterial, materialOf, missingMaterial, planAddition } from './put-back.ts';

type State = { readonly key: Key; readonly versions: Versions };

const ONLY_LATEST =
  'A deleted key may lack newer versions, and decrypts only with its latest one until you lower min_decryption_version.';
const TRIMMED = 'Key versions that were trimmed stay trimmed.';

const KEY: Recoverable = {
  kind: 'key',
  folder: 'keys/',
  needsLater: true,
  isKey: true,
  async plan(at, from, to) {
    const { continued } = await statesOf(at, from, await stateIn(at.view, from));
    if (continued === undefined) return undefined;
    const here = await stateIn(at.view, to);
    if (from !== to && here !== undefined && !continues(here, continued))
      throw badRequest('another key has the new name');
    const isAsInSnapshot = sameJson(await getKey(at.past.view, from), continued.key);
    return {
      ...(await planOf(at.view, to, continued)),
      remarks: keptRemarks(isAsInSnapshot, 'Its later versions and settings stay.'),
    };
  },
};

/** Recovers a key, even one created after the snapshot: clients may have encrypted with it. */
export const recoverKey: RecoverKey = async (at, row) => {
  const name = row.slice(KEYS.length);
  const { last, continued } = await statesOf(at, name, undefined);
  if (last !== undefined) await (await planOf(at.view, name, last)).apply();
  if (continued !== undefined && continued.key.latestVersion >= (last?.key.minAvailableVersion ?? 0))
    await (await planOf(at.view, name, continued)).apply();
};

/**
 * A restore adds every later version to the key, and leaves its settings as they were. A raised minimum version stays, unless the
 * versions below it were trimmed: the restore is then the only way to get them back.
 */
export const restoreKey: RestoreKey = async (at, row) => {
  const { view } = at;
  const name = row.slice(KEYS.length);
  const { last, continued } = await statesOf(at, name, undefined);
  for (const { key, versions } of [continued, last].filter((state) => state !== undefined)) {
    const here = await getKey(view, name);
    const missing = await missingMaterial(view, key, versions);
    if (here === undefined) await (await planOf(view, name, { key, versions })).apply();
    else if (missing.size > 0) await (await planAddition(view, here, key, missing)).apply();
  }
  const key = await getKey(view, name);
  if (at.revives || !key || continued?.key.minAvailableVersion !== key.minAvailableVersion) return;
  const minDecryptionVersion = Math.max(key.minDecryptionVersion, continued.key.minDecryptionVersion);
  const minEncryption = Math.max(key.minEncryptionVersion, continued.key.minEncryptionVersion);
  const raised = {
    ...key,
    minDecryptionVersion,
    minEncryptionVersion: minEncryption && Math.max(minEncryption, minDecryptionVersion),
  };
  if (!sameJson(raised, key)) putKey(view, raised);
};

export const transitRecovery: Recovery = {
  items: () => [KEY],
  caveat: ({ later }) => (later.isKnown ? undefined : ONLY_LATEST),
};

async function stateIn(view: ReadTx, name: string): Promise<State | undefined> {
  const key = await getKey(view, name);
  return key && { key, versions: await versionsFrom(view, key, Math.max(1, key.minAvailableVersion)) };
}

/** Whether `next` has the latest material of `state`, and so is not a different key of that name. */
function continues(next: State, { key, versions }: State): boolean {
  const [latest, inNext] = [versions.get(key.latestVersion), next.versions.get(key.latestVersion)];
  return (
    !!latest &&
    !!inNext &&
    materialOf(next.key, inNext).some(({ version }) => isSameMaterial(version, latest))
  );
}

/**
 * Returns the last state that continues the snapshot's key (`continued`), and the last state that later writes left under its
 * name (`last`).
 */
async function statesOf(at: RecoveryContext, name: string, live: State | undefined) {
  const first = await stateIn(at.past.view, name);
  const pace = paceOf(at.env);
  let continued = first;
  let last: State | undefined;
  const policies = at.later.writes.get(KEYS + name) ?? [];
  for (const [position, { value }] of policies.entries()) {
    const key = value && parseJsonEntry<Key>(value);
    const before = policies[position + 1]?.index ?? Number.POSITIVE_INFINITY;
    last = key && { key, versions: versionsBefore(at.later, key, before, first) };
    if (last && continued && continues(last, continued)) continued = last;
    await pace();
  }
  if (first === undefined || continued === undefined) return { last, continued };
  if (live !== undefined && continues(live, continued)) continued = live;
  else if (!at.later.isKnown) {
    const { latestVersion } = continued.key;
    // No common version is left that could show whether the live key continues this one.
    if (latestVersion < (live?.key.minAvailableVersion ?? 0))
      throw badRequest('all versions that the snapshot has of this key were trimmed since');
    at.note(ONLY_LATEST);
    continued = {
      ...continued,
      key: { ...continued.key, minDecryptionVersion: latestVersion, minEncryptionVersion: 0 },
    };
  }
  if (continued.key.minAvailableVersion > Math.max(1, first.key.minAvailableVersion)) at.note(TRIMMED);
  // Restore the snapshot's deletion_allowed and soft-delete state: later changes of them only served the deletion.
  const { softDeleted: _later, ...key } = continued.key;
  const { deletionAllowed, softDeleted } = first.key;
  return {
    last,
    continued: { ...continued, key: { ...key, deletionAllowed, ...(softDeleted && { softDeleted }) } },
  };
}

function versionsBefore(
  { writes }: WritesSinceSnapshot,
  key: Key,
  end: number,
  first: State | undefined,
): Versions {
  const versions = new Map<number, KeyVersion>();
  for (let number = Math.max(1, key.minAvailableVersion); number <= key.latestVersion; number++) {
    const stored = writes.get(`version/${key.name}/${number}`)?.findLast(({ index }) => index < end)?.value;
    const version = stored ? parseJsonEntry<KeyVersion>(stored) : first?.versions.get(number);
    if (version !== undefined) versions.set(number, version);
  }
  return versions;
}

async function planOf(view: Tx, name: string, state: State): Promise<RecoveryPlan> {
  const key = { ...state.key, name };
  const here = await getKey(view, name);
  if (here === undefined) {
    const apply = () => {
      for (const [number, version] of state.versions) putVersion(view, name, number, version);
      putKey(view, key);
    };
    return { here, isSame: false, apply };
  }
  // Add only the versions that may still decrypt: the live key's minimum version would not exclude the others.
  const usable = new Map([...state.versions].filter(([number]) => number >= key.minDecryptionVersion));
  const missing = await missingMaterial(view, key, usable);
  const { softDeleted, ...restored } = here;
  const apply =
    missing.size > 0
      ? (await planAddition(view, here, key, missing)).apply
      : () => putKey(view, key.softDeleted ? here : restored);
  return {
    here: jsonEntry(here),
    isSame: missing.size === 0 && (!softDeleted || key.softDeleted === true),
    apply,
  };
}
