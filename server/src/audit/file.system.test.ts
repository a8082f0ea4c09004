import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createReadStream } from 'node:fs';
import {
  chmod,
  link,
  mkdir,
  readdir,
  readFile,
  rename,
  rm,
  stat,
  symlink,
  truncate,
  unlink,
  writeFile,
} from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { isRefusal } from '@holdfast/core/base/testing/refusal';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { auditDevices } from './open-device.ts';
import { pipeDevice } from './streams.ts';

const refused = (message: RegExp) => isRefusal(400, message);

/** A folder that lasts until the test ends, and the path of a log in it. */
function place(t: TestContext) {
  const dir = scratchFolder(t, 'audit-');
  return { dir, path: join(dir, 'audit.log') };
}

const open = auditDevices({ forbidden: [] });

test('lines are appended in order to the existing content, in a file only its owner may read', async (t) => {
  const path = join(place(t).dir, 'logs', 'audit.log');
  const device = await open('file', { file_path: path });
  await Promise.all(Array.from({ length: 100 }, (_, i) => device.write(`line ${i}`)));
  await device.close();
  const again = await open('file', { path });
  await again.write('after');
  await again.close();
  const expected = [...Array.from({ length: 100 }, (_, i) => `line ${i}`), 'after', ''];
  assert.deepEqual((await readFile(path, 'utf8')).split('\n'), expected);
  assert.equal((await stat(path)).mode & 0o777, 0o600);
});

test('mode sets the permissions; 0000 leaves those of the file', async (t) => {
  const { path } = place(t);
  await (await open('file', { file_path: path, mode: '0640' })).close();
  assert.equal((await stat(path)).mode & 0o777, 0o640);
  await (await open('file', { file_path: path, mode: '0000' })).close();
  assert.equal((await stat(path)).mode & 0o777, 0o640);
});

test('after a rotation, reopen writes to a new file', async (t) => {
  const { dir, path } = place(t);
  const device = await open('file', { file_path: path });
  await device.write('old');
  await rename(path, join(dir, 'audit.log.1'));
  await device.reopen();
  await device.write('new');
  await device.close();
  assert.equal(await readFile(join(dir, 'audit.log.1'), 'utf8'), 'old\n');
  assert.equal(await readFile(path, 'utf8'), 'new\n');
});

test('CVE-2025-6000: executable, hard-linked and special files are refused', async (t) => {
  const { dir, path } = place(t);
  const attempt = (options: Record<string, string>) => open('file', { file_path: path, ...options });
  await assert.rejects(attempt({ mode: '0700' }), refused(/executable/));
  await assert.rejects(attempt({ mode: '0610' }), refused(/executable/));
  await assert.rejects(attempt({ mode: '4600' }), refused(/regular file/));
  await assert.rejects(attempt({ mode: 'rw' }), refused(/octal/));
  await writeFile(path, '');
  await chmod(path, 0o755);
  await assert.rejects(attempt({}), refused(/executable/));
  await unlink(path);
  await writeFile(join(dir, 'program'), '', { mode: 0o755 });
  await symlink(join(dir, 'program'), path);
  await assert.rejects(attempt({}), refused(/executable/));
  assert.equal((await stat(join(dir, 'program'))).mode & 0o777, 0o755);
  await unlink(path);
  await writeFile(join(dir, 'other'), '');
  await link(join(dir, 'other'), path);
  await assert.rejects(attempt({}), refused(/hard link/));
  await unlink(path);
  await mkdir(path);
  await assert.rejects(attempt({}), /is a directory|on a directory|not a regular file/);
});

test('a symbolic link is followed to a file or a stream, and a loop is refused', async (t) => {
  const { dir, path } = place(t);
  await symlink('other-disk/audit.log', path);
  const device = await open('file', { file_path: path });
  await device.write('through the link');
  assert.equal(device.place, join(dir, 'other-disk', 'audit.log'));
  assert.equal(await readFile(join(dir, 'other-disk', 'audit.log'), 'utf8'), 'through the link\n');
  await device.close();
  await unlink(path);
  await symlink('/dev/stdout', path);
  assert.equal((await open('file', { file_path: path })).place, 'stdout');
  await unlink(path);
  await symlink(path, path);
  await assert.rejects(open('file', { file_path: path }), refused(/symbolic link loop/));
});

test("another user's link is not followed, even when it replaces the file", async (t) => {
  const { dir, path } = place(t);
  const wary = auditDevices({ forbidden: [], linkOwners: [] });
  const device = await wary('file', { file_path: path });
  await unlink(path);
  await writeFile(join(dir, 'victim'), 'untouched');
  await symlink(join(dir, 'victim'), path);
  await assert.rejects(device.reopen(), refused(/symbolic link of another user/));
  await assert.rejects(device.write('x'), /could not write to .*audit\.log: .*symbolic link of another user/);
  await device.close();
  assert.equal(await readFile(join(dir, 'victim'), 'utf8'), 'untouched');
});

