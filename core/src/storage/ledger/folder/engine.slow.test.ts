import assert from 'node:assert/strict';
import { test } from 'node:test';
import { text, toHex, utf8 } from '../../../base/bytes.ts';
import { testEnv } from '../../../base/testing/env.ts';
import { NoFreeSpace } from '../../engine/engine.ts';
import { MemoryDisk, memoryEngine } from '../../engine/memory.ts';
import { VolumeDisk } from '../../engine/testing/memory-volume.ts';
import { copyStorage } from '../copy/migration.ts';
import type { Ledger } from '../ledger.ts';
import { openLedger } from '../open.ts';
import { contents, dice, flipped, open, valueAt, write } from '../testing/world.ts';
import { openFolderEngine } from './testing/store.ts';

const FOLDER = 'generations/1';

async function start(disk = new VolumeDisk(), options: Parameters<typeof openFolderEngine>[2] = {}) {
  const env = testEnv();
  const engine = await openFolderEngine(disk, env, options);
  const ledger = await openLedger(engine, await engine.acquire(), env);
  const close = () => ledger.close().then(() => engine.close());
  return { disk, env, engine, ledger, close };
}

async function fill(ledger: Ledger, count: number, value = 'v', prefix = 'shared/key-'): Promise<void> {
  for (let from = 0; from < count; from += 50) {
    const keys = Array.from({ length: Math.min(50, count - from) }, (_, n) => `${prefix}${from + n}`);
    await write(ledger, Object.fromEntries(keys.map((key) => [key, `${value} of ${key}`])));
  }
}

const names = (disk: VolumeDisk, part: string) =>
  [...disk.files.keys()].filter((path) => path.includes(part));
const logged = (env: ReturnType<typeof testEnv>) => JSON.stringify(env.log.lines);
const holds = (disk: VolumeDisk, part: string) =>
  [...disk.files.keys()].filter((path) => Buffer.from(disk.bytesOf(path)).includes(part));

async function everyRecord(ledger: Ledger): Promise<string[]> {
  const hashes: string[] = [];
  while (ledger.oldest() + hashes.length <= ledger.head().index)
    hashes.push(...(await ledger.read(ledger.oldest() + hashes.length, 5000)).map(({ hash }) => hash));
  return hashes;
}

test('through growth, deletion, truncation and power cuts it holds what an engine of rows holds', async () => {
  const next = dice(testEnv('folder'));
  const model = await open();
  let store = await start();
  for (let step = 0; step < 900; step++) {
    // The index grows through three depths, and shrinks again.
    const deletes = step > 600 ? 9 : 1;
    const entries: Record<string, string | undefined> = {};
    for (let n = next(24); n >= 0; n--)
      entries[`${next(4) === 0 ? 'local' : 'shared'}/${next(2500)}`] =
        next(10) < deletes ? undefined : `${step}`;
    await write(model.ledger, entries);
    await store.ledger.apply(await model.ledger.read(store.ledger.head().index + 1, 1e6));
    if (next(5) === 0) await write(store.ledger, { 'own/step': `${step}` });
    if (next(40) === 0) await store.ledger.truncateBefore(store.ledger.head().index - next(80));
    if (next(150) === 0) await store.ledger.compact();
    if (next(45) !== 0) continue;
    const own = await valueAt(store.ledger, 'own/step');
    if (next(3) === 0) await store.close();
    store = await start(store.disk.crashed(next));
    assert.doesNotMatch(logged(store.env), /Merkle/);
    assert.deepEqual(store.ledger.head(), model.ledger.head());
    assert.equal(await valueAt(store.ledger, 'own/step'), own);
    assert.deepEqual(await contents(store.ledger), await contents(model.ledger));
    const records = (await everyRecord(model.ledger)).slice(store.ledger.oldest() - 1);
    assert.deepEqual(await everyRecord(store.ledger), records);
    for (const path of ['', 'a', 'a3', 'a3f'])
      assert.deepEqual(store.ledger.node('shared', path), model.ledger.node('shared', path));
    const hashes = Object.keys(entries).map((key) => toHex(store.env.crypto.sha256(utf8(key))));
    assert.deepEqual(await store.ledger.fetch('shared', hashes), await model.ledger.fetch('shared', hashes));
  }
  assert.deepEqual((await store.ledger.verify()).corrupted, []);
  assert.notDeepEqual(names(store.disk, 'pages-shared'), []);
});

