/**
 * Put-back for KV secrets: reapplies the writes that a failover lost. `lost` (or `theirs`) is a secret as the former primary left
 * it, and `here` (or `ours`) is this cluster's. If this cluster has not changed the secret, its storage rows are copied, so every
 * version keeps the number that its writer received. In a conflict both clusters have issued the same numbers, and the last lost
 * value becomes a new version.
 */

import type { Bytes } from '../../../base/bytes.ts';
import { sameValue } from '../../../base/bytes.ts';
import { sameJson } from '../../../base/json.ts';
import { badRequest } from '../../../base/refusal.ts';
import {
  copyRows,
  type LostRows,
  type PutBack,
  type PutBackContext,
  type PutBackPlan,
  type Restriction,
} from '../../../model/logical/lost-writes.ts';
import { backendOf } from '../../../model/mounts/table.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { V1_PREFIX } from '../kv-v1/secret.ts';
import {
  type History,
  isDeleted,
  newHistory,
  withDeleted,
  withDestroyed,
  withNewVersion,
} from '../kv-v2/history.ts';
import { withoutLastChange } from '../kv-v2/last-change.ts';
import {
  dropSecret,
  dropVersions,
  loadHistory,
  loadHistoryToChange,
  METADATA,
  parseVersionKey,
  storeHistory,
  storeVersion,
  versionKey,
} from '../kv-v2/secrets.ts';
import { loadSettings, settingsOf } from '../kv-v2/settings.ts';

type LostSecret = {
  readonly name: string;
  readonly action: PutBackPlan['action'];
  /** Undefined for a secret without versions, and for one that was removed whole. */
  readonly history: History | undefined;
  /** The document of its current version, if that is among the lost writes. */
  readonly document: Bytes | undefined;
};

const DELETED_REASON =
  'the lost write changed only the metadata or older versions of a secret that this cluster has removed';

const DAMAGED = 'this cluster has lost a part of the secret to damage';

export const kvPutBack: PutBack = {
  kind: 'secret',
  pathOf(key, mount) {
    const name = nameOf(key);
    return name !== undefined && backendOf(mount) === 'kv-v2' ? `data/${name}` : name;
  },
  async plan(at, rows) {
    const missing = await missingRows(at, rows);
    if (missing.size > 0)
      return { ...(await copyRows(at, missing)), action: 'write', state: 'conflict', danger: DAMAGED };
    const lost = await lostSecret(at, rows);
    if (lost === undefined) return undefined;
    const hasVersions = rows.has(METADATA + lost.name);
    if (backendOf(at.mount) === 'kv-v1') return hasVersions ? withoutVersions(at, lost) : copyRows(at, rows);
    const copy = await copySecret(at, rows, METADATA + lost.name);
    // This mount may have been upgraded to versions since. An old row under a history would then be mistaken for its first
    // version.
    const fits = hasVersions || (await at.view.get(METADATA + lost.name)) === undefined;
    return fits && copy.state !== 'conflict' ? { ...copy, action: lost.action } : merge(at, lost);
  },
  restrictions,
};

/**
 * Plans a copy of the secret's rows. The copy applies all lost changes at once, so the history's note of the last one, from which
 * events are derived, is removed.
 */
async function copySecret(at: PutBackContext, rows: LostRows, historyKey: string): Promise<PutBackPlan> {
  const exact = await copyRows(at, rows);
  const history = rows.get(historyKey);
  if (history === undefined || exact.state === 'same') return exact;
  return copyRows(at, new Map(rows).set(historyKey, withoutLastChange(history)));
}

/**
 * Returns those of `rows` that repair a damaged secret on this cluster: the documents of versions that its metadata lists but
 * that are missing, or its missing metadata.
 */
