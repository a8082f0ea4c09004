/**
 * The writer's side of a swap, by which a restore or an initial sync replaces all data. The staged generation never passes
 * through the log:
 *
 *   1. if it fits the disk of every live member, a `prepare` commit announces it, and the members fetch its files
 *   2. when a majority of the voters holds them durably, a `swap` commit makes it the current one
 *
 * A member keeps a prepared generation, across restarts, until the log swaps, aborts or shows a new writer.
 */

import { assert } from '../../base/assert.ts';
import { Refusal } from '../../base/refusal.ts';
import { generationBytes } from '../../storage/ledger/copy/files/member-generation.ts';
import type { StateMachine } from '../../storage/ledger/state-machine.ts';
import type { PendingSwap } from './commit.ts';
import type { Peer } from './peers.ts';
import { hasMajority } from './retention.ts';
import type { Writer } from './writer.ts';

const MIB = 1024 * 1024;
const POLL_MS = 100;
/** The swap is aborted when no member has made progress for this long, ms. */
const STALLED_MS = 45_000;
/** How long the other live members may take after a majority, ms. They are incomplete until they have the files. */
const STRAGGLERS_MS = 2000;

/** Performs step 1, and waits for a majority to have the files. Nobody may write to `staged` any more. */
export async function prepareSwap(writer: Writer, staged: StateMachine): Promise<void> {
  const { env, local, peers } = writer.deps;
  const { head, rows } = staged.content;
  await local.store.sync(rows.generation);
  await mustFitPeers(writer, await generationBytes(local.store.engine.folders.of(rows.generation)));
  const swap = await writer.machine.exclusive(async () => {
    await writer.propose({ kind: 'prepare', source: peers.selfId, root: head.root });
    const { swap: announced } = local.position;
    assert(announced !== undefined, 'a prepare commit announces a swap');
    await local.store.setPrepared({
      id: announced.id,
      sequence: announced.sequence,
      generation: rows.generation,
    });
    return announced;
  });
  env.log.write('info', 'copying the new data to the other Raft nodes', { merkle_root: head.root });
  await awaitMajority(writer, swap);
}

/** Whether step 2 may follow now. */
export function isPrepared(writer: Writer): boolean {
  const { local, nodes } = writer.deps;
  const { swap } = local.position;
  return swap !== undefined && hasMajority(nodes(), (node) => hasSwapFiles(node, swap));
}

/** Returns the error for a swap whose files have not reached a majority of the voters. */
export function notPrepared(writer: Writer): Refusal {
  const { local, nodes } = writer.deps;
  const lacking = nodes()
    .filter(({ isVoter, status }) => isVoter && status?.prepared !== local.position.swap?.id)
    .map(
      ({ id, isLive, status }) => `"${id}": ${isLive ? (status?.problem ?? 'no progress') : 'not reachable'}`,
    );
  return new Refusal(
    503,
    `the new data could not be copied to a majority of the Raft voters (${lacking.join('; ')})`,
  );
}

/** A node that cannot store the files would be left without the data, and the cluster without its failure tolerance. */
async function mustFitPeers({ deps: { peers } }: Writer, bytes: number): Promise<void> {
  const lacking = () => peers.list().filter(({ spareBytes = bytes }) => spareBytes < bytes);
  if (lacking().length > 0) await peers.refresh();
  const ids = lacking().map(({ id }) => `"${id}"`);
  if (ids.length > 0)
    throw new Refusal(
      503,
      `the new data needs ${Math.ceil(bytes / MIB)} MiB, and the disk of Raft node ${ids.join(', ')} does not have that much free above its reserve. Free that space, or stop the node`,
    );
}

async function awaitMajority(writer: Writer, swap: PendingSwap): Promise<void> {
  const { env, nodes, multiplier } = writer.deps;
  const furthest = new Map<string, number>();
  let [movedAt, lackedAt] = [env.clock.monotonic(), env.clock.monotonic()];
  for (; ; await writer.poll(POLL_MS)) {
    const now = env.clock.monotonic();
    if (isPrepared(writer)) {
      if (
        now - lackedAt >= STRAGGLERS_MS ||
        nodes().every((node) => !node.isLive || hasSwapFiles(node, swap))
      )
        return;
      continue;
    }
    lackedAt = now;
    for (const { id, status } of nodes()) {
      // An attempt that fails and begins again is no progress.
      const [key, percent] = [`${id} ${status?.state} ${status?.copy?.phase}`, status?.copy?.percent ?? 0];
      if (percent <= (furthest.get(key) ?? -1)) continue;
      furthest.set(key, percent);
      movedAt = now;
    }
    if (now - movedAt >= STALLED_MS * multiplier) throw notPrepared(writer);
  }
}

function hasSwapFiles({ status }: Peer, { id }: PendingSwap): boolean {
  return status?.prepared === id && status.state !== 'incomplete';
}
