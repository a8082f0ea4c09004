import assert from 'node:assert/strict';
import { existsSync, mkdtempDisposableSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  diskBytes,
  FreeSpace,
  requiredFreeSpace,
  SpareFile,
  sizesFor,
  transientDiskProblem,
} from './free-space.ts';

const MIB = 1024 * 1024;

test('a small disk keeps a quarter free at most, a large one 128 MiB', () => {
  assert.equal(sizesFor(64 * MIB).reserve, 16 * MIB);
  assert.equal(sizesFor(1024 * MIB).reserve, 32 * MIB);
  assert.equal(sizesFor(Number.POSITIVE_INFINITY).reserve, 128 * MIB);
});

test('a disk below 128 MiB keeps space to compact all data, so that a compaction never fills it', () => {
  const { reserve } = sizesFor(48 * MIB);
  assert.equal(requiredFreeSpace(reserve, 2 * MIB), 12 * MIB);
  assert.equal(requiredFreeSpace(reserve, 20 * MIB), 23 * MIB);
  assert.equal(requiredFreeSpace(sizesFor(100 * MIB).reserve, 70 * MIB), 30.25 * MIB);
  assert.equal(requiredFreeSpace(sizesFor(128 * MIB).reserve, 90 * MIB), 32 * MIB);
});

test('client writes stop at the reserve, and urgent writes may use three quarters of it', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-room-'));
  // A reserve above all that any disk has left.
  const none = new FreeSpace(folder.path, { table: MIB, reserve: Number.MAX_SAFE_INTEGER });
  assert.equal(await none.tryReserve(1, 'ordinary'), false);
  assert.equal(none.isLow(), true);
  const freeSpace = new FreeSpace(folder.path, { table: MIB, reserve: 0 });
  assert.equal(await freeSpace.tryReserve(1, 'ordinary'), true);
  assert.equal(await freeSpace.tryReserve(Number.MAX_SAFE_INTEGER, 'urgent'), false);
  assert.equal(freeSpace.isLow(), false);
});

test('the spare file is allocated once, and released when a start needs its space', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-room-'));
  const spare = new SpareFile(folder.path);
  assert.equal(await spare.release(), false);
  await spare.allocate();
  const [name = ''] = readdirSync(folder.path);
  assert.equal(statSync(join(folder.path, name)).size, 2 * sizesFor(await diskBytes(folder.path)).table);
  assert.equal(await spare.release(), true);
  assert.deepEqual(readdirSync(folder.path), []);
});

test('the space to reopen is probed by writing, which leaves no file behind', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-room-'));
  writeFileSync(join(folder.path, '000003.log'), 'x');
  const freeSpace = new FreeSpace(folder.path, { table: MIB, reserve: MIB });
  assert.equal(await freeSpace.canReopen(), true);
  assert.deepEqual(readdirSync(folder.path), ['000003.log']);
  const gone = join(folder.path, 'gone');
  assert.equal(await new FreeSpace(gone, { table: MIB, reserve: MIB }).canReopen(), false);
  assert.equal(existsSync(gone), false);
});

test('a full disk is told apart from a broken one', () => {
  assert.equal(
    transientDiskProblem('IO error: /d/000003.log: No space left on device'),
    'no space left on device',
  );
  const unnamed = Object.assign(new Error('UNKNOWN: unknown error, write'), {
    errno: -constants.errno.EDQUOT,
  });
  for (const error of [unnamed, new Error('cannot use the folder', { cause: unnamed })])
    assert.equal(transientDiskProblem(error), 'disk quota exceeded');
  assert.equal(transientDiskProblem('EDQUOT: disk quota exceeded, write'), 'disk quota exceeded');
  assert.equal(transientDiskProblem('IO error: /d/000003.log: Input/output error'), undefined);
});
