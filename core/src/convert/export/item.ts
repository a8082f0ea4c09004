/** Builds the `ExportItem` of one entry. Its methods only record effects, which the run applies if the item succeeds. */
import type { ExportCheck } from '@holdfast/api/export-status';
import { utf8 } from '../../base/bytes.ts';
import { namespacePath } from '../../base/namespace.ts';
import type { Json } from '../../model/logical/request.ts';
import { mountRequestPath } from '../../model/mounts/mount.ts';
import { parseJsonEntry } from '../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import type { ExportedMount, ExportItem, FindingKind } from '../contract/exporter.ts';
import { Unconvertible } from '../source/storage.ts';
import type { MountIndex } from './mounts.ts';
import type { TargetWrite } from './output.ts';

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

export type Entry = Pick<ExportItem, 'name' | 'path' | 'value'>;

export type ItemDeps = {
  readonly shared: Pick<ExportItem, 'env' | 'config' | 'target' | 'now' | 'isDryRun' | 'tokenTexts'>;
  readonly mounts: MountIndex;
  /** The paths that are left out, relative to the root of the cluster. */
  readonly leftOut: Set<string>;
  contextOf(mount: ExportedMount): Promise<MountContext>;
};

export function itemOf(deps: ItemDeps, context: MountContext, entry: Entry, effects: Effect[]): ExportItem {
  const { shared, mounts, leftOut } = deps;
  const { mount, tx, view, constants } = context;
  const keyOf = (key: string) => (key.startsWith('/') ? key.slice(1) : mount.prefix + key);
  const pathOf = (path: string) =>
    path.startsWith('/') ? path.slice(1) : mountRequestPath(mount.entry) + path;
  const item: ExportItem = {
    ...shared,
    ...entry,
    mount,
    tx,
    view,
    isConfined: mount.entry.namespace !== undefined && !shared.config.sharesCredentials,
    json: () => parseJsonEntry(entry.value),
    put(key, value) {
      const bytes =
        value instanceof Uint8Array ? value : utf8(typeof value === 'string' ? value : JSON.stringify(value));
      effects.push({ kind: 'write', key: keyOf(key), value: bytes });
    },
    append: (key, part) => effects.push({ kind: 'write', key: keyOf(key), value: part, isPart: true }),
    // Each name always has the same type.
    once: <T>(name: string, make: () => T | Promise<T>) =>
      constants.getOrInsertComputed(name, async () => make()) as Promise<T>,
    async part(path, work) {
      const before = effects.length;
      try {
        await work(path === entry.path ? item : itemOf(deps, context, { ...entry, path }, effects));
        effects.push({ kind: 'exported', mount });
        return true;
      } catch (error) {
        if (!(error instanceof Unconvertible)) throw error;
        effects.length = before;
        leftOut.add(pathOf(path));
        effects.push({ kind: 'failed', mount, path: pathOf(path), text: error.message });
        return false;
      }
    },
    report: (kind, text, path = entry.path) => effects.push({ kind, mount, path: pathOf(path), text }),
    prepare: (path, body) => effects.push({ kind: 'preparation', path, body }),
    leaveOutMount: (other, text) => effects.push({ kind: 'left-out-mount', mount: other, text }),
    isLeftOut: (path) => leftOut.has(pathOf(path)),
    verify(path, { except = [], exact = false } = {}) {
      const namespace = path.startsWith('/') ? '' : namespacePath(mount.entry.namespace);
      const check = { namespace, path: pathOf(path).slice(namespace.length), except, exact };
      effects.push({ kind: 'check', mount, check });
    },
    mountOf: (path, within) => mounts.mountOf((within ?? mount.entry).namespace, path),
    mountByAccessor: (accessor) => mounts.mountByAccessor(accessor),
    namespaceOf: (id) => mounts.namespaceOf(id),
    namespaces: () => mounts.namespaces,
    at: async (other) => itemOf(deps, await deps.contextOf(other), entry, effects),
  };
  return item;
}
