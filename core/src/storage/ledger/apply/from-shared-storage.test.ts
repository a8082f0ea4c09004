import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NotActive } from '../../../base/refusal.ts';
import { testEnv } from '../../../base/testing/env.ts';
import { FencedError } from '../../engine/engine.ts';
import { MemoryDisk, memoryEngine } from '../../engine/memory.ts';
import { nextEpoch } from '../epochs.ts';
import { Conflict } from '../ledger.ts';
import { followLedger } from '../open.ts';
import type { LastKnownState, StandbyLedger } from '../standby-ledger.ts';
import { contents, damageRecord, open, openWith, tamper, valueAt, write } from '../testing/world.ts';

async function follower(disk: MemoryDisk, seen?: LastKnownState, env = testEnv()): Promise<StandbyLedger> {
  return followLedger(memoryEngine('inmem', disk), env, seen);
}

async function takeOver(ledger: StandbyLedger, disk: MemoryDisk) {
  return ledger.write(await memoryEngine('inmem', disk).acquire());
}

describe('a ledger that another node writes', () => {
  it('follows commits, reports them, and reads what is newer than it knows', async () => {
    const { ledger, disk } = await openWith({ 'shared/a': '1', 'local/b': '1', 'own/role': 'primary' });
    const reader = await follower(disk);
    assert.deepEqual(reader.head(), ledger.head());
    const told: string[] = [];
    reader.onChange((keys) => told.push(...keys));
    await write(ledger, { 'shared/a': '2', 'local/b': undefined, 'own/role': 'secondary' });
    assert.equal(await valueAt(reader, 'shared/a'), '2');
    assert.equal(await valueAt(reader, 'local/b'), undefined);
    assert.equal(await valueAt(reader, 'own/role'), 'secondary');
    await reader.follow();
    assert.deepEqual(reader.head(), ledger.head());
    assert.deepEqual(told.sort(), ['local/b', 'shared/a']);
    assert.deepEqual(await reader.verify(), await ledger.verify());
    assert.deepEqual(reader.epochs(), ledger.epochs());
  });

  it('counts the WAL from before its start, and what the other node has written and truncated since', async () => {
    const { ledger, disk } = await open();
    for (const bytes of [9000, 5000]) await write(ledger, { 'shared/a': 'x'.repeat(bytes) });
    const reader = await follower(disk);
    await write(ledger, { 'shared/b': '1' });
    await ledger.truncateBefore(2);
    const sizes = (await ledger.read(2, 1e9)).map(({ bytes }) => bytes.length);
    await takeOver(reader, disk);
    assert.deepEqual(await reader.logSize(5000), { bytes: sizes.reduce((x, y) => x + y), fitsFrom: 3 });
  });

  it('notices a resync that ends at the same position', async () => {
    const { ledger, disk } = await openWith({ 'shared/a': '1', 'shared/b': '1' });
    const reader = await follower(disk);
    await ledger.beginRepair();
    await ledger.patch([{ key: 'shared/a', value: undefined }]);
    await ledger.settle(ledger.head());
    await takeOver(reader, disk);
    assert.deepEqual([reader.head(), (await reader.verify()).corrupted], [ledger.head(), []]);
  });

  it('leaves the takeover to others for a while when its data and its index are both damaged', async () => {
    const { ledger, disk } = await openWith({ 'shared/a': '1', 'shared/b': '1' });
    await ledger.truncateBefore(ledger.head().index + 1);
    const rows = [
      'g/1/data/shared/a',
      ...[...disk.rows.entries('g/1/index/', 'g/1/index0')].map(([key]) => key),
    ];
    await tamper(
      disk,
      rows.map((key) => ({ key, value: undefined })),
    );
    let reader = await follower(disk);
    for (let attempt = 0; attempt < 30; attempt++) {
      await assert.rejects(takeOver(reader, disk), /another node should become active/);
      reader = await follower(disk, reader.seen());
    }
    await takeOver(reader, disk);
    assert.deepEqual([await valueAt(reader, 'shared/b'), reader.integrity.isIndexLost], ['1', true]);
  });

  it('starts, follows and takes over across damaged WAL entries', async () => {
    const { ledger, disk } = await open();
    for (const value of '123') await write(ledger, { 'shared/a': value });
    damageRecord(disk, 2);
    const reader = await follower(disk);
    for (const value of '456') await write(ledger, { 'shared/a': value });
    damageRecord(disk, 5);
    assert.equal(await takeOver(reader, disk), false);
    assert.deepEqual(reader.head(), ledger.head());
    assert.equal(await valueAt(reader, 'shared/a'), '6');
  });

  it('ends a follow although the writer commits between any two reads', async () => {
    const { ledger, disk } = await openWith({ 'shared/a': '0' });
    const engine = memoryEngine('inmem', disk);
    const get = engine.get.bind(engine);
    engine.get = (key) => write(ledger, { 'shared/a': String(ledger.head().index) }).then(() => get(key));
    const reader = await followLedger(engine, testEnv());
    const { index } = ledger.head();
    await reader.follow();
    assert.ok(reader.head().index >= index);
  });

  it('never sees half of a WAL entry', async () => {
    const { ledger, disk } = await openWith({ 'shared/a': '1', 'shared/b': '1' });
    const reader = await follower(disk);
    const tx = reader.begin();
    await tx.get('shared/a');
    await write(ledger, { 'shared/a': '2', 'shared/b': '2' });
    await tx.get('shared/b');
    await assert.rejects(reader.validate(tx), Conflict);
  });

  it('refuses to write', async () => {
    const { ledger, disk } = await openWith({ 'shared/a': '1' });
    const reader = await follower(disk);
    await assert.rejects(write(reader, { 'shared/a': '2' }), NotActive);
    assert.equal(await valueAt(reader, 'shared/a'), '1');
    await write(ledger, { 'shared/a': '3' });
    assert.equal(await valueAt(reader, 'shared/a'), '3');
  });

  it('follows over a log that was cut short, a repair and another generation', async () => {
    const source = await open();
    for (let i = 0; i < 30; i++) await write(source.ledger, { [`shared/new${i}`]: `${i}` });
    const { ledger, disk } = await openWith({ 'shared/old': '1' });
    const reader = await follower(disk);
    for (let i = 0; i < 9; i++) await write(ledger, { 'shared/old': `${i}` });
    await ledger.truncateBefore(ledger.head().index);
    await reader.follow();
    assert.deepEqual(reader.head(), ledger.head());
    assert.equal(reader.oldest(), ledger.oldest());

    let replaced = 0;
    reader.onReplace(() => {
      replaced += 1;
    });
    await ledger.beginRepair();
    await reader.follow();
    assert.equal(reader.repairing(), true);
    await ledger.patch([{ key: 'shared/old', value: undefined }]);
    await ledger.patchFromWal(await source.ledger.read(1, 1e9));
    assert.equal(await valueAt(reader, 'shared/new3'), '3');
    await ledger.settle(source.ledger.head());
    await reader.follow();
    assert.ok(replaced > 0);
    assert.deepEqual(reader.head(), ledger.head());
    assert.deepEqual(await contents(reader), await contents(source.ledger));

    const staged = await ledger.stage();
    await write(staged, { 'shared/staged': '1' });
    await ledger.adopt(staged);
    await reader.follow();
    assert.equal(await valueAt(reader, 'shared/staged'), '1');
    assert.deepEqual(reader.head(), ledger.head());
  });

  it('starts on an empty store, and sees what the first writer creates', async () => {
    const disk = new MemoryDisk();
    const reader = await follower(disk);
    assert.equal(await valueAt(reader, 'shared/a'), undefined);
    const { ledger } = await open(disk);
    await write(ledger, { 'shared/a': '1' });
    await reader.follow();
    assert.equal(await valueAt(reader, 'shared/a'), '1');
    const empty = new MemoryDisk();
    const first = await follower(empty);
    assert.equal(await takeOver(first, empty), false);
    await write(first, { 'shared/a': '1' });
    assert.deepEqual(await contents((await open(empty)).ledger), { 'shared/a': '1' });
  });
});

