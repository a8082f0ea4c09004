/**
 * Recovery of KV secrets from a snapshot. `past` is the secret in the snapshot, and `here` the live one. A removed secret is
 * recovered with its versions and their numbers. An existing one keeps its newer versions: the snapshot's become readable again,
 * and the snapshot's value is written as a new version.
 */

import { type Bytes, sameValue } from '../../../base/bytes.ts';
import { sameJson } from '../../../base/json.ts';
import { paceOf } from '../../../base/pace.ts';
import { deniedByPolicy } from '../../../base/refusal.ts';
import {
  keptRemarks,
  planByRule,
  type Recoverable,
  type Recovery,
  type RecoveryContext,
  type RecoveryPlan,
} from '../../../model/logical/recovery.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { backendOf } from '../../../model/mounts/table.ts';
import { jsonEntry } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { V1_PREFIX } from '../kv-v1/secret.ts';
import {
  type History,
  isDeleted,
  type Version,
  withNewVersion,
  withNextMetadataVersion,
  withUndeleted,
} from '../kv-v2/history.ts';
import {
  loadHistory,
  loadHistoryToChange,
  METADATA,
  storeHistory,
  storeVersion,
  versionKey,
} from '../kv-v2/secrets.ts';
import { loadSettings, settingsOf } from '../kv-v2/settings.ts';

type SnapshotMount = RecoveryContext['past'];

const DATA = 'data/';
const OVER_MAX = 'A secret has more versions than max_versions. Its next write removes the oldest.';
const KEEPS_SETTINGS = 'It keeps its present max_versions, cas_required and delete_version_after.';
const FEWER_VERSIONS =
  'An existing secret gets no version back that it no longer lists. Recover it under a new name for all of them.';

/** Describes the recovery of unversioned secrets, including a cubbyhole's. */
export function plainSecrets(stored: string): Recoverable {
  return {
    kind: 'secret',
    folder: '',
    async plan(at, from, to) {
      const document = await at.past.view.get(stored + from);
      return document && planByRule(at, [], new Map([[stored + to, document]]));
    },
  };
}

const PLAIN = plainSecrets(V1_PREFIX);

const VERSIONED: Recoverable = {
  kind: 'secret',
  folder: DATA,
  async exists(snapshot, name) {
    const history = await historyAt(snapshot, name);
    return isReadable(history?.versions[history.currentVersion], snapshot.time);
  },
  async deletion(snapshot, name) {
    const history = await historyAt(snapshot, name);
    const version = history?.versions[history.currentVersion];
    if (history === undefined || version === undefined) return { key: METADATA + name };
    return version.destroyed || version.deletionTime === undefined
      ? { key: versionKey(name, history.currentVersion) }
      : { time: version.deletionTime };
  },
  async plan(at, from, to) {
    const past = await historyAt(at.past, from);
    if (past === undefined) return undefined;
    const here = await loadHistory(at, to);
    if (from !== to && here === undefined && (await hasDeletedVersions(at.past, from))) {
      const mayUndelete = (name: string) => at.rights.mayWrite(`undelete/${name}`);
      if ((await mayUndelete(to)) && !(await mayUndelete(from)))
        throw deniedByPolicy(
          'the copy has deleted versions, which this token may not undelete in the original',
        );
    }
    if (
      here &&
      !sameJson(here.customMetadata, past.customMetadata) &&
      (await at.rights.isForbidden(`metadata/${to}`))
    ) {
      const plan = await merge(
        at,
        { from, to, past: { ...past, customMetadata: here.customMetadata } },
        here,
      );
      return {
        ...plan,
        remarks: [
          ...(plan.remarks ?? []),
          { effect: 'kept', reason: 'This token may not write its custom metadata.' },
        ],
      };
    }
    return here === undefined
      ? { here, isSame: false, apply: () => storeVersions(at, { from, to, past }, past, numbersOf(past)) }
      : merge(at, { from, to, past }, here);
  },
};

type Secret = { readonly from: string; readonly to: string; readonly past: History };

