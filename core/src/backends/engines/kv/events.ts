/**
 * The events of KV secrets, derived from committed writes. Vault Proxy refreshes its cache only for the `path` of an event, or
 * for the secret whose versions the event lists. So every write that changes the values at `data/` has an event of one of these
 * two forms.
 */
import type { CommittedWrite, EventSource, MountEvent } from '../../../model/logical/mount-events.ts';
import { backendOf } from '../../../model/mounts/table.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import { V1_PREFIX } from '../kv-v1/secret.ts';
import { type History, isDeleted } from '../kv-v2/history.ts';
import { lastChangeOf, type VersionOperation } from '../kv-v2/last-change.ts';
import { areasOf, METADATA, parseVersionKey } from '../kv-v2/secrets.ts';

/** By operation: the prefix of the secret's name in `path`, and in `data_path`. */
const V2_PATHS = {
  'config-write': ['', ''],
  'data-write': ['data/', 'data/'],
  'data-patch': ['data/', 'data/'],
  'data-delete': ['data/', 'data/'],
  delete: ['delete/', 'data/'],
  undelete: ['undelete/', 'data/'],
  destroy: ['destroy/', 'data/'],
  'metadata-write': ['metadata/', 'metadata/'],
  'metadata-patch': ['metadata/', 'metadata/'],
  'metadata-delete': ['metadata/', 'metadata/'],
} as const;

const VERSION_FIELDS = {
  delete: 'deleted_versions',
  undelete: 'undeleted_versions',
  destroy: 'destroyed_versions',
} as const;

/**
 * A subscriber that missed events gets a catch-up event for each secret. It names the versions within this distance of the
 * current one, on both sides: a restore or failover may have lost those above it.
 */
const CATCH_UP_VERSIONS = 100;

export const kvEvents: EventSource = {
  types: ['kv-v1/write', 'kv-v1/delete', ...Object.keys(V2_PATHS).map((operation) => `kv-v2/${operation}`)],
  eventsOf(write, mount) {
    const { key, change } = write;
    if (key.startsWith(METADATA)) return ofHistory(write, key.slice(METADATA.length));
    if (key === 'config') return [v2Event('config-write', key)];
    if (!key.startsWith(V1_PREFIX)) return [];
    const path = key.slice(V1_PREFIX.length);
    const operation = change === 'delete' ? 'delete' : 'write';
    if (backendOf(mount) === 'kv-v1') return [v1Event(operation, path)];
    // The first write after an upgrade moves the old document.
    return write.comesWith(METADATA + path) ? [] : [v2Event(`data-${operation}`, path)];
  },
  versionEventsOf(write, now) {
    const { key, change } = write;
    const version = parseVersionKey(key);
    // A new version gets an event too if its number is above the range of the catch-up event. It may reuse the number of a lost
    // version that Vault Proxy still has in its cache.
    if (version !== undefined && (change !== 'create' || version.number > CATCH_UP_VERSIONS))
      return [versionEvent(change === 'delete' ? 'destroy' : 'undelete', version.path, [version.number])];
    const deleted = key.startsWith(METADATA) && change !== 'delete' ? unnamedDeletions(write, now) : [];
    return deleted.length === 0 ? [] : [versionEvent('delete', key.slice(METADATA.length), deleted)];
  },
  secretsOf: (mount, read) => ({
    folder: backendOf(mount) === 'kv-v1' ? '' : 'data/',
    areas: areasOf(mount),
    async eventOf(name, kind) {
      if (backendOf(mount) === 'kv-v1') return v1Event('write', name);
      if (kind === 'latest') return v2Event('data-write', name);
      const current = (await read((view) => getJson<History>(view, METADATA + name)))?.currentVersion ?? 1;
      const first = Math.max(1, current - CATCH_UP_VERSIONS);
      const versions = Array.from({ length: current + CATCH_UP_VERSIONS - first + 1 }, (_, at) => first + at);
      // Of the three events at which Vault Proxy drops versions, this one claims no loss of data.
      return versionEvent('undelete', name, versions);
    },
  }),
};

function ofHistory(write: CommittedWrite, name: string): readonly MountEvent[] {
  if (write.change === 'delete') return [v2Event('metadata-delete', name), v2Event('data-delete', name)];
  const history = write.document<History>();
  const last = lastChangeOf(history);
  return [
    v2Event(last?.operation ?? 'data-write', name, {
      current_version: String(history.currentVersion),
      oldest_version: String(history.oldestVersion),
      ...(last && 'versions' in last && { [VERSION_FIELDS[last.operation]]: JSON.stringify(last.versions) }),
    }),
  ];
}

/**
 * Returns the versions that a write may have deleted without its event naming them. A history without a `lastChange` note may
 * come from an import or a put-back, which can delete any version.
 */
function unnamedDeletions(write: CommittedWrite, now: number): readonly number[] {
  const history = write.document<History>();
  const last = lastChangeOf(history);
  if (last !== undefined) return last.operation === 'data-delete' ? [history.currentVersion] : [];
  return Object.entries(history.versions).flatMap(([number, one]) =>
    isDeleted(one, now) ? Number(number) : [],
  );
}

function versionEvent(operation: VersionOperation, name: string, versions: readonly number[]): MountEvent {
  return v2Event(operation, name, { [VERSION_FIELDS[operation]]: JSON.stringify(versions) });
}

function v1Event(operation: 'write' | 'delete', path: string): MountEvent {
  return { type: `kv-v1/${operation}`, path, dataPath: path, modified: true };
}

function v2Event(operation: keyof typeof V2_PATHS, name: string, details = {}): MountEvent {
  const [path, dataPath] = V2_PATHS[operation];
  return {
    type: `kv-v2/${operation}`,
    path: path + name,
    dataPath: dataPath + name,
    modified: true,
    details,
  };
}
