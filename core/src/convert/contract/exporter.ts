/**
 * The interface between the export run and an exporter. An exporter is the inverse of a converter: it reads Holdfast's entries of
 * one type of mount, and writes those of Vault or OpenBao. The target is the Vault or OpenBao server that receives the data. A
 * part is a piece of an item with its own API path, which is exported or left out as a whole.
 *
 * The unit of an export is an item: one entry of Holdfast with all that it reads. An item that throws Unconvertible is left out,
 * and its writes are dropped. An exporter calls no external system, and writes nothing to Holdfast. Messages for the operator
 * contain no stored value.
 */

import type { ExportCheck } from '@holdfast/api/export-status';
import type { Bytes } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import type { Namespace } from '../../base/namespace.ts';
import type { Json } from '../../model/logical/request.ts';
import type { MountEntry } from '../../model/mounts/mount.ts';
import type { CoreConfig } from '../../requests/kernel/core.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import type { SourceStorage } from '../source/storage.ts';
import type { ItemPath, Product } from './converter.ts';

export type ExportedMount = {
  readonly entry: MountEntry;
  /** Its UUID in the target. A built-in mount gets a different one. */
  readonly uuid: string;
  /** The prefix of its entries in the target, with a trailing slash. For the system and token mounts, that of their namespace. */
  readonly prefix: string;
  readonly backendAwareUuid: string;
  /** Undefined when the mount is left out. That can happen until the identity store is exported. */
  readonly exporter: Exporter | undefined;
};

export type ExportedNamespace = {
  /** Undefined for the root namespace, whose prefix is ''. A namespace keeps its ID. */
  readonly namespace: Namespace | undefined;
  readonly prefix: string;
  /** Including the built-in ones, and those that are left out. */
  readonly mounts: readonly ExportedMount[];
};

/** The server that gets the data. */
export type Target = {
  readonly product: Product;
  /** Its own entries, by their whole keys. They stay, unless an item replaces them. */
  readonly initial: SourceStorage;
  /** Whether it has this built-in engine, auth method or database plugin, or lets its API enable this type of audit device. */
  has(kind: 'secret' | 'auth' | 'database' | 'audit', name: string): boolean;
};

/** An object is written as JSON, and a string as its UTF-8. */
export type TargetValue = Bytes | string | object;

/**
 * What the report says about a path:
 *   note     a difference that weakens nothing and loses nothing
 *   login    a client that must log in again
 *   warning  the target itself is less strict, and no entry could change that; shown before the key holders are asked
 *   loss     it is not exported, or is exported so that it grants less; the export then needs `-partial`
 */
export type FindingKind = 'note' | 'login' | 'warning' | 'loss';

/**
 * One unit of export, and everything that an exporter may use for it. API paths and target keys are relative to the mount. With a
 * leading slash, they are relative to the root of the cluster.
 */
