/** Runs random sequences of operations, including restores, on replication sets of two clusters. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Refusal } from '../../../base/refusal.ts';
import { seededEntropy } from '../../../base/testing/env.ts';
import { pairInSync, promote, updatePrimary } from '../../testing/pair.ts';
import { restore, type Snapshot, snapshotOf } from '../../testing/snapshot.ts';
import type { Cluster } from '../../testing/world.ts';

const WORLDS = 20;
const STEPS = 14;

const serves = ({ replication }: Cluster) => replication.drMode() === 'primary' && !replication.fenced();

/** A refusal that is reported to the operator is not a test failure. */
async function orRefused(act: Promise<unknown>): Promise<void> {
  await act.catch((error: unknown) => {
    if (!(error instanceof Refusal)) throw error;
  });
}

async function runWorld(seed: number): Promise<{ readonly restored: number; readonly promoted: number }> {
  const { world, a, b } = await pairInSync({ keys: 3 });
  const draws = seededEntropy(`restore ${seed}`).bytes(4 * STEPS);
  const pick = <T>(from: readonly T[], at: number): T => from[(draws[at] ?? 0) % from.length] as T;
  const snapshots: Snapshot[] = [await snapshotOf(a)];
  let restored = 0;
  let promoted = 0;
  let rejoined = 0;
  const other = (cluster: Cluster) => (cluster === a ? b : a);
  const acts: readonly ((cluster: Cluster, at: number) => Promise<void>)[] = [
    async (cluster, at) => {
      if (serves(cluster)) await cluster.write(`k/${at % 5}`, `${at}`);
    },
    async (cluster) => {
      if (!cluster.ledger.repairing()) snapshots.push(await snapshotOf(cluster));
    },
    async (cluster, at) => {
      const before = cluster.changes.length;
      await orRefused(restore(cluster, pick(snapshots, at + 2)));
      if (cluster.changes.length > before) restored += 1;
    },
    async () => world.network.cut(a.address, b.address),
    async () => {
      world.network.heal(a.address, b.address);
      await world.env.clock.advance(3000);
    },
    async (cluster) => {
      const before = cluster.replication.drMode();
      await orRefused(promote(cluster));
      if (before === 'secondary' && serves(cluster)) promoted += 1;
    },
    async (cluster) => {
      if (!cluster.replication.fenced()) return;
      await orRefused(cluster.command((replication) => replication.demote()));
      rejoined += 1;
      if (serves(other(cluster))) {
        await orRefused(updatePrimary(other(cluster), cluster, `${cluster.name}-${rejoined}`));
      }
    },
    async (cluster) => {
      await cluster.halt();
      await cluster.restart(a.rootKey);
    },
  ];
  for (let step = 0; step < STEPS; step++) {
    const act = pick(acts, 4 * step);
    await act(pick([a, b], 4 * step + 1), 4 * step);
  }
  world.network.heal(a.address, b.address);
  await world.until(`world ${seed} has one primary at most`, () => !(serves(a) && serves(b)));
  // A cluster that serves is consistent, and can be followed.
  const primary = [a, b].find(serves);
  if (primary !== undefined) {
    const secondary = other(primary);
    await orRefused(secondary.command((replication) => replication.demote()));
    await updatePrimary(primary, secondary, `${secondary.name}-last`);
    await primary.write('last', 'x');
    await world.until(`world ${seed} converges`, () => secondary.inSync(primary));
    const { root, corrupted } = await secondary.ledger.verify();
    assert.deepEqual([root, corrupted], [primary.ledger.head().root, []]);
    assert.equal(serves(primary), true);
  }
  await world.close();
  return { restored, promoted };
}

test('whatever is restored in whatever order, one primary is left and the other can follow it', async () => {
  let restored = 0;
  let promoted = 0;
  for (let seed = 0; seed < WORLDS; seed++) {
    const did = await runWorld(seed);
    restored += did.restored;
    promoted += did.promoted;
  }
  assert.ok(restored > WORLDS / 4 && promoted > WORLDS / 4, `${restored} restores, ${promoted} promotions`);
});
