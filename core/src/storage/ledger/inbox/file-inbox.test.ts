import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toHex } from '../../../base/bytes.ts';
import { INBOX_OPS_MAX } from '../../../base/limits.ts';
import { testEnv, untilIdle } from '../../../base/testing/env.ts';
import { NoFreeSpace } from '../../engine/engine.ts';
import { memoryEngine } from '../../engine/memory.ts';
import { VolumeDisk } from '../../engine/testing/memory-volume.ts';
import { copyStorage } from '../copy/migration.ts';
import { nextEpoch } from '../epochs.ts';
import { openFolderEngine } from '../folder/testing/store.ts';
import { Generations } from '../layout/generations.ts';
import { Divergence, type EncodedRecord, type LogRecord } from '../ledger.ts';
import { openLedger } from '../open.ts';
import { PagedLayout } from '../pages/paged-layout.ts';
import { StateMachine } from '../state-machine.ts';
import { dice, open, valueAt, write } from '../testing/world.ts';
import { decodeRecord, encodeRecord } from '../wal/record.ts';
import { durableIndex } from './durable-index.ts';
import { FileInbox } from './file-inbox.ts';

/** A primary with 30 WAL entries. `between` gives those from one index to another. */
async function primary() {
  const { ledger } = await open();
  for (let n = 1; n <= 30; n++) await write(ledger, { [`shared/k/${n % 7}`]: `${n} `.repeat(60) });
  const records = await ledger.read(1, 1e6);
  return { source: ledger, between: (from: number, to: number) => records.slice(from - 1, to) };
}

async function secondary(disk = new VolumeDisk(), beforeEffect = async () => undefined) {
  const env = testEnv();
  const engine = await openFolderEngine(disk, env, { beforeEffect });
  const ledger = await openLedger(engine, await engine.acquire(), env);
  assert.ok(ledger.inbox !== undefined);
  return { env, disk, engine, ledger, inbox: ledger.inbox };
}

/** A secondary that has applied WAL entry 1, and has stored those up to `last` from a primary that has more. */
async function withBacklog(last = 20) {
  const [theirs, ours] = [await primary(), await secondary()];
  await ours.ledger.apply(theirs.between(1, 1));
  await ours.inbox.receive(theirs.between(2, last), undefined);
  return { ...theirs, ...ours };
}

function inboxFiles(disk: VolumeDisk): string[] {
  return [...disk.files.keys()].filter((path) => path.includes('/inbox-'));
}

function changed(encoded: EncodedRecord | undefined, change: (record: LogRecord) => Partial<LogRecord>) {
  assert.ok(encoded !== undefined);
  const record = decodeRecord(encoded.bytes);
  const bytes = encodeRecord({ ...record, ...change(record) });
  return { index: encoded.index, hash: toHex(testEnv().crypto.sha256(bytes)), bytes };
}

test('a backlog is stored first, and applied once the primary has nothing more or falls silent', async () => {
  const { source, between, env, disk, ledger, inbox } = await withBacklog();
  await untilIdle();
  assert.deepEqual([ledger.head().index, durableIndex(ledger)], [1, 20]);
  await env.clock.advance(100);
  assert.deepEqual([ledger.head().index, inbox.lastIndex], [20, undefined]);
  await inbox.receive(between(21, 30), source.head());
  await untilIdle();
  assert.deepEqual(ledger.head(), source.head());
  assert.deepEqual(inboxFiles(disk), []);
  inbox.throwDivergence();
});

test('a WAL entry that does not continue the chain is refused with its whole batch', async () => {
  const { between, ledger, inbox } = await withBacklog();
  const [next, second] = between(21, 22);
  assert.ok(next !== undefined && second !== undefined);
  for (const wrong of [
    { ...second, hash: next.hash },
    changed(second, () => ({ previousHash: '0'.repeat(64) })),
    changed(second, ({ epoch }) => ({ epoch: { ...epoch, counter: 9 } })),
    changed(second, ({ ops }) => ({ ops: ops.map((op) => ({ ...op, key: 'own/role' })) })),
    ...between(23, 23),
  ]) {
    await assert.rejects(inbox.receive([next, wrong], undefined), Divergence);
    assert.equal(durableIndex(ledger), 20);
  }
});

