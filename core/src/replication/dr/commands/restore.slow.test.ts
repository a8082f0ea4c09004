import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NoFreeSpace } from '../../../storage/engine/engine.ts';
import { memoryEngine } from '../../../storage/engine/memory.ts';
import { alone, follow, healAndFence, pairInSync, promote } from '../../testing/pair.ts';
import { restore, type Snapshot, snapshotOf } from '../../testing/snapshot.ts';
import { type Cluster, type ClusterOptions, World } from '../../testing/world.ts';

/** A new machine with keys of its own, which is restored from a snapshot of the lineage of `a`, and unsealed. */
async function restoredFrom(
  a: Cluster,
  snapshot: Snapshot,
  name: string,
  options?: ClusterOptions,
): Promise<Cluster> {
  const cluster = await a.world.cluster(name, options);
  await restore(cluster, snapshot, true);
  await cluster.unseal(a.rootKey);
  return cluster;
}

test('a primary goes back to its snapshot, its secondary follows, and what the snapshot lacks is kept', async () => {
  const { world, a, b } = await pairInSync();
  const snapshot = await snapshotOf(a);
  for (let i = 0; i < 5; i++) await a.write(`later/${i}`, 'x');
  await a.write('seed/3', 'changed');
  await a.remove('seed/4');
  await world.until('b has it', () => b.inSync(a));
  const before = a.ledger.head();
  await restore(a, snapshot);
  assert.equal(a.replication.fenced(), false);
  assert.equal(await a.read('seed/3'), 'value 3');
  assert.equal(await a.read('seed/4'), 'value 4');
  assert.equal(await a.read('later/0'), undefined);
  const [set, ...more] = await a.replication.strandedSets();
  assert.equal(set?.cause, 'restore');
  assert.deepEqual(more, []);
  assert.deepEqual([set?.to, set?.records, set?.complete], [before.index, 7, true]);
  await world.until('b follows', () => b.inSync(a));
  assert.equal(await b.barrier.read(async (tx) => (await tx.get('shared/test/later/0')) === undefined), true);
  await a.write('after', 'y');
  await world.until('b streams', () => b.inSync(a));
  assert.equal(a.replication.fenced(), false);
});

test('repeated restores of a snapshot never make a secondary think that the primary lost WAL entries', async () => {
  const { world, a, b } = await pairInSync();
  const snapshot = await snapshotOf(a);
  for (const round of [1, 2, 3]) {
    await a.write('round', String(round));
    if (round !== 2) await world.until('b has it', () => b.inSync(a));
    await restore(a, snapshot);
    await world.until('b follows', () => b.inSync(a));
    assert.equal(await a.read('round'), undefined);
    assert.equal(a.replication.fenced(), false);
  }
  await a.halt();
  await a.restart();
  assert.equal(a.replication.fenced(), false);
  await promote(b);
  await world.until('a is fenced', () => a.replication.fenced());
});

test('a primary that was restored while its successor could not reach it is fenced at the first contact', async () => {
  const { world, a, b } = await pairInSync();
  const snapshot = await snapshotOf(a);
  world.network.cut(a.address, b.address);
  await promote(b);
  await b.write('by/the/successor', 'y');
  // However often it is restored, it does not outrank a cluster that key holders promoted.
  for (const value of ['x', 'y', 'z']) {
    await restore(a, snapshot);
    await a.write('beside', value);
  }
  await healAndFence(a, b);
  assert.equal(b.replication.fenced(), false);
  await a.command((replication) => replication.demote());
  await follow(b, a, 'a');
  assert.equal(await a.read('by/the/successor'), 'y');
  assert.ok((await a.replication.strandedSets()).length > 0);
});

test('a former primary refuses a snapshot of its successor: it would be a second primary', async () => {
  const { world, a, b } = await pairInSync();
  world.network.cut(a.address, b.address);
  await promote(b);
  await b.write('by/the/successor', 'y');
  const snapshot = await snapshotOf(b);
  const before = a.ledger.head();
  for (const force of [false, true]) await assert.rejects(restore(a, snapshot, force), /second primary/);
  assert.deepEqual(a.ledger.head(), before);
  await a.write('still', 'serving');
  await a.command((replication) => replication.disable());
  await restore(a, snapshot);
  assert.equal(await a.read('by/the/successor'), 'y');
});

