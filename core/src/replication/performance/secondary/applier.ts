/**
 * Commits the primary's writes on a performance secondary, from the stream or from a Merkle sync, as ordinary transactions that
 * also store the replication position. Raft nodes and DR secondaries replicate them like any other. The "held" mounts are those
 * whose data is complete here. The data is "partial" while it is a mixture that the primary never had. A "mark" is the position
 * in the primary's WAL that a frame carries.
 *
 * Writes that do not continue the stored position, or do not fit one commit, are staged (stored aside) until the Merkle roots
 * match:
 *
 *   in step ── stage ──▶ staging ── commitStaged ──▶ applying ── finishApplying ──▶ in step
 *                           └────── reset ──▶ at the old position; the staged writes stay for the next attempt
 *
 * Invariants
 *   R43  Unless the stored progress says `partial`, the held mounts and all other shared data are as the primary had them at the
 *        stored position.
 *   R57  Consistent data becomes partial only by `commitStaged`, and from there `finishApplying` needs nothing but this storage.
 */

import { RECORD_BYTES_MAX, RECORD_OPS_MAX, SECONDARIES_MAX } from '../../../base/limits.ts';
import { Mutex } from '../../../base/mutex.ts';
import {
  ALL_MOUNTS,
  heldMounts,
  type MountSet,
  sameMounts,
  storeHeldMounts,
} from '../../../model/mounts/mount-set.ts';
import type { PathsFilter } from '../../../model/mounts/paths-filter.ts';
import type { BarrierControl, NextRootKey, StoredWrite } from '../../../storage/barrier/barrier.ts';
import { isSetKey } from '../../../storage/barrier/set-keys.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { DamagedData } from '../../../storage/engine/engine.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import { KEY_ENTRIES } from '../../skeleton/root-key/entries.ts';
import { requestPurge } from '../../sync/purge.ts';
import type { ReplicatedCommit } from '../departures/detect.ts';
import type { Mark } from '../protocol/frames.ts';
import {
  loadAppliedFilter,
  loadProgress,
  type SecondaryProgress,
  type SetEpoch,
  storeAppliedFilter,
  storeProgress,
} from '../rows.ts';
import { bytesOf, type StagedBatch, StagedWrites } from './staged-writes.ts';

/** Leaves capacity for the rows of the commit itself. */
const WRITES_MAX = RECORD_OPS_MAX - 8;
const BYTES_MAX = RECORD_BYTES_MAX - 3 * 1024 * 1024;
/** A position that advances without writes is stored after this many WAL entries, so it stays in the primary's WAL. */
const UNSTORED_ENTRIES_MAX = 1000;

/** What a commit stores beside the writes. */
type State = { progress: SecondaryProgress; held: MountSet; filter: PathsFilter | undefined };

/** `rows` are those of the staged batch that `writes` come from. */
type Change = Pick<StagedBatch, 'writes'> &
  Partial<StagedBatch> & { readonly next?: NextRootKey | undefined };

type CommitHooks = {
  around(change: ReplicatedCommit, commit: () => Promise<void>): Promise<void>;
  verified?(): void;
};

/** Throws MalformedFrame if a write is outside the data that performance replication shares. */
export function assertSharedEntries(writes: readonly StoredWrite[]): void {
  if (!writes.every(({ key }) => isSetKey(key))) throw new MalformedFrame('an entry is not of the set');
}

/**
 * Deletes the staged writes. If a paths filter is in effect, also requests a WAL purge, because they may belong to a mount that
 * it now excludes.
 */
export async function dropStaged(barrier: BarrierControl, staged = new StagedWrites(barrier)): Promise<void> {
  await staged.drop(async (tx) => {
    if (!sameMounts(await heldMounts(tx), ALL_MOUNTS)) requestPurge(tx, barrier.ledger.head().index);
  });
}

export class Applier {
  readonly staged: StagedWrites;
  readonly #barrier: BarrierControl;
  readonly #hooks: CommitHooks | undefined;
  #stored: State;
  /** The state after the next commit. */
  #next: State;
  #writes: StoredWrite[] = [];
  #bytes = 0;
  #isStaging = false;
  /** Undefined when they must be read again. */
  #keyEntries: Promise<readonly StoredWrite[]> | undefined;
  /** The ID of the set epoch of the primary that has last had writes staged. */
  #stagedIn: string | undefined;
  readonly #applying = new Mutex();

