import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { copyUnbundled } from './dependencies.ts';

const PLATFORM = `${process.platform}-${process.arch}`;

/** A failover loads few of them: koffi serves systemd and certificate paths, and openpgp encrypts key shares. */
const WORKS = [
  'require("koffi").load(null).func("int getpid()")() === process.pid',
  'typeof require("openpgp").encrypt === "function"',
  'typeof require("classic-level/binding.js").db_open === "function"',
  `typeof require("@node-rs/bcrypt-${PLATFORM}-gnu").hash === "function"`,
];

test('each third-party package loads from the files that a release ships', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'holdfast-taken-'));
  copyUnbundled(join(folder.path, 'node_modules'));
  const node = join(folder.path, 'node_modules', `node-${PLATFORM}`, 'bin', 'node');
  for (const code of WORKS) {
    const printed = execFileSync(node, ['--print', code], { cwd: folder.path, env: {}, encoding: 'utf8' });
    assert.equal(printed, 'true\n', code);
  }
});
