/** Tests planned and unplanned promotions, and how the old primary learns of them. */
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { STARTUP_CHECK_MS_MAX } from '../../../base/limits.ts';
import { MemoryDisk } from '../../../storage/engine/memory.ts';
import type { Connection, ReplicationNetwork } from '../../link/network.ts';
import {
  addSecondary,
  enable,
  follow,
  healAndFence,
  pairInSync,
  promote,
  updatePrimary,
} from '../../testing/pair.ts';
import { CONNECT, World } from '../../testing/world.ts';

async function threeInSync() {
  const pair = await pairInSync();
  const c = await addSecondary(pair.a, 'c');
  // Each secondary is told where the others are.
  await pair.world.env.clock.advance(3000);
  return { ...pair, c };
}

test('a secondary that waits for a dead primary learns of the one that was promoted, and refuses to be a second one', async () => {
  const { world, a, b, c } = await threeInSync();
  await a.crash();
  await promote(b);
  const named = async () => (await c.status())['role'] === 'replaced';
  await world.until('c has learned of b', named);
  const { serving, if_promoted: outlook } = await c.status();
  assert.equal((serving as { api_address: string }).api_address, 'https://b.test:8200');
  assert.equal((outlook as { possible: string }).possible, 'force');
  await assert.rejects(promote(c), /was promoted.* "b" \(https:\/\/b\.test:8200\)/);
  await b.halt();
  await c.halt();
  await c.restart(a.rootKey);
  assert.equal(await named(), true, 'a restart changes nothing');
  await b.restart();
  await follow(b, c, 'c');
  assert.equal((await c.status())['role'], 'secondary');
  await promote(c);
});

test('a fenced primary tells its secondaries who took its place', async () => {
  const { world, a, b, c } = await threeInSync();
  world.network.cut(b.address, c.address);
  await promote(b);
  await world.until('a is fenced', () => a.replication.fenced());
  await world.until('c has learned of b', async () => (await c.status())['role'] === 'replaced');
  assert.equal(((await c.status())['serving'] as { api_address: string }).api_address, 'https://b.test:8200');
});

test('of two secondaries that were promoted in place of one primary one stops as soon as they see each other', async () => {
  for (const force of [false, true]) {
    const { world, a, b, c } = await threeInSync();
    await a.crash();
    if (!force) world.network.cut(b.address, c.address);
    await promote(b);
    if (force) await world.until('c knows', async () => (await c.status())['role'] === 'replaced');
    await promote(c, force);
    if (!force) {
      await b.write('of', 'b');
      await c.write('of', 'c');
      world.network.heal(b.address, c.address);
    }
    const fenced = () => [b, c].map((cluster) => cluster.replication.fenced());
    await world.until('one is fenced', () => fenced().includes(true));
    await world.env.clock.advance(20_000);
    assert.deepEqual([...fenced()].sort(), [false, true]);
    if (force) assert.deepEqual(fenced(), [true, false]);
    await world.close();
  }
});

test('a promoted secondary accepts writes in a new epoch with a new data key', async () => {
  const { a, b } = await pairInSync();
  const term = b.barrier.keyStatus().term;
  await a.halt();
  const answer = await promote(b);
  assert.equal(answer.data, null);
  assert.equal(answer.warnings?.length, 1);
  assert.equal(b.replication.drMode(), 'primary');
  assert.equal(b.barrier.keyStatus().term, term + 1000, 'above the terms that lost records may have used');
  assert.equal(b.ledger.epochs().at(-1)?.counter, 2);
  assert.equal(b.ledger.epochs().at(-1)?.clusterId, b.clusterId);
  await b.write('new', 'life');
  assert.equal(await b.read('seed/1'), 'value 1');
  const status = await b.status();
  assert.deepEqual(status['known_secondaries'], []);
});

test('an old primary is fenced as soon as the promoted cluster reaches it', async () => {
  const { world, a, b } = await pairInSync();
  world.network.cut(a.address, b.address);
  await promote(b);
  await a.write('split', 'brain');
  assert.equal(a.replication.fenced(), false);
  await healAndFence(a, b);
  await assert.rejects(
    a.barrier.transact(async (tx) => tx.put('shared/test/more', new Uint8Array(1))),
    /fenced/,
  );
  const status = await a.status();
  assert.equal(status['state'], 'idle');
  assert.ok(status['fenced']);
  await world.until('a left its active role', () => a.changes.includes('fenced'));
  await a.crash();
  await a.restart();
  assert.equal(a.replication.fenced(), true, 'the fence survives a restart');
  await assert.rejects(
    a.barrier.transact(async (tx) => tx.put('shared/test/more', new Uint8Array(1))),
    /fenced/,
  );
});