describe('a ledger that becomes the writer', () => {
  it('has everything that was committed, and the old one commits no more', async () => {
    const { ledger, disk } = await openWith({ 'shared/a': '1' });
    const reader = await follower(disk);
    await write(ledger, { 'shared/b': '1', 'own/role': 'x' });
    const begun = reader.begin();
    await begun.get('own/role');
    assert.equal(await takeOver(reader, disk), false);
    await assert.rejects(write(ledger, { 'shared/c': '1' }), FencedError);
    begun.put('shared/d', new Uint8Array([1]));
    await assert.rejects(reader.commit(begun), Conflict);
    await write(reader, { 'shared/a': '2' });
    assert.deepEqual(await contents(reader), { 'shared/a': '2', 'shared/b': '1' });
    const { corrupted, root } = await reader.verify();
    assert.deepEqual([corrupted, root], [[], reader.head().root]);
    await reader.close();
    const again = await open(disk);
    assert.deepEqual(await contents(again.ledger), { 'shared/a': '2', 'shared/b': '1' });
  });

  it('restores from memory the last WAL entries that the store has lost', async () => {
    const { ledger, disk } = await openWith({ 'shared/a': '1' });
    const reader = await follower(disk);
    const replica = disk.clone();
    await write(ledger, { 'shared/a': '2', 'shared/b': '2' });
    await write(ledger, { 'shared/a': undefined, 'shared/c': '3' });
    await reader.follow();
    const head = reader.head();
    await reader.close();
    const next = await follower(replica, reader.seen());
    assert.equal(await valueAt(next, 'shared/a'), '1', 'until then it tells what is stored');
    assert.equal(await takeOver(next, replica), true);
    assert.deepEqual(next.head(), head);
    assert.deepEqual(await contents(next), { 'shared/b': '2', 'shared/c': '3' });
    const again = await open(replica);
    assert.deepEqual(again.ledger.head(), head);
  });

  it('remembers them also when the store goes back twice', async () => {
    const { ledger, disk } = await openWith({ 'shared/a': '1' });
    const older = disk.clone();
    await write(ledger, { 'shared/a': '2' });
    const newer = disk.clone();
    const reader = await follower(disk);
    await write(ledger, { 'shared/b': '3' });
    await reader.follow();
    const head = reader.head();
    const second = await follower(newer, reader.seen());
    const third = await follower(older, second.seen());
    assert.equal(await valueAt(third, 'shared/a'), '1');
    assert.equal(await takeOver(third, older), true);
    assert.deepEqual(third.head(), head);
    assert.deepEqual(await contents(third), { 'shared/a': '2', 'shared/b': '3' });
  });

  it('reports which WAL entries are lost when others have replaced them', async () => {
    const { ledger, disk } = await openWith({ 'shared/a': '1' });
    const replica = disk.clone();
    const env = testEnv();
    await write(ledger, { 'shared/a': '2' });
    await write(ledger, { 'shared/a': '3' });
    const reader = await follower(disk, undefined, env);
    await write(ledger, { 'shared/a': '4' });
    await reader.follow();
    const { index } = reader.head();
    const other = await open(replica);
    await write(other.ledger, { 'shared/b': '1' });
    const next = await follower(replica, reader.seen(), env);
    assert.equal(await takeOver(next, replica), true);
    assert.deepEqual(await contents(next), { 'shared/a': '1', 'shared/b': '1' });
    const line = env.log.lines.find(({ message }) => /has lost acknowledged WAL entries/.test(message));
    assert.equal(line?.fields['to_index'], index);
  });

  it('leaves the new epoch to whoever has begun one since the loss', async () => {
    const { ledger, disk } = await openWith({ 'shared/a': '1' });
    const replica = disk.clone();
    await write(ledger, { 'shared/a': '2' });
    const reader = await follower(disk);
    const other = await open(replica);
    await write(other.ledger, { 'shared/b': '1' });
    const { entropy } = other.env;
    const epoch = nextEpoch(other.ledger.epochs(), other.ledger.head(), 'cluster', { entropy, now: 5 });
    await other.ledger.openEpoch(epoch, other.ledger.begin());
    const next = await follower(replica, reader.seen());
    assert.equal(await takeOver(next, replica), false);
  });
});