test('a server rebuilt from a snapshot stops when a secondary of that time has newer data', async () => {
  const { world, a, b } = await pairInSync();
  const snapshot = await snapshotOf(a);
  await a.write('acknowledged', 'x');
  await world.until('b has it', () => b.inSync(a));
  await a.crash();
  // Another machine with keys of its own takes the place of the lost one.
  const rebuilt = await world.cluster('a', { seed: 'another machine' });
  await restore(rebuilt, snapshot, true);
  assert.equal(rebuilt.barrier.sealed(), true);
  await rebuilt.unseal(a.rootKey);
  await world.until('it is fenced', () => rebuilt.replication.fenced());
  await promote(b);
  assert.equal(await b.read('acknowledged'), 'x');
});

test('a server rebuilt from the latest snapshot is the primary of its secondaries again', async () => {
  const { world, a, b } = await pairInSync();
  const snapshot = await snapshotOf(a);
  await a.crash();
  const rebuilt = await restoredFrom(a, snapshot, 'a', { seed: 'another machine' });
  await rebuilt.write('more', 'x');
  await world.until('b follows', () => b.inSync(rebuilt));
  assert.equal(rebuilt.replication.fenced(), false);
});

test('a copy at the address of its original takes none of its secondaries until it replaces it', async () => {
  const { world, a, b } = await pairInSync();
  const snapshot = await snapshotOf(a);
  await a.crash();
  const followed = b.ledger.head();
  const copy = await world.cluster('a', { seed: 'another machine' });
  await restore(copy, snapshot, true, false);
  await copy.unseal(a.rootKey);
  await world.until('b is refused', async () =>
    /copy of another cluster/.test(JSON.stringify(await b.replication.status())),
  );
  await world.until('it serves', () => copy.replication.settled() === undefined);
  await copy.write('more', 'x');
  assert.deepEqual([b.ledger.head(), copy.replication.fenced()], [followed, false]);
  await copy.command((replication) => replication.replaceOriginal());
  await world.until('b follows', () => b.inSync(copy));
});

test('a copy that is restored at another address does not serve beside the living primary', async () => {
  const { world, a, b } = await pairInSync();
  const snapshot = await snapshotOf(a);
  const c = await restoredFrom(a, snapshot, 'c');
  assert.equal(c.replication.fenced(), true);
  await assert.rejects(c.write('beside', 'x'));
  const { fenced, serving, verdict } = await c.status();
  assert.match(JSON.stringify(verdict), /detach it with .*disable force=true/);
  assert.match(String((fenced as { reason: string }).reason), /still runs/);
  assert.equal((serving as { api_address: string }).api_address, 'https://a.test:8200');
  assert.ok(a.log.lines.some(({ message }) => message.includes('asked whether it still runs')));
  await a.write('on', 'x');
  await world.until('the original still has its secondary', () => b.inSync(a));
  assert.equal(a.replication.fenced(), false);
  await c.halt();
  await c.restart(a.rootKey);
  assert.equal(c.replication.fenced(), true, 'a restart changes nothing');
  await c.command((replication) => replication.demote());
  await follow(a, c, 'c');
});

test('a standalone copy leaves the replication set by force, and the running primary keeps serving', async () => {
  const { a } = await pairInSync();
  const c = await restoredFrom(a, await snapshotOf(a), 'c');
  await assert.rejects(
    c.command((replication) => replication.disable()),
    /"a" \(https:\/\/a\.test:8200\) is the primary/,
  );
  await c.command((replication) => replication.disable({ force: true }));
  await c.write('alone', 'x');
  await a.write('on', 'x');
  assert.equal(a.replication.fenced(), false);
});