test('a power cut at any step loses no acknowledged write, and needs no rebuild of the index', async () => {
  const next = dice(testEnv('cuts'));
  const disk = new VolumeDisk();
  const images: { disk: VolumeDisk; acknowledged: number }[] = [];
  let acknowledged = 0;
  const beforeEffect = async () => {
    if (acknowledged < 2 || next(3) === 0) images.push({ disk: disk.crashed(next), acknowledged });
  };
  const { ledger, close } = await start(disk, { segmentBytes: 2048, beforeEffect });
  for (; acknowledged < 60; acknowledged++) {
    const value = `${acknowledged + 1}`;
    await write(ledger, { 'shared/count': value, 'own/count': value, [`local/${value}`]: 'x'.repeat(700) });
    if (acknowledged % 16 === 15) await ledger.truncateBefore(acknowledged - 3);
  }
  await close();
  assert.ok(images.length > 80);
  for (const image of images) {
    const after = await start(image.disk);
    const count = await valueAt(after.ledger, 'shared/count');
    assert.ok([0, 1].includes(Number(count ?? 0) - image.acknowledged));
    assert.equal(await valueAt(after.ledger, 'own/count'), count);
    assert.equal(
      (await everyRecord(after.ledger)).length,
      after.ledger.head().index + 1 - after.ledger.oldest(),
    );
    assert.deepEqual((await after.ledger.verify()).corrupted, []);
    assert.doesNotMatch(logged(after.env), /Merkle/);
  }
});

test('ranges merge the rows that wait for the table, in both directions', async () => {
  const [{ ledger }, model] = [await start(), await open()];
  for (const each of [ledger, model.ledger]) {
    await fill(each, 600);
    await write(
      each,
      Object.fromEntries(Array.from({ length: 120 }, (_, n) => [`shared/key-${100 + n}`, undefined])),
    );
    await write(each, { 'shared/key-150x': 'new', 'shared/key-3': 'changed', 'local/a': '1', 'own/b': '2' });
  }
  for (const reverse of [false, true]) {
    for (const more of [
      { limit: 3 },
      { limit: 900 },
      { limit: 50, keysOnly: true },
      { limit: 50, bytesMax: 40 },
    ]) {
      const range = { from: 'shared/key-100', to: 'shared/key-31', reverse, ...more };
      assert.deepEqual(await ledger.begin().range(range), await model.ledger.begin().range(range));
    }
  }
});

test('damage before an intact commit is refused', async () => {
  const { ledger, disk } = await start(new VolumeDisk(), { segmentBytes: 1e6 });
  await fill(ledger, 200);
  const image = disk.crashed();
  image.bytesOf(`${FOLDER}/wal-00000001`)[3000] = 0xff;
  await assert.rejects(start(image), /wal-00000001 is damaged at byte \d+, before intact commits/);
});

/** The retained indexes that cannot be read. */
async function holes(ledger: Ledger): Promise<number[]> {
  const found = [];
  for (let index = ledger.oldest(); index <= ledger.head().index; index++)
    if ((await ledger.read(index, 1)).length === 0) found.push(index);
  return found;
}

function flip(disk: VolumeDisk, name: string, at: number): VolumeDisk {
  const bytes = disk.bytesOf(`${FOLDER}/${name}`);
  bytes[at] = (bytes[at] ?? 0) ^ 4;
  return disk;
}

const offsetOf = (disk: VolumeDisk, part: string) =>
  Buffer.from(disk.bytesOf(`${FOLDER}/wal-00000001`)).indexOf(part);

async function sixCommits(segmentBytes = 1e5) {
  const store = await start(new VolumeDisk(), { segmentBytes });
  for (let n = 1; n <= 6; n++) await write(store.ledger, { [`shared/key-${n}`]: `${n}`, 'own/last': `${n}` });
  return store;
}

