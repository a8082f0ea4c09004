/** The shared mounts and audit devices that local ones hide on this cluster. The status needs no token, so the list is cached. */

import type { LocalConflict } from '@holdfast/api/performance-status';
import { auditConflicts, isAuditTable } from '../../audit/table.ts';
import type { ReadTx } from '../../barrier/store.ts';
import { paceOf } from '../../base/pace.ts';
import { mountConflicts } from '../../mounts/hidden.ts';
import { HELD_MOUNTS_KEY } from '../../mounts/mount-set.ts';
import { publicMountPath } from '../../mounts/public-path.ts';
import { partOfKey } from '../../mounts/stored-table.ts';
import type { PerformanceDeps } from './deps.ts';

const LISTED_MAX = 100;

export class Conflicts {
  readonly #deps: Pick<PerformanceDeps, 'env' | 'barrier'>;
  /** The ledger is watched only while there is a list. */
  #cached: { readonly list: Promise<readonly LocalConflict[]>; readonly unwatch: (() => void)[] } | undefined;

  constructor(deps: Pick<PerformanceDeps, 'env' | 'barrier'>) {
    this.#deps = deps;
  }

  async list(): Promise<readonly LocalConflict[]> {
    const { barrier } = this.#deps;
    this.#cached ??= {
      unwatch: [
        barrier.ledger.onChange((keys) => keys.some(isOfTable) && this.#forget()),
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

  async #find(tx: ReadTx): Promise<readonly LocalConflict[]> {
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
    return found;
  }
}

function isOfTable(key: string): boolean {
  return key === HELD_MOUNTS_KEY || partOfKey(key) !== undefined || isAuditTable(key);
}
