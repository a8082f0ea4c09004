/**
 * A node's in-memory state after a role change must equal what a restart would load from disk. The scenario runs twice, once with
 * a restart after each change, so any leftover of an earlier role shows as a difference.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Json } from '../../model/logical/request.ts';
import { pairInSync, promote, updatePrimary } from '../testing/pair.ts';
import type { Cluster } from '../testing/world.ts';

/** Returns the parts of a status that do not depend on the clock or on randomness. */
async function standing(cluster: Cluster): Promise<Json> {
  const status = await cluster.status();
  const {
    epoch,
    last_promotion: promotion,
    fenced,
    serving,
    commands,
  } = status as Record<string, Json | null>;
  const {
    time: _,
    last_hash: __,
    merkle_root: ___,
    seconds_since_contact: contact,
    durability_mode: durability,
    ...promoted
  } = promotion ?? {};
  return {
    name: cluster.name,
    mode: status['mode'],
    state: status['state'],
    role: status['role'],
    known_secondaries: status['known_secondaries'],
    stranded_sets: status['stranded_sets'],
    lag_records: status['lag_records'],
    epoch: epoch?.['counter'],
    fenced: fenced !== null && fenced !== undefined,
    serving: serving?.['cluster_name'],
    last_promotion: { ...promoted, contact: typeof contact, durability: typeof durability },
    allowed: (commands as unknown as readonly Json[])
      .filter(({ allowed }) => allowed)
      .map(({ command }) => command),
  };
}

/** Runs two unplanned and two planned failovers, with the old primary returning after each. */
async function story(restarts: boolean): Promise<readonly Json[]> {
  const { world, a, b } = await pairInSync();
  const seen: Json[] = [];
  let rootKey = a.rootKey;
  const look = async (settled: () => boolean | Promise<boolean>) => {
    await world.until('the change has settled', settled);
    if (restarts) {
      for (const cluster of [a, b]) {
        await cluster.halt();
        await cluster.restart(rootKey);
      }
      await world.until('the restarted clusters have settled', settled);
    }
    seen.push(await standing(a), await standing(b));
  };
  const follows = (secondary: Cluster, primary: Cluster) => async () =>
    (await secondary.inSync(primary)) && ((await primary.status())['protection'] as Json)['caught_up'] === 1;
  const loses = async (old: Cluster, successor: Cluster, writes: number) => {
    world.network.cut(old.address, successor.address);
    await world.until('the primary is out of reach', async () => {
      return (await successor.status())['connection_state'] !== 'ready';
    });
    for (let i = 0; i < writes; i++) await old.write(`lost/${i}`, 'x');
    await promote(successor);
    await successor.write(`after/${writes}`, 'x');
    world.network.heal(old.address, successor.address);
    await look(() => old.replication.fenced());
    await old.command((replication) => replication.demote());
    await look(() => old.replication.drMode() === 'secondary');
  };
  const returns = async (old: Cluster, successor: Cluster) => {
    await updatePrimary(successor, old, `${old.name}-again`);
    // Its next heartbeat reports its stranded writes, and the new primary stores that.
    const told = async () =>
      ((await successor.status())['last_promotion'] as Json)['stranded_records'] !== null;
    await look(async () => (await follows(old, successor)()) && (await told()));
  };
  const planned = async (old: Cluster, successor: Cluster) => {
    await old.command((replication) => replication.demote());
    await look(async () => (await successor.status())['primary_sealed'] !== undefined);
    await promote(successor);
    await look(() => successor.replication.drMode() === 'primary');
  };
  rootKey = a.rootKey;
  await look(follows(b, a));
  await loses(a, b, 3);
  await returns(a, b);
  await planned(b, a);
  await returns(b, a);
  await loses(a, b, 0);
  await returns(a, b);
  await planned(b, a);
  await world.close();
  return seen;
}

test('after role changes a node has the same state as after a restart', async () => {
  const [lived, restarted] = [await story(false), await story(true)];
  assert.ok(lived.length >= 20);
  for (const [i, stand] of lived.entries()) assert.deepEqual(stand, restarted[i], `look ${i >> 1}`);
});
