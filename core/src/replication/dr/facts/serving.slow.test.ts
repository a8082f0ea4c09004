/** Tests what the status tells an operator who has to choose the right cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  addSecondary,
  alone,
  enableAndCut,
  follow,
  healAndFence,
  pairInSync,
  promote,
} from '../../testing/pair.ts';
import type { Cluster } from '../../testing/world.ts';

type Block = Readonly<Record<string, unknown>>;

const member = async (cluster: Cluster, name: string) => (await cluster.status())[name] as Block;

const SITE_A = {
  this_cluster: false,
  cluster_name: 'a',
  cluster_id: 'cluster-a',
  api_address: 'https://a.test:8200',
  cluster_address: 'https://a.test:8201',
  epoch: 1,
};

/** Asserts the fields of `found` that `expected` names. */
function assertHas(found: Block, expected: Block): void {
  assert.deepEqual(Object.fromEntries(Object.keys(expected).map((name) => [name, found[name]])), expected);
}

/** a was cut off and replaced by b, and knows it. */
async function replaced() {
  const pair = await pairInSync();
  const { world, a, b } = pair;
  world.network.cut(a.address, b.address);
  await promote(b);
  await healAndFence(a, b);
  return pair;
}

test('both sides of a pair name the primary, and the secondary reports since when it is unreachable', async () => {
  const { world, a, b } = await pairInSync();
  await world.env.clock.advance(3000);
  assert.equal((await a.status())['cluster_name'], 'a');
  assert.equal((await b.status())['cluster_name'], 'b');
  assertHas(await member(a, 'serving'), { ...SITE_A, this_cluster: true, seconds_since_heard: null });
  assertHas(await member(b, 'serving'), SITE_A);
  assert.ok(Number((await b.status())['seconds_since_contact']) <= 1.5);
  assert.equal((await b.status())['contact_address'], 'https://a.test:8201');
  world.network.cut(a.address, b.address);
  await world.env.clock.advance(30_000);
  assert.ok(Number((await b.status())['seconds_since_contact']) >= 29);
  assert.ok(Number((await member(b, 'serving'))['seconds_since_heard']) >= 29);
  await b.crash();
  await b.restart(a.rootKey);
  assertHas(await member(b, 'serving'), SITE_A);
  assert.ok(Number((await b.status())['seconds_since_contact']) >= 29);
  assert.equal((await b.status())['contact_address'], 'https://a.test:8201');
});

test('a replaced primary names its successor, after a restart and a demotion as well', async () => {
  const { world, a, b } = await replaced();
  const siteB = {
    this_cluster: false,
    cluster_name: 'b',
    cluster_id: 'cluster-b',
    api_address: 'https://b.test:8200',
    cluster_address: 'https://b.test:8201',
    epoch: 2,
  };
  assertHas(await member(a, 'serving'), siteB);
  assertHas(await member(b, 'serving'), { ...siteB, this_cluster: true });
  world.network.cut(a.address, b.address);
  await a.crash();
  await a.restart();
  assertHas(await member(a, 'serving'), siteB);
  await a.command((replication) => replication.demote());
  assertHas(await member(a, 'serving'), siteB);
  const outlook = await member(a, 'if_promoted');
  assertHas(outlook, { possible: 'force', stops: '"b" (https://b.test:8200)', missing_records: null });
  assert.match(
    String(outlook['summary']),
    /"b" \(https:\/\/b\.test:8200\) was last seen .* it stops serving/,
  );
});

test('a replaced primary stays in contact with its successor', async () => {
  const { world, a } = await replaced();
  await world.env.clock.advance(120_000);
  const seconds = Number((await member(a, 'serving'))['seconds_since_heard']);
  assert.ok(seconds < 60, `${seconds} s`);
});