  private constructor(barrier: BarrierControl, stored: State, hooks: CommitHooks | undefined) {
    this.staged = new StagedWrites(barrier);
    this.#barrier = barrier;
    this.#hooks = hooks;
    this.#stored = stored;
    this.#next = { ...stored };
  }

  static async load(barrier: BarrierControl, hooks: CommitHooks | undefined): Promise<Applier> {
    return new Applier(barrier, await barrier.read(loadState), hooks);
  }

  /** The progress that is durable, or that holds without a commit. */
  get progress(): SecondaryProgress {
    return (this.#writes.length === 0 && !this.#isStaging ? this.#next : this.#stored).progress;
  }

  /** Whether the shared data must not be served. */
  get isPartial(): boolean {
    return this.#stored.progress.partial;
  }

  /** Whether the data is known to be the primary's at `progress`. */
  get isInStep(): boolean {
    return !this.isPartial && !this.#isStaging;
  }

  get isStaging(): boolean {
    return this.#isStaging;
  }

  /** Whether the staged writes are complete, and some are not applied yet. */
  get isApplying(): boolean {
    const { partial, applying, position } = this.#stored.progress;
    return partial && applying !== undefined && applying === position?.hash;
  }

  /**
   * The uncommitted writes in the primary's order, with repeated keys. The ledger's listeners see those of the commit that they
   * are notified of.
   */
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
    this.#isStaging = false;
  }

