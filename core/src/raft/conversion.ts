/**
 * Turns a lone node into the first member of a cluster.
 *
 *   1. note in the embedded engine that the member's files are uncommitted
 *   2. start the member, then copy and verify the bulk, while the node serves
 *   3. stop the vault, copy the rest, compare the Merkle roots
 *   4. commit, with one write to the embedded engine
 *
 * Until step 4 the embedded engine has all data, and a failure or the next start discards the member. From then on the member
 * has all of it.
 */
import type { Env, Signal } from '../base/env.ts';
import { badRequest } from '../base/refusal.ts';
import type { RaftCandidate } from '../ha/raft.ts';
import { LiveCopy, type Progress, type StoreSize } from '../ledger/live-copy.ts';
import type { Seen } from '../ledger/reader.ts';
import type { SealEntries } from '../seal/seal-entries.ts';
import type { EmbeddedStore } from './embedded-store.ts';
import type { Member, RaftHost } from './host.ts';

export type ConversionDeps = {
  readonly env: Env;
  readonly host: RaftHost;
  readonly store: EmbeddedStore;
  readonly self: RaftCandidate;
  /** Told what to show to joining nodes. */
  progress(text: string): void;
  /** Holds new requests and ends all writing. Returns the seal entries as of then. */
  stopServing(): Promise<SealEntries>;
  /** Of the lone node's ledger, once it has stopped. */
  seen(): Seen;
};

const PROGRESS_LOG_MS = 5000;
/** What etcd adds to each row, and how much of its pages it fills at least. */
const ROW_OVERHEAD_BYTES = 64;
const PAGE_FILL = 0.75;
const MIB = 1024 * 1024;

/** Returns the member that has the data, and what its ledger begins with. After a rejection the node is still a lone one. */
export async function convert(
  deps: ConversionDeps,
  signal: Signal,
): Promise<{ readonly member: Member; readonly seen: Seen }> {
  const { env, host, store, self } = deps;
  const copy = await LiveCopy.of(env, store.engine, signal);
  const size = await copy.measure(progressOf(deps, 'measuring the data'));
  checkSize(size, host.clusterBytesMax, await host.freeBytes());
  env.log
    .named('raft')
    .write('info', 'converting this node to a Raft cluster', { rows: size.rows, bytes: size.bytes });
  await host.saveNodeId(self.id);
  await store.setUncommittedMember(true);
  let member: Member | undefined;
  let entries: SealEntries;
  try {
    deps.progress('starting etcd');
    member = await host.foundCluster(self);
    entries = await copyTo(member, copy, size, deps);
  } catch (error) {
    await member?.close();
    await host.discardMember();
    await store.setUncommittedMember(false);
    throw error;
  } finally {
    copy.end();
  }
  try {
    await store.becomeMember(entries);
  } catch (error) {
    // A commit that failed may still be on the disk. Only the next start knows, so the member's files stay.
    await member.close();
    throw error;
  }
  return { member, seen: copy.seenThere(deps.seen()) };
}

async function copyTo(member: Member, copy: LiveCopy, size: StoreSize, deps: ConversionDeps) {
  const log = deps.env.log.named('raft');
  const { engine } = member;
  const fence = await engine.acquire();
  await copy.copyBulk(engine, fence, progressOf(deps, 'copying the data', size.rows));
  await copy.verifyBulk(engine, fence, progressOf(deps, 'verifying the copy', size.dataRows));
  const entries = await deps.stopServing();
  const root = await copy.finish(engine, fence);
  log.write('info', 'the copy is verified: checksums match', { merkle_root: root });
  return entries;
}

/** Reports a phase to the joining nodes, and to the log if it takes long. */
function progressOf({ env, progress }: ConversionDeps, phase: string, total?: number): Progress {
  let logged = env.clock.monotonic();
  progress(phase);
  return (rows) => {
    const percent = total === undefined ? undefined : Math.min(100, Math.floor((100 * rows) / total));
    progress(percent === undefined ? phase : `${phase}, ${percent}%`);
    if (env.clock.monotonic() - logged < PROGRESS_LOG_MS) return;
    logged = env.clock.monotonic();
    env.log.named('raft').write('info', phase, { rows, ...(percent !== undefined && { percent }) });
  };
}

function checkSize({ rows, bytes }: StoreSize, bytesMax: number, freeBytes: number): void {
  const needed = (bytes + rows * ROW_OVERHEAD_BYTES) / PAGE_FILL;
  if (needed > bytesMax) {
    throw badRequest(
      `this node's data would take about ${Math.ceil(needed / MIB)} MiB in a Raft cluster, which holds at most ${Math.floor(bytesMax / MIB)} MiB: delete data, or use storage "postgresql"`,
    );
  }
  if (needed > freeBytes) {
    throw badRequest(
      `the conversion needs about ${Math.ceil(needed / MIB)} MiB for a second copy of this node's data, but its disk has ${Math.floor(freeBytes / MIB)} MiB free: free some space, or enlarge the disk`,
    );
  }
}
