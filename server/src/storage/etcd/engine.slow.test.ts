import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { utf8 } from '@holdfast/core/base/bytes';
import { Fault } from '@holdfast/core/base/refusal';
import { FencedError, keyAfter, NoFreeSpace, type Write } from '@holdfast/core/storage/engine/engine';
import { engineConformance } from '@holdfast/core/storage/engine/testing/conformance';
import { type Request, withPrefix } from './api.ts';
import { openEtcdEngine } from './open.ts';
import { EtcdProblem, statusProblem } from './problem.ts';
import { isReadOnly } from './testing/model.ts';
import { type Behavior, EtcdWorld, HEALTHY } from './testing/world.ts';

const MIB = 1024 * 1024;
const open = (world: EtcdWorld) => openEtcdEngine(world.client(), { type: 'etcd' });
const put = (key: string, value = key): Write => ({ key, value: utf8(value) });
const isWrite: Behavior = ({ method, request }) => method === 'txn' && !isReadOnly(request as Request<'txn'>);
const reset = () => Promise.reject(new EtcdProblem('lost', 'connection reset'));

async function writer() {
  const world = new EtcdWorld();
  const engine = open(world);
  return { world, engine, fence: await engine.acquire() };
}

engineConformance('etcd, on a model with default limits', async () => {
  const world = new EtcdWorld();
  return { open: async () => open(world) };
});

test('a job that outlasts the engine gets a Fault, not a failed assertion', async () => {
  const { engine, fence } = await writer();
  await engine.close();
  await assert.rejects(engine.get('k'), Fault);
  await assert.rejects(engine.range({ from: 'a', to: 'z', limit: 1 }), Fault);
  await assert.rejects(engine.commit([put('k')], fence), Fault);
});

for (const applied of [true, false]) {
  test(`a commit whose answer was lost ${applied ? 'after' : 'before'} it was applied is applied once`, async () => {
    const { world, engine, fence } = await writer();
    const before = world.model.revision;
    world.behavior = ({ answer }) => {
      world.behavior = HEALTHY;
      if (applied) answer();
      return reset();
    };
    await world.run(engine.commit([put('k')], fence));
    assert.equal(world.model.revision, before + 1);
    assert.deepEqual(await engine.get('k'), utf8('k'));
  });
}

test('a commit whose outcome stays unknown is a fault, and ends all writing', async () => {
  const { world, engine, fence } = await writer();
  world.behavior = reset;
  world.after(2000, () => engine.retreat());
  await assert.rejects(world.run(engine.commit([put('k')], fence)), {
    name: 'Fault',
    message: /did not confirm/,
  });
  await assert.rejects(engine.commit([put('k')], fence), FencedError);
});

test('a commit that no member accepted is refused, and the next one succeeds', async () => {
  const { world, engine, fence } = await writer();
  world.behavior = () => Promise.reject(statusProblem(14, 'etcdserver: no leader'));
  await assert.rejects(world.run(engine.commit([put('refused')], fence)), NoFreeSpace);
  world.behavior = HEALTHY;
  await world.run(engine.commit([put('k')], fence));
  assert.equal(await engine.get('refused'), undefined);
});

test("the commit that crosses etcd's quota is stored despite its error, and the next is refused", async () => {
  const { world, engine, fence } = await writer();
  world.model.space = 'exhausted';
  await engine.commit([put('stored')], fence);
  await assert.rejects(engine.commit([put('refused')], fence), NoFreeSpace);
  assert.deepEqual(
    (await engine.range({ from: '', limit: 9 })).map(({ key }) => key),
    ['stored'],
  );
});

test('a slow commit succeeds although its repetition is refused', async () => {
  const { world, engine, fence } = await writer();
  world.behavior = (call) => {
    if (!isWrite(call)) return call.answer();
    if (world.now() > 0) throw statusProblem(8, 'etcdserver: mvcc: database space exceeded');
    return new Promise((resolve) => world.after(2000, () => resolve(call.answer())));
  };
  await world.run(engine.commit([put('k')], fence));
  assert.deepEqual(await engine.get('k'), utf8('k'));
});

test('at the size limit only deletions and urgent commits are accepted', async () => {
  const { engine, fence } = await writer();
  engine.limitGrowth(0, 'full');
  await assert.rejects(
    engine.commit([put('k')], fence),
    /full: the storage is read-only until space is freed/,
  );
  await engine.commit([put('role')], fence, 'urgent');
  await engine.commit([put('wal')], fence, 'deletion');
  await engine.commit([{ key: 'wal', value: undefined }], fence);
  engine.limitGrowth(MIB, 'full');
  await engine.commit([put('k')], fence);
});

test('a member that is behind never hides a commit from its writer', async () => {
  const { world, engine, fence } = await writer();
  const behind = world.model.revision;
  await engine.commit([put('k')], fence);
  world.behavior = ({ member, answer }) => answer(member === 'c' ? undefined : behind);
  assert.deepEqual(await world.run(engine.get('k')), utf8('k'));
});

