/** Commands that fail before their commit, while storage stays up: the old role runs again (R9). */
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { Refusal } from '../../base/refusal.ts';
import { pairInSync, promote } from '../testing/pair.ts';
import type { Cluster } from '../testing/world.ts';

/** Makes the next transaction of this kind on `cluster` fail. */
function failNext(cluster: Cluster, kind: 'transact' | 'openEpoch'): void {
  const fail = async () => {
    throw new Refusal(503, 'not now');
  };
  mock.method(cluster.barrier, kind, fail, { times: 1 });
}

/** Demotes `cluster` while those of its transactions fail whose numbers `fails` accepts. The first marks it as demoting. */
async function failDemotion(cluster: Cluster, fails: (number: number) => boolean): Promise<void> {
  const transact = cluster.barrier.transact.bind(cluster.barrier);
  let number = 0;
  const failing: typeof transact = (...args) =>
    fails(++number) ? Promise.reject(new Refusal(503, 'not now')) : transact(...args);
  const mocked = mock.method(cluster.barrier, 'transact', failing);
  await assert.rejects(
    cluster.command((replication) => replication.demote()),
    /not now/,
  );
  mocked.mock.restore();
}

test('a demotion that fails to commit leaves a primary that writes and ships, also after a restart', async () => {
  for (const failing of [1, 2]) {
    const { world, a, b } = await pairInSync();
    await failDemotion(a, (number) => number === failing);
    assert.equal((await a.status())['role'], 'primary');
    await a.write('after', 'x');
    await world.until('b has it', () => b.inSync(a));
    assert.equal((await b.status())['primary_sealed'], false);
    await a.halt();
    await a.boot();
    await a.unseal(a.rootKey);
    assert.equal((await a.status())['role'], 'primary');
    await world.close();
  }
});

test('a demotion that can be neither stored nor cancelled keeps writes stopped until it is repeated', async () => {
  const { a } = await pairInSync();
  await failDemotion(a, (number) => number > 1);
  await assert.rejects(a.write('after', 'x'), /demote it again/);
  await a.command((replication) => replication.recover());
  await assert.rejects(a.write('after', 'x'), /demote it again/);
  await a.command((replication) => replication.demote());
  assert.equal((await a.status())['role'], 'idle');
});

test('a promotion that fails to commit leaves a secondary that follows', async () => {
  const { world, a, b } = await pairInSync();
  failNext(b, 'openEpoch');
  await assert.rejects(promote(b), /not now/);
  assert.equal((await b.status())['role'], 'secondary');
  await a.write('after', 'x');
  await world.until('b has it', () => b.inSync(a));
  await promote(b);
  assert.equal(await b.read('after'), 'x');
});

test('a secondary whose disable fails to commit keeps following', async () => {
  const { world, a, b } = await pairInSync();
  failNext(b, 'openEpoch');
  await assert.rejects(
    b.command((replication) => replication.disable()),
    /not now/,
  );
  assert.equal((await b.status())['role'], 'secondary');
  await a.write('after', 'x');
  await world.until('b has it', () => b.inSync(a));
});
