/**
 * Tracks the location (namespace and path) that each mount had at the time of each write in a stranded set. An underlying set is
 * another stranded set that holds earlier writes of the same lost history.
 */

import { namespacePath } from '../../../../base/namespace.ts';
import {
  LocationHistory,
  type MountLocation,
  type Origin,
  sameLocation,
} from '../../../../model/mounts/location.ts';
import { type MountEntry, mountRequestPath } from '../../../../model/mounts/mount.ts';
import { type Move, movesOf } from '../../../../model/mounts/moves.ts';
import { mountsIn } from '../../../../model/mounts/stored-table.ts';
import { inAncestors } from '../../../../model/namespaces/lineage.ts';
import { namespaceById } from '../../../../model/namespaces/registry.ts';
import type { StrandedSet } from '../../../../replication/skeleton/stranded/set.ts';
import { inNamespace } from '../../../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../../../storage/barrier/store.ts';
import type { Core } from '../../../kernel/core.ts';
import { listMigrations, type Migration } from '../../remount.ts';
import type { LostChange } from '../stranded/lost-changes.ts';

type Start = {
  /** The mount's location when the histories diverged; undefined if that is unknown. */
  readonly location: MountLocation | undefined;
  /** The ID of the namespace from which the mount's present one was recovered. */
  readonly originId: string | undefined;
};

export class Origins {
  readonly #core: Core;
  readonly #set: StrandedSet;
  readonly #history = new LocationHistory();
  readonly #underlying = new LocationHistory();
  /** False when an underlying set has been dropped. */
  readonly #isStartKnown: boolean;
  /** By the UUID that the mount has on this cluster. */
  readonly #starts = new Map<string, Start>();

  /** By the path of the namespace. */
  readonly #migrations = new Map<string, readonly Migration[]>();

  constructor(core: Core, set: StrandedSet, isStartKnown: boolean) {
    this.#core = core;
    this.#isStartKnown = isStartKnown;
    this.#set = set;
  }

  /**
   * Records each lost change of a mount table, in the order of the set. A change without a WAL index counts as the table's last
   * state.
   */
  see({ key, value, index = this.#set.to + 1 }: LostChange): void {
    for (const mount of value ? mountsIn(key, value) : []) this.#history.see(index, mount);
  }

  /** Records each change of a mount table in an underlying set. */
  seeUnderlying({ key, value }: LostChange): void {
    for (const mount of value ? mountsIn(key, value) : []) this.#underlying.see(0, mount);
  }

  /** Reads what the other methods need for a mount of this cluster. */
  async load(mount: MountEntry): Promise<void> {
    if (this.#starts.has(mount.uuid)) return;
    const start = await this.#core.store.read(async (tx) => {
      const moves = await movesOf(tx, this.#core.env, mount.uuid);
      const move = moves.find((one) => isSince(this.#set, one));
      const namespace = mount.namespace && (await namespaceById(tx, mount.namespace.id));
      const isUnknown = moves.length === 0 && (await this.#hasUnrecordedMove(tx, mount));
      const location = move ? move.from : isUnknown ? undefined : mount;
      return { location, originId: namespace?.originId };
    });
    this.#starts.set(mount.uuid, start);
  }

  /**
   * Whether the mount may have moved without a record. Releases before 0.5.0 keep only the status of a move, with its time and
   * its paths.
   */
  async #hasUnrecordedMove(whole: ReadTx, mount: MountEntry): Promise<boolean> {
    const tx = inNamespace(whole, mount.namespace);
    for (const home of [tx, ...(await inAncestors(tx))]) {
      const base = namespacePath(home.namespace);
      const migrations = this.#migrations.get(base) ?? (await listMigrations(home));
      this.#migrations.set(base, migrations);
      const arrivals = migrations.filter(({ target }) => base + target === mountRequestPath(mount));
      if (this.#set.records > 0 && arrivals.some(({ time }) => time > this.#set.firstTime)) return true;
    }
    return false;
  }

  /**
   * Returns the locations at which the data of a write may have been stored. The write was made at the WAL index `index`, when
   * `mount` had the UUID `uuid`. See `ReturningData.origins`.
   */
  of(mount: MountEntry, uuid: string, index = 0): readonly Origin[] {
    const start = this.#starts.get(mount.uuid);
    // An incomplete set may lack a move, but then it has a later state of the table.
    const isKnown =
      this.#isStartKnown &&
      (this.#set.complete || !this.#history.has(uuid)) &&
      this.#underlying
        .during(uuid, undefined, -1)
        .every((one) => start?.location && sameLocation(one, start.location));
    return this.#history.during(uuid, isKnown ? start?.location : undefined, index).map((origin) => {
      const isRecovered = start?.originId !== undefined && start.originId === origin.namespace?.id;
      return isRecovered && origin.namespace?.path === mount.namespace?.path
        ? { ...origin, namespace: mount.namespace }
        : origin;
    });
  }

  /** Where a mount of this cluster was when the histories diverged; undefined when that is unknown. */
  startOf({ uuid }: MountEntry): MountLocation | undefined {
    return this.#isStartKnown ? this.#starts.get(uuid)?.location : undefined;
  }

  /** Whether the mount has been at another location than its current one, in the lost history or on this cluster. */
  hasMoved(mount: MountEntry, uuid: string): boolean {
    return this.of(mount, uuid).some((origin) => !sameLocation(origin, mount));
  }
}

/**
 * Rewrites `path`, which is in `mount`, to the location at which it was written, unless the write then moved with the mount to
 * its current location.
 */
export function pathAsWritten(path: string, mount: MountEntry, origins: readonly MountLocation[]): string {
  const [origin] = origins;
  const base = mountRequestPath(mount);
  if (origin === undefined || !path.startsWith(base) || origins.some((one) => sameLocation(one, mount)))
    return path;
  return mountRequestPath(origin) + path.slice(base.length);
}

/**
 * Whether a move happened after the set was stranded. A promotion opens a new epoch, and a restore continues after the WAL
 * entries that it undoes.
 */
function isSince({ cause, head, performanceEpoch = 0 }: StrandedSet, move: Move): boolean {
  if (cause === 'performance') return move.performanceEpoch > performanceEpoch;
  return move.epoch > head.epoch.counter || (move.epoch === head.epoch.counter && move.index >= head.index);
}