test('a change of the keyring is applied before it is acknowledged, after all pending entries', async () => {
  const { source, ledger, inbox } = await withBacklog(30);
  await write(source, { 'shared/core/keyring': 'rotated' });
  await inbox.receive(await source.read(31, 1e6), undefined);
  assert.deepEqual(ledger.head(), source.head());
});

test('the ledger writes no WAL entry of its own while acknowledged ones wait', async () => {
  const { env, ledger, inbox } = await withBacklog();
  const promote = () =>
    ledger.openEpoch(nextEpoch(ledger.epochs(), ledger.head(), 'b', { ...env, now: 0 }), ledger.begin());
  await assert.rejects(promote(), /has yet to apply/);
  await assert.rejects(write(ledger, { 'shared/x': '1' }), /has yet to apply/);
  await write(ledger, { 'own/contact': '1' });
  await inbox.drain();
  assert.equal((await promote()).position.index, 21);
});

test('a power cut at any moment loses nothing that was acknowledged', async () => {
  const { source, between } = await primary();
  const choose = dice(testEnv());
  const disk = new VolumeDisk();
  const images: { image: VolumeDisk; acknowledged: number }[] = [];
  let acknowledged = 0;
  const { ledger, inbox } = await secondary(disk, async () => {
    for (let n = 0; n < 3 && acknowledged > 0; n++)
      images.push({ image: disk.crashed(choose), acknowledged });
  });
  await ledger.apply(between(1, 1));
  for (acknowledged = 1; acknowledged < 29; acknowledged += 7) {
    if (acknowledged === 15) void inbox.drain();
    await inbox.receive(between(acknowledged + 1, acknowledged + 7), undefined);
  }
  await inbox.drain();
  assert.ok(images.length > 30);
  for (const { image, acknowledged } of images) {
    const after = await secondary(image);
    const { index } = after.ledger.head();
    assert.ok(index >= acknowledged, `${index} of ${acknowledged}`);
    assert.deepEqual(inboxFiles(image), []);
    await after.ledger.apply(between(index + 1, 30));
    assert.deepEqual(after.ledger.head(), source.head());
  }
});

test('an acknowledged WAL entry that replaces an unexpected value is applied, and reported once', async () => {
  const { between, ledger, inbox } = await withBacklog(29);
  const misfit = changed(between(30, 30)[0], ({ ops }) => ({
    ops: ops.map((op) => ({ ...op, was: undefined })),
  }));
  await inbox.receive([misfit], undefined);
  await inbox.drain();
  assert.equal(await valueAt(ledger, 'shared/k/2'), '30 '.repeat(60));
  assert.throws(() => inbox.throwDivergence(), /WAL entry 30 replaces a value that we do not have/);
  inbox.throwDivergence();
});

test("the primary's Merkle root is compared when its head is applied", async () => {
  const { source, between, inbox } = await withBacklog();
  await inbox.receive(between(21, 30), { ...source.head(), root: '0'.repeat(64) });
  await inbox.drain();
  assert.throws(() => inbox.throwDivergence(), /state at index 30 differs/);
});

test('a damaged file is applied up to the damage, and the loss is reported', async () => {
  const { between, env, disk, ledger, inbox } = await withBacklog(18);
  await inbox.receive(between(19, 20), undefined);
  const bytes = disk.bytesOf(inboxFiles(disk)[0] ?? '');
  bytes.fill(0, bytes.length - 9, bytes.length - 6);
  await inbox.drain();
  assert.deepEqual([ledger.head().index, durableIndex(ledger), inboxFiles(disk)], [18, 18, []]);
  assert.equal(env.metrics.value('vault.storage.lost_records'), 2);
  assert.throws(() => inbox.throwDivergence(), /WAL entry 19 was damaged/);
});

