import assert from 'node:assert/strict';
import fs, {
  closeSync,
  existsSync,
  mkdtempDisposableSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  writeSync,
} from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { systemEnv } from '../testing/system-env.ts';
import { openLogFile } from './log-file.ts';

function opened(path: string, rotateBytes = 0, maxFiles = 0) {
  return openLogFile({ path, rotateBytes, rotateMs: 0, maxFiles, clock: systemEnv().clock });
}

test('a log file is for its owner only, grows, and is reopened after it was moved away', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-log-'));
  const path = join(folder.path, 'new', 'server.log');
  const file = opened(path);
  file.write('one');
  assert.equal(statSync(path).mode & 0o777, 0o600);
  renameSync(path, `${path}.1`);
  file.write('two');
  file.reopen();
  file.write('three');
  file.close();
  assert.equal(readFileSync(`${path}.1`, 'utf8'), 'one\ntwo\n');
  assert.equal(readFileSync(path, 'utf8'), 'three\n');
});

test('a log path that ends with a slash is a folder', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-log-'));
  const file = opened(`${folder.path}/`);
  file.close();
  assert.ok(existsSync(join(folder.path, 'vault.log')));
});

test('a log file is rotated by size and by age, and old ones are deleted', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-log-'));
  const { clock } = systemEnv();
  const path = join(folder.path, 'a.log');
  const file = openLogFile({ path, rotateBytes: 10, rotateMs: 3_600_000, maxFiles: 2, clock });
  file.write('12345678');
  file.write('second');
  const names = () => readdirSync(folder.path).sort();
  assert.equal(names().length, 2);
  assert.equal(readFileSync(path, 'utf8'), 'second\n');
  clock.skip(3_600_000);
  file.write('3');
  assert.equal(readFileSync(path, 'utf8'), '3\n');
  assert.equal(names().length, 3);
  for (let i = 0; i < 5; i++) file.write('123456789');
  file.close();
  assert.equal(names().length, 3);
  assert.match(names()[0] ?? '', /^a-\d+\.log$/);
});

test('a line longer than the whole limit still is one line of one file', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-log-'));
  const path = join(folder.path, 'a.log');
  const file = opened(path, 10, -1);
  file.write('a line of more than ten bytes');
  file.write('b');
  file.close();
  assert.deepEqual(readdirSync(folder.path), ['a.log']);
  assert.equal(readFileSync(path, 'utf8'), 'b\n');
});

test('a mandatory line is in the file, or its writer gets an error', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-log-'));
  const path = join(folder.path, 'a.log');
  const file = opened(path);
  await file.mustWrite('one');
  file.close();
  await assert.rejects(file.mustWrite('two'), /closed/);
  assert.equal(readFileSync(path, 'utf8'), 'one\n');
});

test('a rotation that cannot be done loses no line, and touches no file of others', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-log-'));
  const logs = join(folder.path, 'logs');
  const path = join(logs, 'a.log');
  const file = opened(path, 10);
  file.write('123456789');
  // The name that the rotation would move is gone.
  renameSync(path, `${path}.moved`);
  file.write('two');
  const other = openSync(join(folder.path, 'other'), 'w');
  file.write('three');
  writeSync(other, 'other');
  closeSync(other);
  file.close();
  assert.equal(readFileSync(join(folder.path, 'other'), 'utf8'), 'other');
  assert.equal(readFileSync(`${path}.moved`, 'utf8'), '123456789\ntwo\nthree\n');
});

test('a rotation that could not open the next file is completed later', (t) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-log-'));
  const path = join(folder.path, 'a.log');
  const file = opened(path, 10);
  file.write('123456789');
  const opening = t.mock.method(fs, 'openSync', () => assert.fail('EMFILE'));
  syncBuiltinESMExports();
  file.write('during');
  opening.mock.restore();
  syncBuiltinESMExports();
  file.write('after');
  file.close();
  assert.equal(readFileSync(path, 'utf8'), 'after\n');
});
