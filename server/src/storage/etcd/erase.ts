/**
 * Removes deleted rows from the files of the members that Holdfast runs. etcd keeps them in three places:
 *
 *   its history     until a compaction
 *   free pages      until that member is defragmented, which a learner refuses
 *   its WAL files   until they are neither among the newest nor behind the last snapshot
 *
 * etcd has no call that ends a WAL file or takes a snapshot. Transactions that store nothing fill the WAL until it does both.
 */

import { backoffMs } from '@holdfast/api/retry';
import type { Log } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import { type EtcdStatus, revisionOf } from './api.ts';
import type { EtcdClient } from './client.ts';
import { SNAPSHOT_ENTRIES, WAL_FILES } from './flags.ts';
import { mayPause } from './maintenance.ts';
import { EtcdProblem } from './problem.ts';

export type EraseOptions = {
  readonly log: Log;
  /** Returns false once this node is no longer responsible for the work. */
  readonly isWanted: () => boolean;
  readonly hasDiskSpace: (endpoint: string, bytes: number) => boolean;
};

type Member = EtcdStatus & { readonly name: string };

/** A WAL file ends with the write that passes 64,000,000 bytes (etcd, `wal.SegmentSizeBytes`). */
const FILLER_BYTES: number = WAL_FILES * 68_000_000;
/** A client's commit waits for at most one piece. */
const PIECE_BYTES: number = 256 * 1024;
const ENTRIES_IN_FLIGHT = 16;
const FILLER_KEY = Buffer.from('filler');
/** etcd deletes old WAL files every 30 s (`purgeFileInterval`). */
const FILE_PURGE_MS = 35_000;
const RETRY_MS_MIN = 10_000;
const RETRY_MS_MAX: number = 15 * 60_000;
const POLL_MS = 500;
const CATCH_UP_MS = 20;
const CALL = { timeoutMs: 10_000, repeatable: true } as const;

/**
 * Erases deleted rows from every member's files, retrying until all members are reachable. Returns false if one of them cannot be
 * defragmented.
 */
export async function eraseDeleted(client: EtcdClient, options: EraseOptions): Promise<boolean> {
  const ids = async () => idsOf(await withRetries(client, options, () => membersOf(client)));
  for (;;) {
    const before = await ids();
    const isComplete = await rewriteFiles(client, options);
    await pause(client, options, FILE_PURGE_MS);
    // A new member has a copy of another's file, with its free pages.
    if ((await ids()) === before) return isComplete;
  }
}

/**
 * Replaces the WAL files and defragments each member. Afterwards, deleted rows remain only in WAL files that etcd is about to
 * delete.
 */
export async function rewriteFiles(client: EtcdClient, options: EraseOptions): Promise<boolean> {
  const revision = await withRetries(client, options, () => replaceWal(client, options));
  let isComplete = true;
  for (const { name } of client.endpoints) {
    if (!(await withRetries(client, options, () => defragment(client, options, name, revision))))
      isComplete = false;
  }
  return isComplete;
}

/** Fills the WAL until etcd starts new files and takes a snapshot. Returns a revision that follows all deletions. */
async function replaceWal(client: EtcdClient, options: EraseOptions): Promise<number> {
  const { log, hasDiskSpace } = options;
  const members = await membersOf(client);
  const full = members.find(({ name, dbSizeInUse }) => !hasDiskSpace(name, dbSizeInUse + FILLER_BYTES));
  if (full !== undefined) throw new EtcdProblem('unavailable', `the disk of ${full.name} is too full`);
  // A compaction keeps the deletions of its own revision.
  await client.txn({ success: [{ put: { key: FILLER_KEY } }] }, CALL);
  const revision = revisionOf(await client.txn({ success: [{ delete: { key: FILLER_KEY } }] }, CALL));
  log.write('info', 'replacing the WAL files of etcd for a purge');
  await fill(client, options, { entries: FILLER_BYTES / PIECE_BYTES, bytes: PIECE_BYTES, atOnce: 1 });
  await fill(client, options, { entries: SNAPSHOT_ENTRIES + 1, bytes: 0, atOnce: ENTRIES_IN_FLIGHT });
  return revision;
}

/** Compacts and defragments one member. That pauses it, so all others must be up and have applied their backlog. */
async function defragment(
  client: EtcdClient,
  options: EraseOptions,
  name: string,
  revision: number,
): Promise<boolean> {
  const members = await membersOf(client);
  const member = members.find((one) => one.name === name);
  if (member === undefined || member.isLearner || !mayPause(member, members)) return false;
  await client.compactAt(name, revision);
  await pause(client, options, POLL_MS);
  await awaitMembers(client, options);
  options.log.write('info', 'defragmenting an etcd member for a purge', { member: name });
  await client.defragment(name);
  return true;
}

async function withRetries<T>(client: EtcdClient, options: EraseOptions, step: () => Promise<T>): Promise<T> {
  for (let retry = 0; ; retry++) {
    try {
      return await step();
    } catch (error) {
      if (!(error instanceof EtcdProblem) || !options.isWanted()) throw error;
      options.log.write('warn', 'a purge waits for every Raft node; retrying', { reason: error.message });
      await pause(client, options, backoffMs(retry, RETRY_MS_MIN, RETRY_MS_MAX));
    }
  }
}

/** Appends filler entries to the WAL. No member may fall behind meanwhile: it would get a snapshot instead of these entries. */
async function fill(
  client: EtcdClient,
  options: EraseOptions,
  { entries, bytes, atOnce }: Readonly<Record<'entries' | 'bytes' | 'atOnce', number>>,
): Promise<void> {
  // Without a comparison, the failure branch never runs.
  const request = { failure: [{ put: { key: FILLER_KEY, value: Buffer.alloc(bytes) } }] };
  for (let sent = 0; sent < entries; sent += atOnce) {
    if (sent % (ENTRIES_IN_FLIGHT * atOnce) === 0) await awaitMembers(client, options);
    await Promise.all(Array.from({ length: atOnce }, () => client.txn(request, CALL)));
  }
  await awaitMembers(client, options);
}

async function awaitMembers(client: EtcdClient, options: EraseOptions): Promise<void> {
  const committed = Math.max(...(await membersOf(client)).map(({ raftIndex }) => raftIndex));
  do await pause(client, options, CATCH_UP_MS);
  while ((await membersOf(client)).some(({ raftAppliedIndex }) => raftAppliedIndex < committed));
}

function membersOf(client: EtcdClient): Promise<readonly Member[]> {
  return Promise.all(
    client.endpoints.map(async ({ name }) => ({ ...(await client.status(name, CALL)), name })),
  );
}

function idsOf(members: readonly Member[]): string {
  return members
    .map(({ header }) => header?.memberId)
    .sort()
    .join();
}

async function pause(client: EtcdClient, { isWanted }: EraseOptions, ms: number): Promise<void> {
  for (let left = ms; left > 0; left -= POLL_MS) {
    await new Promise<void>((resolve) => client.time.after(Math.min(left, POLL_MS), resolve));
    if (client.isClosed || !isWanted()) throw new Fault('this node is no longer active');
  }
}