async function missingRows(at: PutBackContext, rows: LostRows): Promise<LostRows> {
  const [first = ''] = rows.keys();
  const name = nameOf(first) ?? '';
  const missing = new Map<string, Bytes>();
  const here = await at.view.get(METADATA + name);
  const metadata = here ?? rows.get(METADATA + name);
  // If both have metadata, one number may refer to two different versions.
  if (metadata === undefined || (here !== undefined && rows.has(METADATA + name))) return missing;
  const { versions, currentVersion } = parseJsonEntry<History>(metadata);
  if (here === undefined) {
    if ((await at.view.get(versionKey(name, currentVersion))) === undefined) return missing;
    missing.set(METADATA + name, metadata);
  }
  for (const [number, { destroyed }] of Object.entries(versions)) {
    const key = versionKey(name, Number(number));
    const document = destroyed ? undefined : rows.get(key);
    if (document !== undefined && (await at.view.get(key)) === undefined) missing.set(key, document);
  }
  return missing;
}

/**
 * Lists the access that the lost writes took away: versions that are readable on this cluster although the former primary deleted
 * or destroyed them, and changed limits in the metadata.
 */
async function restrictions(at: PutBackContext, rows: LostRows): Promise<readonly Restriction[]> {
  const lost = await lostSecret(at, rows);
  if (lost === undefined) return [];
  const { name, history } = lost;
  const here = await loadHistory(at, name);
  // Without a lost history, only a deletion takes access away.
  if (history === undefined) return lost.action === 'write' ? [] : [{ name }];
  if (here === undefined) return [];
  const { destroyed, deleted } = endedVersions(at, history, here);
  const isRecreated = at.untouched && history.createdTime !== here.createdTime;
  const found: Restriction[] = [];
  if (isRecreated || destroyed.length + deleted.length > 0) found.push({ name });
  if (!sameJson(settingsOf(history), settingsOf(here))) found.push({ kind: 'metadata', name });
  return found;
}

/** Gives merged metadata a version number above both clusters', so that no client has read it. */
function withNewMetadataVersion(merged: History, lost: History): History {
  return { ...merged, metadataVersion: Math.max(merged.metadataVersion ?? 0, lost.metadataVersion ?? 0) + 1 };
}

/** Finds the versions that both histories share. Both clusters may have issued a number, so their times must match too. */
function sharedVersions(lost: History, here: History) {
  return Object.entries(lost.versions).flatMap(([number, theirs]) => {
    const ours = here.versions[number];
    return ours?.createdTime === theirs.createdTime && !ours.destroyed
      ? [{ number: Number(number), theirs, ours }]
      : [];
  });
}

function endedVersions({ env }: PutBackContext, lost: History, here: History) {
  const now = env.clock.now();
  const shared = sharedVersions(lost, here);
  return {
    destroyed: shared.filter(({ theirs }) => theirs.destroyed).map(({ number }) => number),
    deleted: shared
      .filter(({ theirs, ours }) => isDeleted(theirs, now) && !isDeleted(ours, now))
      .map(({ number }) => number),
  };
}

async function historyToChange(at: PutBackContext, name: string): Promise<History> {
  return (await loadHistoryToChange(at, name)) ?? newHistory(at.env.clock.now());
}

/** Replays the lost deletes and destroys of versions, and returns the history to store. */
async function endVersions(at: PutBackContext, name: string, lost: History): Promise<History> {
  const here = await historyToChange(at, name);
  const { destroyed, deleted } = endedVersions(at, lost, here);
  dropVersions(at, name, destroyed);
  return withDestroyed(withDeleted(here, deleted, at.env.clock.now()), destroyed);
}

/** `here` with the lost metadata and undeletions. */
function withLostMetadata(here: History, lost: History): History {
  const versions = { ...here.versions };
  for (const { number, theirs } of sharedVersions(lost, here))
    if (!theirs.destroyed) versions[number] = theirs;
  return { ...here, ...settingsOf(lost), customMetadata: lost.customMetadata, versions };
}

function nameOf(key: string): string | undefined {
  return /^(?:v1|metadata)\/(.+)$/s.exec(key)?.[1] ?? parseVersionKey(key)?.path;
}