export type ExportItem = {
  /** What follows `keys` in the key; '' for a single entry. */
  readonly name: string;
  /** Its API path, if its section has a `path`; otherwise '', the mount. */
  readonly path: string;
  readonly value: Bytes;
  /** `value` as a JSON document of the barrier. Pass it to `fieldsOf`, so that each field needs a decision. */
  json<T>(): T;
  readonly mount: ExportedMount;
  /** In the mount's namespace. During a dry run clients still write, so an entry that another one names may be gone. */
  readonly tx: ReadTx;
  /** The mount's storage. For a built-in mount it is `tx`. */
  readonly view: ReadTx;
  readonly env: Env;
  readonly config: CoreConfig;
  readonly target: Target;
  /** When the export began to read, ms since 1970. */
  readonly now: number;
  /** Its writes are dropped, and the CLI has not yet prepared the target. */
  readonly isDryRun: boolean;
  /** The service tokens that the operator has supplied. They never appear in the report. */
  readonly tokenTexts: readonly string[];
  /** Holdfast denies this mount the server's own credentials, files and sockets, as it does in a namespace. The target would not. */
  readonly isConfined: boolean;

  put(key: string, value: TargetValue): void;
  /** The entry becomes the concatenation of all that is appended to it, as a protobuf message with a repeated field does. */
  append(key: string, part: Bytes): void;
  /** Computes a value once for all items of the mount, such as a salt. */
  once<T>(name: string, make: () => T | Promise<T>): Promise<T>;

  /**
   * Exports the thing at `path`, and counts it. If `work` fails, its writes are dropped and it is left out. Returns whether it
   * was exported. `work` gets this item with that `path`.
   */
  part(path: string, work: (part: ExportItem) => Promise<void>): Promise<boolean>;
  /** Adds a finding about `path`, or else the item's own, to the report. The writes stay. Equal messages are merged. */
  report(kind: FindingKind, text: string, path?: string): void;
  /**
   * Registers a write for something that the target must check on its own host. The CLI sends it to the target before it takes
   * the snapshot. It contains no secret.
   */
  prepare(path: string, body: Json): void;
  /** Leaves out a mount that would grant more without this item. */
  leaveOutMount(mount: ExportedMount, reason: string): void;
  /** Whether an earlier item or part at `path` was left out. */
  isLeftOut(path: string): boolean;
  /**
   * Offers a read without side effects for the final verification, which takes a sample. A path that ends with a slash is listed.
   */
  verify(path: string, options?: Partial<Pick<ExportCheck, 'except' | 'exact'>>): void;

  /** The mount that serves the request path, such as `auth/approle/login`, in this namespace or in `within`. */
  mountOf(path: string, within?: ExportedNamespace): ExportedMount | undefined;
  /** Finds a mount in any namespace. */
  mountByAccessor(accessor: string): ExportedMount | undefined;
  /** Returns a namespace, or undefined if it does not exist or is left out. The root namespace has the ID `root`. */
  namespaceOf(id: string): ExportedNamespace | undefined;
  /** All namespaces, parents first. */
  namespaces(): readonly ExportedNamespace[];
  /** This item with the `mount`, `tx`, `view`, paths and keys of another mount, which is not left out. */
  at(mount: ExportedMount): Promise<ExportItem>;
};

/**
 * A group of Holdfast's entries that one function exports. `keys` is a key of Holdfast, or with a trailing slash all keys below a
 * folder. A key belongs to the section with the longest match. Each row of the backend's key table has a section with its `keys`
 * (`exporters.test.ts`).
 */
export type ExportSection =
  | {
      readonly keys: string;
      /** The API path of an item, which makes it one part. Without it, `export` calls `part` itself. It holds no credential. */
      readonly path?: ItemPath;
      readonly export: (item: ExportItem) => Promise<void>;
      /**
       * What must be left out with an item or part that fails, so that its absence grants nothing: nothing else, its whole mount,
       * or everything, which stops the export.
       */
      readonly ifLeftOut: 'nothing' | 'mount' | 'everything';
      /** Its items may be many, and their only findings are their own losses and notes. A quick dry run reads few of them. */
      readonly isIndependent?: true;
    }
  /** `skipped` says why they need no export of their own: other items read them, or they are an index or the state of this cluster. */
  | { readonly keys: string; readonly skipped: string };

export type ExportedLease = {
  readonly id: string;
  /** As the engine gave it to Holdfast's lease. */
  readonly internal: Json;
  /** ms since 1970. */
  readonly issueTime: number;
  readonly expireTime: number;
};

/** Exports one type of mount. */
export type Exporter = {
  /** Runs before the sections, with an item that has no entry. If it fails, the mount is left out. */
  readonly start?: (item: ExportItem) => Promise<void>;
  /** The sections, each after those that it refers to. */
  readonly sections: (mount: ExportedMount) => readonly ExportSection[];
  /** Secrets engines: `internal` is the `internal_data` of the target's secret, with its `secret_type`. `data` is that of its response. */
  readonly lease?: (
    item: ExportItem,
    lease: ExportedLease,
  ) => Promise<{ readonly internal: Json; readonly data?: Json }>;
  /**
   * Auth methods: the fields of the target's `auth` that its method needs for a renewal, such as `internal_data` and `metadata`. They
   * replace those that follow from the token. Unconvertible: the token is exported, but cannot be renewed.
   */
  readonly login?: (
    item: ExportItem,
    login: { readonly internal: Json | undefined; readonly metadata: Readonly<Record<string, string>> },
  ) => Promise<Json>;
};
