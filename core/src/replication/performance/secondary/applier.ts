/**
 * Turns the primary's writes, from the stream or from a copy by differences, into ordinary transactions of this cluster. Each also
 * stores the position. The ledger commits them like any other, so Raft members and DR secondaries follow as always.
 *
 * Invariant: unless the stored progress says `partial`, the held mounts and all other shared data are as the primary had
 * them at the stored position.
 */

import type { Bytes } from '../../../base/bytes.ts';
import { RECORD_BYTES_MAX, RECORD_OPS_MAX, SECONDARIES_MAX } from '../../../base/limits.ts';
import { heldMounts, type MountSet, sameMounts, storeHeldMounts } from '../../../model/mounts/mount-set.ts';
import type { PathsFilter } from '../../../model/mounts/paths-filter.ts';
import {
  type BarrierControl,
  type NextRootKey,
  SET_KEYRING_KEY,
  type StoredWrite,
} from '../../../storage/barrier/barrier.ts';
import { isSetKey } from '../../../storage/barrier/set-keys.ts';
import { opBytesMax } from '../../../storage/ledger/wal/record.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import type { ReplicatedCommit } from '../departures/detect.ts';
import type { Mark } from '../protocol/frames.ts';
import {
  loadAppliedFilter,
  loadProgress,
  type Progress,
  type SetEpoch,
  storeAppliedFilter,
  storeProgress,
} from '../rows.ts';

/** Room is left for the rows of the commit itself. */
const WRITES_MAX = RECORD_OPS_MAX - 8;
const BYTES_MAX = RECORD_BYTES_MAX - 3 * 1024 * 1024;
/** A position that advances without writes is stored after this many WAL entries, so it stays in the primary's WAL. */
const UNSTORED_ENTRIES_MAX = 1000;

/** What a commit stores beside the writes. */
type State = { progress: Progress; held: MountSet; filter: PathsFilter | undefined };

type CommitHooks = {
  around(change: ReplicatedCommit, commit: () => Promise<void>): Promise<void>;
  verified?(): void;
};

export function mustBeOfSet(writes: readonly StoredWrite[]): void {
  if (!writes.every(({ key }) => isSetKey(key))) throw new MalformedFrame('an entry is not of the set');
}

export class Applier {
  readonly #barrier: BarrierControl;
  readonly #hooks: CommitHooks | undefined;
  #stored: State;
  /** After the next commit. */
  #next: State;
  #writes: StoredWrite[] = [];
  #bytes = 0;
  /** After a restart of the stream: the primary's set keyring, until the first write or a matching check. */
  #restartKeyring: Bytes | undefined;

  private constructor(barrier: BarrierControl, stored: State, hooks: CommitHooks | undefined) {
    this.#barrier = barrier;
    this.#hooks = hooks;
    this.#stored = stored;
    this.#next = { ...stored };
  }

  static async load(barrier: BarrierControl, hooks: CommitHooks | undefined): Promise<Applier> {
    const stored = await barrier.read(async (tx) => ({
      progress: await loadProgress(tx),
      held: await heldMounts(tx),
      filter: await loadAppliedFilter(tx),
    }));
    return new Applier(barrier, stored, hooks);
  }

