/**
 * A mount at run time: its storage, its memory and its jobs.
 *
 * An instance is identified by the mount's UUID, so it survives a remount or a tune. It is created on first use, and ends
 * when the mount is disabled or the node leaves the active role (seal, step-down, demotion, restore).
 *
 * Replication and the WAL change a mount's data without a handler. So memory holds nothing that is derived from an entry
 * unless its key contains all that it was derived from; `ReadTx.parsed` is the cache that follows an entry.
 */

import type { Arrivals } from '../../base/backlog.ts';
import type { Env, Signal } from '../../base/env.ts';
import type { Slot } from '../../base/memory.ts';
import type { Namespace } from '../../base/namespace.ts';
import type { Outside } from '../../base/outside.ts';
import type { Cache } from '../../base/recently-used.ts';
import { SharedCache } from '../../base/shared-cache.ts';
import { type Owner, ownerOf } from '../../base/shares.ts';
import type { ReadTx, Store, Tx } from '../../storage/barrier/store.ts';
import type { MountEntry, MountId } from '../mounts/mount.ts';
import type { Hosting } from './delegate.ts';
import type { RunExternal } from './external-call.ts';
import type { MountEvent } from './mount-events.ts';
import type { Json } from './request.ts';
import type { MountPlugins, Supervision } from './supervision.ts';

/**
 * A slot is a typed key for in-memory state. A pool slot has one value for all mounts, so that one limit covers them together.
 * Use it for state that clients can grow.
 */
export type PoolSlot<T> = Slot<T> & {
  /** Removes the entries of an instance that has ended. */
  evict(pool: T, uuid: string): void;
};

export interface MountInstance {
  readonly uuid: string;
  readonly local: boolean;
  readonly namespace: Namespace | undefined;
  /** The store that holds the mount's data, in its namespace. */
  readonly store: Store;
  /** The prefix of the mount's keys in that store. */
  readonly prefix: string;
  /** `tx` narrowed to the mount's keys, its local paths included. */
  view(tx: Tx): Promise<Tx>;
  view(tx: ReadTx): Promise<ReadTx>;
  /** This mount's value of `slot`. An instance that has ended retains nothing. */
  memory<T>(slot: Slot<T>): T;
  /** The value of `slot` that all mounts share. */
  pool<T>(slot: PoolSlot<T>): T;
  /** Runs work outside of a transaction. A disable lets it finish; the end of the role aborts it. */
  readonly runExternal: RunExternal;
  /** Its sessions in external plugins. */
  readonly plugins: MountPlugins;
  /** The services for plugin callbacks. Present only on the main thread of the active node. */
  readonly hosting?: Hosting | undefined;
  /** Sends the subscribers of this cluster an event that no stored entry implies. A handler calls it in `afterCommit`. */
  notify(event: MountEvent): void;
}

/** The instances of one node. */
export interface Mounts {
  readonly plugins: Supervision;
  /** Returns the instance of `mount`, and creates it on first use. */
  of(mount: MountEntry): MountInstance;
  /** The instance of the mount that a lease names. A disabled mount keeps its storage until its leases are revoked. */
  at(lease: {
    readonly storage: string;
    readonly mountType: string;
    readonly namespace?: Namespace | undefined;
  }): MountInstance;
  /** Ends the pause of the jobs that serve `mount`. */
  wakeJobs(mount: MountEntry): void;
  /** Ends the instance of a mount whose removal was committed. */
  disabled(mount: MountId): void;
}

/** The context of a background job for one mount. */
export type JobContext = {
  readonly mount: MountEntry;
  readonly instance: MountInstance;
  readonly env: Env;
  readonly outside: Outside;
  /** Aborted when the mount is disabled or the role ends. */
  readonly signal: Signal;
  /** Whether this cluster could write the mount's shared data when the step began. */
  readonly isWritable: boolean;
  readonly clusterId: string;
  /**
   * Sends a message to the backend's `receive` on the cluster that writes the mount's shared data. Returns false if that could
   * not be reached.
   */
  readonly sendToWriter: (message: Json) => Promise<boolean>;
  /** When this node became active, ms since 1970. */
  readonly activeSince: number;
  /** Counts the new entries that an expiry job will have to delete. */
  readonly arrivals: Arrivals;
  /** Like `instance.runExternal`, but aborted with `signal`. */
  readonly runExternal: RunExternal;
  /** Starts a task of this mount that the other mounts do not wait for. */
  readonly spawn: (task: (job: JobContext) => Promise<void>) => void;
  /** How many more such tasks the mount's share allows. */
  readonly spawnCapacity: () => number;
};

/** Returns the owner under which shared limits account for a mount: its namespace, its UUID, and then `below`. */
export function ownerOfMount(
  { namespace, uuid }: Pick<MountEntry, 'namespace' | 'uuid'>,
  ...below: Owner
): Owner {
  return ownerOf(namespace, uuid, ...below);
}

/** A cache with one weight limit for all mounts. Each mount sees only its own entries. */
export function pooledCache<V>(weightMax: number): (instance: MountInstance) => Cache<V> {
  const slot: PoolSlot<SharedCache<V>> = {
    create: () => new SharedCache(weightMax),
    evict: (pool, uuid) => pool.deleteOwner(uuid),
  };
  return (instance) => {
    const prefix = `${instance.uuid}/`;
    return {
      get: (key) => instance.pool(slot).get(prefix + key),
      set: (key, value, weight) =>
        instance.pool(slot).set(ownerOfMount(instance), prefix + key, value, weight),
      delete: (key) => instance.pool(slot).delete(prefix + key),
    };
  };
}
