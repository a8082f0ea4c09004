/** Cuts the power at every commit of every role change. Each change must be atomic (R9). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { putJson } from '../../storage/barrier/json-entry.ts';
import { CONTACT_KEY, type Contact } from '../dr/rows.ts';
import { Fuse } from '../testing/faulty-engine.ts';
import {
  activate,
  alone,
  follow,
  healAndFence,
  pairInSync,
  promote,
  updatePrimary,
} from '../testing/pair.ts';
import type { Cluster } from '../testing/world.ts';

/** Runs `story` with the power cut at commit 1, 2, 3 … until it completes without a cut. */
async function atEveryCommit(
  story: (fuse: Fuse, at: number, durable: boolean) => Promise<void>,
): Promise<number> {
  for (let at = 1; ; at++) {
    const fuse = new Fuse();
    for (const durable of [false, true]) await story(fuse, at, durable);
    if (!fuse.blown) return at - 1;
  }
}

async function powerCycle(cluster: Cluster, fuse: Fuse, keys: readonly Uint8Array[]): Promise<void> {
  await cluster.crash();
  fuse.disarm();
  await cluster.boot();
  for (const key of keys) {
    if (!(await cluster.barrier.verifyRootKey(key))) continue;
    cluster.rootKey = key;
    await cluster.unseal(key);
    return;
  }
  assert.fail('no root key opens the data');
}

/** The plan and the staged differences. */
function leftOfSync({ ledger }: Cluster) {
  return ledger
    .begin()
    .range({ from: 'own/replication/sync/', to: 'own/replication/sync0', limit: 100, keysOnly: true });
}

test('enable as a secondary, cut at every commit: either the old or the new data is complete', async () => {
  const cuts = await atEveryCommit(async (fuse, at, durable) => {
    const { world, a } = await alone();
    for (let i = 0; i < 10; i++) await a.write(`of-a/${i}`, 'x');
    await a.command((replication) => replication.enablePrimary({ primaryClusterAddr: '' }));
    const b = await world.cluster('b', { engine: (disk) => fuse.engine(disk) });
    await b.write('of-b', 'mine');
    const token = await a.token('b');
    fuse.arm(at, durable);
    await activate(b, token).catch(() => undefined);
    await world.until('it is over', async () => fuse.blown || (await b.inSync(a).catch(() => false)));
    await powerCycle(b, fuse, [b.rootKey, a.rootKey]);
    if (b.replication.drMode() === 'disabled') {
      assert.equal(await b.read('of-b'), 'mine');
      await b.write('of-b', 'still mine');
    } else {
      if (b.replication.drMode() === 'bootstrapping') assert.equal(await b.read('of-b'), 'mine');
      await world.until('it becomes a secondary', () => b.inSync(a));
      assert.equal(await b.read('of-b'), undefined);
      assert.equal(await b.read('of-a/3'), 'x');
    }
    await world.close();
  });
  assert.ok(cuts >= 6, `${cuts} commits were cut`);
});

test('promote, cut at every commit: a secondary that can be promoted, or a primary', async () => {
  const cuts = await atEveryCommit(async (fuse, at, durable) => {
    const { world, a, b } = await pairInSync({ b: { engine: (disk) => fuse.engine(disk) } });
    await a.halt();
    fuse.arm(at, durable);
    await promote(b).catch(() => undefined);
    await powerCycle(b, fuse, [a.rootKey]);
    const after = b.replication.drMode();
    const epochs = b.ledger.epochs().length;
    assert.equal(epochs, after === 'primary' ? 2 : 1, 'role and epoch are one');
    if (after === 'secondary') await promote(b);
    assert.equal(b.replication.drMode(), 'primary');
    await b.write('served', 'x');
    assert.equal(await b.read('seed/3'), 'value 3');
    await world.close();
  });
  assert.ok(cuts >= 1);
});