  /** What is durable, or needs no commit to be true. */
  get progress(): Progress {
    return (this.#writes.length === 0 && !this.#restartKeyring ? this.#next : this.#stored).progress;
  }

  /** Whether the shared data must not be served. */
  get isPartial(): boolean {
    return this.#stored.progress.partial;
  }

  /** Whether the data is known to be the primary's at `progress`. */
  get isInStep(): boolean {
    return !this.isPartial && this.#restartKeyring === undefined;
  }

  /** In the primary's order, with repeated keys. The ledger's listeners see those of the commit that they are told of. */
  get uncommitted(): readonly StoredWrite[] {
    return this.#writes;
  }

  get held(): MountSet {
    return this.#next.held;
  }

  /** Forgets what was not committed, as a new connection must. */
  reset(): void {
    this.#next = { ...this.#stored, progress: this.progress };
    this.#writes = [];
    this.#bytes = 0;
    this.#restartKeyring = undefined;
  }

  /** The marks that follow do not continue the stored position. The old data stays whole until the first write. */
  restart(keyring: Bytes): void {
    this.#restartKeyring = keyring;
  }

  hold(mounts: MountSet): void {
    if (!sameMounts(mounts, this.#next.held)) this.#next.held = mounts;
  }

  applyFilter(filter: PathsFilter | undefined): void {
    if (JSON.stringify(filter) !== JSON.stringify(this.#next.filter)) this.#next.filter = filter;
  }

  /** Adds the writes of one frame. They join the waiting ones if one commit takes both. */
  async add(writes: readonly StoredWrite[]): Promise<void> {
    mustBeOfSet(writes);
    if (writes.length === 0) return;
    const bytes = writes.reduce((sum, write) => sum + opBytesMax(write), 0);
    if (!this.#hasRoom(writes.length, bytes)) await this.flush();
    if (this.#restartKeyring !== undefined) {
      this.#writes.push({ key: SET_KEYRING_KEY, value: this.#restartKeyring });
      this.#restartKeyring = undefined;
      this.#update({ partial: true });
    }
    for (const write of writes) {
      const size = opBytesMax(write);
      // One WAL entry of the largest size does not fit a commit.
      if (!this.#hasRoom(1, size)) await this.#commit({ ...this.#next.progress, partial: true });
      this.#writes.push(write);
      this.#bytes += size;
    }
  }

  advance({ position, lastShared }: Mark, epoch: SetEpoch): void {
    this.#update({ position, lastShared, epoch });
  }

  /** The Merkle roots match at the last mark. */
  verified(timeline: string): void {
    this.#hooks?.verified?.();
    this.#restartKeyring = undefined;
    this.#update({ partial: false, timeline });
  }

  addSiblings(ids: readonly string[]): void {
    const { siblings = [] } = this.#next.progress;
    if (ids.every((id) => siblings.includes(id))) return;
    const former = siblings.filter((id) => !ids.includes(id)).slice(-SECONDARIES_MAX);
    this.#update({ siblings: [...former, ...ids] });
  }

  completeAt(time: number): void {
    this.#update({ completeAt: time });
  }

  /** Commits if anything needs it. With `always`, also a position or a time that has only advanced. */
  async flush(always = false): Promise<void> {
    const stored = this.#stored.progress;
    const next = this.#restartKeyring === undefined ? this.#next.progress : stored;
    const isDue =
      this.#writes.length > 0 ||
      this.#next.held !== this.#stored.held ||
      this.#next.filter !== this.#stored.filter ||
      next.partial !== stored.partial ||
      next.timeline !== stored.timeline ||
      next.siblings !== stored.siblings ||
      next.position?.epoch.id !== stored.position?.epoch.id ||
      Math.abs((next.position?.index ?? 0) - (stored.position?.index ?? 0)) >= UNSTORED_ENTRIES_MAX;
    if (isDue || (always && next !== stored)) await this.#commit(next);
  }

  /** Commits the waiting writes, which put the set keyring under another root key. */
  flushUnder(next: NextRootKey | undefined): Promise<void> {
    return this.#commit(this.#next.progress, next);
  }

  #update(progress: Partial<Progress>): void {
    this.#next.progress = { ...this.#next.progress, ...progress };
  }

  #hasRoom(writes: number, bytes: number): boolean {
    return this.#writes.length + writes <= WRITES_MAX && this.#bytes + bytes <= BYTES_MAX;
  }

  async #commit(progress: Progress, next?: NextRootKey): Promise<void> {
    const [{ held, filter }, stored, writes] = [this.#next, this.#stored, this.#writes];
    // Requests must stop before they can read a mixture.
    if (progress.partial) stored.progress = { ...stored.progress, partial: true };
    const commit = () =>
      this.#barrier.replicate(
        writes,
        (tx) => {
          storeProgress(tx, progress);
          if (held !== stored.held) storeHeldMounts(tx, held);
          if (filter !== stored.filter) storeAppliedFilter(tx, filter);
        },
        next,
      );
    await (this.#hooks?.around({ writes, held, filter, partial: progress.partial }, commit) ?? commit());
    this.#stored = { progress, held, filter };
    this.#writes = [];
    this.#bytes = 0;
  }
}