test('nobody serves after a demotion, and a promotion of the secondary loses nothing', async () => {
  const { world, a, b } = await pairInSync();
  await a.command((replication) => replication.demote());
  assert.equal((await a.status())['serving'], null);
  await world.until('b was told', async () => (await b.status())['primary_sealed'] === true);
  assert.equal((await b.status())['serving'], null);
  const outlook = await member(b, 'if_promoted');
  assertHas(outlook, {
    possible: 'yes',
    stops: null,
    missing_records: 0,
    missing_seconds: 0,
    loses_nothing: true,
  });
});

test('a secondary says which cluster its promotion stops, and what would be missing', async () => {
  const { world, a, b } = await pairInSync();
  world.network.cut(a.address, b.address);
  await world.env.clock.advance(20_000);
  await a.write('unseen', 'by b');
  const outlook = await member(b, 'if_promoted');
  assertHas(outlook, {
    possible: 'yes',
    reason: null,
    stops: '"a" (https://a.test:8200)',
    missing_records: null,
    missing_records_at_least: 0,
  });
  assert.ok(Number(outlook['missing_seconds']) >= 19);
  assert.equal(outlook['loses_nothing'], false);
});

test('a primary is protected while a secondary is connected and caught up', async () => {
  const { world, a } = await alone();
  await a.command((replication) => replication.enablePrimary({ primaryClusterAddr: '' }));
  const protection = () => member(a, 'protection');
  assertHas(await protection(), { protected: false, known: 0, connected: 0, unconfirmed_records: null });
  const b = await addSecondary(a, 'b');
  assertHas(await protection(), {
    protected: true,
    known: 1,
    connected: 1,
    caught_up: 1,
    unconfirmed_records: 0,
  });
  await world.env.clock.advance(3_600_000);
  await a.write('after', 'an hour');
  assert.equal((await protection())['protected'], true, 'the first write after a long pause changes nothing');
  await b.crash();
  await world.until('a noticed', async () => (await protection())['protected'] === false);
  assertHas(await protection(), { known: 1, connected: 0, caught_up: 0, unconfirmed_records: 0 });
  for (const key of ['one', 'two']) await a.write(key, 'alone');
  assertHas(await protection(), { protected: false, unconfirmed_records: 2 });
  const [row] = (await a.status())['secondaries'] as readonly { lag_records: number }[];
  assert.equal(row?.lag_records, 2, 'the table says the same');
});

test('the details of one primary are not shown for the next', async () => {
  const { a, b } = await pairInSync();
  const c = await addSecondary(a, 'c');
  await a.command((replication) => replication.demote());
  await promote(b);
  await follow(b, c, 'c');
  assertHas(await member(c, 'serving'), { cluster_name: 'b', cluster_id: 'cluster-b', epoch: 2 });
});

test('what was lost is null, not 0, when nobody announced an index', async () => {
  const { a, b } = await pairInSync();
  await a.command((replication) => replication.demote());
  await promote(a);
  assert.equal((await member(a, 'last_promotion'))['known_lost_records'], null);
  await b.halt();
});

test('the lag of data that is being fetched for the first time is not known', async () => {
  const { world, a } = await alone();
  const b = await world.cluster('b');
  for (let i = 0; i < 50; i++) await b.write(`own/${i}`, 'x');
  await a.command((replication) => replication.enablePrimary({ primaryClusterAddr: '' }));
  await enableAndCut(a, b);
  assert.equal((await b.status())['lag_records'], null);
  assertHas(await member(b, 'if_promoted'), { possible: 'no', missing_records: null });
});

test('a status that a demotion overtakes shows mode and role of one moment', async (t) => {
  const { a } = await replaced();
  const demoted = Promise.withResolvers<void>();
  const read = a.barrier.read.bind(a.barrier);
  const slowRead: typeof read = (work) => demoted.promise.then(() => read(work));
  t.mock.method(a.barrier, 'read', slowRead, { times: 1 });
  const overtaken = a.status();
  await a.command((replication) => replication.demote());
  demoted.resolve();
  assertHas(await overtaken, { mode: 'secondary', role: (await a.status())['role'] });
});
