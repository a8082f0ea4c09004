/**
 * Merkle sync: brings a ledger to the primary's state by comparing their Merkle indexes (tries over key hashes), while the
 * primary keeps writing.
 *
 *   1  read the primary's head H0
 *   2  compare, check that the differences fit the disks, fetch them, delete what the primary lacks; an empty ledger copies everything in key order
 *   3  read the primary's head H1, and replay the WAL entries H0+1 .. H1 over the result
 *   4  settle at H1: the Merkle roots must match H1's, or another round starts
 *
 * What step 2 fetches may be newer than H0. The replay leaves every key that changed after H0 with its value at H1, and every
 * other key is as it was at H0. So step 4 holds however the sync and the writes interleave.
 *
 * Live data gets the result only after step 4 has held (invariant R57). An interrupted sync restarts at step 1, and what it has
 * fetched is not sent again (invariant R18). It never locks the primary, and gives up after a bounded number of rounds (invariant
 * R16).
 */
import type { Env, Signal } from '../../base/env.ts';
import { SYNC_ROUNDS_MAX } from '../../base/limits.ts';
import {
  Divergence,
  type Head,
  type KeyEntries,
  type Ledger,
  type StagedRepair,
} from '../../storage/ledger/ledger.ts';
import { MalformedFrame } from '../link/frames/wire.ts';
import { DifferenceCopy, type DifferenceTarget } from './by-differences.ts';
import { copyByRows } from './by-rows.ts';
import { type Disks, mustFitCommits, storedBytes } from './disk-space.ts';
import type { SyncClass, SyncRequest } from './frames.ts';
import type { CopySource } from './source.ts';

type SyncOptions = CopySource<SyncRequest['kind']> &
  Pick<DifferenceTarget, 'replaced'> & {
    readonly ledger: Ledger;
    /**
     * The entries that must be committed together with the root key, such as the keyrings. Present when the sync updates live
     * data, whose differences are first staged (stored aside). Absent for the new ledger of an initial sync, which is written in
     * place.
     */
    readonly keyEntries?: KeyEntries;
    /** Where the differences must fit. */
    readonly disks: Disks;
  };

type Target = Pick<StagedRepair, 'node' | 'fetch' | 'patch' | 'patchFromWal'> &
  Pick<Ledger, 'settle'> & {
    /** The size of the staged differences, once applied. Absent if the ledger is written in place. */
    readonly stagedBytes?: () => number;
  };

/** No round reached the primary's Merkle root. An operator must check both clusters before replication continues. */
export class NotConverging extends Error {
  override readonly name = 'NotConverging';
  override readonly message: string =
    `${SYNC_ROUNDS_MAX} rounds of synchronization did not reach the state of the primary`;
}

const CLASSES: readonly SyncClass[] = ['shared', 'local'];

/**
 * Runs a Merkle sync, and resolves with the primary's head that the ledger now has. After a failure, call `endRepair` on live
 * data.
 */
export async function runSync(env: Env, options: SyncOptions, signal: Signal): Promise<Head> {
  const { primary, progress } = options;
  let target: Target | undefined;
  for (let round = 1; round <= SYNC_ROUNDS_MAX; round++) {
    progress.round = round;
    progress.phase = 'diff';
    const before = await primary.request({ kind: 'head-request' });
    // A primary that refuses the sync leaves this ledger as it is.
    target ??= await begin(options);
    const compared = env.clock.monotonic();
    await transferAll(env, options, target, signal);
    env.metrics.sample('vault.replication.merkleDiff', env.clock.monotonic() - compared);
    const head = await replay(options, target, before.head.index);
    if (head === undefined) continue;
    try {
      await target.settle(head);
    } catch (error) {
      if (error instanceof Divergence) continue;
      throw error;
    }
    await options.ledger.endRepair();
    env.metrics.sample('vault.replication.merkleSync', env.clock.monotonic() - progress.started);
    return head;
  }
  throw new NotConverging();
}

async function begin({ ledger, keyEntries, disks }: SyncOptions): Promise<Target> {
  if (keyEntries === undefined) return ledger.beginRepair().then(() => ledger);
  const staged = await ledger.stageRepair();
  const stagedBytes = () => storedBytes(staged.size.bytes, staged.size.entries);
  // The primary keeps writing, and other programs use the disks too. Once the differences are committed, the data is at no
  // position until all are applied, so the room for that must be left at every step.
  const mustLeaveRoom = (bytes: number) => mustFitCommits(disks, stagedBytes() + 2 * bytes);
  return {
    stagedBytes,
    node: (keyClass, path) => staged.node(keyClass, path),
    fetch: (...query) => staged.fetch(...query),
    async patch(writes) {
      await mustLeaveRoom(writes.reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0));
      await staged.patch(writes);
    },
    async patchFromWal(records) {
      await mustLeaveRoom(records.reduce((sum, { bytes }) => sum + bytes.length, 0));
      await staged.patchFromWal(records);
    },
    async settle(head) {
      await mustLeaveRoom(0);
      await staged.commit(head, keyEntries);
    },
  };
}

async function transferAll(env: Env, options: SyncOptions, to: Target, signal: Signal): Promise<void> {
  const { ledger, replaced, disks, keyEntries, progress } = options;
  if (keyEntries === undefined && (await copyByRows(env, options, ledger, CLASSES, signal))) return;
  const copies = CLASSES.map((keyClass) => {
    const target: DifferenceTarget = {
      ledger: to,
      keyClass,
      node: (path) => to.node(keyClass, path),
      isOffered: () => true,
      write: (writes) => to.patch(writes),
      replaced,
      isStreaming: false,
    };
    return new DifferenceCopy(env, options, target, signal);
  });
  if (progress.round === 1) {
    let bytes = to.stagedBytes?.() ?? 0;
    for (const copy of copies) {
      const size = await copy.measure();
      // Live data is committed twice: staged, and then applied. The values that it replaces are kept until the primary has
      // verified its data.
      bytes += to.stagedBytes === undefined ? size.fetched : 2 * size.fetched + size.replaced;
    }
    await mustFitCommits(disks, bytes);
  }
  for (const copy of copies) await copy.run();
}

/** Replays the WAL entries after `index`. Undefined when the primary no longer retains them. */
async function replay({ primary }: SyncOptions, to: Target, index: number): Promise<Head | undefined> {
  const { head } = await primary.request({ kind: 'head-request' });
  for (let next = index + 1; next <= head.index;) {
    const response = await primary.request({ kind: 'log-request', index: next });
    const records = response.records.filter((record) => record.index <= head.index);
    const last = records.at(-1);
    if (!response.retained || last === undefined) return undefined;
    if (last.index < next) throw new MalformedFrame('a log-answer ends before the requested index');
    await to.patchFromWal(records);
    next = last.index + 1;
  }
  return head;
}
