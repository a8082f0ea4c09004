/**
 * Commits what a primary sends, as ordinary entries of this cluster's WAL, together with the position.
 *
 * Invariant: unless the stored progress says `partial`, the held mounts and all other shared data are as the primary had
 * them at the stored position.
 */

import type { Bytes } from '../../../base/bytes.ts';
import { RECORD_BYTES_MAX, RECORD_OPS_MAX, SECONDARIES_MAX } from '../../../base/limits.ts';
import {
  heldMounts,
  includesMount,
  type MountSet,
  sameMounts,
  storeHeldMounts,
} from '../../../model/mounts/mount-set.ts';
import type { PathsFilter } from '../../../model/mounts/paths-filter.ts';
import { type BarrierControl, SET_KEYRING_KEY, type StoredWrite } from '../../../storage/barrier/barrier.ts';
import { isSetKey } from '../../../storage/barrier/set-keys.ts';
import { opBytesMax } from '../../../storage/ledger/wal/record.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import type { Departures } from '../departures/departures.ts';
import type { Mark } from '../frames.ts';
import {
  loadAppliedFilter,
  loadProgress,
  type Progress,
  type SetEpoch,
  storeAppliedFilter,
  storeProgress,
} from '../rows.ts';
import { mountOfKey } from '../selection.ts';

/** Room is left for the rows of the commit itself. */
const WRITES_MAX = RECORD_OPS_MAX - 8;
const BYTES_MAX = RECORD_BYTES_MAX - 3 * 1024 * 1024;
/** A position that advances without writes is stored after this many WAL entries, so it stays in the primary's WAL. */
const UNSTORED_ENTRIES_MAX = 1000;

export class Applier {
  readonly #barrier: BarrierControl;
  /** Undefined during the initial sync, when nothing has been served. */
  readonly #departures: Departures | undefined;
  /** The UUIDs of the mounts whose data the initial sync has written. */
  readonly #copied = new Set<string>();
  #stored: Progress;
  #storedHeld: MountSet;
  #storedFilter: PathsFilter | undefined;
  /** As they will be after the next commit. */
  #progress: Progress;
  #held: MountSet;
  #filter: PathsFilter | undefined;
  #writes: StoredWrite[] = [];
  #bytes = 0;
  /** After a restart of the stream: the primary's set keyring, until the first write or a matching check. */
  #restartKeyring: Bytes | undefined;

  private constructor(
    barrier: BarrierControl,
    progress: Progress,
    held: MountSet,
    filter: PathsFilter | undefined,
    departures?: Departures,
  ) {
    this.#barrier = barrier;
    this.#departures = departures;
    this.#stored = progress;
    this.#progress = progress;
    this.#storedHeld = held;
    this.#held = held;
    this.#storedFilter = filter;
    this.#filter = filter;
  }

  static async load(barrier: BarrierControl, departures?: Departures): Promise<Applier> {
    return new Applier(
      barrier,
      await barrier.read(loadProgress),
      await barrier.read(heldMounts),
      await barrier.read(loadAppliedFilter),
      departures,
    );
  }

  /** What is durable, or needs no commit to be true. */
  get progress(): Progress {
    return this.#writes.length === 0 && this.#restartKeyring === undefined ? this.#progress : this.#stored;
  }

  /** Whether the shared data must not be served. */
  get isPartial(): boolean {
    return this.#stored.partial;
  }

  /** Whether the data is known to be the primary's at `progress`. */
  get isInStep(): boolean {
    return !this.#stored.partial && this.#restartKeyring === undefined;
  }

  get held(): MountSet {
    return this.#held;
  }