test('a copy at another address learns of the secondary that was promoted in place of the lost primary', async () => {
  const { a, b } = await pairInSync();
  const snapshot = await snapshotOf(a);
  await a.crash();
  await promote(b);
  const c = await restoredFrom(a, snapshot, 'c');
  assert.equal(c.replication.fenced(), true);
  assert.equal(b.replication.fenced(), false);
});

test('a copy at another address serves when no cluster of the replication set responds', async () => {
  const { a, b } = await pairInSync();
  const snapshot = await snapshotOf(a);
  await a.crash();
  await b.crash();
  const c = await restoredFrom(a, snapshot, 'c');
  await c.write('on', 'x');
  await c.halt();
  await c.restart(a.rootKey);
  assert.equal(c.replication.fenced(), false);
});

test('a primary that was down while its copy began to serve is fenced before it acknowledges anything', async () => {
  for (const alone of [false, true]) {
    const { world, a, b } = await pairInSync();
    const snapshot = await snapshotOf(a);
    await a.write('after/the/snapshot', 'x');
    await world.until('b has it', () => b.inSync(a));
    await a.crash();
    if (alone) await b.crash();
    const c = await restoredFrom(a, snapshot, 'c');
    const epoch = c.ledger.epochs().at(-1);
    assert.deepEqual([epoch?.counter, epoch?.clusterId], [2, c.clusterId]);
    await c.write('of/the/copy', 'y');
    await world.env.clock.advance(20_000);
    await a.restart();
    assert.equal(a.replication.fenced(), true, 'already when its start is over');
    const serving = (await a.status())['serving'] as { api_address: string };
    assert.equal(serving.api_address, 'https://c.test:8200');
    await a.command((replication) => replication.demote());
    await follow(c, a, 'a');
    assert.equal(await a.read('of/the/copy'), 'y');
    const [set] = await a.replication.strandedSets();
    assert.deepEqual([set?.records, set?.complete], [1, true]);
    assert.equal(c.replication.fenced(), false);
    await world.close();
  }
});

test('a secondary that was away keeps what an old snapshot of its primary lacks, and follows the rebuilt one', async () => {
  const { world, a, b } = await pairInSync();
  const snapshot = await snapshotOf(a);
  for (let i = 0; i < 3; i++) await a.write(`later/${i}`, 'x');
  await world.until('b has it', () => b.inSync(a));
  await a.crash();
  await b.crash();
  const rebuilt = await restoredFrom(a, snapshot, 'a', { seed: 'another machine' });
  await rebuilt.write('on', 'y');
  await b.restart(a.rootKey);
  await world.until('b follows', () => b.inSync(rebuilt));
  assert.equal(rebuilt.replication.fenced(), false);
  const [set] = await b.replication.strandedSets();
  assert.deepEqual([set?.records, set?.complete], [3, true]);
  assert.equal((await b.status())['stranded_sets'], 1);
});

test('a copy learns of the successor of its original, also when the original follows that one by now', async () => {
  const { world, a, b } = await pairInSync();
  const snapshot = await snapshotOf(a);
  await promote(b);
  await world.until('a is fenced', () => a.replication.fenced());
  await a.command((replication) => replication.demote());
  await follow(b, a, 'a');
  await b.halt();
  await b.restart(a.rootKey);
  const c = await restoredFrom(a, snapshot, 'c');
  await world.until('the copy is fenced', () => c.replication.fenced());
  assert.equal(b.replication.fenced(), false);
  assert.equal(((await c.status())['serving'] as { api_address: string }).api_address, 'https://b.test:8200');
});

test('a copy that could not reach the living primary stops it as soon as both see each other', async () => {
  const { world, a, b } = await pairInSync();
  const snapshot = await snapshotOf(a);
  const c = await world.cluster('c');
  world.network.cut(a.address, c.address);
  await restore(c, snapshot, true);
  await c.unseal(a.rootKey);
  await c.write('of/the/copy', 'y');
  await a.write('meanwhile', 'x');
  await world.until('b has it', () => b.inSync(a));
  await healAndFence(a, c);
  assert.equal(c.replication.fenced(), false);
  await a.command((replication) => replication.demote());
  await follow(c, a, 'a');
  assert.equal((await a.replication.strandedSets()).length, 1);
  await c.halt();
  await c.restart(a.rootKey);
  assert.equal(c.replication.fenced(), false);
  assert.equal(c.ledger.epochs().length, 2, 'a restart opens no other epoch');
});

