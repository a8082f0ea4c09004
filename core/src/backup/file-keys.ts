/**
 * Chooses the file that supplies the keys of a restore. Each file ends with the cluster's unreplicated entries (below `own/`) and
 * a wrapped root key. The last file may end after a root key rotation that is later than the restored time, so that the keys of
 * that time cannot decrypt them. An earlier file supplies them then.
 */
import { REPORTS_PREFIX } from '../replication/operations/reports/store.ts';
import { newestFirst, type StateRead } from '../storage/archive/read.ts';
import { ROOT_KEYS_KEY } from '../storage/barrier/barrier.ts';
import { rootKeyInfoIn } from '../storage/barrier/root-keys.ts';
import type { Entry } from '../storage/engine/engine.ts';
import type { Ledger } from '../storage/ledger/ledger.ts';

type Keys = Pick<StateRead, 'own' | 'wrappedRootKeys'>;

export class FileKeys {
  /**
   * The keys of the last file under each root key ID. The full backup precedes every restored time, so it is stored under
   * undefined.
   */
  readonly #byRootKey = new Map<string | undefined, Keys>();
  #last: Keys = { own: [], wrappedRootKeys: [] };

  /** Adds a file. Call it in the order of the restore. Only some files have the signed reports, which the next ones inherit. */
  add({ own, wrappedRootKeys, rootKeyId }: StateRead): void {
    const isReport = ({ key }: Entry) => key.startsWith(REPORTS_PREFIX);
    this.#last = {
      own: own.some(isReport) ? own : [...own, ...this.#last.own.filter(isReport)],
      wrappedRootKeys: newestFirst(wrappedRootKeys, this.#last.wrappedRootKeys),
    };
    this.#byRootKey.set(this.#byRootKey.size === 0 ? undefined : rootKeyId, this.#last);
  }

  /**
   * Returns the keys of the last file that was written under the root key of `restored`, or else under the newest key that it has
   * retired. Falls back to the full backup.
   */
  async of(restored: Ledger): Promise<Keys> {
    const stored = await restored.begin().get(ROOT_KEYS_KEY);
    const info = stored && rootKeyInfoIn(stored);
    const newest = [info?.id, ...(info?.retired ?? [])].find((id) => this.#byRootKey.has(id));
    return this.#byRootKey.get(newest) ?? this.#last;
  }
}
