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

test('a demotion that fails to commit leaves a primary that writes and ships', async () => {
  const { world, a, b } = await pairInSync();
  failNext(a, 'transact');
  await assert.rejects(
    a.command((replication) => replication.demote()),
    /not now/,
  );
  assert.equal((await a.status())['role'], 'primary');
  await a.write('after', 'x');
  await world.until('b has it', () => b.inSync(a));
  assert.equal((await b.status())['primary_sealed'], false);
  await world.close();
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
  await world.close();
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
  await world.close();
});