test('a primary that returns while its copy is probing stops the copy', async () => {
  const { world, a, b } = await pairInSync();
  const snapshot = await snapshotOf(a);
  await a.crash();
  const c = await world.cluster('c');
  await restore(c, snapshot, true);
  await c.barrier.unseal(a.rootKey);
  await c.replication.start();
  const settled = c.replication.settled();
  assert.ok(settled, 'it waits for the secondaries');
  await a.restart();
  await world.settle(settled);
  assert.deepEqual([a.replication.fenced(), c.replication.fenced()], [false, true]);
  assert.equal(c.ledger.epochs().length, 1);
  await a.write('on', 'x');
  await world.until('b follows', () => b.inSync(a));
});

test('the snapshot of a secondary makes a secondary without a primary, which can be promoted', async () => {
  const { world, a, b } = await pairInSync();
  const snapshot = await snapshotOf(b);
  const fresh = await restoredFrom(a, snapshot, 'fresh');
  assert.equal(fresh.replication.drMode(), 'secondary');
  await a.write('on', 'x');
  await world.until('the original still follows', () => b.inSync(a));
  await b.crash();
  const rebuilt = await restoredFrom(a, snapshot, 'b', { seed: 'another machine' });
  await promote(rebuilt);
  assert.equal(await rebuilt.read('seed/1'), 'value 1');
  await world.until('the old primary is fenced', () => a.replication.fenced());
});

test('other keys need force, a changed seal is refused, a secondary refuses, and nothing changes', async () => {
  const { world, a, b } = await pairInSync();
  const snapshot = await snapshotOf(a);
  const other = await world.cluster('other');
  await other.write('mine', 'x');
  const heads = [a, b, other].map((cluster) => cluster.ledger.head());
  await assert.rejects(restore(other, snapshot), /other unseal keys/);
  const sealedSums = snapshot.sealedSums.map((byte) => byte ^ 1);
  await assert.rejects(restore(a, { ...snapshot, sealedSums }), /was changed/);
  await assert.rejects(restore(b, snapshot), /DR secondary/);
  await assert.rejects(restore(a, { ...snapshot, state: snapshot.state.subarray(9) }), { status: 400 });
  assert.deepEqual(
    [a, b, other].map((cluster) => cluster.ledger.head()),
    heads,
  );
  assert.equal(await other.read('mine'), 'x');
});

test('a restore that is cut off by a crash left everything as it was, or is done', async () => {
  const { a } = await alone();
  await a.write('k', 'old');
  const snapshot = await snapshotOf(a);
  await a.write('k', 'new');
  const restoring = restore(a, snapshot).catch(() => undefined);
  await a.crash();
  await restoring;
  await a.restart();
  assert.ok(['old', 'new'].includes((await a.read('k')) ?? ''));
  await a.write('k', 'newer');
  assert.equal(await a.read('k'), 'newer');
});

test('a restore whose swap is refused leaves neither staged data nor a stranded set', async () => {
  const world = new World();
  let isRefusing = false;
  const a = await world.cluster('a', {
    engine(disk) {
      const engine = memoryEngine('inmem', disk);
      const commit = engine.commit.bind(engine);
      engine.commit = (writes, ...rest) =>
        isRefusing && writes.some(({ key }) => key === 'current')
          ? Promise.reject(new NoFreeSpace('no room'))
          : commit(writes, ...rest);
      return engine;
    },
  });
  const snapshot = await snapshotOf(a);
  await a.write('later', 'x');
  isRefusing = true;
  await assert.rejects(restore(a, snapshot), /no room/);
  assert.deepEqual([await a.read('later'), await a.replication.strandedSets()], ['x', []]);
  await world.until('the staged data is gone', () => a.disk.rows.get('g/2/head') === undefined);
});