test('a cluster that was restored to an older revision is reported, and then read as it is', async () => {
  const world = new EtcdWorld();
  const reasons: string[] = [];
  const engine = openEtcdEngine(world.client(), { type: 'etcd', lost: (reason) => reasons.push(reason) });
  const fence = await engine.acquire();
  const older = world.model.revision;
  await engine.commit([put('k')], fence);
  world.behavior = ({ member, answer }) =>
    member === 'c' ? Promise.reject(statusProblem(14, 'rpc not supported for learner')) : answer(older);
  assert.equal(await world.run(engine.get('k')), undefined);
  assert.match(reasons.join(), /reverted to an older state/);
  await assert.rejects(engine.commit([put('k')], fence), FencedError);
});

test('large values are stored in parts, which another writer removes with them', async () => {
  const { world, engine, fence } = await writer();
  const large = new Uint8Array(3 * MIB + 1).map((_, i) => i % 251);
  const parts = () => world.model.range(withPrefix('holdfast/part/')).count;
  await engine.commit([{ key: 'k', value: large }], fence);
  assert.deepEqual(await engine.get('k'), large);
  await engine.commit([{ key: 'k', value: large.slice(0, MIB) }], fence);
  assert.deepEqual(await engine.range({ from: '', limit: 1 }), [{ key: 'k', value: large.slice(0, MIB) }]);
  assert.equal(parts(), 2);
  const next = open(world);
  await next.commit([put('k')], await next.acquire());
  assert.equal(parts(), 0);
});

test('a staged commit is whole or absent, at whichever step its writer is cut off', async () => {
  const writes = ['a', 'b', 'c', 'd', 'e'].map((key) => ({ key, value: new Uint8Array(MIB / 2) }));
  const counts = new Set<number>();
  for (let steps = 0; steps < 8; steps++) {
    const { world, engine, fence } = await writer();
    let left = steps;
    world.behavior = (call) => (isWrite(call) && left-- <= 0 ? reset() : call.answer());
    world.after(100, () => engine.retreat());
    await assert.rejects(world.run(engine.commit(writes, fence)), Fault);
    world.behavior = HEALTHY;
    const next = open(world);
    const count = async () => (await next.range({ from: '', limit: 9, keysOnly: true })).length;
    counts.add(await count());
    if (steps % 2 === 0) world.model.compacted = world.model.revision;
    counts.add(await count());
    await next.acquire();
    assert.equal(await count(), steps < 4 ? 0 : 5);
  }
  assert.deepEqual([...counts].sort(), [0, 5]);
});

test('paging through a large range, polling it and reading its end do not walk all of it each time', async () => {
  const { world, engine, fence } = await writer();
  const keys = Array.from(
    { length: 6000 },
    (_, i) => `i/${createHash('sha256').update(String(i)).digest('hex')}`,
  );
  for (let i = 0; i < keys.length; i += 3000)
    await engine.commit(
      keys.slice(i, i + 3000).map((key) => put(key, '')),
      fence,
    );
  keys.sort();
  const read = async (from: string, reverse = false) =>
    (await engine.range({ from, to: 'i0', limit: 20, reverse })).map(({ key }) => key);
  world.model.walked = 0;
  const found: string[] = [];
  for (let page = await read('i/'); page.length > 0; page = await read(keyAfter(page.at(-1) as string)))
    found.push(...page);
  assert.deepEqual(found, keys);
  // Without narrowing it would be 150 times.
  assert.ok(world.model.walked < 40 * keys.length, `${world.model.walked}`);
  await read('i/');
  world.model.walked = 0;
  for (let i = 0; i < 10; i++) assert.deepEqual(await read('i/'), keys.slice(0, 20));
  assert.ok(world.model.walked < keys.length);
  assert.deepEqual(await read('i/', true), keys.slice(-20).reverse());
});

test('paging through numbered folders does not walk all of them after every tenth', async () => {
  const { world, engine, fence } = await writer();
  const digits = (n: number) => String(n).padStart(4, '0');
  const keys = Array.from({ length: 6000 }, (_, i) => `i/app${digits(Math.floor(i / 30))}/k${10 + (i % 30)}`);
  await engine.commit(
    keys.map((key) => put(key, '')),
    fence,
  );
  world.model.walked = 0;
  const found: string[] = [];
  while (found.length < 1800) {
    const page = await engine.range({ from: keyAfter(found.at(-1) ?? 'i/'), to: 'i0', limit: 10 });
    found.push(...page.map(({ key }) => key));
  }
  assert.deepEqual(found, keys.slice(0, 1800));
  assert.ok(world.model.walked < 10 * keys.length, `${world.model.walked}`);
});
