/**
 * Who holds how much of the entry cache, and whose entries a full one spares (docs/decisions/0094-shares.md).
 *
 * SharedCache would cost each hit a second lookup, and thousands of idle mounts would squeeze the busy one, which is the largest.
 */
import { type Namespace, sameNamespace } from '../../base/namespace.ts';
import { RecentlyUsed } from '../../base/recently-used.ts';
import { type Owner, ownerOf, Shares } from '../../base/shares.ts';

/** Up to this part of the cache an owner displaces the entries of any tenant. */
const FREE_PART = 1 / 16;
/** Up to this part nobody displaces the system's entries. */
const RESERVED_PART = 1 / 4;
/** An entry goes when it has been the longest unused so many times, so idle tenants do not keep their part. */
export const SPARED_MAX = 16;
const OWNERS_MAX = 1024;

/** Mount tables, namespaces, the policies of the root namespace, replication. */
const SYSTEM: Owner = [''];

/** The storage of a mount, or another store that clients grow. */
const FOLDER = /^\w+\/(?:(?:logical|auth)\/[^/]+|token|lease|cubbyhole|identity)\//;

export class CacheShares extends Shares {
  readonly #bytesMax: number;
  /** By folder. Entries that share one owner take less memory, and compare at once. */
  readonly #owners = new RecentlyUsed<{ readonly reader: Namespace | undefined; readonly owner: Owner }>(
    OWNERS_MAX,
  );

  constructor(bytesMax: number) {
    super();
    this.#bytesMax = bytesMax;
  }

  ownerOfKey(key: string, reader: Namespace | undefined): Owner {
    const folder = FOLDER.exec(key)?.[0];
    if (folder === undefined) return SYSTEM;
    const known = this.#owners.get(folder);
    if (known !== undefined && sameNamespace(known.reader, reader)) return known.owner;
    const owner = ownerOf(reader, folder);
    this.#owners.set(folder, { reader, owner });
    return owner;
  }

  /** The key of a listing begins with its prefix. Any other value belongs to its namespace. */
  ownerOfDerived(key: string, reader: Namespace | undefined): Owner {
    const owner = this.ownerOfKey(key, reader);
    return owner === SYSTEM && reader !== undefined ? ownerOf(reader, '') : owner;
  }

  /** Whether an entry of `holder` stays when `taker` needs room. */
  spares(holder: Owner, taker: Owner): boolean {
    if (holder === SYSTEM && this.held(SYSTEM) <= RESERVED_PART * this.#bytesMax) return true;
    return holder !== taker && this.outweighs(taker, holder, FREE_PART * this.#bytesMax);
  }
}
