/**
 * One item of an export to Vault or OpenBao: a Holdfast entry that an exporter is converting. Its writes and reports are
 * collected as effects, and applied only if it succeeds. This class implements `ExportItem` (`contract/exporter.ts`). Its methods
 * only record effects: `put` and `append` a write to the target, `verify` a read for the final verification, and `prepare` a
 * request that the CLI sends to the target first. `note`, `warn`, `lose` and `needsLogin` add a harmless difference, a weaker
 * restriction, a loss and a client that must log in again to the report.
 */
import type { ExportCheck } from '@holdfast/api/export-status';
import { type Bytes, utf8 } from '../../base/bytes.ts';
import { namespacePath } from '../../base/namespace.ts';
import type { Json } from '../../model/logical/request.ts';
import { mountRequestPath } from '../../model/mounts/mount.ts';
import { parseJsonEntry } from '../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import type { ExportedMount, ExportedNamespace, ExportItem, TargetValue } from '../contract/exporter.ts';
import { Unconvertible } from '../source/storage.ts';
import type { MountIndex } from './mounts.ts';
import type { TargetWrite } from './output.ts';
import type { FindingKind } from './report.ts';

export type Effect =
  | ({ readonly kind: 'write' } & TargetWrite)
  | { readonly kind: 'exported'; readonly mount: ExportedMount }
  | { readonly kind: 'check'; readonly mount: ExportedMount; readonly check: ExportCheck }
  | { readonly kind: 'preparation'; readonly path: string; readonly body: Json }
  | { readonly kind: 'left-out-mount'; readonly mount: ExportedMount; readonly text: string }
  | {
      /** `failed`: the part at `path` has thrown. */
      readonly kind: FindingKind | 'failed';
      readonly mount: ExportedMount;
      readonly path: string;
      readonly text: string;
    };

/** The context shared by all items of one mount. */
export type MountContext = {
  readonly mount: ExportedMount;
  readonly tx: ReadTx;
  readonly view: ReadTx;
  readonly constants: Map<string, Promise<unknown>>;
};

export type ItemDeps = Pick<ExportItem, 'env' | 'config' | 'target' | 'now' | 'isDryRun' | 'tokenTexts'> & {
  readonly mounts: MountIndex;
  /** The paths that are left out, relative to the root of the cluster. */
  readonly leftOut: Set<string>;
  placeOf(mount: ExportedMount): Promise<MountContext>;
};

export class Item implements ExportItem {
  readonly name: string;
  readonly value: Bytes;
  readonly mount: ExportedMount;
  readonly tx: ReadTx;
  readonly view: ReadTx;
  readonly env: ExportItem['env'];
  readonly config: ExportItem['config'];
  readonly target: ExportItem['target'];
  readonly now: number;
  readonly isDryRun: boolean;
  readonly tokenTexts: readonly string[];
  /** Whether Holdfast denies this mount the server's own credentials, files and sockets. */
  readonly isConfined: boolean;
  readonly #deps: ItemDeps;
  readonly #constants: MountContext['constants'];
  readonly #effects: Effect[];

  constructor(deps: ItemDeps, mountContext: MountContext, effects: Effect[], name: string, value: Bytes) {
    this.name = name;
    this.value = value;
    this.mount = mountContext.mount;
    this.tx = mountContext.tx;
    this.view = mountContext.view;
    this.env = deps.env;
    this.config = deps.config;
    this.target = deps.target;
    this.now = deps.now;
    this.isDryRun = deps.isDryRun;
    this.tokenTexts = deps.tokenTexts;
    this.isConfined = mountContext.mount.entry.namespace !== undefined && !deps.config.sharesCredentials;
    this.#deps = deps;
    this.#constants = mountContext.constants;
    this.#effects = effects;
  }

  json<T>(): T {
    return parseJsonEntry<T>(this.value);
  }

  put(key: string, value: TargetValue): void {
    const bytes =
      value instanceof Uint8Array ? value : utf8(typeof value === 'string' ? value : JSON.stringify(value));
    this.#effects.push({ kind: 'write', key: this.#keyOf(key), value: bytes });
  }

  append(key: string, part: Bytes): void {
    this.#effects.push({ kind: 'write', key: this.#keyOf(key), value: part, isPart: true });
  }

  /** Computes a value once for all items of the mount. */
  once<T>(name: string, make: () => T | Promise<T>): Promise<T> {
    const value = this.#constants.get(name) ?? (async () => make())();
    this.#constants.set(name, value);
    // Each name always has the same type.
    return value as Promise<T>;
  }

  /**
   * Exports the object at `path`, and returns whether that succeeded. If `work` throws Unconvertible, its effects are dropped and
   * the path is reported as left out.
   */
  async part(path: string, work: () => Promise<void>): Promise<boolean> {
    const before = this.#effects.length;
    try {
      await work();
      this.#effects.push({ kind: 'exported', mount: this.mount });
      return true;
    } catch (error) {
      if (!(error instanceof Unconvertible)) throw error;
      this.#effects.length = before;
      this.#deps.leftOut.add(this.#pathOf(path));
      this.#report('failed', path, error.message);
      return false;
    }
  }

  note(path: string, text: string): void {
    this.#report('notes', path, text);
  }

  warn(path: string, text: string): void {
    this.#report('warnings', path, text);
  }

  lose(path: string, reason: string): void {
    this.#report('losses', path, reason);
  }

  needsLogin(client: string, text: string): void {
    this.#effects.push({ kind: 'logins', mount: this.mount, path: client, text });
  }

  prepare(path: string, body: Json): void {
    this.#effects.push({ kind: 'preparation', path, body });
  }

  leaveOutMount(mount: ExportedMount, text: string): void {
    this.#effects.push({ kind: 'left-out-mount', mount, text });
  }

  isLeftOut(path: string): boolean {
    return this.#deps.leftOut.has(this.#pathOf(path));
  }

  verify(path: string, { except = [], exact = false }: Parameters<ExportItem['verify']>[1] = {}): void {
    const namespace = path.startsWith('/') ? '' : namespacePath(this.mount.entry.namespace);
    const check = { namespace, path: this.#pathOf(path).slice(namespace.length), except, exact };
    this.#effects.push({ kind: 'check', mount: this.mount, check });
  }

  mountOf(path: string, within?: ExportedNamespace): ExportedMount | undefined {
    return this.#deps.mounts.mountOf((within ?? this.mount.entry).namespace, path);
  }

  mountByAccessor(accessor: string): ExportedMount | undefined {
    return this.#deps.mounts.mountByAccessor(accessor);
  }

  namespaceOf(id: string): ExportedNamespace | undefined {
    return this.#deps.mounts.namespaceOf(id);
  }

  namespaces(): readonly ExportedNamespace[] {
    return this.#deps.mounts.namespaces;
  }

  /** Returns this item in the context of another mount. Both share their effects. */
  async at(mount: ExportedMount): Promise<ExportItem> {
    return new Item(this.#deps, await this.#deps.placeOf(mount), this.#effects, this.name, this.value);
  }

  #report(kind: FindingKind | 'failed', path: string, text: string): void {
    this.#effects.push({ kind, mount: this.mount, path: this.#pathOf(path), text });
  }

  #keyOf(key: string): string {
    return key.startsWith('/') ? key.slice(1) : this.mount.prefix + key;
  }

  #pathOf(path: string): string {
    return path.startsWith('/') ? path.slice(1) : mountRequestPath(this.mount.entry) + path;
  }
}
