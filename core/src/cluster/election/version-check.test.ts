import assert from 'node:assert/strict';
import { test } from 'node:test';
import { text, utf8 } from '../../base/bytes.ts';
import { Fault } from '../../base/refusal.ts';
import { testEnv, untilIdle } from '../../base/testing/env.ts';
import type { RowEngine } from '../../storage/engine/engine.ts';
import { MemoryDisk, memoryEngine } from '../../storage/engine/memory.ts';
import { followLedger, openLedger } from '../../storage/ledger/open.ts';
import { write } from '../../storage/ledger/testing/world.ts';
import { type Node, SeveralNodes } from '../../testing/several-nodes.ts';
import { BACKOFF_MS, MISSES_MAX, REUSE_MS_MAX, VERSION_WAIT_MS_MAX, VersionCheck } from './version-check.ts';

const KEY = 'own/role';
const NOTHING = new Uint8Array();
const ACTIVE = {
  clusterAddress: 'https://a.test:8201',
  material: { identity: { certificate: NOTHING, privateKey: NOTHING }, authority: NOTHING },
};

/** A writer and a follower over one disk. `during` runs once, after the next commit or storage read has reached the disk. */
async function pair() {
  const env = testEnv();
  const engine = memoryEngine('inmem', new MemoryDisk());
  const world = {
    calls: [] as string[],
    during: undefined as (() => unknown) | undefined,
    answer: async (): Promise<string | undefined> => writer.idleSequence()?.toString(),
  };
  const reached = async <T>(work: Promise<T>): Promise<T> => {
    const [result, { during }] = [await work, world];
    world.during = undefined;
    await during?.();
    return result;
  };
  const watched: RowEngine = {
    type: engine.type,
    limits: engine.limits,
    get: (key) => engine.get(key),
    range: (range) => engine.range(range),
    acquire: () => engine.acquire(),
    commit: (writes, fence) => reached(engine.commit(writes, fence)),
    latest: (keys) => {
      world.calls.push('storage');
      return reached(Promise.all(keys.map((key) => engine.get(key))));
    },
    close: () => engine.close(),
  };
  const writer = await openLedger(watched, await engine.acquire(), env);
  await write(writer, { 'shared/a': '0', [KEY]: 'first' });
  const ledger = await followLedger(watched, env);
  const ask = () => {
    world.calls.push('ask');
    return world.answer();
  };
  const check = new VersionCheck({ env, ledger, activeNode: () => ACTIVE, ask });
  /** The value that a catch-up gives, and the calls that it took. */
  const catchUp = async (key = KEY) => {
    world.calls = [];
    const [value = utf8('none')] = await check.catchUp([key]);
    return `${text(value)}: ${world.calls.join()}`;
  };
  assert.deepEqual(
    [await catchUp(), await catchUp(), await catchUp()],
    ['first: storage', 'first: ask,storage', 'first: ask'],
  );
  return { world, writer, ledger, catchUp, clock: env.clock };
}

test('a storage read is reused until any commit, for the same keys, and for a limited time', async () => {
  const { writer, catchUp, clock } = await pair();
  await write(writer, { [KEY]: 'second' });
  assert.deepEqual([await catchUp(), await catchUp()], ['second: ask,storage', 'second: ask']);
  await clock.advance(REUSE_MS_MAX);
  assert.deepEqual([await catchUp(), await catchUp()], ['second: storage', 'second: ask']);
  assert.equal(await catchUp('own/other'), 'none: storage');
});

test('a commit during a storage read is not taken for one that the read has seen', async () => {
  const { world, writer, catchUp } = await pair();
  await write(writer, { [KEY]: 'second' });
  world.during = () => write(writer, { [KEY]: 'third' });
  assert.deepEqual([await catchUp(), await catchUp()], ['second: ask,storage', 'third: ask,storage']);
});