test('an old primary learns of its successor, whatever that one did before it could notify it', async () => {
  const forget = { ...CONNECT, token: '', updatePrimaryAddrs: undefined, force: false };
  for (const meanwhile of ['demoted and promoted again', 'told to forget its primary'] as const) {
    const { world, a, b } = await pairInSync();
    world.network.cut(a.address, b.address);
    if (meanwhile === 'told to forget its primary') {
      await b.command((replication) => replication.updatePrimary(forget));
    } else {
      await promote(b);
      await b.command((replication) => replication.demote());
      await b.halt();
      await b.restart();
    }
    await promote(b);
    world.network.heal(a.address, b.address);
    await world.until(`a is fenced by one that was ${meanwhile}`, () => a.replication.fenced());
    await world.close();
  }
});

test('an old primary learns of a successor that was given another primary in between', async () => {
  const { world, a, b } = await pairInSync();
  const c = await addSecondary(a, 'c');
  world.network.cut(a.address, b.address);
  world.network.cut(a.address, c.address);
  await promote(b);
  await follow(b, c, 'c-of-b');
  await b.command((replication) => replication.demote());
  await promote(c);
  await healAndFence(a, c);
  assert.equal(c.replication.fenced(), false);
});

test('an old primary that was down while another was promoted is fenced before it acknowledges anything', async () => {
  const { world, a, b } = await pairInSync();
  await a.crash();
  await promote(b);
  // Longer than any pause between two attempts to tell it.
  await world.env.clock.advance(20_000);
  const index = b.ledger.head().index;
  await a.restart();
  assert.equal(a.replication.fenced(), true, 'already when its start is over');
  await assert.rejects(a.write('late', 'v'), /refuses writes/);
  assert.ok(a.ledger.head().index < index, 'and nothing was written by itself');
});

test('an old primary that has learned of its successor waits for no other secondary', async () => {
  const { world, a, b } = await pairInSync();
  const c = await addSecondary(a, 'c');
  await c.crash();
  await a.crash();
  await promote(b);
  const begun = world.env.clock.monotonic();
  await a.restart();
  assert.equal(a.replication.fenced(), true);
  assert.ok(world.env.clock.monotonic() - begun < STARTUP_CHECK_MS_MAX);
});

test('a primary whose secondaries are down starts within the limit, and one that reaches them does not wait for it', async () => {
  const { world, a, b } = await pairInSync();
  await a.crash();
  let begun = world.env.clock.monotonic();
  await a.restart();
  assert.ok(world.env.clock.monotonic() - begun < STARTUP_CHECK_MS_MAX, 'the secondary has answered');
  await b.crash();
  await a.crash();
  begun = world.env.clock.monotonic();
  await a.restart();
  const took = world.env.clock.monotonic() - begun;
  assert.ok(took >= STARTUP_CHECK_MS_MAX, 'nobody answers');
  assert.ok(took < STARTUP_CHECK_MS_MAX + 100, `${took} ms`);
  await a.write('alone', 'v');
  assert.equal(await a.read('alone'), 'v');
  await a.token('never-used');
  await a.command((replication) => replication.revokeSecondary({ id: 'b' }));
  await a.crash();
  begun = world.env.clock.monotonic();
  await a.restart();
  assert.ok(world.env.clock.monotonic() - begun < 100, 'an activation that nobody used is not waited for');
});

test('a primary that was paused serves again as soon as its secondaries have answered', async () => {
  const { world, a } = await pairInSync();
  world.env.clock.setNow(world.env.clock.now() + 60_000);
  const settled = a.replication.settled();
  assert.ok(settled, 'it checks for a newer epoch');
  const begun = world.env.clock.monotonic();
  await world.settle(settled);
  assert.ok(world.env.clock.monotonic() - begun < STARTUP_CHECK_MS_MAX, 'the secondary has answered');
});

test('a pause just before a primary restarts its role is not forgotten', async () => {
  const { world, a } = await pairInSync();
  world.env.clock.setNow(world.env.clock.now() + 60_000);
  await a.replication.recover();
  const settled = a.replication.settled();
  assert.ok(settled, 'it checks for a newer epoch');
  await world.settle(settled);
});

