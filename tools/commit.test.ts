import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { baseOf, changesSince, seedOf } from './commit.ts';
import { ROOT } from './layers.ts';
import { must, needPrograms } from './need.ts';

function repository(t: TestContext) {
  needPrograms('git');
  const root = mkdtempSync(join(tmpdir(), 'holdfast-commit-'));
  t.after(() => rmSync(root, { recursive: true }));
  const git = (...args: readonly string[]) =>
    must('git', ['-C', root, '-c', 'user.name=Test', '-c', 'user.email=test@example.com', ...args]).trim();
  git('init');
  mkdirSync(join(root, '.ci'));
  const commit = (file: string, text = file): string => {
    writeFileSync(join(root, file), text);
    git('add', '.');
    git('commit', '--no-gpg-sign', '-m', file);
    return git('rev-parse', 'HEAD');
  };
  return { root, git, commit };
}

test('the default base covers every commit of a push, renames and uncommitted files', (t) => {
  const { root, git, commit } = repository(t);
  commit('unchanged');
  commit('.ci/base', `${commit('old')}\n`);
  git('mv', 'old', 'renamed');
  const first = commit('first');
  commit('last');
  writeFileSync(join(root, 'untracked'), '');
  assert.deepEqual(changesSince(root, baseOf(root, undefined)), [
    '.ci/base',
    'first',
    'last',
    'old',
    'renamed',
    'untracked',
  ]);
  assert.deepEqual(changesSince(root, baseOf(root, first)), ['last', 'untracked']);
});

test('a base that is no commit of the clone is unknown', (t) => {
  const { root, commit } = repository(t);
  commit('file');
  for (const base of ['0'.repeat(40), 'file', '--cached', ''])
    assert.equal(changesSince(root, base), 'unknown', base);
});

test('the seed is the start of the commit hash, unless one is given', (t) => {
  const { root, commit } = repository(t);
  const hash = commit('file');
  assert.equal(seedOf(root, undefined).toString(16).padStart(6, '0'), hash.slice(0, 6));
  assert.equal(seedOf(root, '7'), 7);
  assert.throws(() => seedOf(root, 'today'), /CI_SEED must be a number/);
});

test('.ci/base is a full hash, because a branch name would move past untested commits', () => {
  assert.match(baseOf(ROOT, undefined), /^[0-9a-f]{40}$/);
});
