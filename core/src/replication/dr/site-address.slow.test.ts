/** Sites whose nodes have the same names, as pods do, and which reach each other only through their load balancers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Fault } from '../../base/refusal.ts';
import { enable, type Pair, pairInSync, promote } from '../testing/pair.ts';
import { type Cluster, World } from '../testing/world.ts';

const POD = 'vault-0.vault-internal:8201';
const NOWHERE = 'nowhere.test:8201';
const serviceOf = (name: string) => `${name}.example.com:8201`;

/** With `isSet`, each site has `site_addr`. Otherwise only the first primary is told its address. */
async function podPair(isSet = true, world = new World()): Promise<Pair> {
  const site = async (name: string) => {
    const cluster = await world.cluster(name, { advertised: POD, ...(isSet && { site: serviceOf(name) }) });
    world.network.balance(serviceOf(name), cluster.address);
    return cluster;
  };
  const [a, b] = [await site('a'), await site('b')];
  await advertise(a, isSet ? '' : serviceOf('a'));
  await enable(a, b);
  return { world, a, b };
}

function advertise(cluster: Cluster, primaryClusterAddr: string | undefined) {
  return cluster.command((replication) => replication.enablePrimary({ primaryClusterAddr }));
}

async function wayBack(secondary: Cluster) {
  const { checks } = await secondary.world.settle(secondary.replication.readiness());
  return checks.find(({ subject }) => subject === 'way back');
}

async function successorAddress(former: Cluster): Promise<unknown> {
  return Object((await former.status())['serving']).cluster_address;
}

test('a site advertises its site_addr alone, as a primary and as a secondary', async () => {
  const { a, b } = await podPair();
  assert.deepEqual((await b.status())['known_primary_cluster_addrs'], [`https://${serviceOf('a')}`]);
  assert.partialDeepStrictEqual((await a.status())['secondaries'], [
    { cluster_address: `https://${serviceOf('b')}` },
  ]);
});

test('a returning primary that nobody reaches is fenced before it serves, and knows where to rejoin', async () => {
  const { world, a, b } = await podPair();
  await a.crash();
  world.network.balance(serviceOf('a'), NOWHERE);
  await promote(b);
  await a.restart();
  assert.ok(a.replication.fenced());
  assert.equal(await successorAddress(a), `https://${serviceOf('b')}`);
});

test('a primary that is partitioned in one direction finds its successor', async () => {
  const { world, a, b } = await podPair();
  world.network.balance(serviceOf('a'), undefined);
  await promote(b);
  await world.until('a is fenced', () => a.replication.fenced());
});

test('a primary does not call a secondary that follows it, or one that it has revoked', async (t) => {
  const world = new World();
  const called: string[] = [];
  const at = world.network.at.bind(world.network);
  t.mock.method(world.network, 'at', (address: string) => ({
    ...at(address),
    connectAlternate: (to: string) => {
      called.push(to);
      return Promise.reject(new Fault('nobody was promoted'));
    },
  }));
  const { a, b } = await podPair(true, world);
  const calls = async () => {
    called.length = 0;
    await world.env.clock.advance(5000);
    return called.filter((to) => to === serviceOf('b')).length;
  };
  assert.equal(await calls(), 0);
  await b.crash();
  assert.ok((await calls()) > 0);
  await a.command((replication) => replication.revokeSecondary({ id: 'b' }));
  assert.equal(await calls(), 0);
});

test('the address of a promotion reaches the former primary, and so does its correction', async () => {
  const { world, a, b } = await podPair(false);
  await b.command((replication) => replication.promote({ primaryClusterAddr: NOWHERE, force: false }));
  await world.until('a is fenced', () => a.replication.fenced());
  assert.equal(await successorAddress(a), `https://${NOWHERE}`);
  const { epoch } = b.ledger.head();
  await advertise(b, serviceOf('b'));
  await world.env.clock.advance(100);
  assert.equal(await successorAddress(a), `https://${serviceOf('b')}`);
  assert.deepEqual(b.ledger.head().epoch, epoch);
  await b.halt();
  await b.restart();
  assert.equal((await b.status())['primary_cluster_addr'], serviceOf('b'));
  await advertise(b, '');
  await world.env.clock.advance(100);
  assert.equal(await successorAddress(a), `https://${POD}`);
});

test('only a serving primary takes a correction, and only a valid one', async () => {
  const { world, a, b } = await podPair(false);
  for (const same of [undefined, serviceOf('a')]) await assert.rejects(advertise(a, same), /already enabled/);
  await assert.rejects(advertise(a, 'https://a.example.com/path'), { status: 400 });
  await assert.rejects(advertise(b, NOWHERE), { status: 400 });
  await promote(b);
  await world.until('a is fenced', () => a.replication.fenced());
  await assert.rejects(advertise(a, NOWHERE), /already enabled/);
  assert.equal((await a.status())['primary_cluster_addr'], serviceOf('a'));
});

test('readiness warns while the primary does not reach the secondary, which can still take over', async () => {
  const { world, a, b } = await podPair();
  const becomes = (state: string) =>
    world.until(`the way back is "${state}"`, async () => (await wayBack(b))?.state === state);
  await becomes('go');
  for (const target of [a.address, undefined]) {
    world.network.balance(serviceOf('b'), target);
    await becomes('warn');
    assert.match((await wayBack(b))?.reason ?? '', /does not reach this cluster .*rejoin/);
    assert.equal((await world.settle(b.replication.readiness())).can_take_over, true);
    world.network.balance(serviceOf('b'), b.address);
    await becomes('go');
  }
});

test("the way back fails at a pod's name, and passes at a host's", async () => {
  for (const [{ world, b }, state] of [
    [await podPair(false), 'warn'],
    [await pairInSync(), 'go'],
  ] as const) {
    await world.until('the way back is checked', async () => (await wayBack(b)) !== undefined);
    assert.equal((await wayBack(b))?.state, state);
  }
});