test('a start reports damage before an intact batch as a loss', async () => {
  const { between, disk, inbox } = await withBacklog(10);
  await inbox.receive(between(11, 30), undefined);
  const image = disk.crashed();
  image.bytesOf(inboxFiles(image)[0] ?? '').fill(0xff, 100, 104);
  const { env, ledger } = await secondary(image);
  assert.equal(ledger.head().index, 1);
  assert.equal(env.metrics.value('vault.storage.lost_records'), 29);
  assert.match(JSON.stringify(env.log.lines), /has lost WAL entries/);
});

test('a WAL entry that the engine refuses never enters the inbox', async () => {
  const { between, disk, ledger, inbox } = await withBacklog();
  const ops = Array.from({ length: 66_000 }, (_, n) => ({
    key: `shared/${n}`,
    value: undefined,
    was: undefined,
  }));
  await assert.rejects(inbox.receive([changed(between(21, 21)[0], () => ({ ops }))], undefined));
  assert.equal(ledger.head().index, 20);
  await write((await secondary(disk.crashed())).ledger, { 'own/role': 'secondary' });
});

test('a backlog is applied although pages and data are both damaged, and the check names the damage', async () => {
  const { between } = await primary();
  const first = await secondary();
  await first.ledger.apply(between(1, 3));
  await first.ledger.compact();
  await first.ledger.close();
  await first.engine.close();
  const { disk } = first;
  const { ledger, inbox } = await secondary(disk);
  disk.bytesOf([...disk.files.keys()].find((path) => path.includes('pages-shared')) ?? '').fill(7);
  disk.tables.get('generations/1/data')?.disk.rows.set('shared/surplus', Uint8Array.of(1));
  await inbox.receive(between(4, 30), undefined);
  await inbox.drain();
  assert.equal(ledger.head().index, 30);
  assert.notDeepEqual((await ledger.verify()).corrupted, []);
});

test('a file of a newer format stops the start', async () => {
  const image = (await withBacklog()).disk.crashed();
  image.bytesOf(inboxFiles(image)[0] ?? '')[0] = 2;
  await assert.rejects(secondary(image), /inbox file has format 2/);
});

test('on a full disk nothing more is acknowledged, and pending entries are applied when space is freed', async () => {
  const { between, env, disk, ledger, inbox } = await withBacklog();
  disk.isFull = true;
  await assert.rejects(inbox.receive(between(21, 30), undefined), NoFreeSpace);
  await env.clock.advance(3000);
  assert.deepEqual([ledger.head().index, durableIndex(ledger)], [1, 20]);
  assert.match(inbox.failure ?? '', /no space/);
  disk.isFull = false;
  await env.clock.advance(1000);
  assert.deepEqual([ledger.head().index, inbox.failure], [20, undefined]);
});

test('a full inbox takes more only as it is applied', async () => {
  const { between } = await primary();
  for (const limits of [
    { bytesMax: 1e6, opsMax: 10 },
    { bytesMax: 2500, opsMax: INBOX_OPS_MAX },
  ]) {
    const env = testEnv();
    const engine = await openFolderEngine(new VolumeDisk(), env);
    const fence = await engine.acquire();
    const machine = new StateMachine(
      engine,
      fence,
      env,
      await new Generations(new PagedLayout(engine), fence, env).open(),
    );
    const inbox = new FileInbox(machine, engine.folders, limits);
    const unapplied: number[] = [];
    for (let last = 5; last <= 30; last += 5) {
      await inbox.receive(between(last - 4, last), undefined);
      unapplied.push(last - machine.content.head.index);
    }
    assert.deepEqual(unapplied, [0, 5, 10, 5, 10, 5]);
  }
});

test('a storage with a backlog is not copied without it', async () => {
  const { env, disk } = await withBacklog();
  const stopped = await openFolderEngine(disk.crashed(), env);
  const options = { crypto: env.crypto, aheadMax: 1, progress: () => undefined };
  await assert.rejects(copyStorage(stopped, memoryEngine(), options), /not applied yet/);
});
