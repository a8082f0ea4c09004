import assert from 'node:assert/strict';
import { mkdtempDisposable, open, realpath, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { replacedFile } from './replaced-file.ts';

test('a snapshot replaces the file behind a link, and never a link, a device or an open descriptor', async () => {
  await using folder = await mkdtempDisposable(join(await realpath(tmpdir()), 'replaced-'));
  const at = (name: string) => join(folder.path, name);
  await using old = await open(at('old'), 'w');
  for (const [name, target, replaced] of [
    ['latest', 'old', at('old')],
    ['twice', at('latest'), at('old')],
    ['dangling', 'new', at('new')],
    ['stdout', `/dev/fd/${old.fd}`, undefined],
    ['device', '/dev/null', undefined],
    ['circle', 'circle', undefined],
  ] as const) {
    await symlink(target, at(name));
    assert.equal(await replacedFile(at(name)), replaced, name);
  }
});
