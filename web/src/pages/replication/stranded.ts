/** Stranded sets as the pages show them: the writes that were kept when a former primary rejoined. Pure. */

import type { Json } from '../../api/call.ts';
import { list, number, object, text } from '../../cluster/json-fields.ts';

export type StrandedSet = {
  readonly id: string;
  /** When the set was saved (RFC 3339). */
  readonly kept: string;
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly records: number;
  readonly changes: number;
  /** The time of its first WAL entry (RFC 3339); empty when it has none. */
  readonly firstTime: string;
  readonly lastTime: string;
  readonly epoch: number | undefined;
  /**
   * False if the WAL no longer reached back to where the two clusters diverged. Only the last state of each key is then kept for
   * the missing part.
   */
  readonly complete: boolean;
};

export type StrandedChange = {
  readonly index: number;
  readonly time: string;
  readonly key: string;
  /** The API path of the request that writes there. */
  readonly path: string;
  /** Distinguishes several items that are written through the same API path, such as secret IDs. */
  readonly name: string;
  /** Whether this is an internal entry, such as an index, that accompanies another change. */
  readonly isBookkeeping: boolean;
  readonly deleted: boolean;
};

/** Parses the data of sys/replication/dr/stranded. */
export function parseSets(data: Json): readonly StrandedSet[] {
  return rows(data['sets']).map((row) => ({
    id: text(row['id']),
    kept: text(row['kept_time']),
    firstIndex: number(row['first_index']) ?? 0,
    lastIndex: number(row['last_index']) ?? 0,
    records: number(row['records']) ?? 0,
    changes: number(row['operations']) ?? 0,
    firstTime: text(row['first_time']),
    lastTime: text(row['last_time']),
    epoch: number(row['epoch']),
    complete: row['complete'] === true,
  }));
}

/** Parses the data of sys/replication/dr/stranded/{id}. `next` is the index at which the following changes begin. */
export function parseChanges(data: Json): {
  readonly changes: readonly StrandedChange[];
  readonly next: number | undefined;
} {
  return {
    changes: rows(data['changes']).map((row) => ({
      index: number(row['index']) ?? 0,
      time: text(row['time']),
      key: text(row['key']),
      path: text(row['path']),
      name: text(row['name']),
      isBookkeeping: row['kind'] === 'bookkeeping',
      deleted: row['action'] === 'delete',
    })),
    next: number(data['next_index']),
  };
}

const KEY_VALUE =
  /^(?:shared|local)\/logical\/([^/]+)\/(?:(?:versions\/(.+)\/\d+)|(?:metadata\/(.+))|(?:v1\/(.+)))$/;

/**
 * Returns the mount paths of KV engines by their UUIDs. They are derived by comparing each change's storage key with its API
 * path.
 */
export function mountsOf(changes: readonly StrandedChange[]): ReadonlyMap<string, string> {
  const mounts = new Map<string, string>();
  for (const { key, path } of changes) {
    const [, uuid, version, metadata, plain] = KEY_VALUE.exec(key) ?? [];
    if (uuid === undefined) continue;
    const below =
      version !== undefined ? `data/${version}` : metadata !== undefined ? `metadata/${metadata}` : plain;
    if (below !== undefined && path.endsWith(below)) mounts.set(uuid, path.slice(0, -below.length));
  }
  return mounts;
}

function rows(value: unknown): readonly Json[] {
  return list(value).map((row) => object(row) ?? {});
}
