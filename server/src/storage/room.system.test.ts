import assert from 'node:assert/strict';
import { existsSync, mkdtempDisposableSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { diskBytes, keptFree, passingProblem, Room, Spare, sizesFor } from './room.ts';

const MIB = 1024 * 1024;

test('a small disk keeps a quarter free at most, a large one 128 MiB', () => {
  assert.equal(sizesFor(64 * MIB).reserve, 16 * MIB);
  assert.equal(sizesFor(1024 * MIB).reserve, 32 * MIB);
  assert.equal(sizesFor(Number.POSITIVE_INFINITY).reserve, 128 * MIB);
});

test('a disk below 128 MiB keeps room to merge all data, so that a merge never fills it', () => {
  const { reserve } = sizesFor(48 * MIB);
  assert.equal(keptFree(reserve, 2 * MIB), 12 * MIB);
  assert.equal(keptFree(reserve, 20 * MIB), 23 * MIB);
  assert.equal(keptFree(sizesFor(100 * MIB).reserve, 70 * MIB), 30.25 * MIB);
  assert.equal(keptFree(sizesFor(128 * MIB).reserve, 90 * MIB), 32 * MIB);
});

test('clients stop at the reserve, the role of the cluster may use three quarters of it', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-room-'));
  // A reserve above all that any disk has left.
  const none = new Room(folder.path, { table: MIB, reserve: Number.MAX_SAFE_INTEGER });
  assert.equal(await none.takes(1, 'ordinary'), false);
  assert.equal(none.isShort(), true);
  const room = new Room(folder.path, { table: MIB, reserve: 0 });
  assert.equal(await room.takes(1, 'ordinary'), true);
  assert.equal(await room.takes(Number.MAX_SAFE_INTEGER, 'urgent'), false);
  assert.equal(room.isShort(), false);
});

test('what a start takes is laid aside once, and free when it is needed', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-room-'));
  const spare = new Spare(folder.path);
  assert.equal(await spare.use(), false);
  await spare.lay();
  const [name = ''] = readdirSync(folder.path);
  assert.equal(statSync(join(folder.path, name)).size, 2 * sizesFor(await diskBytes(folder.path)).table);
  assert.equal(await spare.use(), true);
  assert.deepEqual(readdirSync(folder.path), []);
});

test('whether a start would succeed is tried by writing, and leaves nothing behind', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-room-'));
  writeFileSync(join(folder.path, '000003.log'), 'x');
  const room = new Room(folder.path, { table: MIB, reserve: MIB });
  assert.equal(await room.takesStart(), true);
  assert.deepEqual(readdirSync(folder.path), ['000003.log']);
  const gone = join(folder.path, 'gone');
  assert.equal(await new Room(gone, { table: MIB, reserve: MIB }).takesStart(), false);
  assert.equal(existsSync(gone), false);
});

test('a full disk is told apart from a broken one', () => {
  assert.equal(passingProblem('IO error: /d/000003.log: No space left on device'), 'no space left on device');
  const unnamed = Object.assign(new Error('UNKNOWN: unknown error, write'), {
    errno: -constants.errno.EDQUOT,
  });
  for (const error of [unnamed, new Error('cannot use the folder', { cause: unnamed })])
    assert.equal(passingProblem(error), 'disk quota exceeded');
  assert.equal(passingProblem('EDQUOT: disk quota exceeded, write'), 'disk quota exceeded');
  assert.equal(passingProblem('IO error: /d/000003.log: Input/output error'), undefined);
});