test('a flipped bit in an old frame costs only its WAL entry', async () => {
  const { disk, close } = await sixCommits();
  await close();
  for (let at = offsetOf(disk, 'key-3'); at < offsetOf(disk, 'key-4'); at += 11) {
    const { ledger, env } = await start(flip(disk.crashed(), 'wal-00000001', at));
    assert.match(String(await holes(ledger)), /^[34]$/);
    assert.deepEqual(await holes(ledger), [ledger.unbrokenFrom() - 1]);
    assert.equal(logged(env).match(/an old WAL entry is damaged/g)?.length, 1);
    assert.doesNotMatch(logged(env), /promote/);
  }
});

test('a WAL with a hole is compacted, copied and truncated', async () => {
  const first = await sixCommits();
  await first.close();
  const { ledger, engine, env } = await start(
    flip(first.disk, 'wal-00000001', offsetOf(first.disk, 'key-3')),
  );
  const progress = () => undefined;
  const rows = new MemoryDisk();
  const member = memoryEngine('inmem', rows);
  await copyStorage(engine, member, { crypto: env.crypto, aheadMax: 1, progress });
  rows.rows.delete('g/1/log/0000000000000005');
  const back = new VolumeDisk();
  await copyStorage(member, await openFolderEngine(back, env), { crypto: env.crypto, aheadMax: 1, progress });
  assert.deepEqual(await holes((await start(back.crashed())).ledger), [3, 5]);
  await ledger.truncateBefore(2);
  await ledger.compact();
  assert.deepEqual(await holes(ledger), [3]);
  await ledger.truncateBefore(4);
  assert.deepEqual(await holes(ledger), []);
});

test('a start says when it drops the last frame', async () => {
  const { disk } = await sixCommits();
  assert.doesNotMatch(logged((await start(disk.crashed())).env), /dropped/);
  const { env } = await start(flip(disk.crashed(), 'wal-00000001', offsetOf(disk, 'key-6')));
  assert.match(logged(env), /dropped an incomplete or invalid commit.*"last_index":5/);
});

test('a damaged or missing checkpoint is rebuilt from the WAL', async () => {
  const first = await sixCommits(1024);
  await first.ledger.truncateBefore(4);
  await first.ledger.compact();
  await write(first.ledger, { 'shared/key-1': undefined });
  await first.close();
  const missing = first.disk.crashed();
  missing.files.delete(`${FOLDER}/state`);
  // Byte 18 is the number of the format.
  for (const image of [missing, ...[0, 18, 60].map((at) => flip(first.disk.crashed(), 'state', at))]) {
    assert.match(logged((await start(image)).env), /being rebuilt from the WAL/);
    const { ledger, env } = await start(image.crashed());
    assert.deepEqual(await holes(ledger), []);
    assert.doesNotMatch(logged(env), /rebuilt|damaged/);
    assert.deepEqual(ledger.head(), first.ledger.head());
    assert.equal(await valueAt(ledger, 'own/last'), '6');
    assert.deepEqual((await ledger.verify()).corrupted, []);
  }
});

test('a checkpoint is not rebuilt from a damaged WAL', async () => {
  const { disk, close } = await sixCommits();
  await close();
  flip(flip(disk, 'state', 60), 'wal-00000001', offsetOf(disk, 'key-3'));
  await assert.rejects(start(disk), /state is damaged, and cannot be rebuilt from the WAL: promote/);
});

test('a start names the last segment when it is missing', async () => {
  const first = await start();
  await write(first.ledger, { 'shared/a': '1' });
  await first.close();
  assert.ok(first.disk.files.delete(`${FOLDER}/wal-00000001`));
  await assert.rejects(start(first.disk), /wal-00000001 is missing/);
});

test('an old segment that somebody deleted only shortens the retained WAL', async () => {
  const first = await start();
  await fill(first.ledger, 1500);
  await first.close();
  assert.ok(first.disk.files.delete(`${FOLDER}/wal-00000001`));
  const { ledger, env } = await start(first.disk);
  assert.match(logged(env), /old WAL segments are missing/);
  assert.ok(ledger.oldest() > 1 && ledger.oldest() < ledger.head().index);
  assert.deepEqual(await ledger.read(1, 1000), []);
  assert.equal((await everyRecord(ledger)).length, ledger.head().index + 1 - ledger.oldest());
  assert.equal(await valueAt(ledger, 'shared/key-1'), 'v of shared/key-1');
  await write(ledger, { 'shared/later': '1' });
  await ledger.compact();
});

