import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY } from '../../../base/bytes.ts';
import { testEnv } from '../../../base/testing/env.ts';
import { DamagedData, NoFreeSpace } from '../../engine/engine.ts';
import { memoryEngine } from '../../engine/memory.ts';
import { VolumeDisk } from '../../engine/testing/memory-volume.ts';
import type { HeldFiles } from '../copy/by-files.ts';
import { readCurrent } from '../layout/generations.ts';
import { dice } from '../testing/world.ts';
import { EXPORTS_FOLDER } from './generation-store.ts';
import { isMemberStore, resetMemberStore } from './member-store.ts';
import { CountingStore } from './testing/counting-store.ts';
import { openFolderEngine } from './testing/store.ts';

const WAL = 'generations/1/wal-00000001';

async function start(disk = new VolumeDisk(), options: Parameters<typeof openFolderEngine>[2] = {}) {
  const env = testEnv();
  const node = await CountingStore.open(await openFolderEngine(disk, env, options), env);
  return { disk, node, logged: () => JSON.stringify(env.log.lines) };
}

async function member(commits: number, options: Parameters<typeof start>[1] = { segmentBytes: 1e6 }) {
  const started = await start(new VolumeDisk(), options);
  await started.node.become();
  await started.node.count(commits);
  return started;
}

const below = (disk: VolumeDisk, prefix: string) =>
  [...disk.files.keys()].filter((path) => path.startsWith(prefix));
const withoutUnsynced = (disk: VolumeDisk) => disk.crashed(() => 0);

test('a commit is one write, and a sync makes it durable', async () => {
  let effects = 0;
  const { node, disk } = await member(0, { beforeEffect: async () => void effects++ });
  effects = 0;
  await node.count(3);
  assert.equal(effects, 3);
  assert.equal(await (await start(withoutUnsynced(disk))).node.verified(), 0);
  await node.sync();
  assert.equal(await (await start(withoutUnsynced(disk))).node.verified(), 3);
  effects = 0;
  await node.sync();
  assert.equal(effects, 0);
});

test('a power cut at any step leaves the state after one commit, the last synced one at the earliest', async () => {
  const next = dice(testEnv('member cuts'));
  const disk = new VolumeDisk();
  const images: { disk: VolumeDisk; durable: number }[] = [];
  let durable = 0;
  const beforeEffect = async () => void images.push({ disk: disk.crashed(next), durable });
  const { node } = await start(disk, { segmentBytes: 8192, beforeEffect });
  await node.exercise((count) => {
    durable = count;
  });
  assert.ok(images.length > 150);
  for (const image of images) {
    const after = await start(image.disk);
    assert.ok((await after.node.verified()) >= image.durable);
    assert.doesNotMatch(after.logged(), (await isMemberStore(after.node.engine)) ? /warn|Merkle/ : /Merkle/);
  }
});

test('rows reach a table only after their frames are synced', async () => {
  const { node, disk } = await member(3);
  await node.engine.folders?.of(1).linkData('generations/links');
  const image = withoutUnsynced(disk);
  for (const [path, table] of disk.crashed().tables) image.tables.set(path, table);
  assert.equal(await (await start(image)).node.verified(), 3);
});

test('a hole behind the sync mark cuts the WAL quietly, and one before it loses the generation', async () => {
  const { node, disk } = await member(3);
  await node.sync();
  const synced = node.engine.folders?.of(1).position().offset ?? 0;
  await node.count(3);
  const withHole = (from: number, to?: number) => {
    const image = disk.crashed();
    image.bytesOf(WAL).fill(0, from, to);
    return image;
  };
  const cut = await start(withHole(synced, synced + 20));
  assert.equal(await cut.node.verified(), 3);
  assert.equal(cut.logged(), '[]');
  await cut.node.count(1);
  assert.equal(await (await start(cut.disk.crashed())).node.verified(), 4);
  const unmarked = withHole(synced + 20);
  unmarked.bytesOf('generations/1/synced').fill(0xff);
  for (const image of [withHole(synced - 20, synced), withHole(0), unmarked])
    await assert.rejects(start(image), DamagedData);
});

test('after a failed sync nothing counts as durable, and no commit is taken', async () => {
  let failures = 0;
  const beforeEffect = async () => {
    if (failures-- > 0) throw new NoFreeSpace('no space left on device');
  };
  const { node } = await member(1, { beforeEffect });
  failures = 1;
  for (const work of [() => node.sync(), () => node.sync(), () => node.count(1)])
    await assert.rejects(work(), /restart is needed/);
});

test('a copy that is taken during commits has one state, and survives the removal of its generation and a full disk', async () => {
  const source = await member(10, { segmentBytes: 4096 });
  await source.node.checkpointIndex();
  const [copy] = await Promise.all([source.node.export(), source.node.count(20)]);
  assert.notDeepEqual(below(source.disk, EXPORTS_FOLDER), []);
  await source.node.engine.folders?.drop(1);
  source.disk.isFull = true;
  const target = await member(0);
  await target.node.install(await target.node.receive(copy));
  const after = await start(withoutUnsynced(target.disk));
  assert.ok((await after.node.verified()) >= 10);
  assert.equal(after.node.machine.content.oldest, 1);
  assert.equal(target.logged() + after.logged(), '[][]');
  assert.deepEqual(below(source.disk, 'generations/'), []);
});

