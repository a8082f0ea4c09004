/** Tests that state which belongs to an epoch or a membership does not leak into the next one. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { STARTUP_CHECK_MS_MAX } from '../../base/limits.ts';
import { createScope } from '../../base/scope.ts';
import type { StorageEngine } from '../../storage/engine/engine.ts';
import { memoryEngine } from '../../storage/engine/memory.ts';
import { wrapped } from '../../storage/ledger/testing/world.ts';
import { dialPrimary } from '../dr/protocol/dial.ts';
import type { Frame } from '../dr/protocol/frames.ts';
import { ALPN_DR } from '../dr/protocol/frames.ts';
import { helloOf } from '../dr/protocol/greeting.ts';
import { readRole } from '../dr/role-store.ts';
import type { Link } from '../dr/rows.ts';
import { loadBytes, loadCertificate } from '../link/enroll/credentials.ts';
import { addressesOf } from '../link/primary-link.ts';
import { inPlaceOf } from '../testing/false-primary.ts';
import { activate, addSecondary, alone, enable, follow, pairInSync, promote } from '../testing/pair.ts';
import { SlowDisk } from '../testing/slow-disk.ts';
import { type Cluster, CONNECT } from '../testing/world.ts';

async function linkOf(cluster: Cluster): Promise<Link> {
  const row = await cluster.barrier.read(readRole);
  assert.ok(row.mode === 'secondary' && row.link !== undefined);
  return row.link;
}

const order = (cluster: Cluster, token: string) =>
  cluster.replication.authorizeDrOperation(token, 'sys/replication/dr/secondary/promote', {});

const identityOf = ({ clusterId }: Cluster) => ({
  setId: 's',
  clusterId,
  instanceId: 'i',
  software: '',
  apiAddress: '',
  clusterAddresses: [],
});

const known = async (cluster: Cluster) => (await cluster.status())['known_secondaries'];

test('a demoted primary accepts no peer on its cluster port', async () => {
  const { world, a, b } = await pairInSync();
  await a.command((replication) => replication.demote());
  await world.until('the link ended', async () => (await b.status())['connection_state'] !== 'ready');
  const { identity, authority } = await linkOf(b);
  const material = { identity: loadCertificate(identity), authority: loadBytes(authority) };
  await assert.rejects(
    world.network
      .at(b.address)
      .connect(a.address, { material, alpn: ALPN_DR, timeoutMs: 1000 }, createScope().signal),
  );
});

test('a primary knows none of the secondaries of an earlier epoch, and none of an earlier set', async () => {
  const { a } = await pairInSync();
  assert.deepEqual(await known(a), ['b']);
  await a.command((replication) => replication.demote());
  await promote(a);
  assert.deepEqual(await known(a), []);
  await a.token('b');
  await a.command((replication) => replication.disable());
  await a.command((replication) => replication.enablePrimary({ primaryClusterAddr: '' }));
  assert.deepEqual(await known(a), []);
});

test('a demotion names the secondaries that lack writes, also when they are not connected', async () => {
  for (const cut of [false, true]) {
    const { world, a, b } = await pairInSync();
    if (cut) {
      await b.halt();
      await a.write('late', '1');
    }
    const { warnings } = await a.command((replication) => replication.demote());
    assert.equal(
      warnings?.some((warning) => / b\. Promoting one of these would lose writes/.test(warning)),
      cut,
    );
    const line = a.log.lines.find(({ message }) => message === 'this cluster was demoted to a secondary');
    assert.equal(line?.fields?.['behind'], cut ? 'b' : undefined);
    await world.close();
  }
});

test('another secondary of the replication set is not mistaken for its primary', async () => {
  const { world, a, b } = await pairInSync();
  const c = await addSecondary(a, 'c');
  const { identity, authority } = await linkOf(c);
  await a.halt();
  let accepted = 0;
  await world.network.at(a.address).listen({
    alpn: ALPN_DR,
    material: () => ({ identity: loadCertificate(identity), authority: loadBytes(authority) }),
    accept: () => {
      accepted += 1;
    },
  });
  const link = await linkOf(b);

  const hello = helloOf(b.env, identityOf(b), link.secondaryId, 'follow', b.ledger);
  await assert.rejects(
    world.settle(
      dialPrimary(b.env, world.network.at(b.address), link, hello, createScope().signal, [a.address]),
    ),
    /does not hold the key of the primary/,
  );
  assert.ok(accepted > 0);
});

test('an operation token ends with the membership it was generated for', async () => {
  const { a, b } = await pairInSync();
  const spent = 'h.made-before';
  await b.replication.storeOperationToken(spent);
  assert.equal(await order(b, spent), 'operation-token');
  await b.command((replication) => replication.disable());
  await b.command((replication) => replication.enablePrimary({ primaryClusterAddr: '' }));
  await b.command((replication) => replication.demote());
  await assert.rejects(order(b, spent), /permission denied/);
  await b.command((replication) => replication.disable());
  // A token stored while the cluster is standalone does not survive the switch to a primary's data.
  await b.replication.storeOperationToken(spent);
  await enable(a, b, 'b-again');
  await assert.rejects(order(b, spent), /permission denied/);
});

test('an abandoned initial sync stays abandoned after a restart', async () => {
  const { world, a } = await pairInSync();
  const cutAtStaging = (engine: StorageEngine) =>
    wrapped(engine, {
      commit(writes, fence) {
        if (writes[0]?.key === 'g/2/head') world.network.cut(a.address, c.address);
        return engine.commit(writes, fence);
      },
    });
  const c = await world.cluster('c', { engine: (disk) => cutAtStaging(memoryEngine('inmem', disk)) });
  await c.write('of-c', 'mine');
  const token = await a.token('c');
  await activate(c, token);
  const generations = () =>
    new Set([...c.disk.rows.entries('g/', undefined)].map(([key]) => key.split('/')[1])).size;
  await world.until('a copy is begun', () => generations() === 2);
  await a.command((replication) => replication.revokeSecondary({ id: 'c' }));
  world.network.heal(a.address, c.address);
  await world.until('c gives up', () => c.replication.drMode() === 'disabled');
  await world.until('nothing is left of the copy', () => generations() === 1);
  await c.crash();
  world.network.cut(a.address, c.address);
  await c.restart();
  assert.deepEqual(await c.status(), { mode: 'disabled' });
  assert.equal(await c.read('of-c'), 'mine');
});

test('a demotion completes only when its secondary has stored the end of the WAL', async () => {
  const disk = new SlowDisk();
  const { world, a, b } = await pairInSync({ b: { engine: (memory) => disk.engine(memory) } });
  disk.hold();
  let over = false;
  const demotion = a.replication.demote().finally(() => {
    over = true;
  });
  await world.until('b is told the end', () => disk.waiting > 0);
  for (let step = 0; step < 20; step++) await world.env.clock.advance(50);
  assert.equal(over, false);
  disk.release();
  await world.settle(demotion);
  assert.equal((await b.status())['primary_sealed'], true);
});

test('a secondary of a demoted primary lacks nothing, however long ago that was', async () => {
  const { world, a, b } = await pairInSync();
  await a.command((replication) => replication.demote());
  await a.halt();
  await world.env.clock.advance(60_000);
  const status = await b.status();
  assert.equal(status['lag_seconds'], 0);
  assert.equal(status['lag_records'], 0);
});

test('a demotion is known after a restart, too, so that the promotion is a planned one', async () => {
  const { a, b } = await pairInSync();
  await a.command((replication) => replication.demote());
  await b.crash();
  await b.restart();
  assert.equal((await b.status())['primary_sealed'], true);
  await promote(b);
  const promotion = (await b.status())['last_promotion'] as { readonly planned: boolean };
  assert.equal(promotion.planned, true);
});

test('what was announced in one epoch is forgotten in the next', async () => {
  const { a, b } = await pairInSync();
  await a.command((replication) => replication.demote());
  await promote(b);
  await b.write('more', 'x');
  await follow(b, a, 'a');
  await b.command((replication) => replication.demote());
  await b.crash();
  await b.restart();
  const status = await b.status();
  assert.equal(status['primary_announced_index'], null);
  assert.equal(status['primary_sealed'], false);
});

test("one primary's announced position is not applied to another, in memory or on disk", async () => {
  const { world, a, b } = await pairInSync();
  const c = await addSecondary(a, 'c');
  await a.command((replication) => replication.demote());
  await promote(b);
  const token = await b.token('c');
  await c.command(async (replication) => {
    await replication.updatePrimary({ ...CONNECT, token, updatePrimaryAddrs: undefined, force: false });
    world.network.cut(b.address, c.address);
  });
  assert.equal((await linkOf(c)).primaryClusterId, b.clusterId);
  assert.equal((await c.status())['primary_announced_index'], null);
  assert.equal((await c.status())['primary_sealed'], false);
  await c.crash();
  await c.restart();
  assert.equal((await c.status())['primary_announced_index'], null);
  assert.equal((await c.status())['primary_sealed'], false);
});

test("the primary's last announced position survives a clean restart", async () => {
  const { world, a, b } = await pairInSync();
  const announced = async () => (await b.status())['primary_announced_index'];
  await a.write('last', 'words');
  const { index } = a.ledger.head();
  await world.until('b has learned of it', async () => (await announced()) === index);
  await a.halt();
  await b.halt();
  await b.restart(a.rootKey);
  assert.equal(await announced(), index);
});

test("the primary's other addresses survive a restart while it is unreachable", async () => {
  const { world, a, b } = await pairInSync();
  await world.until('b was told', async () => (await linkOf(b)).knownAddresses.length > 0);
  await b.crash();
  world.network.cut(a.address, b.address);
  await b.restart();
  assert.deepEqual((await b.status())['known_primary_cluster_addrs'], [`https://${a.address}`]);
  const link = { ...(await linkOf(b)), knownAddresses: ['x:1', a.address] };
  assert.deepEqual(addressesOf(link), [a.address, 'x:1']);
});

test('a restart waits for no secondary that has never used its activation', async () => {
  const { world, a } = await alone();
  await a.command((replication) => replication.enablePrimary({ primaryClusterAddr: '' }));
  await a.token('unused');
  await a.crash();
  const begun = world.env.clock.monotonic();
  await a.restart();
  assert.ok(world.env.clock.monotonic() - begun < STARTUP_CHECK_MS_MAX);
});

test('an old primary that names another primary without proof fences no cluster', async () => {
  const { world, a, b } = await pairInSync();
  let told = 0;
  await inPlaceOf(a, async (guest, welcome) => {
    const last = b.ledger.epochs().at(-1);
    assert.ok(last);
    const invented = { ...last, id: 'f'.repeat(32), counter: last.counter + 1 };
    await guest.send({ ...welcome, epochs: [...b.ledger.epochs(), invented] });
    told += 1;
  });
  await promote(b);
  told = 0;
  await world.until('b was told', () => told > 1);
  assert.equal(b.replication.fenced(), false);
  await b.write('on', 'b');
});

test('a secondary disconnects from a primary that accepts everything and never responds', async () => {
  const { world, a, b } = await pairInSync();
  let ended = 0;
  await inPlaceOf(a, async (guest, welcome) => {
    await guest.send(welcome);
    for (let frame = await guest.next(); frame !== undefined; frame = await guest.next()) {
      if (frame.kind === 'follow')
        await guest.send({ kind: 'follow-answer', result: 'following', oldest: 1 });
    }
    ended += 1;
  });
  await world.until('b follows', async () => (await b.status())['state'] === 'stream-wals');
  await world.until('b has left', () => ended > 0);
});

test('a secondary whose Merkle root differs at the index of a demotion does not claim to have every write', async () => {
  const { world, a, b } = await pairInSync();
  let ended = 0;
  await inPlaceOf(a, async (guest, welcome) => {
    await guest.send(welcome);
    for (let frame = await guest.next(); frame !== undefined; frame = await guest.next()) {
      if (frame.kind !== 'follow') continue;
      await guest.send({ kind: 'follow-answer', result: 'following', oldest: 1 });
      await world.env.timers.sleep(100);
      await guest.send({ kind: 'sealed', head: { ...welcome.head, root: welcome.head.hash } });
    }
    ended += 1;
  });
  await world.until('b has left', () => ended > 0);
  assert.equal((await b.status())['primary_sealed'], false);
});

test('a partial sync reports no history', async () => {
  const { world, a, b } = await pairInSync();

  const told = () => {
    const { epochs, head } = helloOf(b.env, identityOf(b), 'b', 'follow', b.ledger);
    return { epochs: epochs.length, index: head.index };
  };
  assert.deepEqual(told(), { epochs: 1, index: b.ledger.head().index });
  const said: Frame[] = [];
  await inPlaceOf(a, async (guest, welcome) => {
    await guest.send(welcome);
    for (let frame = await guest.next(); frame !== undefined; frame = await guest.next()) said.push(frame);
  });
  await b.halt();
  await b.boot();
  await b.ledger.beginRepair();
  assert.deepEqual(told(), { epochs: 0, index: 0 });
  said.length = 0;
  await b.unseal(a.rootKey);
  await world.until('b pings', () => said.some(({ kind }) => kind === 'ping'));
  const ping = said.find((frame) => frame.kind === 'ping');
  assert.deepEqual(ping && { syncing: ping.syncing, index: ping.head.index }, { syncing: true, index: 0 });
});

test("a secondary does not go back from a newer primary to that cluster's state before its promotion", async () => {
  const { world, a, b } = await pairInSync();
  const c = await addSecondary(a, 'c');
  await a.command((replication) => replication.demote());
  await promote(b);
  await follow(b, c, 'c');
  const asked: string[] = [];
  const token = await b.token('again');
  await inPlaceOf(b, async (guest, welcome) => {
    const [first] = welcome.epochs;
    assert.ok(first);
    await guest.send({ ...welcome, epochs: [first] });
    for (let frame = await guest.next(); frame !== undefined; frame = await guest.next())
      asked.push(frame.kind);
  });
  await world.until('c refuses', async () =>
    String((await c.status())['last_error']).includes('not the latest primary'),
  );
  assert.deepEqual(
    asked.filter((kind) => kind !== 'hello' && kind !== 'ping'),
    [],
  );
  const order = { ...CONNECT, token, updatePrimaryAddrs: undefined, force: false };
  await assert.rejects(
    c.command((replication) => replication.updatePrimary(order)),
    /not the latest primary/,
  );
  assert.equal((await c.status())['secondary_id'], 'c');
});
