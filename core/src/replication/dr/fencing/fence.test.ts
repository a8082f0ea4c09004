/** No write is acknowledged after the status says fenced (R8): the status follows the ledger, never the reverse. */
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { Refusal } from '../../../base/refusal.ts';
import { addSecondary, healAndFence, pairInSync, promote } from '../../testing/pair.ts';
import { SlowDisk } from '../../testing/slow-disk.ts';
import type { Cluster } from '../../testing/world.ts';

const put = (cluster: Cluster, key: string): Promise<'written' | 'refused'> =>
  cluster.barrier
    .transact(async (tx) => tx.put(`shared/test/${key}`, new Uint8Array(1)))
    .then(
      () => 'written',
      (error: unknown) => {
        assert.ok(error instanceof Refusal && error.status === 503, String(error));
        return 'refused';
      },
    );

/** A primary on a slow disk whose successor was promoted behind a cut link. */
async function successionUnseen() {
  const disk = new SlowDisk();
  const { world, a, b } = await pairInSync({ a: { engine: (memory) => disk.engine(memory) } });
  world.network.cut(a.address, b.address);
  await promote(b);
  return { disk, world, a, b };
}

test('a write that arrives while the fence is being persisted is refused, whatever the status says by then', async () => {
  const { disk, world, a, b } = await successionUnseen();
  disk.hold();
  world.network.heal(a.address, b.address);
  await world.until('the fence waits for the disk', () => disk.waiting > 0);
  const late = put(a, 'late');
  disk.release();
  assert.equal(await world.settle(late), 'refused');
  await world.until('a is fenced', () => a.replication.fenced());
  // The jobs of an active cluster end with a change of role.
  await world.until('its jobs are ended', () => a.changes.includes('fenced'));
});

test('status does not say fenced while a write is under way', async () => {
  const { disk, world, a, b } = await successionUnseen();
  disk.hold();
  let written = false;
  const write = put(a, 'under way').finally(() => {
    written = true;
  });
  await world.until('the write waits for the disk', () => disk.waiting > 0);
  world.network.heal(a.address, b.address);
  const spoken = world.network.bytesBetween(a.address, b.address);
  await world.until(
    'a has got the announcement',
    () => world.network.bytesBetween(a.address, b.address) > spoken,
  );
  for (let step = 0; step < 20; step++) {
    await world.env.clock.advance(50);
    assert.equal(a.replication.fenced(), false);
    assert.equal((await a.status())['role'], 'primary');
  }
  assert.equal(written, false);
  disk.release();
  assert.equal(await world.settle(write), 'written');
  await world.until('a is fenced', () => a.replication.fenced());
  assert.equal(await put(a, 'later'), 'refused');
});

test('concurrent callers learn of the fence only once it holds', async () => {
  const disk = new SlowDisk();
  const { world, a, b } = await pairInSync({ a: { engine: (memory) => disk.engine(memory) } });
  const c = await addSecondary(a, 'c');
  for (const other of [b, c]) world.network.cut(a.address, other.address);
  await promote(b);
  disk.hold();
  world.network.heal(a.address, b.address);
  await world.until('the fence waits for the disk', () => disk.waiting > 0);
  world.network.heal(a.address, c.address);
  const told = async () => String((await c.status())['last_error']).includes('fenced');
  for (let step = 0; step < 40; step++) {
    await world.env.clock.advance(50);
    assert.equal(await told(), false);
  }
  disk.release();
  await world.until('c is told', told);
  assert.equal(a.replication.fenced(), true);
});

test('a fence that cannot be stored still holds until the process exits', async () => {
  const { a, b } = await successionUnseen();
  const full = async () => {
    throw new Refusal(503, 'disk full');
  };
  mock.method(a.barrier, 'transact', full, { times: 1 });
  await healAndFence(a, b);
  assert.equal(await put(a, 'more'), 'refused');
  assert.equal((await a.status())['role'], 'fenced');
});

test('a demotion that fails while the fence is raised does not let writes pass again', async () => {
  const { disk, world, a, b } = await successionUnseen();
  const transact = a.barrier.transact.bind(a.barrier);
  let healed = false;
  // The announcement comes while the second transaction stores the new role, and that fails.
  mock.method(a.barrier, 'transact').mock.mockImplementationOnce(async () => {
    world.network.heal(a.address, b.address);
    healed = true;
    a.barrier.transact = transact;
    await world.until('a is fenced', () => a.replication.fenced());
    throw new Refusal(503, 'not now');
  }, 1);
  await assert.rejects(
    a.command((replication) => replication.demote()),
    /not now/,
  );
  assert.equal(healed, true);
  assert.equal(a.replication.fenced(), true);
  assert.equal(await put(a, 'more'), 'refused');
  disk.release();
});