test('a connection that has ended is forgotten, and is not closed again', async () => {
  const world = new World();
  const closes: number[] = [];
  const at = world.network.at.bind(world.network);
  mock.method(world.network, 'at', (address: string): ReplicationNetwork => {
    const network = at(address);
    const counted = (connection: Connection): Connection => {
      const number = closes.push(0) - 1;
      const close = connection.close.bind(connection);
      connection.close = () => {
        closes[number] = (closes[number] ?? 0) + 1;
        close();
      };
      return connection;
    };
    return {
      ...network,
      listen: (options) =>
        network.listen({ ...options, accept: (connection) => options.accept(counted(connection)) }),
    };
  });
  const a = await world.cluster('a');
  const b = await world.cluster('b');
  await a.command((replication) => replication.enablePrimary({ primaryClusterAddr: '' }));
  await enable(a, b);
  // All links but the last have ended by now.
  const before = closes.slice(0, -1);
  assert.ok(before.length > 0);
  world.env.clock.setNow(world.env.clock.now() + 60_000);
  await world.settle(a.replication.settled() ?? Promise.resolve());
  assert.deepEqual(closes.slice(0, before.length), before);
  assert.ok((closes[before.length] ?? 0) > 0, 'the living one was');
});

test('a planned failover reports that nothing is lost, and the old primary streams at once', async () => {
  const { a, b } = await pairInSync();
  await a.write('last', 'words');
  await a.command((replication) => replication.demote());
  const status = await b.status();
  assert.equal(status['primary_sealed'], true);
  assert.equal(status['lag_records'], 0);
  await promote(b);
  const promotion = (await b.status())['last_promotion'] as Record<string, unknown>;
  assert.equal(promotion['planned'], true);
  assert.equal(promotion['known_lost_records'], 0);
  assert.equal(await b.read('last'), 'words');
  await follow(b, a, 'a');
  assert.equal((await a.status())['synchronizations'], 0, 'the log alone was enough');
  assert.deepEqual(await a.replication.strandedSets(), []);
});

test("a promotion is not planned if the data differs from the primary's final state", async () => {
  const { a, b } = await pairInSync();
  await a.command((replication) => replication.demote());
  await b.halt();
  // The entry and what the index knows of it.
  for (const [key, value] of [...b.disk.rows.entries('', undefined)]) {
    const indexed = key.includes('/index/') && new TextDecoder().decode(value).endsWith('shared/test/seed/3');
    if (indexed || key.endsWith('/data/shared/test/seed/3')) b.disk.rows.delete(key);
  }
  await b.restart(a.rootKey);
  assert.equal((await b.status())['primary_sealed'], true);
  await assert.rejects(promote(b), /damaged/);
  await promote(b, true);
  const promotion = (await b.status())['last_promotion'] as Record<string, unknown>;
  assert.deepEqual([promotion['planned'], promotion['known_lost_records']], [false, 0]);
});

test('a secondary that is right before an epoch whose first WAL entry was trimmed runs a Merkle sync', async () => {
  const { world, a, b } = await pairInSync();
  const c = await addSecondary(a, 'c');
  await world.until('b is in sync', () => b.inSync(a));
  await a.command((replication) => replication.demote());
  const end = a.ledger.head().index;
  await promote(b);
  await b.write('of-b', 'x');
  await b.ledger.truncateBefore(end + 2);
  await follow(b, c, 'c');
  assert.equal(c.ledger.head().hash, b.ledger.head().hash);
});

test('a demotion names the connected secondaries that have not confirmed its last WAL entry', async () => {
  const { world, a, b } = await pairInSync();
  const c = await addSecondary(a, 'c');
  await world.until('c is in sync', () => c.inSync(a));
  world.network.hold(a.address, b.address);
  await a.write('last', 'words');
  const answer = await a.command((replication) => replication.demote());
  const index = a.ledger.head().index;
  assert.match(String(answer.warnings?.at(-1)), new RegExp(`\\(index ${index}\\): b\\.`));
  assert.equal((await b.status())['primary_sealed'], false);
  assert.equal((await c.status())['primary_sealed'], true);
  assert.equal(await c.read('last'), 'words');
});