test("a failed write names the file and the system's error", async (t) => {
  const { path } = place(t);
  const device = await open('file', { file_path: path });
  await unlink(path);
  await mkdir(path);
  await assert.rejects(device.reopen());
  const message = `could not open ${path}: illegal operation on a directory`;
  await assert.rejects(device.write('x'), { message });
  await device.close();
});

test('standard streams have many names', async () => {
  for (const [name, place] of [
    ['stdout', 'stdout'],
    ['STDERR', 'stderr'],
    ['/dev/stdout', 'stdout'],
    ['/dev/stderr', 'stderr'],
    ['/dev/fd/2', 'stderr'],
    ['/proc/self/fd/1', 'stdout'],
    [`/proc/${process.pid}/fd/2`, 'stderr'],
  ]) {
    assert.equal((await open('file', { file_path: name ?? '' })).place, place, name);
  }
});

test('a new line starts after one that a full disk or a crash truncated', async (t) => {
  const { path } = place(t);
  await writeFile(path, 'whole\nhal');
  const device = await open('file', { file_path: path });
  await device.write('next');
  await device.write('last');
  await device.close();
  assert.equal(await readFile(path, 'utf8'), 'whole\nhal\nnext\nlast\n');
});

test('copytruncate and a deleted folder lose no later line', async (t) => {
  const { dir } = place(t);
  const path = join(dir, 'logs', 'audit.log');
  const device = await open('file', { file_path: path });
  await device.write('old');
  await truncate(path);
  await device.write('new');
  assert.equal(await readFile(path, 'utf8'), 'new\n');
  await rm(join(dir, 'logs'), { recursive: true });
  await device.reopen();
  await device.write('newest');
  await device.close();
  assert.equal(await readFile(path, 'utf8'), 'newest\n');
});

test('a named pipe takes lines before its reader comes, and refuses them at once while none does', async (t) => {
  const path = join(place(t).dir, 'pipe');
  execFileSync('mkfifo', [path]);
  const device = await pipeDevice(path, 20);
  await device.write('early');
  // More than the pipe of the kernel holds.
  const flood = await Promise.allSettled(Array.from({ length: 30 }, () => device.write('x'.repeat(10_000))));
  assert.ok(flood.some(({ status }) => status === 'rejected'));
  await assert.rejects(device.write('refused'), /nobody reads .*pipe/);
  const reader = createReadStream(path, 'utf8');
  let text = '';
  for await (const chunk of reader) {
    text += chunk;
    if (text.length >= 6 + 30 * 10_001) break;
  }
  assert.ok(text.startsWith('early\nxxx'));
  await device.write('again');
  await device.close();
});

test('the folders of the server are out of bounds, by name and through links', async (t) => {
  const { dir } = place(t);
  const data = join(dir, 'data');
  await mkdir(data);
  await symlink(data, join(dir, 'alias'));
  const guarded = auditDevices({ forbidden: [data] });
  for (const path of [
    join(data, 'audit.log'),
    join(dir, 'x', '..', 'data', 'a', 'b'),
    join(dir, 'alias', 'new', 'a'),
    data,
  ]) {
    await assert.rejects(guarded('file', { file_path: path }), refused(/the server's own directories/), path);
  }
  assert.deepEqual(await readdir(data), [], 'not even a folder is made there');
  await (await guarded('file', { file_path: join(dir, 'data-audit.log') })).close();
});

test('a write after close fails or lands in a reopened file, never silently nowhere', async (t) => {
  const { path } = place(t);
  const device = await open('file', { file_path: path });
  await device.close();
  await device.write('late');
  assert.match(await readFile(path, 'utf8'), /late\n$/);
  await device.close();
});

test('a device file is refused with the remedy', async () => {
  await assert.rejects(open('file', { file_path: '/dev/zero' }), refused(/not a regular file, a named pipe/));
});

test('unknown types and missing paths are refused; discard and stdout need no file', async () => {
  await assert.rejects(open('pigeon', {}), refused(/^unknown backend type: "pigeon"$/));
  await assert.rejects(open('file', {}), refused(/^file_path is required$/));
  const device = await open('file', { file_path: 'DISCARD' });
  await device.write('x');
  await device.close();
  await (await open('file', { file_path: 'stdout' })).close();
});

test('a folder that cannot be created is refused, and keeps no thread busy forever', async () => {
  await assert.rejects(
    open('file', { file_path: '/proc/nowhere/below/audit.log' }),
    /unable to create the directory/,
  );
});

test('a line of megabytes arrives whole, with its surrogate pairs, before the next one', async (t) => {
  const { path } = place(t);
  const device = await open('file', { file_path: path });
  const line = `x${'😀'.repeat(600_000)}`;
  await Promise.all([device.write(line), device.write('next')]);
  await device.close();
  assert.ok((await readFile(path, 'utf8')) === `${line}\nnext\n`);
});
