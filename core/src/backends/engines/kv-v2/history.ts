/**
 * The version history of one secret, and how a write, delete, undelete or destroy changes it. Nothing here reads or writes
 * storage.
 */

import { asMigrated, displayTime, type Migrated } from '../../../base/as-migrated.ts';
import { seconds } from '../../../base/time.ts';
import { checkDuration } from '../../../model/logical/duration.ts';
import type { Json } from '../../../model/logical/request.ts';
import { DEFAULT_SETTINGS, SETTINGS_FIELDS, type Settings } from './settings.ts';

/** The metadata of one version. Times are ms since 1970. */
export type Version = Migrated & {
  readonly createdTime: number;
  /** When it counts as deleted, which may be in the future. Undefined for never. */
  readonly deletionTime?: number;
  readonly destroyed: boolean;
};

/** The settings of one secret. */
export const SECRET_FIELDS = {
  ...SETTINGS_FIELDS,
  /** 0 uses the mount's setting. */
  deleteVersionAfterMs: { ...SETTINGS_FIELDS.deleteVersionAfterMs, parse: wholeSeconds },
};

export type History = Migrated &
  Settings & {
    /** By version number. */
    readonly versions: Readonly<Record<string, Version>>;
    /** 0 while there is only metadata. */
    readonly currentVersion: number;
    readonly oldestVersion: number;
    readonly createdTime: number;
    readonly updatedTime: number;
    /** Counts the writes of settings and custom metadata. Absent: 0. */
    readonly metadataVersion?: number | undefined;
    readonly customMetadata: Readonly<Record<string, string>> | null;
  };

/** The number of versions kept if neither the mount nor the secret sets one. */
const VERSIONS_DEFAULT = 10;

export function newHistory(now: number): History {
  return {
    versions: {},
    currentVersion: 0,
    oldestVersion: 0,
    createdTime: now,
    updatedTime: now,
    ...DEFAULT_SETTINGS,
    customMetadata: null,
  };
}

export function withNextMetadataVersion(history: History): History {
  return { ...history, metadataVersion: (history.metadataVersion ?? 0) + 1 };
}

/** Returns the history of a secret that was written before its mount had versions: one version, created at the upgrade. */
export function upgradedHistory(since: number): History {
  return {
    ...newHistory(since),
    versions: { 1: { createdTime: since, destroyed: false } },
    currentVersion: 1,
    oldestVersion: 1,
  };
}

/** Returns when a version created at `now` is deleted by age, using the shorter of the two settings. */
function agedDeletion(history: History, settings: Settings, now: number): number | undefined {
  if (settings.deleteVersionAfterMs < 0) return undefined;
  const ages = [settings.deleteVersionAfterMs, history.deleteVersionAfterMs].filter((age) => age > 0);
  return ages.length === 0 ? undefined : now + Math.min(...ages);
}

function version(createdTime: number, deletionTime: number | undefined): Version {
  return { createdTime, destroyed: false, ...(deletionTime !== undefined && { deletionTime }) };
}

/** Adds a new current version. Returns the history, and the numbers of the old versions that `max_versions` removes from it. */
export function withNewVersion(
  history: History,
  settings: Settings,
  now: number,
): { readonly history: History; readonly pruned: readonly number[] } {
  const current = history.currentVersion + 1;
  const versions: Record<string, Version> = {
    ...history.versions,
    [current]: version(now, agedDeletion(history, settings, now)),
  };
  const kept = Math.max(history.maxVersions, settings.maxVersions) || VERSIONS_DEFAULT;
  const pruned: number[] = [];
  let oldestVersion = history.oldestVersion;
  if (current - oldestVersion >= kept) {
    const last = current - kept;
    for (const number of Object.keys(history.versions).map(Number)) {
      if (number <= last) pruned.push(number);
    }
    for (const number of pruned) delete versions[number];
    oldestVersion = last + 1;
  }
  // Metadata may have been set before the first version: its creation time stays.
  return {
    history: { ...history, versions, currentVersion: current, oldestVersion, updatedTime: now },
    pruned,
  };
}

/** Whether the version's deletion time has passed. */
export function isDeleted(one: Version, now: number): boolean {
  return one.deletionTime !== undefined && one.deletionTime <= now;
}

function mapVersions(
  history: History,
  numbers: readonly number[],
  change: (one: Version) => Version,
): History {
  const versions: Record<string, Version> = { ...history.versions };
  for (const number of numbers) {
    const one = history.versions[number];
    if (one !== undefined && !one.destroyed) versions[number] = change(one);
  }
  return { ...history, versions };
}

/** The given versions marked as deleted at `now`; those already deleted keep their time. */
export function withDeleted(history: History, numbers: readonly number[], now: number): History {
  return mapVersions(history, numbers, (one) => (isDeleted(one, now) ? one : { ...one, deletionTime: now }));
}

/** Returns `history` with the given versions undeleted. Their deletion by age starts again. */
export function withUndeleted(
  history: History,
  settings: Settings,
  numbers: readonly number[],
  now: number,
): History {
  return mapVersions(history, numbers, ({ deletionTime: _undone, ...one }) => ({
    ...one,
    ...version(one.createdTime, agedDeletion(history, settings, now)),
  }));
}

/** The given versions marked as destroyed. Their data is deleted by the caller. */
export function withDestroyed(history: History, numbers: readonly number[]): History {
  return mapVersions(history, numbers, (one) => ({ ...one, destroyed: true }));
}

/** A version without its number, as clients see it. */
export function versionJson(one: Version): Json {
  const createdBy = asMigrated(one, 'createdBy', one.createdTime);
  const deletedBy = asMigrated(one, 'deletedBy', one.deletionTime ?? 0);
  return {
    created_time: displayTime(one, 'createdTime'),
    deletion_time: displayTime(one, 'deletionTime') ?? '',
    destroyed: one.destroyed,
    ...(createdBy !== undefined && { created_by: createdBy }),
    ...(deletedBy !== undefined && { deleted_by: deletedBy }),
  };
}

/** The metadata of one version, as it is returned with its data. */
export function versionMetadataJson(history: History, number: number, one: Version): Json {
  return {
    created_time: displayTime(one, 'createdTime'),
    custom_metadata: customMetadataJson(history),
    deletion_time: displayTime(one, 'deletionTime') ?? '',
    destroyed: one.destroyed,
    version: number,
  };
}

/** Returns the custom metadata, or null if it is empty, as Vault does. */
export function customMetadataJson(history: History): Json | null {
  const pairs = history.customMetadata;
  return pairs === null || Object.keys(pairs).length === 0 ? null : pairs;
}

function wholeSeconds(age: number): number {
  checkDuration('delete_version_after', age);
  return seconds(age) * 1000;
}
