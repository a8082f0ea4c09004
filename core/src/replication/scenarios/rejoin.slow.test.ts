/** Tests the rejoin of a former primary: nothing is wiped, and its unreplicated writes are kept. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { text } from '../../base/bytes.ts';
import type { TestEnv } from '../../base/testing/env.ts';
import { addSecondary, follow, healAndFence, pairInSync, promote } from '../testing/pair.ts';

const HOUSEKEEPING_MS = 5000;

test('a fenced primary rejoins without a wipe and keeps exactly its unreplicated writes', async () => {
  const { world, a, b } = await pairInSync({ keys: 200 });
  world.network.cut(a.address, b.address);
  await world.until('b is alone', async () => (await b.status())['connection_state'] !== 'ready');
  const first = await a.write('stranded/1', 'one');
  await a.write('stranded/2', 'two');
  await a.remove('seed/5');
  const last = a.ledger.head().index;
  await promote(b);
  await b.write('on-b', 'x');
  await healAndFence(a, b);
  await a.command((replication) => replication.demote());
  const before = world.network.bytesBetween(a.address, b.address);
  await follow(b, a, 'a-again');
  const spent = world.network.bytesBetween(a.address, b.address) - before;
  assert.ok(spent < 40_000, `${spent} bytes to rejoin`);
  assert.equal(await a.read('stranded/1'), undefined);
  assert.equal(await a.read('seed/5'), 'value 5');
  assert.equal(await a.read('on-b'), 'x');
  const [set, ...others] = await a.replication.strandedSets();
  assert.equal(others.length, 0);
  assert.ok(set);
  assert.deepEqual(
    { from: set.from, to: set.to, records: set.records, complete: set.complete },
    { from: first, to: last, records: 3, complete: true },
  );
  const changes = await a.replication.strandedChanges(set.id, 0, 100);
  assert.deepEqual(
    changes?.map(({ key, action }) => [key, action]),
    [
      ['shared/test/stranded/1', 'put'],
      ['shared/test/stranded/2', 'put'],
      ['shared/test/seed/5', 'delete'],
    ],
  );
  await world.until('b learned of it', async () => {
    const rows = (await b.status())['secondaries'] as readonly { readonly stranded_records: number }[];
    return rows[0]?.stranded_records === 3;
  });
  assert.equal(await a.replication.dropStranded(set.id), true);
  assert.deepEqual(await a.replication.strandedSets(), []);
});

test('stranded writes can be exported with their values, page by page, even after a root key change', async () => {
  const { world, a, b } = await pairInSync();
  world.network.cut(a.address, b.address);
  await world.until('b is alone', async () => (await b.status())['connection_state'] !== 'ready');
  await a.barrier.transact((tx) => a.barrier.rotate(tx));
  for (let i = 0; i < 5; i++) await a.write(`lost/${i}`, `value ${i}`);
  await a.remove('seed/5');
  await promote(b);
  const rootKey = new Uint8Array(32).fill(7);
  await b.barrier.transact((tx) => b.barrier.changeRootKey(tx, rootKey));
  await healAndFence(a, b);
  await a.command((replication) => replication.demote());
  await follow(b, a, 'a-again');
  await world.until('a has the new root key', () => a.barrier.verifyRootKey(a.barrier.rootKey()));
  await a.halt();
  await a.restart(rootKey);
  const [set] = await a.replication.strandedSets();
  assert.ok(set);
  const found: [string, string, string | undefined][] = [];
  for (let from: number | undefined = 0; from !== undefined;) {
    const page = await a.replication.exportStranded(set.id, { from, limit: 2 }, (key) => !key.endsWith('/3'));
    assert.ok(page.records && page.records.length <= 2);
    for (const { key, action, value } of page.records) {
      if (key.startsWith('shared/test/')) found.push([key.slice(12), action, value && text(value)]);
    }
    from = page.next;
  }
  assert.deepEqual(found, [
    ['lost/0', 'put', 'value 0'],
    ['lost/1', 'put', 'value 1'],
    ['lost/2', 'put', 'value 2'],
    ['lost/3', 'put', undefined],
    ['lost/4', 'put', 'value 4'],
    ['seed/5', 'delete', undefined],
  ]);
  const unknown = await a.replication.exportStranded('none', { from: 0, limit: 2 }, () => true);
  assert.equal(unknown.records, undefined);
});

test('of two promoted clusters, the demoted one gives up its branch, including readable keys', async () => {
  const { world, a, b } = await pairInSync();
  const c = await addSecondary(a, 'c');
  await a.halt();
  world.network.cut(b.address, c.address);
  await promote(b);
  await promote(c);
  await b.write('branch', 'b');
  await c.write('branch', 'c');
  await c.write('only-c', 'c');
  await c.command((replication) => replication.demote());
  world.network.heal(b.address, c.address);
  await follow(b, c, 'c-again');
  assert.equal(await c.read('branch'), 'b');
  assert.equal(await c.read('only-c'), undefined);
  assert.equal(b.replication.fenced(), false);
  const [set] = await c.replication.strandedSets();
  assert.equal(set?.complete, true);
  assert.equal(set?.records, 3, 'the record of its promotion and two writes');
  await c.halt();
  await c.restart(a.rootKey);
  await world.until('c streams again', () => c.inSync(b));
});

test('each side reports the Merkle root that the other announced, so that status shows that they match', async () => {
  const { world, a, b } = await pairInSync();
  await a.write('compared', 'yes');
  await world.until('the roots are compared', async () => {
    const primary = await a.status();
    const [row] = primary['secondaries'] as readonly Record<string, unknown>[];
    const secondary = await b.status();
    return (
      row?.['merkle_root'] === primary['merkle_root'] &&
      row?.['merkle_root_index'] === primary['last_wal'] &&
      secondary['primary_merkle_root'] === primary['merkle_root'] &&
      secondary['primary_merkle_root'] === secondary['merkle_root']
    );
  });
});

test('where the WAL no longer reaches back to the fork, replaced entries are kept one by one', async () => {
  const { world, a, b } = await pairInSync();
  world.network.cut(a.address, b.address);
  await world.until('b is alone', async () => (await b.status())['connection_state'] !== 'ready');
  await a.write('seed/1', 'changed on a');
  await a.write('only-on-a', 'x');
  for (let i = 0; i < 3; i++) await a.write('seed/2', `again ${i}`);
  await a.ledger.truncateBefore(a.ledger.head().index);
  await promote(b);
  await b.ledger.truncateBefore(b.ledger.head().index + 1);
  await healAndFence(a, b);
  const stranded = async (name = 'stranded_records') =>
    ((await b.status())['last_promotion'] as Readonly<Record<string, unknown>>)[name];
  assert.equal(await stranded(), null, 'b cannot know before a is back');
  await a.command((replication) => replication.demote());
  await follow(b, a, 'a-again');
  const [set] = await a.replication.strandedSets();
  assert.equal(set?.complete, false);
  await world.until('b knows what a keeps', async () => (await stranded()) === set?.records);
  const { records } = await a.replication.exportStranded(set?.id ?? '', { from: 0, limit: 1000 }, () => true);
  const kept = (key: string) =>
    text(records?.find((record) => record.key === `shared/test/${key}`)?.value ?? new Uint8Array());
  assert.equal(kept('seed/1'), 'changed on a');
  assert.equal(kept('only-on-a'), 'x');
  await world.env.clock.advance(2 * HOUSEKEEPING_MS);
  const metrics = b.env.metrics as TestEnv['metrics'];
  assert.equal(metrics.value('vault.replication.dr.stranded_records'), set?.records);
  await a.crash();
  await b.crash();
  await b.restart();
  assert.equal(await stranded(), set?.records, 'b remembers while a is away');
  assert.equal(await stranded('stranded_records_kept'), set?.records);
  await a.restart();
  await world.until('a is in sync again', () => a.inSync(b));
  await a.replication.dropStranded(set?.id ?? '');
  await world.until('b hears that a keeps none', async () => (await stranded('stranded_records_kept')) === 0);
  assert.equal(await stranded(), set?.records, 'what the promotion cost stays known');
  await world.env.clock.advance(2 * HOUSEKEEPING_MS);
  assert.equal((b.env.metrics as TestEnv['metrics']).value('vault.replication.dr.stranded_records'), 0);
});
