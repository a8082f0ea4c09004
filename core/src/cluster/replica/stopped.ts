/**
 * Inspects the store and the commit log of a stopped member, and applies the log to the store. The recovery of a lost quorum uses
 * this. An obstacle is a commit that a store may be unable to apply: a damaged one, or a swap, which replaces all data with files
 * that the store must have prepared.
 */
import type { Bytes } from '../../base/bytes.ts';
import { Fault } from '../../base/refusal.ts';
import { DamagedData, type StorageEngine } from '../../storage/engine/engine.ts';
import { readPrepared } from '../../storage/ledger/folder/root-rows.ts';
import { readCurrent, readHead } from '../../storage/ledger/layout/generations.ts';
import { RowKeys } from '../../storage/ledger/layout/rows.ts';
import type { LogSummary, Obstacle, StoreSummary } from '../membership/recovery-plan.ts';
import { decodeCommit } from './commit.ts';
import type { CommitLog } from './commit-log.ts';
import { readApplied } from './local-store.ts';
import type { Peers } from './peers.ts';
import { Replica, type ReplicaDeps } from './replica.ts';

type Sha256 = (message: Bytes) => Bytes;

const READ_BYTES: number = 1024 * 1024;
const OBSTACLES_MAX = 1000;
const POLL_MS = 25;
/** Applying the log fails after this long without progress, ms. */
const STALLED_MS = 120_000;

const NO_PEERS: Peers = {
  selfId: '',
  isVoter: () => true,
  list: () => [],
  refresh: async () => undefined,
  openCopy: () => Promise.reject(new Fault('a stopped member has no peers')),
  serve: () => undefined,
};

/** Summarizes a store. Undefined if it is empty, or does not open. */
export async function summarizeStore(
  engine: StorageEngine,
  sha256: Sha256,
): Promise<StoreSummary | undefined> {
  try {
    const rows = new RowKeys((await readCurrent(engine, sha256)) ?? 0);
    const document = await readHead(engine, rows, sha256);
    const { sequence, swap } = (await readApplied({ engine, sha256 }, { rows })).position;
    if (document === undefined || (sequence === 0 && document.head.index === 0)) return undefined;
    const prepared = await readPrepared(engine, sha256);
    const isUsable =
      prepared !== undefined &&
      engine.folders?.isOpen(prepared.generation) &&
      (prepared.id === swap?.id || prepared.sequence > sequence);
    return {
      applied: sequence,
      prepared: isUsable ? prepared.id : undefined,
      isDamaged: document.damaged,
      time: document.head.time,
    };
  } catch (error) {
    if (error instanceof DamagedData) return undefined;
    throw error;
  }
}

/** Reads every commit. `read` rejects with DamagedData if one of those that it reaches is missing. */
export async function summarizeLog(log: Pick<CommitLog, 'read'>, sha256: Sha256): Promise<LogSummary> {
  const { oldest, last } = await log.read(0, 1, 'latest');
  const read = (from: number, bytesMax: number) =>
    log.read(from, bytesMax, 'local').catch((error: unknown) => {
      if (!(error instanceof DamagedData)) throw error;
    });
  const obstacles: Obstacle[] = [];
  let swapId = '';
  for (let sequence = oldest; sequence <= last;) {
    if (obstacles.length > OBSTACLES_MAX) throw new Fault('the Raft log is damaged');
    const page = (await read(sequence, READ_BYTES)) ?? (await read(sequence, 1));
    for (const bytes of page?.commits.length ? page.commits : [undefined]) {
      const commit = bytes && decodeCommit(bytes, sha256);
      if (commit === undefined) obstacles.push({ sequence });
      else if (commit.command.kind === 'prepare') swapId = commit.hash;
      else if (commit.command.kind === 'swap') obstacles.push({ sequence, swapId });
      sequence += 1;
    }
  }
  return { oldest, last, obstacles };
}

/** Applies the log up to its commit `last`. Rejects with Fault if the store cannot get there intact. */
export async function applyLog(deps: Omit<ReplicaDeps, 'peers'>, last: number): Promise<void> {
  const replica = Replica.start({ ...deps, peers: NO_PEERS });
  try {
    for (let [applied, stalledMs] = [-1, 0]; applied < last;) {
      await deps.env.timers.sleep(POLL_MS);
      const status = replica.status();
      const problem = status?.problem ?? (stalledMs > STALLED_MS ? 'there is no progress' : undefined);
      if (problem !== undefined) throw new Fault(`cannot apply the Raft log: ${problem}`);
      stalledMs = (status?.applied ?? -1) > applied ? 0 : stalledMs + POLL_MS;
      applied = status?.applied ?? -1;
    }
  } finally {
    await replica.close();
  }
}