test('a ledger has no idle sequence while the storage is ahead of it, nor after a failed commit', async () => {
  const { world, writer, catchUp } = await pair();
  const seen: unknown[] = [];
  world.during = async () => seen.push(await catchUp(), await catchUp());
  await write(writer, { [KEY]: 'second' });
  const staged = await writer.stage();
  world.during = () => seen.push(writer.idleSequence());
  await writer.adopt(staged);
  assert.deepEqual(seen, ['second: ask,storage', 'second: ask,storage', undefined]);
  await untilIdle();
  assert.notEqual(writer.idleSequence(), undefined);
  world.during = () => Promise.reject(new Fault('the answer was lost'));
  await assert.rejects(write(writer, { [KEY]: 'third' }));
  assert.equal(writer.idleSequence(), undefined);
});

test('nothing is reused after a failed storage read, or once the ledger has moved by itself', async () => {
  const { world, writer, ledger, catchUp } = await pair();
  const version = await world.answer();
  world.answer = async () => version;
  await write(writer, { 'shared/a': '1' });
  await ledger.follow();
  world.during = () => Promise.reject(new Fault('there is no quorum'));
  await assert.rejects(catchUp(), /no quorum/);
  assert.equal(await catchUp(), 'first: storage');
});

test('under write load the active node is asked only a few times in each backoff period', async () => {
  const { writer, catchUp, clock } = await pair();
  const afterWrite = async () => {
    await write(writer, { 'shared/a': 'again' });
    return catchUp();
  };
  for (let n = 0; n < MISSES_MAX; n++) assert.equal(await afterWrite(), 'first: ask,storage');
  await clock.advance(BACKOFF_MS - 1);
  assert.equal(await afterWrite(), 'first: storage');
  await clock.advance(1);
  assert.deepEqual([await catchUp(), await catchUp()], ['first: ask,storage', 'first: ask']);
});

test('one error or timeout starts the backoff', async () => {
  for (const answer of [
    () => Promise.reject(new Fault('refused')),
    () => new Promise<never>(() => undefined),
  ]) {
    const { world, catchUp, clock } = await pair();
    world.answer = answer;
    const waiting = catchUp();
    await clock.advance(VERSION_WAIT_MS_MAX);
    assert.deepEqual([await waiting, await catchUp()], ['first: ask,storage', 'first: storage']);
  }
});

test('a standby node relies on the active node only while that holds the lease', async () => {
  const cluster = new SeveralNodes({ config: { performanceStandby: true } });
  await cluster.begin(3);
  const first = cluster.active() as Node;
  const others = cluster.nodes.filter((node) => node !== first);
  const put = (node: Node, n: number) => cluster.settle(cluster.call(node, 'update', 'kv/a', { n }));
  const get = async (node: Node) => (await cluster.settle(cluster.ask(node, 'read', 'kv/a'))).json['data'];
  const untilHit = (node: Node) =>
    cluster.until('a version check hits', async () => {
      const { measurements } = node.metrics;
      const before = measurements.length;
      await get(node);
      return measurements.slice(before).some(({ name }) => name.endsWith('version_check.hit'));
    });
  await cluster.settle(cluster.call(first, 'update', 'sys/mounts/kv', { type: 'kv' }));
  await put(first, 1);
  for (const node of others) await untilHit(node);
  assert.deepEqual(
    others.map(({ vault }) => vault.commitVersion?.()),
    [undefined, undefined],
  );
  const [term] = String(first.vault.commitVersion?.()).split(':');

  first.pause();
  await cluster.until('another node is active', () => others.some((node) => node === cluster.active()));
  assert.equal(first.vault.commitVersion?.(), undefined);
  const second = cluster.active() as Node;
  const standby = others.find((node) => node !== second) as Node;
  await put(second, 2);
  await untilHit(standby);
  assert.deepEqual(await get(standby), { n: 2 });
  assert.notEqual(second.vault.commitVersion?.()?.split(':')[0], term);

  standby.reachesActive = false;
  await put(second, 3);
  assert.deepEqual(await get(standby), { n: 3 });
  await cluster.close();
});
