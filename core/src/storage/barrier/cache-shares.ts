/**
 * An owner is a mount or a built-in store within a namespace, or else the system. This tracks each owner's share of the entry
 * cache, and decides whose entries a full cache does not evict (docs/decisions/0094-shares.md).
 *
 * It does not use the general SharedCache, which evicts from the largest owner: each hit would cost a second lookup, and
 * thousands of idle mounts would squeeze the busy one.
 */
import { type Namespace, sameNamespace } from '../../base/namespace.ts';
import { RecentlyUsed } from '../../base/recently-used.ts';
import { type Owner, ownerOf, Shares } from '../../base/shares.ts';

/** An owner that holds less than this fraction of the cache may evict the entries of any tenant. */
const FREE_PART = 1 / 16;
/** The system's entries are never evicted while they take less than this fraction. */
const RESERVED_PART = 1 / 4;
/**
 * An entry is evicted anyway after it was spared this many times as the least recently used, so idle tenants do not keep their
 * share.
 */
export const SPARED_MAX = 16;
const OWNERS_MAX = 1024;

/** The owner of the server's internal entries: mount tables, namespaces, the policies of the root namespace, replication. */
const SYSTEM: Owner = [''];

/** The storage of a mount, or another store that clients grow. */
const FOLDER = /^\w+\/(?:(?:logical|auth)\/[^/]+|token|lease|cubbyhole|identity)\//;

export class CacheShares extends Shares {
  readonly #bytesMax: number;
  /** Owners by folder. Entries that share one owner object take less memory, and compare by identity. */
  readonly #owners = new RecentlyUsed<{ readonly reader: Namespace | undefined; readonly owner: Owner }>(
    OWNERS_MAX,
  );

  constructor(bytesMax: number) {
    super();
    this.#bytesMax = bytesMax;
  }

  /** Returns the owner that is charged for the entry `key`, when the namespace `reader` reads it. */
  ownerOfKey(key: string, reader: Namespace | undefined): Owner {
    const folder = FOLDER.exec(key)?.[0];
    if (folder === undefined) return SYSTEM;
    const known = this.#owners.get(folder);
    if (known !== undefined && sameNamespace(known.reader, reader)) return known.owner;
    const owner = ownerOf(reader, folder);
    this.#owners.set(folder, { reader, owner });
    return owner;
  }

  /**
   * Like `ownerOfKey`, for a cached listing or computed value. A listing belongs to the owner of its prefix, with which its key
   * begins. Any other value belongs to its namespace.
   */
  ownerOfDerived(key: string, reader: Namespace | undefined): Owner {
    const owner = this.ownerOfKey(key, reader);
    return owner === SYSTEM && reader !== undefined ? ownerOf(reader, '') : owner;
  }

  /** Whether an entry of `holder` is kept when `taker` needs space. */
  spares(holder: Owner, taker: Owner): boolean {
    if (holder === SYSTEM && this.held(SYSTEM) <= RESERVED_PART * this.#bytesMax) return true;
    return holder !== taker && this.outweighs(taker, holder, FREE_PART * this.#bytesMax);
  }
}
