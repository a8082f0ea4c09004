/**
 * The interface between the conversion run and a converter, which turns Vault's or OpenBao's entries into Holdfast's.
 *
 * The unit of conversion is an item: one entry of the source with all that it reads. The source is the Vault or OpenBao cluster.
 * An item is a function from what it reads to what it writes. One that cannot be converted either blocks the restore, or is
 * closed: replaced by a substitute that grants nothing. The run records both, so that a warm standby converts only the items
 * whose input has changed, and deletes what they no longer write. So a converter keeps no state between items, and calls no
 * external system.
 *
 * An item sees the writes of earlier items, and may replace them. Items that update the same key are converted again together, so
 * numerous items should not share one. `env.entropy` gives an item the same bytes each time that it is converted.
 */

import type { Bytes } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import type { Namespace } from '../../base/namespace.ts';
import type { Json } from '../../model/logical/request.ts';
import type { PluginId } from '../../model/mounts/external-plugins.ts';
import type { MountEntry } from '../../model/mounts/mount.ts';
import type { CoreConfig } from '../../requests/kernel/core.ts';
import type { Tx } from '../../storage/barrier/store.ts';
import type { Feature } from '../../storage/ledger/features.ts';
import type { SourceStorage } from '../source/storage.ts';
import type { Stored } from '../source/stored.ts';

export type Product = 'vault' | 'openbao';

export type SourceMount = {
  /** The mount as Holdfast stores it, with the source's UUID and accessor where possible. */
  readonly entry: MountEntry;
  /** The prefix of its entries in the source, with a trailing slash. */
  readonly prefix: string;
  readonly backendAwareUuid: string;
  /** Undefined when it is not converted: it is excluded, blocked, or was being disabled. */
  readonly converter: Converter | undefined;
  /** A disable or a move has begun to revoke its tokens. */
  readonly isTainted?: boolean;
};

export type SourceNamespace = {
  /** Undefined for the root namespace, whose prefix is ''. */
  readonly namespace: Namespace | undefined;
  readonly prefix: string;
  /** Including the built-in ones. */
  readonly mounts: readonly SourceMount[];
};

export type Reporter = {
  isExcluded(path: string): boolean;
  /**
   * Converts the thing at the API path `path`, unless it is excluded, and counts it. If `work` throws Unconvertible or a Refusal,
   * its writes are undone and the path is reported, which stops the restore. Returns whether it was converted. Parts may nest,
   * but do not run concurrently.
   */
  part(path: string, work: () => Promise<void>): Promise<boolean>;
  /** Reports a difference that does not stop the restore. Equal notes are merged. */
  note(path: string, text: string): void;
};