test('a damaged page fails its readers, is named by the check, and is rebuilt from the data', async () => {
  const first = await start();
  await fill(first.ledger, 1500);
  await first.ledger.compact();
  await first.close();
  const [path = ''] = names(first.disk, 'pages-shared');
  first.disk.bytesOf(path).fill(7, 0, 40);
  const { ledger, env, disk } = await start(first.disk);
  assert.deepEqual((await ledger.verify()).corrupted, ['shared/00']);
  await ledger.compact();
  assert.match(logged(env), /is being rebuilt/);
  assert.deepEqual((await ledger.verify()).corrupted, []);
  assert.equal(ledger.head().root, first.ledger.head().root);
  assert.ok(!disk.files.has(path));
});

test('a commit that meets a damaged page writes nothing, and neither does its group', async () => {
  const first = await start();
  await fill(first.ledger, 1500);
  await first.ledger.compact();
  await first.close();
  first.disk.bytesOf(names(first.disk, 'pages-shared')[0] ?? '').fill(7);
  const { ledger } = await start(first.disk);
  const writes = [write(ledger, { 'local/a': '1' }), write(ledger, { 'local/b': '2', 'shared/key-1': '3' })];
  for (const each of writes) await assert.rejects(each, /a page of the Merkle tree is damaged/);
  await ledger.compact();
  assert.deepEqual(await contents(ledger, 'local'), {});
  assert.equal(await valueAt(ledger, 'shared/key-1'), 'v of shared/key-1');
});

test('a rebuild that meets a full disk leaves no file behind, and is tried again', async () => {
  const first = await start();
  await fill(first.ledger, 300);
  await first.ledger.compact();
  await first.close();
  const before = names(first.disk, 'pages-');
  first.disk.bytesOf(names(first.disk, 'pages-shared')[0] ?? '').fill(7);
  const { ledger, disk, env } = await start(first.disk);
  disk.isFull = true;
  await assert.rejects(valueAt(ledger, 'shared/key-1'), /a page of the Merkle tree is damaged/);
  await assert.rejects(ledger.compact(), NoFreeSpace);
  await env.clock.advance(10_000);
  assert.deepEqual(names(disk, 'pages-'), before);
  disk.isFull = false;
  await env.clock.advance(10_000);
  await assert.rejects(valueAt(ledger, 'shared/key-1'));
  await env.clock.advance(1000);
  assert.equal(await valueAt(ledger, 'shared/key-1'), 'v of shared/key-1');
});

test('without its index file a start builds the index from the data', async () => {
  const first = await start();
  await fill(first.ledger, 1500);
  await first.ledger.compact();
  await first.close();
  first.disk.bytesOf(`${FOLDER}/index`).fill(1, 500, 520);
  const { ledger, env } = await start(first.disk);
  assert.match(logged(env), /the data is intact/);
  assert.deepEqual(ledger.head(), first.ledger.head());
});

test('a full disk refuses commits, serves reads, and takes commits again', async () => {
  const { ledger, disk } = await start();
  await fill(ledger, 300);
  disk.isFull = true;
  await assert.rejects(write(ledger, { 'shared/late': '1' }), NoFreeSpace);
  assert.equal(await valueAt(ledger, 'shared/key-299'), 'v of shared/key-299');
  assert.deepEqual(
    (await start(Object.assign(disk.crashed(), { isFull: true }))).ledger.head(),
    ledger.head(),
  );
  disk.isFull = false;
  await write(ledger, { 'shared/late': '2' });
  assert.equal(await valueAt((await start(disk.crashed())).ledger, 'shared/late'), '2');
});

test('a compaction leaves no trace of deleted entries whose WAL entries are truncated', async () => {
  const { ledger, disk } = await start();
  await fill(ledger, 400);
  await write(ledger, { 'shared/~filtered': 'x' });
  await ledger.compact();
  const { position } = await write(ledger, { 'shared/~filtered': undefined });
  await fill(ledger, 100, 'later');
  const kept = (await everyRecord(ledger)).slice(position.index);
  await ledger.truncateBefore(position.index + 1);
  assert.notDeepEqual(holds(disk, '~filtered'), []);
  await ledger.compact();
  assert.deepEqual(holds(disk, '~filtered'), []);
  assert.deepEqual(await everyRecord((await start(disk.crashed())).ledger), kept);
});