test('demote, cut at every commit: a primary or an idle secondary, with all its data', async () => {
  const cuts = await atEveryCommit(async (fuse, at, durable) => {
    const { world, a, b } = await pairInSync({ a: { engine: (disk) => fuse.engine(disk) } });
    fuse.arm(at, durable);
    await a.command((replication) => replication.demote()).catch(() => undefined);
    await powerCycle(a, fuse, [a.rootKey]);
    if (a.replication.drMode() === 'primary') {
      await a.write('still', 'primary');
      await world.until('b follows', () => b.inSync(a));
      await a.command((replication) => replication.demote());
    }
    assert.equal((await a.status())['state'], 'idle');
    await promote(b);
    await follow(b, a, 'a');
    assert.deepEqual(await a.replication.strandedSets(), []);
    await world.close();
  });
  assert.ok(cuts >= 1);
});

test('disable on both sides, cut at every commit: either in the replication set or out of it', async () => {
  for (const who of ['a', 'b'] as const) {
    const cuts = await atEveryCommit(async (fuse, at, durable) => {
      const pair = await pairInSync({ [who]: { engine: (disk: never) => fuse.engine(disk) } });
      const { world, a } = pair;
      const cluster = pair[who];
      const before = cluster.replication.drMode();
      fuse.arm(at, durable);
      await cluster.command((replication) => replication.disable()).catch(() => undefined);
      await powerCycle(cluster, fuse, [a.rootKey]);
      const after = cluster.replication.drMode();
      assert.ok(after === 'disabled' || after === before);
      if (after !== 'disabled') await cluster.command((replication) => replication.disable());
      await cluster.write('alone', 'x');
      assert.equal(await cluster.read('seed/3'), 'value 3');
      await world.close();
    });
    assert.ok(cuts >= 1);
  }
});

test('a rejoin with a stranded set, cut at every commit: nothing of the set is ever lost', async () => {
  const cuts = await atEveryCommit(async (fuse, at, durable) => {
    const { world, a, b } = await pairInSync({ a: { engine: (disk) => fuse.engine(disk) } });
    world.network.cut(a.address, b.address);
    await a.write('stranded/1', 'one');
    await a.remove('seed/5');
    await promote(b);
    await b.write('on-b', 'x');
    await healAndFence(a, b);
    await world.until('a left its active role', () => a.changes.includes('fenced'));
    await a.command((replication) => replication.demote());
    fuse.arm(at, durable);
    await updatePrimary(b, a, 'a').catch(() => undefined);
    await world.until('it is over', async () => fuse.blown || (await a.inSync(b).catch(() => false)));
    await powerCycle(a, fuse, [a.rootKey]);
    if (!('secondary_id' in (await a.status()))) {
      await b.command((replication) => replication.revokeSecondary({ id: 'a' }));
      await updatePrimary(b, a, 'a');
    }
    await world.until('a follows', () => a.inSync(b));
    const sets = await a.replication.strandedSets();
    assert.equal(sets.length, 1);
    assert.equal(sets[0]?.records, 2);
    assert.equal(sets[0]?.complete, true);
    const changes = await a.replication.strandedChanges(sets[0]?.id ?? '', 0, 10);
    assert.equal(changes?.length, 2);
    await world.close();
  });
  assert.ok(cuts >= 5, `${cuts} commits were cut`);
});