/** One unit of conversion, and everything that a converter may use for it. API paths and source keys are relative to the mount. */
export type Item = Reporter & {
  /** What follows `entries` in the key; '' for a single entry. */
  readonly name: string;
  readonly value: Bytes;
  /** `value` as JSON. Every field that is set must have been consumed when the calling item or part ends. */
  stored(): Stored;
  readonly source: SourceStorage;
  /** The storage of the mount's namespace, and that of the whole source. */
  readonly namespaceSource: SourceStorage;
  readonly rootSource: SourceStorage;
  readonly product: Product;
  /** When the snapshot was taken, ms since 1970. A standby converts an item that reads it in every cycle. */
  takenAt(): number;
  /** Whether `time` is at or before `takenAt`. The item is converted again only when the result changes. */
  hasPassed(time: number): boolean;
  /** The keys of the source's root barrier, by term. A standby converts an item that reads them in every cycle. */
  termKeys(): ReadonlyMap<number, Bytes>;
  /**
   * Returns the key of one term. Unlike `termKeys`, it does not cause a conversion in every cycle, because the key of a term
   * never changes.
   */
  termKey(term: number): Bytes | undefined;
  /** The mount that serves the request path, such as `auth/approle/login`, in this namespace or in `within`. */
  mountOf(path: string, within?: SourceNamespace): SourceMount | undefined;
  /**
   * Returns the mount of an alias, or undefined unless it is converted into this namespace. A lookup in `tx` would make the item
   * depend on every other mount.
   */
  mountOfAlias(accessor: string): Pick<MountEntry, 'local'> | undefined;
  /** Returns a namespace, or undefined if it does not exist or is excluded. The root namespace has the ID `root`. */
  namespaceOf(id: string): SourceNamespace | undefined;
  /** All namespaces, parents first. */
  namespaces(): readonly SourceNamespace[];
  /** This item with the `mount`, `view`, `source` and paths of another mount. */
  at(mount: SourceMount): Item;

  /** The mount, a transaction in its namespace, and the mount's own storage, as in a handler's context. */
  readonly mount: MountEntry;
  readonly tx: Tx;
  readonly view: Tx;
  readonly env: Env;
  readonly config: CoreConfig;
  /** Temporary storage for indexes that later items read. All converters share it, and it never reaches the ledger. */
  readonly links: Tx;
  /** Records that the converted data uses a storage feature that older versions lack. */
  useFeature(feature: Feature): Promise<void>;
  /**
   * Closes `path`: reports that it cannot be converted, and that the item has written a substitute that grants nothing. The
   * writes stay, and the entry is kept as a closed item. A warm standby continues; a restore asks first. `accessors` name mounts
   * that close with it.
   */
  close(path: string, reason: string, accessors?: readonly string[]): void;
  /**
   * Requires a plugin. If it cannot run here, the part fails, or, when the run keeps unconvertible items, `path` is only reported
   * as closed. Call it last.
   */
  needPlugin(path: string, id: PluginId): Promise<void>;
  /** Runs `work`. If it fails, undoes its writes and returns the reason. It reports nothing, so the caller must. */
  failureOf(work: () => Promise<void>): Promise<string | undefined>;
  /** Whether an earlier item at `path` was kept closed. */
  isClosed(path: string): Promise<boolean>;
  /** If an earlier item at `path` was kept closed, keeps this item's entry with it. Returns whether it was. */
  keepWith(path: string): Promise<boolean>;
  /**
   * Runs the handler of a write in `tx`, as the API import would by a request, and returns the data of its response. A path that
   * starts with a slash is relative to the namespace: `/sys/import/secret`. A field that is set, and that the endpoint lacks,
   * fails by the import's rule. So does a handler that calls an external system, unless `offline` replaces its `call`.
   */
  write(path: string, body: Json, offline?: (question: unknown) => unknown): Promise<Json>;
};

/** A string is followed by the item's name, which is '' for a single entry. */
export type ItemPath = string | ((name: string) => string);

export function pathOfItem(path: ItemPath, name: string): string {
  return typeof path === 'string' ? path + name : path(name);
}

/**
 * A group of source entries that one function converts. `entries` is a key, or with a trailing slash all keys below a folder; ''
 * is the whole mount. An entry belongs to the sections with the longest match. One that belongs to none stops the restore.
 */
export type Section =
  | {
      readonly entries: string;
      /** The API path of an item, which makes it one part. Without it, `convert` calls `part` itself. */
      readonly path?: ItemPath;
      readonly convert: (item: Item) => Promise<void>;
      /** A note for when `path` is excluded: what no longer restricts the items that are converted. */
      readonly ifExcluded?: string;
      /** A closed item is kept with the entries that it has read. This reads those that an early failure would miss. */
      readonly readRest?: (item: Item) => Promise<unknown>;
      /**
       * Whether an unconvertible entry may be dropped. Any client creates such entries, under paths that cannot be excluded in
       * advance, and their absence grants nothing.
       */
      readonly isDispensable?: boolean;
    }
  /** `skipped` says why they need no conversion of their own: other items read them, or they are an index or a cache. */
  | { readonly entries: string; readonly skipped: string };

export type SourceLease = {
  readonly id: string;
  readonly internal: Stored;
  /** The data of the response that issued the secret. */
  readonly data: Json;
  /** ms since 1970. The lease of a dead token has expired. */
  readonly issueTime: number;
  readonly expireTime: number;
  /** Holdfast's ID of its service token, or the text of its batch token; '' for a dead token. */
  readonly holder: string;
};

/** Converts one type of mount. */
export type Converter = {
  /** The sections, each after those that it refers to. A section runs for all mounts of the type before the next one does. */
  readonly sections: (mount: SourceMount) => readonly Section[];
  /**
   * Secrets engines: Holdfast's form of a lease's `internal_data`. Undefined: Holdfast keeps no lease for such a secret. `closed`: what
   * would revoke it is closed, so the lease keeps the source's form.
   */
  readonly lease?: (item: Item, lease: SourceLease) => Promise<Json | 'closed' | undefined>;
  /** Auth methods: the `internal` with which Holdfast renews a token, from the `internal_data` of its login. */
  readonly login?: (
    item: Item,
    login: {
      readonly internal: Stored;
      readonly metadata: Readonly<Record<string, string>>;
      readonly auth: Json;
    },
  ) => Promise<Json | undefined>;
};
