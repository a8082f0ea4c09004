/**
 * The two role changes that end an initial sync (a bootstrap). The sync stages the primary's data beside this cluster's own, and
 * a `Swap` replaces the latter in one commit. Both changes run under the command lock, which allows one replication command at a
 * time.
 */
import { assert } from '../../../base/assert.ts';
import type { Swap } from '../../skeleton/bootstrap.ts';
import type { DrParts } from '../parts.ts';
import type { ChangeRole } from '../plan.ts';
import { DISABLED } from '../rows.ts';

/** Runs `work` under the command lock. */
export type RunCommand = (work: (change: ChangeRole) => Promise<void>) => Promise<void>;

/**
 * Swaps the staged data in, and makes this cluster a secondary. `isUnverified` marks a file copy that the scrub has yet to
 * verify.
 */
export async function finishBootstrap(
  { deps, store, stranded, copy }: DrParts,
  change: ChangeRole,
  swap: Swap,
  isUnverified = false,
): Promise<void> {
  if (!swap.claim()) return;
  const row = store.row();
  assert(row.mode === 'bootstrapping', 'a swap is claimed only while its role runs');
  await change({
    transition: 'finish-bootstrap',
    reason: swap.reason,
    stopsAfterCommit: true,
    prepare: () =>
      swap.prepare(async (staged) => {
        if (isUnverified) await copy.stage(staged, deps.env.clock.now());
        await store.stage(staged, 'finish-bootstrap', { ...row, mode: 'secondary' });
      }),
    commit: swap.commit,
    reopen: async () => {
      await swap.reopen();
      await store.load();
      await stranded.recount();
      await copy.load();
    },
  });
}

/** Gives up the initial sync if `isDue` still holds, and disables replication. The cluster keeps its own data. */
export async function abandonBootstrap(
  { deps, stranded }: DrParts,
  change: ChangeRole,
  reason: string,
  isDue: () => boolean,
): Promise<void> {
  if (!isDue()) return;
  // An attempt may have stored a stranded set.
  await stranded.recount();
  await change({
    transition: 'abandon-bootstrap',
    reason,
    // A restart after a failed commit would be refused again at once, in a loop.
    stopsAfterCommit: true,
    commit: (setRole) => deps.barrier.transact(async (tx) => setRole(tx, DISABLED)),
  });
}
