import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { checkedOutCommit } from './release.ts';
import { serverHome } from './testing/server-process.ts';

const [FIRST, SECOND, THIRD] = ['a', 'b', 'c'].map((letter) => letter.repeat(40));

test('a clone knows its commit, on a branch, without one, packed, and in a further work tree', () => {
  using home = serverHome();
  const git = join(home.path, '.git');
  assert.equal(checkedOutCommit(git), '', 'no clone');
  mkdirSync(join(git, 'refs/heads'), { recursive: true });
  writeFileSync(join(git, 'HEAD'), 'ref: refs/heads/main\n');
  writeFileSync(join(git, 'packed-refs'), `# pack-refs with: peeled\n${FIRST} refs/heads/main\n`);
  assert.equal(checkedOutCommit(git), FIRST);
  writeFileSync(join(git, 'refs/heads/main'), `${SECOND}\n`);
  assert.equal(checkedOutCommit(git), SECOND);

  const other = join(git, 'worktrees/other');
  mkdirSync(other, { recursive: true });
  writeFileSync(join(other, 'commondir'), '../..\n');
  writeFileSync(join(other, 'HEAD'), 'ref: refs/heads/main\n');
  const pointer = home.write('pointer', 'gitdir: .git/worktrees/other\n');
  assert.equal(checkedOutCommit(pointer), SECOND);
  writeFileSync(join(other, 'HEAD'), `${THIRD}\n`);
  assert.equal(checkedOutCommit(pointer), THIRD);
});