  /**
   * Stages the writes from now on. Those of an earlier attempt count too if the Merkle root of `primary` covers them: it has
   * every mount, or has sent them itself.
   */
  async stage(primary?: { readonly epochId: string; readonly isWhole: boolean }): Promise<void> {
    await this.flush(true);
    if (primary === undefined || !(primary.isWhole || primary.epochId === this.#stagedIn))
      await this.dropStaged();
    this.#stagedIn = primary?.epochId;
    this.#isStaging = true;
    this.#keyEntries = undefined;
  }

  dropStaged(): Promise<void> {
    return dropStaged(this.#barrier, this.staged);
  }

  /** Sets the held mounts that the next commit stores. */
  hold(mounts: MountSet): void {
    if (!sameMounts(mounts, this.#next.held)) this.#next.held = mounts;
  }

  applyFilter(filter: PathsFilter | undefined): void {
    if (JSON.stringify(filter) !== JSON.stringify(this.#next.filter)) this.#next.filter = filter;
  }

  /** Adds the writes of one frame. They join the waiting ones if both fit in one commit. */
  async add(writes: readonly StoredWrite[]): Promise<void> {
    assertSharedEntries(writes);
    if (writes.length === 0) return;
    const bytes = bytesOf(writes);
    if (!this.#hasCapacity(writes.length, bytes)) await this.flush();
    // One WAL entry of the largest size does not fit a commit.
    if (!this.#hasCapacity(writes.length, bytes) && !this.#isStaging) await this.stage();
    this.#writes.push(...writes);
    this.#bytes += bytes;
  }

  /** Sets the position that the next commit stores. */
  advance({ position, lastShared }: Mark, epoch: SetEpoch): void {
    this.#update({ position, lastShared, epoch });
  }

  /** Call it when the Merkle roots of the data itself match at the last mark. */
  verified(timeline: string): void {
    this.#hooks?.verified?.();
    this.#isStaging = false;
    this.#update({ partial: false, timeline, staging: undefined, applying: undefined });
  }

  /** Returns the staged writes to keyrings and seal entries, which must be committed together with a new root key. */
  stagedKeyEntries(): Promise<readonly StoredWrite[]> {
    this.#keyEntries ??= this.staged.latest(isKeyEntry);
    return this.#keyEntries;
  }

  /**
   * Call it when the staged writes lead to the primary's data at the last mark. One commit writes the key entries, and records
   * that position.
   */
  async commitStaged(next: NextRootKey | undefined): Promise<void> {
    await this.flush();
    const writes = await this.stagedKeyEntries();
    const applying = this.#next.progress.position?.hash;
    this.#update({ partial: true, staging: undefined, applying });
    await this.#commit(this.#next.progress, { writes, next });
    this.#isStaging = false;
  }

  /** Applies the remaining staged writes, if `isApplying`. If one is damaged, the data stays partial until another Merkle sync. */
  finishApplying(): Promise<void> {
    return this.#applying.run(async () => {
      if (!this.isApplying) return;
      const { progress } = this.#stored;
      let partial = false;
      try {
        for await (const { rows, writes } of this.staged.batches())
          await this.#commit(progress, { rows, writes: writes.filter(({ key }) => !isKeyEntry(key)) });
      } catch (error) {
        if (!(error instanceof DamagedData)) throw error;
        partial = true;
      }
      await this.#commit({ ...progress, partial, applying: undefined }, { writes: [] });
      this.#update({ partial, applying: undefined });
    });
  }

  /** Records the IDs of the primary's other secondaries, which a promotion needs. */
  addSiblings(ids: readonly string[]): void {
    const { siblings = [] } = this.#next.progress;
    if (ids.every((id) => siblings.includes(id))) return;
    const former = siblings.filter((id) => !ids.includes(id)).slice(-SECONDARIES_MAX);
    this.#update({ siblings: [...former, ...ids] });
  }

  /** Records that this cluster has every write that the primary made before `time`. */
  completeAt(time: number): void {
    this.#update({ completeAt: time });
  }

  /** Commits if anything needs it. With `always`, also a position or a time that has only advanced. */
  async flush(always = false): Promise<void> {
    const stored = this.#stored.progress;
    const next = this.#isStaging ? await this.#stageWaiting() : this.#next.progress;
    const isDue =
      this.#writes.length > 0 ||
      this.#next.held !== this.#stored.held ||
      this.#next.filter !== this.#stored.filter ||
      next.partial !== stored.partial ||
      next.staging !== stored.staging ||
      next.timeline !== stored.timeline ||
      next.siblings !== stored.siblings ||
      next.position?.epoch.id !== stored.position?.epoch.id ||
      Math.abs((next.position?.index ?? 0) - (stored.position?.index ?? 0)) >= UNSTORED_ENTRIES_MAX;
    if (isDue || (always && next !== stored)) await this.#commit(next);
  }

  /** Commits the waiting writes, which put the set keyring under another root key. */
  flushUnder(next: NextRootKey | undefined): Promise<void> {
    return this.#commit(this.#next.progress, { writes: this.#writes, next });
  }

  /** Stages the waiting writes. Returns the progress to store, whose position is unchanged because the data is. */
  async #stageWaiting(): Promise<SecondaryProgress> {
    const [writes, stored] = [this.#writes, this.#stored.progress];
    this.#writes = [];
    this.#bytes = 0;
    await this.staged.append(writes);
    if (writes.some(({ key }) => isKeyEntry(key))) this.#keyEntries = undefined;
    const { epoch, position, siblings } = this.#next.progress;
    const isNew = writes.length > 0 && position?.epoch.id !== stored.staging?.position.epoch.id;
    if (isNew && epoch && position) return { ...stored, siblings, staging: { epoch, position } };
    return siblings === stored.siblings ? stored : { ...stored, siblings };
  }

  #update(progress: Partial<SecondaryProgress>): void {
    this.#next.progress = { ...this.#next.progress, ...progress };
  }

  #hasCapacity(writes: number, bytes: number): boolean {
    return this.#writes.length + writes <= WRITES_MAX && this.#bytes + bytes <= BYTES_MAX;
  }

  async #commit(
    progress: SecondaryProgress,
    { writes, rows = [], next }: Change = { writes: this.#writes },
  ): Promise<void> {
    const [{ held, filter }, stored] = [this.#next, this.#stored];
    // Requests must stop before they can read a mixture.
    if (progress.partial) stored.progress = { ...stored.progress, partial: true };
    const commit = () =>
      this.#barrier.replicate(
        writes,
        (tx) => {
          storeProgress(tx, progress);
          for (const row of rows) tx.delete(row);
          if (held !== stored.held) storeHeldMounts(tx, held);
          if (filter !== stored.filter) storeAppliedFilter(tx, filter);
        },
        next,
      );
    try {
      await (this.#hooks?.around({ writes, held, filter, partial: progress.partial }, commit) ?? commit());
    } catch (error) {
      // Data that is still whole must not stay marked as partial.
      if (progress.partial) this.#stored = await this.#barrier.read(loadState).catch(() => stored);
      throw error;
    }
    this.#stored = { progress, held, filter };
    this.#writes = [];
    this.#bytes = 0;
  }
}

async function loadState(tx: ReadTx): Promise<State> {
  return {
    progress: await loadProgress(tx),
    held: await heldMounts(tx),
    filter: await loadAppliedFilter(tx),
  };
}

function isKeyEntry(key: string): boolean {
  return KEY_ENTRIES.includes(key);
}