test('a staged generation is filled, adopted with its index, and the old folder is deleted', async () => {
  const source = await open();
  await fill(source.ledger, 2000);
  const { ledger, disk } = await start();
  await fill(ledger, 10, 'old');
  const staged = await ledger.stage();
  await staged.beginRepair();
  const filling = staged.bulkLoad();
  assert.ok(filling);
  for (
    let page = await source.ledger.scan('', 1e6);
    page.length > 0;
    page = await source.ledger.scan(page.at(-1)?.key ?? '', 1e6)
  )
    await filling.add(page);
  await filling.finish(() => undefined);
  await staged.settle(source.ledger.head());
  await ledger.adopt(staged);
  await fill(source.ledger, 100, 'new');
  await ledger.apply(await source.ledger.read(ledger.head().index + 1, 1e6));
  await ledger.close();
  const after = await start(disk.crashed());
  assert.doesNotMatch(logged(after.env), /Merkle/);
  assert.deepEqual(await contents(after.ledger), await contents(source.ledger));
  assert.deepEqual(names(after.disk, FOLDER), []);
});

test('a store of rows is converted whole, also when the conversion is cut off, and its readers refuse it afterwards', async () => {
  const old = await open();
  await fill(old.ledger, 3000);
  await write(old.ledger, { 'own/role': 'primary', 'local/token': 't' });
  await old.ledger.truncateBefore(20);
  const next = dice(testEnv('conversion'));
  const disk = Object.assign(new VolumeDisk(), { root: old.disk.clone() });
  const images: VolumeDisk[] = [];
  const beforeEffect = async () => void (next(12) === 0 && images.push(disk.crashed(next)));
  await start(disk, { beforeEffect });
  assert.deepEqual((await open(images[0]?.root.clone())).ledger.head(), old.ledger.head());
  for (const image of [disk.crashed(), ...images]) {
    const { ledger, env } = await start(image);
    assert.doesNotMatch(logged(env), /Merkle/);
    assert.deepEqual(ledger.head(), old.ledger.head());
    assert.equal(await valueAt(ledger, 'own/role'), 'primary');
    assert.deepEqual(await everyRecord(ledger), await everyRecord(old.ledger));
    assert.deepEqual((await ledger.verify()).corrupted, []);
  }
  await assert.rejects(open(disk.root), /the data has format 3, which this version cannot read/);
});

test('an entry that was damaged before the conversion is still detected', async () => {
  const old = await open();
  await fill(old.ledger, 100);
  const row = 'g/1/data/shared/key-7';
  old.disk.rows.set(row, flipped(old.disk.rows.get(row)));
  const { ledger } = await start(Object.assign(new VolumeDisk(), { root: old.disk }));
  await assert.rejects(valueAt(ledger, 'shared/key-7'), /is damaged/);
  assert.equal(await valueAt(ledger, 'shared/key-8'), 'v of shared/key-8');
});

test('a copy to an engine of rows and back keeps every row', async () => {
  const first = await start();
  await fill(first.ledger, 700);
  await write(first.ledger, { 'own/role': 'primary' });
  const options = { crypto: first.env.crypto, aheadMax: 1, progress: () => undefined };
  const rows = new MemoryDisk();
  await copyStorage(first.engine, memoryEngine('inmem', rows), options);
  const middle = await open(rows.clone());
  assert.doesNotMatch(logged(middle.env), /Merkle/);
  const disk = new VolumeDisk();
  await copyStorage(memoryEngine('inmem', rows), await openFolderEngine(disk, first.env), options);
  const { ledger } = await start(disk.crashed());
  assert.deepEqual(ledger.head(), first.ledger.head());
  assert.equal(text((await ledger.begin().get('own/role')) ?? utf8('')), 'primary');
  assert.deepEqual(await everyRecord(ledger), await everyRecord(first.ledger));
});
