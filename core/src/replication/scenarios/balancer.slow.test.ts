/** Tests a load balancer in front of the cluster port: `primary_cluster_addr` names it, and it routes to the current primary. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { activate, alone, type Pair, updatePrimary } from '../testing/pair.ts';
import type { Cluster, ClusterOptions, World } from '../testing/world.ts';

const BALANCER = 'balancer.test:8201';

function promoteBehind(world: World, cluster: Cluster) {
  world.network.balance(BALANCER, cluster.address);
  return cluster.command((replication) =>
    replication.promote({ primaryClusterAddr: BALANCER, force: false }),
  );
}

const addresses = (primary: Cluster) => [BALANCER, primary.address].map((address) => `https://${address}`);

async function knownPrimary(secondary: Cluster): Promise<unknown> {
  return (await secondary.status())['known_primary_cluster_addrs'];
}

async function pairBehindBalancer(options: ClusterOptions = {}): Promise<Pair> {
  const { world, a } = await alone(options);
  const b = await world.cluster('b', options);
  world.network.balance(BALANCER, a.address);
  await a.write('seed', 'v');
  await a.command((replication) => replication.enablePrimary({ primaryClusterAddr: BALANCER }));
  const token = await a.token('b');
  await activate(b, token);
  const known = options.advertised === undefined ? addresses(a) : [`https://${BALANCER}`];
  assert.deepEqual(await knownPrimary(b), known, 'in the first answer');
  b.rootKey = a.rootKey;
  await world.until('b is in sync', () => b.inSync(a));
  return { world, a, b };
}

test('an old primary behind a balancer is fenced before it acknowledges anything', async () => {
  const { world, a, b } = await pairBehindBalancer();
  await a.crash();
  await promoteBehind(world, b);
  await world.env.clock.advance(20_000);
  await a.restart();
  assert.equal(a.replication.fenced(), true, 'already when its start is over');
});

test("an old primary that others know only by the balancer's address looks for its successor there", async () => {
  const { world, a, b } = await pairBehindBalancer({ advertised: BALANCER });
  await a.crash();
  await promoteBehind(world, b);
  await a.restart();
  assert.equal(a.replication.fenced(), true, 'already when its start is over');
  assert.equal(b.replication.fenced(), false);
});

test('a balancer without a target does not prevent the fencing of an old primary', async () => {
  const { world, a, b } = await pairBehindBalancer();
  await a.crash();
  await promoteBehind(world, b);
  world.network.balance(BALANCER, undefined);
  await world.env.clock.advance(20_000);
  await a.restart();
  assert.equal(a.replication.fenced(), true, 'already when its start is over');
});

test('after a failover and failback behind a balancer, the other cluster is the one that is fenced', async () => {
  const { world, a, b } = await pairBehindBalancer();
  await a.crash();
  await promoteBehind(world, b);
  await a.restart();
  await a.command((replication) => replication.demote());
  await updatePrimary(b, a, 'a');
  assert.deepEqual(await knownPrimary(a), addresses(b), 'in the first answer');
  await world.until('a follows b', () => a.inSync(b));
  await b.crash();
  await promoteBehind(world, a);
  await b.restart();
  assert.equal(b.replication.fenced(), true);
  assert.equal(a.replication.fenced(), false);
});

test('a secondary follows its primary when the balancer routes elsewhere', async () => {
  const { world, a, b } = await pairBehindBalancer();
  world.network.balance(BALANCER, undefined);
  world.network.reset(a.address, b.address);
  await a.write('more', 'v');
  await world.until('b is in sync', () => b.inSync(a));
});