test('a rejoin, cut at every commit and without its primary: the old state is promoted, or the new one (R57)', async () => {
  const served = new Set<string | undefined>();
  await atEveryCommit(async (fuse, at, durable) => {
    const { world, a, b } = await pairInSync({ a: { engine: (disk) => fuse.engine(disk) }, keys: 4 });
    world.network.cut(a.address, b.address);
    await a.write('stranded', 'x');
    await promote(b);
    // Applying them takes several commits.
    for (let i = 0; i < 4; i++) await b.write(`seed/${i}`, 'new'.padEnd(600_000));
    world.network.heal(a.address, b.address);
    await world.until('a left its active role', () => a.changes.includes('fenced'));
    await a.command((replication) => replication.demote());
    const roots = [a, b].map(({ ledger }) => ledger.head().root);
    fuse.arm(at, durable);
    await updatePrimary(b, a, 'a').catch(() => undefined);
    roots.push(b.ledger.head().root);
    await world.until('it is over', async () => fuse.blown || (await a.inSync(b).catch(() => false)));
    const { epoch } = b.ledger.head();
    await b.halt();
    await powerCycle(a, fuse, [a.rootKey]);
    assert.ok(roots.includes(a.ledger.head().root) && !a.ledger.repairing(), `after commit ${at}`);
    await promote(a, (await a.status())['role'] === 'replaced');
    assert.ok(a.ledger.head().epoch.counter > epoch.counter);
    const values = await Promise.all([0, 1, 2, 3].map((i) => a.read(`seed/${i}`)));
    const stranded = await a.read('stranded');
    assert.deepEqual(
      values.map((value) => value?.trim()),
      values.map((_, i) => (stranded ? `value ${i}` : 'new')),
    );
    assert.equal((await a.replication.strandedSets()).length, stranded ? 0 : 1);
    served.add(stranded);
    assert.deepEqual(await leftOfSync(a), []);
    await world.close();
  });
  assert.deepEqual(served, new Set(['x', undefined]));
});

test('a Merkle sync leaves the data promotable between its connections, and fetches nothing twice', async () => {
  const { world, a, b } = await pairInSync({ keys: 1, b: { syncBytesPerSecond: 300_000 } });
  world.network.cut(a.address, b.address);
  for (let i = 0; i < 20; i++) await a.write(`large/${i}`, ''.padEnd(100_000));
  await a.ledger.truncateBefore(a.ledger.head().index);
  const [before, sent] = [b.ledger.head(), world.network.bytesBetween(a.address, b.address)];
  world.network.heal(a.address, b.address);
  await world.until('some have arrived', async () => (await leftOfSync(b)).length > 10);
  assert.equal((await b.status())['role'], 'syncing');
  await assert.rejects(promote(b), /still catching up/);
  world.network.cut(a.address, b.address);
  await world.until('b gives the sync up', async () => (await b.status())['role'] === 'secondary');
  assert.deepEqual([b.ledger.head(), await b.read('large/0')], [before, undefined]);
  await b.crash();
  await b.restart(a.rootKey);
  const kept = (await leftOfSync(b)).length - 1;
  const resumed = world.network.bytesBetween(a.address, b.address);
  world.network.heal(a.address, b.address);
  await world.until('b is in sync', async () => (await b.inSync(a)) && (await leftOfSync(b)).length === 0);
  assert.ok(resumed - sent > 100_000 * kept);
  assert.ok(world.network.bytesBetween(a.address, b.address) - resumed < 100_000 * (21 - kept));
});

test('with force the partial sync of an earlier release is promoted, and the response says so', async () => {
  const { world, a, b: c } = await pairInSync({ keys: 50 });
  await c.halt();
  for (let i = 0; i < 50; i++) await a.write(`seed/${i}`, 'changed');
  const announced = a.ledger.head();
  const contact: Contact = { time: world.env.clock.now(), head: announced, sealed: false };
  const [changed] = await a.ledger.read(announced.index, 1);
  await a.halt();
  await c.boot();
  await c.ledger.beginRepair();
  await c.ledger.patchFromWal(changed ? [changed] : []);
  await c.unseal(a.rootKey);
  await assert.rejects(promote(c), /still catching up/);
  await c.barrier.transact(async (tx) => putJson(tx, CONTACT_KEY, contact));
  await c.crash();
  await c.restart(a.rootKey);
  const answer = await promote(c, true);
  assert.match(answer.warnings?.[1] ?? '', /partially synced/);
  await c.write('on', 'c');
  const verdict = await c.ledger.verify();
  assert.deepEqual(verdict.corrupted, []);
  const promotion = (await c.status())['last_promotion'] as { forced: boolean; last_index: number };
  assert.equal(promotion.forced, true);
  assert.equal(
    promotion.last_index,
    announced.index,
    'no index that was announced is used for another record',
  );
});
