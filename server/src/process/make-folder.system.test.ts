import assert from 'node:assert/strict';
import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { makeFolder, makeFolderSync } from './make-folder.ts';

const KINDS: readonly (readonly [string, (path: string, mode: number) => Promise<void>])[] = [
  ['makeFolder', makeFolder],
  ['makeFolderSync', async (path, mode) => makeFolderSync(path, mode)],
];

for (const [name, make] of KINDS) {
  test(`${name} creates a folder and its parents, each with the mode, and leaves existing ones alone`, async (t) => {
    const top = scratchFolder(t, 'holdfast-folder-');
    const path = join(top, 'a', 'b', 'c');
    await make(path, 0o700);
    await make(path, 0o700);
    for (const one of [path, join(top, 'a')]) assert.equal(statSync(one).mode & 0o777, 0o700);
  });

  test(`${name} fails where no folder can be created, instead of trying for ever`, async (t) => {
    await assert.rejects(make('/proc/x/y', 0o700), /ENOENT/);
    await assert.rejects(make('/proc/x', 0o700), /ENOENT/);
    const top = scratchFolder(t, 'holdfast-folder-');
    writeFileSync(join(top, 'file'), '');
    await assert.rejects(make(join(top, 'file'), 0o700), /EEXIST/);
    await assert.rejects(make(join(top, 'file', 'below'), 0o700), /ENOTDIR/);
  });
}
