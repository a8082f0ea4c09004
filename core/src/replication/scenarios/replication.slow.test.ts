/** A secondary converges with its primary despite faults, and commands in the wrong role change nothing. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../base/bytes.ts';
import { RECONNECT_MS_MAX } from '../../base/limits.ts';
import type { Response } from '../../model/logical/request.ts';
import { withoutWrites } from '../../storage/barrier/store.ts';
import { damageRecord } from '../../storage/ledger/testing/world.ts';
import {
  activate,
  alone,
  enable,
  enableAndCut,
  healAndSync,
  pairInSync,
  promote,
  unpaired,
} from '../testing/pair.ts';
import { refused } from '../testing/refused.ts';
import { CONNECT } from '../testing/world.ts';

function corruptedRoot(answer: Response): boolean {
  const report = answer.data?.['merkle_corruption_report'] as
    | { readonly corrupted_root: boolean }
    | undefined;
  assert.ok(report);
  return report.corrupted_root;
}

test("an enabled secondary has the primary's data and streams what is written", async () => {
  const { world, a, b } = await pairInSync();
  assert.equal(await b.read('seed/3'), 'value 3');
  await a.write('later', 'x');
  await a.remove('seed/4');
  await world.until('b has it', () => b.inSync(a));
  assert.equal(await b.read('later'), 'x');
  assert.equal(await b.read('seed/4'), undefined);
});

test('enabling replaces all data of the secondary and keeps its identity', async () => {
  const { world, a } = await alone();
  const b = await world.cluster('b');
  await b.write('of-b', 'gone soon');
  const old = b.rootKey;
  await a.command((replication) => replication.enablePrimary({ primaryClusterAddr: '' }));
  await enable(a, b);
  assert.equal(await b.read('of-b'), undefined);
  assert.equal(await b.barrier.verifyRootKey(old), false);
  assert.equal(await b.barrier.verifyRootKey(a.rootKey), true);
  await b.halt();
  await b.restart(a.rootKey);
  await world.until('b streams again', () => b.inSync(a));
});

test('status is served while the data is swapped and the barrier is closed', async () => {
  const { world, a } = await alone();
  const b = await world.cluster('b');
  const seen: unknown[] = [];
  const { barrier } = b;
  const unseal = barrier.unseal.bind(barrier);
  barrier.unseal = async (key) => {
    assert.equal(barrier.sealed(), true);
    seen.push((await b.status())['mode']);
    await unseal(key);
  };
  await a.command((replication) => replication.enablePrimary({ primaryClusterAddr: '' }));
  await enable(a, b);
  assert.deepEqual(seen, ['bootstrapping']);
});

test('a secondary that is enabled while the primary writes ends with the same Merkle root', async () => {
  const { world, a } = await alone();
  const b = await world.cluster('b');
  for (let i = 0; i < 300; i++) await a.write(`old/${i}`, `v${i}`);
  await a.command((replication) => replication.enablePrimary({ primaryClusterAddr: '' }));
  const token = await a.token('b');
  let writing = true;
  const writer = (async () => {
    for (let i = 0; writing; i++) {
      await a.write(`old/${i % 300}`, `new ${i}`);
      if (i % 7 === 0) await a.remove(`old/${(i * 3) % 300}`);
      await new Promise((resolve) => setImmediate(resolve));
    }
  })();
  await activate(b, token);
  await world.until('b streams', async () => (await b.status())['state'] === 'stream-wals');
  writing = false;
  await writer;
  await world.until('b is in sync', () => b.inSync(a));
  const verdict = await b.ledger.verify();
  assert.deepEqual(verdict.corrupted, []);
  assert.equal(verdict.root, a.ledger.head().root);
});

test('after a cut link the secondary catches up from the WAL alone', async () => {
  const { world, a, b } = await pairInSync();
  world.network.cut(a.address, b.address);
  for (let i = 0; i < 50; i++) await a.write(`while-away/${i}`, 'x');
  await world.until('b noticed', async () => (await b.status())['connection_state'] === 'transient_failure');
  await healAndSync(a, b);
  assert.equal((await b.status())['synchronizations'], 0);
});

test('a secondary whose connections were stable reconnects quickly, however often it lost one', async () => {
  const { world, a, b } = await pairInSync();
  const ready = async () => (await b.status())['connection_state'] === 'ready';
  for (let i = 0; i < 8; i++) {
    const { clock } = world.env;
    const later = clock.monotonic() + RECONNECT_MS_MAX + 100;
    await world.until('the link has lasted', () => clock.monotonic() > later);
    world.network.reset(a.address, b.address);
    await world.until('the link ended', async () => !(await ready()));
    const ended = clock.monotonic();
    await world.until('b is back', ready);
    assert.ok(clock.monotonic() - ended < RECONNECT_MS_MAX / 4, `${clock.monotonic() - ended} ms`);
  }
});

test('a half-open link is noticed by both sides and replaced', async () => {
  const { world, a, b } = await pairInSync();
  world.network.hold(a.address, b.address);
  await world.until('b noticed', async () => (await b.status())['connection_state'] !== 'ready');
  world.network.release(a.address, b.address);
  await a.write('after', 'x');
  await world.until('b is in sync', () => b.inSync(a));
});

test('both sides survive crashes at any time and resume', async () => {
  const { world, a, b } = await pairInSync();
  await b.crash();
  await a.write('one', '1');
  await b.restart(a.rootKey);
  await world.until('b is in sync', () => b.inSync(a));
  await a.crash();
  await a.restart();
  await a.write('two', '2');
  await world.until('b is in sync', () => b.inSync(a));
  assert.equal((await b.status())['synchronizations'], 0);
});

test('a secondary that fell behind the retained WAL runs a Merkle sync, and fetches only the differences', async () => {
  const { world, a, b } = await pairInSync({ keys: 400 });
  world.network.cut(a.address, b.address);
  for (let i = 0; i < 30; i++) await a.write(`seed/${i}`, 'changed');
  await a.remove('seed/399');
  await a.ledger.truncateBefore(a.ledger.head().index);
  const before = world.network.bytesBetween(a.address, b.address);
  await healAndSync(a, b);
  assert.equal((await b.status())['synchronizations'], 1);
  assert.equal(await b.read('seed/399'), undefined);
  assert.equal(await b.read('seed/7'), 'changed');
  const spent = world.network.bytesBetween(a.address, b.address) - before;
  // 31 keys of 431 differ: far less than the whole is sent.
  assert.ok(spent < 40_000, `${spent} bytes for 31 keys`);
});

test('commands are refused in the wrong role and change nothing', async () => {
  const { world, a, b } = await pairInSync();
  const rows: [() => Promise<unknown>, number, RegExp][] = [
    [() => a.replication.enablePrimary({ primaryClusterAddr: '' }), 400, /already enabled as a primary/],
    [() => a.replication.promote({ primaryClusterAddr: '', force: false }), 400, /^Not a DR secondary\.$/],
    [() => a.replication.enableSecondary({ ...CONNECT, token: 'x' }), 400, /demote this cluster/],
    [() => b.replication.demote(), 400, /^path disabled in replication DR secondary mode$/],
    [() => b.replication.enablePrimary({ primaryClusterAddr: '' }), 400, /use promote/],
    [() => b.replication.revokeSecondary({ id: 'b' }), 400, /path disabled/],
  ];
  for (const [command, status, text] of rows)
    await assert.rejects(world.settle(command()), refused(status, text));
  const wish = { id: 'c', ttlMs: 60_000, secondaryPublicKey: '' };
  await assert.rejects(
    b.barrier.read((tx) => b.replication.secondaryToken(withoutWrites(tx), wish)),
    refused(400, /path disabled/),
  );
  await world.until('both go on', () => b.inSync(a));
});

test('a secondary appends nothing of its own', async () => {
  const { world, a, b } = await pairInSync();
  const head = b.ledger.head();
  await assert.rejects(
    b.barrier.transact(async (tx) => tx.put('shared/test/x', new Uint8Array(1))),
    /path disabled/,
  );
  assert.deepEqual(b.ledger.head(), head);
  await world.until('b streams', () => b.inSync(a));
  await b.crash();
  await b.restart();
  await assert.rejects(
    b.barrier.transact(async (tx) => tx.put('shared/test/x', new Uint8Array(1))),
    /path disabled/,
    'nor after a restart',
  );
});

test('a cluster that waits for its initial sync appends nothing, because it would be lost', async () => {
  const { a, b } = await unpaired();
  await enableAndCut(a, b);
  const put = () => b.barrier.transact(async (tx) => tx.put('shared/test/x', new Uint8Array(1)));
  assert.equal((await b.status())['mode'], 'bootstrapping');
  await assert.rejects(put(), /path disabled/);
  await b.crash();
  await b.restart();
  assert.equal((await b.status())['mode'], 'bootstrapping');
  await assert.rejects(put(), /path disabled/, 'nor after a restart');
});

test("a cluster's own entries survive the data swap, however many there are", async () => {
  const { world, a } = await alone();
  const b = await world.cluster('b');
  const own = Array.from({ length: 450 }, (_, i) => `own/test/${i}`);
  await b.barrier.transact(async (tx) => {
    for (const key of own) tx.put(key, utf8(key));
  });
  await a.command((replication) => replication.enablePrimary({ primaryClusterAddr: '' }));
  await enable(a, b);
  const kept = await b.barrier.read((tx) => tx.scan('own/test/', 1000));
  assert.deepEqual(new Set(kept), new Set(own));
});

test('of two concurrent promote commands one succeeds', async () => {
  const { a, b } = await pairInSync();
  await a.halt();
  const orders = await Promise.allSettled([promote(b), promote(b)]);
  assert.deepEqual(orders.map(({ status }) => status).sort(), ['fulfilled', 'rejected']);
  assert.equal(b.ledger.epochs().length, 2);
});

test('a secondary that found damage is not promoted until it is repaired', async () => {
  const { world, a, b } = await pairInSync();
  world.network.cut(a.address, b.address);
  const row = [...b.disk.rows.entries('g/', 'h')].find(([key]) => key.endsWith('data/shared/test/seed/3'));
  assert.ok(row);
  b.disk.rows.delete(row[0]);
  await b.command((replication) => replication.merkleCheck());
  await assert.rejects(promote(b), refused(503, /damaged/));
  world.network.heal(a.address, b.address);
  await world.until('b is repaired', () => !b.ledger.integrity.isDamaged);
  await promote(b);
  assert.equal(await b.read('seed/3'), 'value 3');
});

test('a secondary whose disk changed data finds it in a check and repairs itself from its primary', async () => {
  const { world, a, b } = await pairInSync({ keys: 100 });
  const rowOf = (key: string) =>
    [...b.disk.rows.entries('g/', 'h')]
      .map(([row]) => row)
      .find((row) => row.endsWith(`data/shared/test/${key}`));
  const [changed, missing] = [rowOf('seed/3'), rowOf('seed/4')];
  assert.ok(changed !== undefined && missing !== undefined);
  b.disk.rows.set(changed, Uint8Array.of(1, 2, 3));
  b.disk.rows.delete(missing);
  await assert.rejects(b.read('seed/3'), /damaged/);
  const answer = await b.command((replication) => replication.merkleCheck());
  assert.equal(corruptedRoot(answer), true);
  assert.equal(answer.warnings?.length, 1);
  await world.until('b is in sync', () => b.inSync(a));
  assert.equal(await b.read('seed/3'), 'value 3');
  assert.equal(await b.read('seed/4'), 'value 4');
  const again = await b.command((replication) => replication.merkleCheck());
  assert.equal(corruptedRoot(again), false);
  assert.equal(again.warnings, undefined);
});

test('a primary with a slow secondary keeps its WAL within its bound, and the secondary still catches up', async () => {
  const { world, a, b } = await pairInSync({ a: { logRetainedBytesMax: 20_000 } });
  world.network.cut(a.address, b.address);
  for (let i = 0; i < 300; i++) await a.write(`much/${i}`, 'x'.repeat(200));
  await world.until('the log is trimmed', () => a.ledger.oldest() > 100);
  await healAndSync(a, b);
  assert.equal((await b.status())['synchronizations'], 1);
});

test('concurrent operator commands leave each cluster in exactly one role', async () => {
  const { world, a, b } = await pairInSync();
  const storm = [
    a.replication.demote(),
    a.replication.disable(),
    a.replication.enablePrimary({ primaryClusterAddr: '' }),
    a.replication.demote(),
    b.replication.promote({ primaryClusterAddr: '', force: false }),
    b.replication.promote({ primaryClusterAddr: '', force: false }),
    b.replication.demote(),
    b.replication.recover(),
  ];
  const results = await world.settle(Promise.allSettled(storm));
  assert.equal(results.filter((result) => result.status === 'fulfilled').length >= 3, true);
  for (const cluster of [a, b]) {
    const mode = cluster.replication.drMode();
    await cluster.crash();
    await cluster.restart(a.rootKey);
    assert.equal(cluster.replication.drMode(), mode, 'memory and disk agree');
  }
});

test('a secondary that needs a damaged WAL entry catches up by a Merkle sync', async () => {
  for (const behind of [1, 3, 6]) {
    const { world, a, b } = await pairInSync();
    world.network.cut(a.address, b.address);
    for (let i = 0; i < 6; i++) await a.write(`late/${i}`, 'x');
    damageRecord(a.disk, b.ledger.head().index + behind);
    await a.crash();
    await a.restart();
    await healAndSync(a, b);
    assert.equal((await b.status())['synchronizations'], 1);
    await world.close();
  }
});