  /** At the end of the initial sync: whether its WAL has data of a mount that a filter has removed since. */
  get hasCopiedUnheld(): boolean {
    return [...this.#copied].some((uuid) => !includesMount(this.#held, uuid));
  }

  /** Forgets what was not committed, as a new connection must. */
  reset(): void {
    this.#progress = this.progress;
    this.#held = this.#storedHeld;
    this.#filter = this.#storedFilter;
    this.#writes = [];
    this.#bytes = 0;
    this.#restartKeyring = undefined;
  }

  /** The marks that follow do not continue the stored position. The old data stays whole until the first write. */
  restart(keyring: Bytes): void {
    this.#restartKeyring = keyring;
  }

  hold(mounts: MountSet): void {
    this.#held = mounts;
  }

  applyFilter(filter: PathsFilter | undefined): void {
    if (JSON.stringify(filter) !== JSON.stringify(this.#filter)) this.#filter = filter;
  }

  /** Adds the writes of one frame. They join the waiting ones if one commit takes both. */
  async add(writes: readonly StoredWrite[]): Promise<void> {
    if (!writes.every(({ key }) => isSetKey(key))) throw new MalformedFrame('an entry is not of the set');
    if (writes.length === 0) return;
    const bytes = writes.reduce((sum, write) => sum + opBytesMax(write), 0);
    if (this.#writes.length + writes.length > WRITES_MAX || this.#bytes + bytes > BYTES_MAX)
      await this.flush();
    const keyring = this.#restartKeyring;
    if (keyring !== undefined) {
      this.#restartKeyring = undefined;
      this.#progress = { ...this.#progress, partial: true };
      this.#writes.push({ key: SET_KEYRING_KEY, value: keyring });
    }
    for (const write of writes) {
      const size = opBytesMax(write);
      if (this.#writes.length >= WRITES_MAX || this.#bytes + size > BYTES_MAX) {
        // One WAL entry of the largest size does not fit a commit.
        await this.#commit({ ...this.#progress, partial: true });
      }
      const copied = this.#departures === undefined ? mountOfKey(write.key) : undefined;
      if (copied !== undefined) this.#copied.add(copied);
      this.#writes.push(write);
      this.#bytes += size;
    }
  }

  advance({ position, lastShared }: Mark, epoch: SetEpoch): void {
    this.#progress = { ...this.#progress, position, lastShared, epoch };
  }

  /** The Merkle roots match at the last mark. */
  verified(timeline: string): void {
    this.#departures?.verified();
    this.#restartKeyring = undefined;
    this.#progress = { ...this.#progress, partial: false, timeline };
  }

  addSiblings(ids: readonly string[]): void {
    const { siblings = [] } = this.#progress;
    if (ids.every((id) => siblings.includes(id))) return;
    const former = siblings.filter((id) => !ids.includes(id)).slice(-SECONDARIES_MAX);
    this.#progress = { ...this.#progress, siblings: [...former, ...ids] };
  }

  completeAt(time: number): void {
    this.#progress = { ...this.#progress, completeAt: time };
  }

  /** Commits if anything needs it. With `always`, also a position or a time that has only advanced. */
  async flush(always = false): Promise<void> {
    const [stored, next] = [this.#stored, this.#restartKeyring === undefined ? this.#progress : this.#stored];
    const isDue =
      this.#writes.length > 0 ||
      !sameMounts(this.#held, this.#storedHeld) ||
      this.#filter !== this.#storedFilter ||
      next.partial !== stored.partial ||
      next.timeline !== stored.timeline ||
      next.siblings !== stored.siblings ||
      next.position?.epoch.id !== stored.position?.epoch.id ||
      Math.abs((next.position?.index ?? 0) - (stored.position?.index ?? 0)) >= UNSTORED_ENTRIES_MAX;
    if (isDue || (always && next !== stored)) await this.#commit(next);
  }

  async #commit(progress: Progress): Promise<void> {
    const [held, filter] = [this.#held, this.#filter];
    const heldChanges = !sameMounts(held, this.#storedHeld);
    // Requests must stop before they can read a mixture.
    if (progress.partial) this.#stored = { ...this.#stored, partial: true };
    const writes = this.#writes;
    const commit = () =>
      this.#barrier.replicate(writes, (tx) => {
        storeProgress(tx, progress);
        if (heldChanges) storeHeldMounts(tx, held);
        if (filter !== this.#storedFilter) storeAppliedFilter(tx, filter);
      });
    await (this.#departures?.around({ writes, held, filter, partial: progress.partial }, commit) ?? commit());
    this.#stored = progress;
    this.#storedHeld = held;
    this.#storedFilter = filter;
    this.#writes = [];
    this.#bytes = 0;
  }
}