test('a promotion that loses announced WAL entries reports how many', async () => {
  const { world, a, b } = await pairInSync();
  // The head is announced by a heartbeat, then the link dies before the entries arrive.
  world.network.hold(a.address, b.address);
  await a.write('lost/1', 'x');
  await a.write('lost/2', 'x');
  const view = (await b.status())['primary_announced_index'];
  world.network.cut(a.address, b.address);
  world.network.release(a.address, b.address);
  const answer = await promote(b);
  const promotion = (await b.status())['last_promotion'] as Record<string, unknown>;
  const lost = Math.max(0, (view as number) - (promotion['last_index'] as number));
  assert.equal(promotion['known_lost_records'], lost);
  assert.equal(answer.warnings?.length, lost > 0 ? 2 : 1);
});

test('ten failovers and failbacks with a writer lose no acknowledged write', async () => {
  const { world, a, b } = await pairInSync({ keys: 5 });
  const acked = new Map<string, string>();
  let [primary, secondary] = [a, b];
  for (let turn = 0; turn < 10; turn++) {
    const current = primary;
    let writing = true;
    const writer = (async () => {
      for (let i = 0; writing; i++) {
        try {
          await current.write(`turn/${turn}/${i}`, `${i}`);
          acked.set(`turn/${turn}/${i}`, `${i}`);
        } catch {
          return;
        }
        await new Promise((resolve) => setImmediate(resolve));
      }
    })();
    await world.until('some writes were made', () => acked.size > turn * 20 + 20);
    await primary.command((replication) => replication.demote());
    writing = false;
    await writer;
    await promote(secondary);
    await updatePrimary(secondary, primary, `turn-${turn}`);
    [primary, secondary] = [secondary, primary];
    const [from, to] = [secondary, primary];
    await world.until('in sync again', () => from.inSync(to));
  }
  for (const cluster of [a, b]) {
    for (const [key, value] of acked) assert.equal(await cluster.read(key), value, `${cluster.name} ${key}`);
    assert.deepEqual(await cluster.replication.strandedSets(), []);
  }
  assert.equal(primary.ledger.epochs().length, 11);
});

test('a primary whose disk went back in time is fenced by the secondary that is ahead of it', async () => {
  const disk = new MemoryDisk();
  const { world, a, b } = await pairInSync({ a: { disk }, keys: 0 });
  const snapshot = disk.clone();
  await a.write('acknowledged', 'x');
  await world.until('b has it', () => b.inSync(a));
  await a.crash();
  const back = await world.again('a', snapshot, a.rootKey);
  await world.until('it is fenced', () => back.replication.fenced());
  const fenced = (await back.status())['fenced'] as { readonly reason: string };
  assert.match(fenced.reason, /WAL entries of this epoch that this cluster does not have/);
  await promote(b);
  assert.equal(await b.read('acknowledged'), 'x');
  await back.command((replication) => replication.demote());
  await follow(b, back, 'a');
});

test('an old primary that learned of its successor, and whose disk is then rolled back, is fenced before it acknowledges anything', async () => {
  const disk = new MemoryDisk();
  const { world, a, b } = await pairInSync({ a: { disk }, keys: 0 });
  const snapshot = disk.clone();
  await promote(b);
  await world.until('a is fenced', () => a.replication.fenced());
  await world.env.clock.advance(20_000);
  await a.crash();
  await world.env.clock.advance(20_000);
  const back = await world.again('a', snapshot, a.rootKey);
  assert.equal(back.replication.fenced(), true, 'when its start is over');
  await back.command((replication) => replication.demote());
  await follow(b, back, 'a');
});

test('a primary whose disk went back in time is fenced even when it has written past its secondary since', async () => {
  const disk = new MemoryDisk();
  const { world, a, b } = await pairInSync({ a: { disk }, keys: 0 });
  const snapshot = disk.clone();
  await a.write('acknowledged', 'x');
  await world.until('b has it', () => b.inSync(a));
  await a.crash();
  await b.crash();
  const back = await world.again('a', snapshot, a.rootKey);
  for (let i = 0; i < 10; i++) await back.write(`beside/${i}`, 'y');
  const again = await world.again('b', b.disk, a.rootKey);
  await world.until('it is fenced', () => back.replication.fenced());
  await promote(again);
  assert.equal(await again.read('acknowledged'), 'x');
  assert.equal(await again.read('beside/0'), undefined);
});
