/** The namespaces and mounts of an export, as items look them up. */
import { foldersAbove } from '../../base/folders.ts';
import { namespaceId } from '../../base/namespace.ts';
import { type MountEntry, pathInNamespace } from '../../model/mounts/mount.ts';
import type { ExportedMount, ExportedNamespace } from '../contract/exporter.ts';

export class MountIndex {
  readonly namespaces: readonly ExportedNamespace[];
  readonly #byId = new Map<string, ExportedNamespace>();
  readonly #byPath = new Map<string, ExportedMount>();
  readonly #byAccessor = new Map<string, ExportedMount>();

  constructor(namespaces: readonly ExportedNamespace[]) {
    this.namespaces = namespaces;
    for (const one of namespaces) {
      this.#byId.set(namespaceId(one.namespace), one);
      for (const mount of one.mounts) {
        this.#byPath.set(`${namespaceId(one.namespace)} ${pathInNamespace(mount.entry)}`, mount);
        this.#byAccessor.set(mount.entry.accessor, mount);
      }
    }
  }

  namespaceOf(id: string): ExportedNamespace | undefined {
    return this.#byId.get(id);
  }

  mountOf(namespace: MountEntry['namespace'], path: string): ExportedMount | undefined {
    for (const folder of foldersAbove(`${path}/`).slice(1)) {
      const mount = this.#byPath.get(`${namespaceId(namespace)} ${folder}`);
      if (mount !== undefined) return mount;
    }
    return undefined;
  }

  mountByAccessor(accessor: string): ExportedMount | undefined {
    return this.#byAccessor.get(accessor);
  }
}