export const kvRecovery: Recovery = {
  items: (mount) => [hasVersions(mount) ? VERSIONED : PLAIN],
  canonical: (mount, path) =>
    hasVersions(mount) && path !== '' ? DATA + path.replace(/^(?:data|metadata)\//, '') : path,
  compared(mount, path) {
    const name = hasVersions(mount) ? path.slice(DATA.length) : path;
    return ['config', METADATA + name, V1_PREFIX + name];
  },
};

/** Whether the secret has versions in the snapshot that are deleted but not destroyed. */
export async function hasDeletedVersions(snapshot: SnapshotMount, name: string): Promise<boolean> {
  const versions = Object.values((await historyAt(snapshot, name))?.versions ?? {});
  return versions.some((version) => !version.destroyed && isDeleted(version, snapshot.time));
}

function hasVersions(mount: MountEntry): boolean {
  return backendOf(mount) === 'kv-v2';
}

/** Returns a secret's history in the snapshot. The mount may have been upgraded to versions only later. */
function historyAt({ view, mount, time }: SnapshotMount, name: string): Promise<History | undefined> {
  return loadHistory({ view, mount: hasVersions(mount) ? mount : { ...mount, versionedSince: time } }, name);
}

function numbersOf({ versions }: History): readonly number[] {
  return Object.entries(versions).flatMap(([number, { destroyed }]) => (destroyed ? [] : Number(number)));
}

function isReadable(version: Version | undefined, time: number): boolean {
  return version !== undefined && !version.destroyed && !isDeleted(version, time);
}

async function documentOf(view: ReadTx, name: string, number: number): Promise<Bytes | undefined> {
  return (await view.get(versionKey(name, number))) ?? view.get(V1_PREFIX + name);
}

/** Stores `base` with these versions of the snapshot. For one that has aged out since, deletion by age starts again. */
async function storeVersions(
  at: RecoveryContext,
  { from, to, past }: Secret,
  base: History,
  numbers: readonly number[],
): Promise<void> {
  const now = at.env.clock.now();
  const pace = paceOf(at.env);
  const versions = { ...base.versions };
  for (const number of numbers) {
    const [version, document] = [past.versions[number], await documentOf(at.past.view, from, number)];
    if (version === undefined || document === undefined) continue;
    storeVersion(at, to, number, document);
    versions[number] = version;
    await pace();
  }
  const aged = numbers.filter(
    (number) => isReadable(versions[number], at.past.time) && !isReadable(versions[number], now),
  );
  const counted = sameJson(base.customMetadata, past.customMetadata) ? base : withNextMetadataVersion(base);
  const history = { ...counted, versions, customMetadata: past.customMetadata };
  storeHistory(at, to, withUndeleted(history, await loadSettings(at.view), aged, now));
}

/** Plans the recovery of a secret into one that exists. */
async function merge(at: RecoveryContext, secret: Secret, here: History): Promise<RecoveryPlan> {
  const { from, to, past } = secret;
  const now = at.env.clock.now();
  const wasReadable = (number: number) => isReadable(past.versions[number], at.past.time);
  // A secret that was removed and written again has reused the same numbers.
  const shared = numbersOf(past).filter(
    (number) => from === to && here.versions[number]?.createdTime === past.versions[number]?.createdTime,
  );
  const ended = shared.filter(
    (number) =>
      here.versions[number]?.destroyed || (wasReadable(number) && !isReadable(here.versions[number], now)),
  );
  const document = wasReadable(past.currentVersion)
    ? await documentOf(at.past.view, from, past.currentVersion)
    : undefined;
  const isCurrent =
    document === undefined ||
    ended.includes(here.currentVersion) ||
    (isReadable(here.versions[here.currentVersion], now) &&
      sameValue(document, await documentOf(at.view, to, here.currentVersion)));
  return {
    here: jsonEntry(here),
    remarks: keptRemarks(sameJson(settingsOf(here), settingsOf(past)), KEEPS_SETTINGS),
    isSame: isCurrent && ended.length === 0 && sameJson(here.customMetadata, past.customMetadata),
    async apply() {
      if (numbersOf(past).some((number) => number !== past.currentVersion && !shared.includes(number)))
        at.note(FEWER_VERSIONS);
      await storeVersions(at, secret, (await loadHistoryToChange(at, to)) ?? here, ended);
      if (!isCurrent) await addVersion(at, to, (await loadHistoryToChange(at, to)) ?? here, document);
    },
  };
}

/** Adds a version without pruning any. The next ordinary write applies `max_versions`. */
async function addVersion(at: RecoveryContext, name: string, here: History, document: Bytes): Promise<void> {
  const { history, pruned } = withNewVersion(here, await loadSettings(at.view), at.env.clock.now());
  if (pruned.length > 0) at.note(OVER_MAX);
  storeVersion(at, name, history.currentVersion, document);
  storeHistory(at, name, {
    ...history,
    versions: { ...here.versions, ...history.versions },
    oldestVersion: here.oldestVersion,
  });
}