async function lostSecret(at: PutBackContext, rows: LostRows): Promise<LostSecret | undefined> {
  const [first = ''] = rows.keys();
  const name = nameOf(first) ?? '';
  const stored = rows.get(METADATA + name);
  if (stored === undefined) {
    if (!rows.has(METADATA + name) && !rows.has(V1_PREFIX + name)) return undefined;
    const document = rows.get(V1_PREFIX + name);
    const removal = rows.has(METADATA + name) ? 'destroy' : 'delete';
    return { name, action: document === undefined ? removal : 'write', history: undefined, document };
  }
  const history = parseJsonEntry<History>(stored);
  const document = rows.get(versionKey(name, history.currentVersion));
  const before = document === undefined ? await loadHistory(at, name) : undefined;
  return { name, action: actionOf(history, before, at.env.clock.now()), history, document };
}

function actionOf(lost: History, before: History | undefined, now: number): LostSecret['action'] {
  const current = lost.versions[lost.currentVersion];
  const destroys = Object.entries(lost.versions).some(
    ([number, { destroyed }]) => destroyed && before?.versions[number]?.destroyed === false,
  );
  if (destroys || current?.destroyed) return 'destroy';
  if (current !== undefined && isDeleted(current, now)) return 'delete';
  const here = before?.versions[lost.currentVersion];
  return here !== undefined && isDeleted(here, now) ? 'undelete' : 'write';
}

/** Plans the put-back if the mount's upgrade to versions was lost too. */
async function withoutVersions(
  at: PutBackContext,
  { name, action, document }: LostSecret,
): Promise<PutBackPlan> {
  const key = V1_PREFIX + name;
  const plan = await copyRows(
    { ...at, untouched: (await at.view.get(key)) === undefined },
    new Map([[key, action === 'write' ? document : undefined]]),
  );
  return { ...plan, replaces: [key] };
}

/** Plans the put-back of a secret whose rows cannot simply be copied, because this cluster has changed it too. */
async function merge(at: PutBackContext, lost: LostSecret): Promise<PutBackPlan> {
  const { name, action } = lost;
  return {
    action,
    state: (await isMerged(at, lost)) ? 'same' : 'conflict',
    replaces: [METADATA + name],
    apply: () => overwrite(at, lost),
  };
}

/** Whether this cluster's secret already reflects the lost write. */
async function isMerged(
  at: PutBackContext,
  { name, action, history, document }: LostSecret,
): Promise<boolean> {
  const here = await loadHistory(at, name);
  if (here === undefined) return action === 'delete' || action === 'destroy';
  if (history !== undefined) {
    const { destroyed, deleted } = endedVersions(at, history, here);
    if (destroyed.length + deleted.length > 0) return false;
  }
  const current = await currentDocument(at, name);
  if (action === 'delete') return current === undefined;
  if (document !== undefined) return sameValue(current, document);
  return history !== undefined && sameJson({ ...here, ...settingsOf(here) }, withLostMetadata(here, history));
}

async function currentDocument(at: PutBackContext, name: string): Promise<Bytes | undefined> {
  const history = await loadHistory(at, name);
  const current = history?.versions[history.currentVersion];
  if (history === undefined || current === undefined || isDeleted(current, at.env.clock.now()))
    return undefined;
  return (await at.view.get(versionKey(name, history.currentVersion))) ?? at.view.get(V1_PREFIX + name);
}

async function overwrite(at: PutBackContext, { name, action, history, document }: LostSecret): Promise<void> {
  const now = at.env.clock.now();
  const isOfHistory = document === undefined && action !== 'delete';
  if (history !== undefined && isOfHistory && (await loadHistory(at, name)) === undefined)
    throw badRequest(DELETED_REASON);
  const here = await (history === undefined ? historyToChange(at, name) : endVersions(at, name, history));
  if (action === 'delete') return storeHistory(at, name, withDeleted(here, [here.currentVersion], now));
  if (document === undefined)
    return history === undefined
      ? dropSecret(at, name, here)
      : storeHistory(at, name, withNewMetadataVersion(withLostMetadata(here, history), history));
  const { history: next, pruned } = withNewVersion(here, await loadSettings(at.view), now);
  storeVersion(at, name, next.currentVersion, document);
  dropVersions(at, name, pruned);
  storeHistory(at, name, next);
}
