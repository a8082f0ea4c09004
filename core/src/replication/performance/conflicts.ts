/**
 * Lists the data that is inaccessible on this cluster: shared mounts, namespaces and audit devices hidden by a local one with a
 * conflicting path, and local data that is retained after its shared mount or namespace was lost. The status can be read without
 * a token, so the list is cached.
 */

import type { LocalConflict, RetainedData } from '@holdfast/api/performance-status';
import { paceOf } from '../../base/pace.ts';
import { auditConflicts, isAuditTable } from '../../model/audit/table.ts';
import { mountConflicts, namespaceConflicts } from '../../model/mounts/hidden.ts';
import { HELD_MOUNTS_KEY } from '../../model/mounts/mount-set.ts';
import { publicMountPath, publicPathIn } from '../../model/mounts/public-path.ts';
import { listRetained, RETAINED, retainedId } from '../../model/mounts/retained.ts';
import { partOfKey } from '../../model/mounts/stored-table.ts';
import { IDS } from '../../model/namespaces/registry.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import type { PerformanceDeps } from './deps.ts';

type Inaccessible = {
  readonly conflicts?: readonly LocalConflict[];
  readonly retained?: readonly RetainedData[];
};

const LISTED_MAX = 100;

export class Conflicts {
  readonly #deps: Pick<PerformanceDeps, 'env' | 'barrier'>;
  /** The ledger is watched only while there is a list. */
  #cached: { readonly list: Promise<Inaccessible>; readonly unwatch: (() => void)[] } | undefined;

  constructor(deps: Pick<PerformanceDeps, 'env' | 'barrier'>) {
    this.#deps = deps;
  }

  async list(): Promise<Inaccessible> {
    const { barrier } = this.#deps;
    this.#cached ??= {
      unwatch: [
        barrier.ledger.onChange((keys) => keys.some(affectsConflicts) && this.#forget()),
        barrier.ledger.onReplace(() => this.#forget()),
      ],
      list: barrier.read((tx) => this.#find(tx)),
    };
    try {
      return await this.#cached.list;
    } catch (error) {
      this.#forget();
      throw error;
    }
  }

  #forget(): void {
    for (const unwatch of this.#cached?.unwatch ?? []) unwatch();
    this.#cached = undefined;
  }

  async #find(tx: ReadTx): Promise<Inaccessible> {
    const found: LocalConflict[] = [];
    for (const { shared, local } of await auditConflicts(tx))
      found.push({ kind: 'audit-device', path: shared.path, local_path: local.path, reason: 'path' });
    for await (const { shared, local, reason } of mountConflicts(tx, paceOf(this.#deps.env))) {
      if (found.length >= LISTED_MAX) break;
      found.push({
        kind: 'mount',
        path: publicMountPath(shared),
        local_path: publicMountPath(local),
        reason,
      });
    }
    for await (const { namespace, local } of namespaceConflicts(tx, paceOf(this.#deps.env))) {
      if (found.length >= LISTED_MAX) break;
      // The path of a mount in the root namespace is public, and begins with that name.
      const path = local.namespace ? `namespace with ID ${namespace.id}` : namespace.path;
      found.push({ kind: 'namespace', path, local_path: publicMountPath(local), reason: 'path' });
    }
    const retained = (await listRetained(tx, LISTED_MAX)).map((item) => ({
      id: retainedId(item),
      kind: item.kind,
      path: publicPathIn(item.namespaceId, item.path),
    }));
    return { ...(found.length > 0 && { conflicts: found }), ...(retained.length > 0 && { retained }) };
  }
}

function affectsConflicts(key: string): boolean {
  return (
    key === HELD_MOUNTS_KEY ||
    partOfKey(key) !== undefined ||
    isAuditTable(key) ||
    key.startsWith(IDS) ||
    key.startsWith(RETAINED)
  );
}
