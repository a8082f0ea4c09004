/** Tests a secondary whose data does not match its index, and one whose keys are no longer its primary's. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createScope } from '../../base/scope.ts';
import { ALPN_DR, DR_CODEC } from '../dr/protocol/frames.ts';
import { helloOf } from '../dr/protocol/greeting.ts';
import { readRole } from '../dr/role-store.ts';
import { TEXT } from '../dr/texts.ts';
import { loadBytes, loadCertificate } from '../link/enroll/credentials.ts';
import { enableAndCut, healAndSync, type Pair, pairInSync, promote } from '../testing/pair.ts';
import type { Cluster, World } from '../testing/world.ts';

test('equal positions with unequal data are noticed without a check, and repaired', async () => {
  const { world, a, b } = await pairInSync();
  await b.halt();
  await b.boot();
  await b.ledger.beginRepair();
  await b.ledger.patch([{ key: 'shared/test/seed/3', value: new Uint8Array([1, 2, 3]) }]);
  await b.ledger.settle(b.ledger.head());
  assert.equal(b.ledger.head().index, a.ledger.head().index);
  assert.notEqual(b.ledger.head().root, a.ledger.head().root);
  await b.unseal(a.rootKey);
  await world.until('b is repaired', () => b.inSync(a));
  assert.equal(await b.read('seed/3'), 'value 3');
  const status = await b.status();
  assert.equal(status['synchronizations'], 1);
  assert.equal(status['last_error'], undefined);
});

/** Modifies the data of `b` behind replication, at the same index, and waits until that is detected. */
async function damage({ world, a, b }: Pair, value: number): Promise<void> {
  const before = Number((await b.status())['synchronizations']);
  await b.ledger.beginRepair();
  await b.ledger.patch([{ key: 'shared/test/seed/3', value: new Uint8Array([1, 2, value]) }]);
  await b.ledger.settle(b.ledger.head());
  await world.until('b found it', async () => {
    const status = await b.status();
    return Number(status['synchronizations']) > before ? b.inSync(a) : stopped(status);
  });
}

const stopped = ({ last_error: error }: Awaited<ReturnType<Pair['b']['status']>>) =>
  typeof error === 'string' && error.startsWith(TEXT.syncStopped);

test('occasional damage is repaired every time, without a limit', async () => {
  const pair = await pairInSync();
  const { world, b } = pair;
  for (let i = 0; i < 6; i++) {
    await damage(pair, i);
    assert.equal(await b.read('seed/3'), 'value 3');
    const next = world.env.clock.now() + 61_000;
    await world.until('a minute is over', () => world.env.clock.now() > next);
  }
});

test('a secondary that finds damage repeatedly stops and reports it, and resumes on command', async () => {
  const pair = await pairInSync();
  const { world, a, b } = pair;
  let found = 0;
  for (; !stopped(await b.status()); found++) await damage(pair, found);
  assert.equal(found, 5);
  await b.command((replication) => replication.recover());
  await world.until('b is repaired', () => b.inSync(a));
  assert.equal(await b.read('seed/3'), 'value 3');
});

test('keys received by a Merkle sync are used at once', async () => {
  const { world, a, b } = await pairInSync();
  world.network.cut(a.address, b.address);
  await world.until('b is alone', async () => (await b.status())['connection_state'] !== 'ready');
  await a.barrier.transact((tx) => a.barrier.rotate(tx));
  await a.write('under the new key', 'x');
  await a.ledger.truncateBefore(a.ledger.head().index);
  await healAndSync(a, b);
  assert.equal(await b.read('under the new key'), 'x');
});

test('a root key that changes while the secondary follows is adopted', async () => {
  const { world, a, b } = await pairInSync();
  const next = new Uint8Array(32).fill(7);
  await a.barrier.transact((tx) => a.barrier.changeRootKey(tx, next));
  await world.until('b has the root key', () => b.barrier.verifyRootKey(next));
  await a.barrier.transact((tx) => a.barrier.rotate(tx));
  await a.write('under the next key', 'x');
  await world.until('b is in sync', () => b.inSync(a));
  await promote(b);
  assert.equal(await b.read('under the next key'), 'x');
});

/** Returns a new secondary that loses its connection to `primary` before its initial sync. */
async function joiningAlone(world: World, primary: Cluster): Promise<Cluster> {
  const c = await world.cluster('c');
  await enableAndCut(primary, c);
  return c;
}

test('a root key that is changed while the initial sync runs is requested again', async () => {
  const { world, a } = await pairInSync();
  const c = await joiningAlone(world, a);
  const rootKey = new Uint8Array(32).fill(9);
  await world.until('c is alone', async () => (await c.status())['connection_state'] === 'transient_failure');
  await a.barrier.transact((tx) => a.barrier.changeRootKey(tx, rootKey));
  await healAndSync(a, c);
  assert.equal(await c.barrier.verifyRootKey(rootKey), true);
});

test('an initial sync waits while another process of the same cluster is connected, and does not give up', async () => {
  const { world, a } = await pairInSync();
  const c = await joiningAlone(world, a);
  const row = await c.barrier.read(readRole);
  assert.ok(row.mode === 'bootstrapping' && row.link !== undefined);
  const { link, setId } = row;
  const material = { identity: loadCertificate(link.identity), authority: loadBytes(link.authority) };
  const options = { material, alpn: ALPN_DR, timeoutMs: 1000 };
  const twin = await world.network.at('twin:8201').connect(a.address, options, createScope().signal);
  const who = { setId, clusterId: c.clusterId, instanceId: 'twin', software: '' };
  const hello = { ...who, apiAddress: '', clusterAddresses: [] };
  await twin.send(DR_CODEC.encode(helloOf(c.env, hello, link.secondaryId, 'bootstrap', c.ledger)));
  const answer = await world.settle(twin.receive());
  assert.equal(answer && DR_CODEC.decode(answer).kind, 'welcome');
  world.network.heal(a.address, c.address);
  await world.until('c is refused', async () =>
    String((await c.status())['last_error']).includes('another process'),
  );
  assert.equal(c.replication.drMode(), 'bootstrapping');
  await world.until('the twin is silent for long enough', () => c.inSync(a).catch(() => false));
  twin.close();
});
