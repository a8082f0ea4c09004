import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { baseOf, changesSince, seedOf } from './commit.ts';
import { ROOT } from './layers.ts';
import { must, needPrograms } from './need.ts';
import { PARTS } from './parts.ts';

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

test('a later base counts only for the parts that it names', (t) => {
  const { root, commit } = repository(t);
  commit('.ci/base', 'a\r\n\r\nb browser server-slow\r\nc browser\r\n');
  const bases = () =>
    ['browser', 'server-slow', 'server', undefined].map((part) => baseOf(root, undefined, part));
  assert.deepEqual(bases(), ['c', 'b', 'a', 'a']);
  assert.equal(baseOf(root, 'given', 'browser'), 'given');
  commit('.ci/base', 'c browser\n');
  assert.deepEqual(bases(), ['c', '', '', '']);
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
  for (const part of ['', ...Object.keys(PARTS)])
    assert.match(baseOf(ROOT, undefined, part), /^[0-9a-f]{40}$/);
});
