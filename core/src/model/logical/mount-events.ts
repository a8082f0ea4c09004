/**
 * How a secrets engine reports events. They hold names and numbers, and never a stored value or the text of an error. Catch-up
 * events make a subscriber that may have missed changes read its cached secrets again.
 */
import type { Store } from '../../storage/barrier/store.ts';
import type { MountEntry } from '../mounts/mount.ts';

/** An event of a mount. Paths are relative to the mount. */
export type MountEvent = {
  /** The event type, such as `kv-v2/data-write`. Its last segment is the operation. */
  readonly type: string;
  /** The path of the request that causes such an event. */
  readonly path: string;
  /** Where the changed data is read. */
  readonly dataPath?: string;
  readonly modified: boolean;
  readonly details?: Readonly<Record<string, string>>;
};

/** One committed write. Keys are relative to the mount's storage. */
export type CommittedWrite = {
  readonly key: string;
  readonly change: 'create' | 'update' | 'delete';
  /** Returns the new value, as a frozen JSON document. Do not call it for a deletion. */
  document<T>(): T;
  /** Whether the same commit writes or deletes another key. */
  comesWith(key: string): boolean;
};

/** What a subscriber caches of a secret: its latest value, or also versions by number. */
export type CatchUpKind = 'latest' | 'versions';

/** The secrets of one mount, for catch-up events. */
export type CacheableSecrets = {
  /** The prefix of a secret's name in its data path. */
  readonly folder: string;
  /** Storage prefixes with one key for each name. */
  readonly areas: readonly string[];
  /** Returns an event that makes a cache read the secret again. */
  eventOf(name: string, kind: CatchUpKind): Promise<MountEvent>;
};

export type EventSource = {
  /** All event types of the backend, including those of `MountInstance.notify`. */
  readonly types: readonly string[];
  /**
   * Returns the events of a write. It is called after the commit, whichever handler, job, thread or performance primary has
   * written.
   */
  eventsOf(write: CommittedWrite, mount: MountEntry): readonly MountEvent[];
  /**
   * Returns events for the versions that the write has deleted or may have replaced. Only subscribers that cache versions by
   * number get them.
   */
  versionEventsOf?(write: CommittedWrite, now: number): readonly MountEvent[];
  /** Describes the mount's secrets for catch-up events. `read` sees the mount's storage. */
  secretsOf?(mount: MountEntry, read: Store['read']): CacheableSecrets;
};

export type EventFamily<Operation extends string> = {
  readonly types: readonly string[];
  event(operation: Operation, name?: string, details?: Readonly<Record<string, string>>): MountEvent;
};

/**
 * Declares the events `<family>/<operation>`. `paths` has the `path` of each operation, and its `data_path` if it has one. `*` is
 * replaced by the name of the item.
 */
export function eventFamily<Operation extends string>(
  family: string,
  paths: Readonly<Record<Operation, readonly [string, string?]>>,
): EventFamily<Operation> {
  return {
    types: Object.keys(paths).map((operation) => `${family}/${operation}`),
    event(operation, name = '', details = name === '' ? {} : { name }) {
      const [path, dataPath] = paths[operation];
      return {
        type: `${family}/${operation}`,
        path: path.replace('*', () => name),
        ...(dataPath !== undefined && { dataPath: dataPath.replace('*', () => name) }),
        modified: !operation.endsWith('-fail'),
        details,
      };
    },
  };
}

/**
 * The event source for keys that have one entry each below the storage prefix `prefix`, so that a rotation is a write. `path` is
 * as in `eventFamily`.
 */
export function keyEvents(family: string, prefix: string, path: string): EventSource {
  const { types, event } = eventFamily(family, { 'key-write': [path, path], 'key-delete': [path, path] });
  return {
    types,
    eventsOf: ({ key, change }) =>
      key.startsWith(prefix)
        ? [event(change === 'delete' ? 'key-delete' : 'key-write', key.slice(prefix.length))]
        : [],
  };
}