test('a copy that is invalid, incomplete or too large leaves nothing behind', async () => {
  const [source, target] = [await member(3), await member(0)];
  const refused = async (change: (copy: HeldFiles) => Partial<HeldFiles>, message: RegExp) => {
    const copy = await source.node.export();
    await assert.rejects(target.node.receive({ ...copy, ...change(copy) }), message);
    assert.deepEqual(below(target.disk, 'generations/'), below(target.disk, 'generations/1/'));
  };
  for (const name of ['../1/state', 'own/../state', '/state', 'own/..', 'inbox-0000000000000001', 'state'])
    await refused(({ files }) => ({ files: [...files, { name, bytes: 0 }] }), /list of files is invalid/);
  await refused(({ files }) => ({ files: [...files, { name: 'index', bytes: -1 }] }), /size is not allowed/);
  await refused(() => ({ next: async () => EMPTY }), /announced size/);
  await refused(() => ({ next: async () => new Uint8Array(2 ** 21) }), /announced size/);
  await refused(
    ({ next }) => ({ next: async () => new Uint8Array((await next()).length) }),
    /state is damaged/,
  );
  target.disk.isFull = true;
  await refused(() => ({}), /files need 1 MiB/);
});

test('a start keeps the prepared generation, unless it is damaged', async () => {
  const { node, disk } = await member(3);
  const prepared = { id: 'swap', sequence: 3, generation: await node.receive(await node.export()) };
  await node.receive(await node.export());
  await (await node.store()).setPrepared(prepared);
  const after = await start(withoutUnsynced(disk));
  assert.deepEqual((await after.node.store()).prepared(), prepared);
  assert.deepEqual(below(after.disk, 'generations/3/'), []);
  await after.node.install(2);
  assert.equal(await after.node.verified(), 3);
  disk.tables.delete('generations/2/own');
  const damaged = await start(disk.crashed());
  assert.equal((await damaged.node.store()).prepared(), undefined);
  assert.deepEqual(below(damaged.disk, 'generations/2/'), []);
});

test("a reader of earlier formats refuses a member's store, and a reset makes it an empty one of format 3", async () => {
  const { node, disk } = await member(3);
  const marker = () => readCurrent(memoryEngine('file', disk.root.clone()), node.machine.sha256);
  await assert.rejects(marker(), /the data has format 4/);
  await resetMemberStore(node.engine, node.fence);
  await assert.rejects(marker(), /the data has format 3/);
  assert.deepEqual(below(disk, 'generations/'), []);
  await (await CountingStore.open(node.engine, testEnv())).count(1);
  assert.equal(await (await start(withoutUnsynced(disk))).node.verified(), 1);
});

test('a generation that is set aside keeps its files, and opens again when the missing one is back', async () => {
  const first = await member(3);
  await first.node.close();
  const [disk, env] = [first.disk.crashed(), testEnv()];
  disk.files.delete(WAL);
  const engine = await openFolderEngine(disk, env);
  await assert.rejects(CountingStore.open(engine, env), /wal-00000001 is missing$/);
  await engine.folders.setAside();
  assert.equal(await (await CountingStore.open(engine, env)).verified(), 0);
  disk.files.set(WAL, first.disk.files.get(WAL) ?? assert.fail());
  assert.equal(await (await start(disk.crashed())).node.verified(), 3);
});

test('a table that is too damaged to be written refuses new writes, and those of the cluster are still stored', async () => {
  let failures = 0;
  const beforeEffect = async () => {
    if (failures > 0) throw new DamagedData('Corruption');
  };
  const { node } = await member(3, { beforeEffect });
  const store = await node.store();
  await node.sync();
  failures = 1;
  await assert.rejects(async () => node.engine.folders?.of(1).linkData('generations/links'), NoFreeSpace);
  assert.equal(store.isDamaged(1), true);
  await assert.rejects(store.checkFreeSpace(1, 1, 'ordinary'), /a table is damaged/);
  await store.checkFreeSpace(1, 1, 'urgent');
});

test('a transient failure stops a start at any step, and is not mistaken for damage', async () => {
  const { disk } = await member(3);
  let steps = 0;
  await openFolderEngine(disk.crashed(), testEnv(), { beforeEffect: async () => void steps++ });
  assert.ok(steps > 2);
  for (let step = 0; step < steps; step++) {
    const image = disk.crashed();
    let left = step;
    const beforeEffect = async () => {
      if (left-- === 0) throw new NoFreeSpace('too many open files');
    };
    await assert.rejects(openFolderEngine(image, testEnv(), { beforeEffect }), /too many open files/);
    assert.equal(await (await start(image.crashed())).node.verified(), 3);
  }
});
