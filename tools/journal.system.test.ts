import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { Journal, revisionOf } from './journal.ts';
import { must } from './need.ts';
import { scratchFolder } from './scratch-folder.ts';

const folder = scratchFolder({ after }, 'holdfast-proof-');

const LOST = { name: 'a', report: 'a write is lost', isUnmet: false };

test('a journal that is opened again has its seed, and misses only what has checked nothing or not ended', () => {
  const path = join(folder, 'proof', 'one.jsonl');
  const files = ['passed', 'failed', 'unmet', 'interrupted', 'interrupted after a failure', 'new'];
  const versions = new Map(files.map((file) => [file, '1']));
  const first = new Journal(path, versions, 7);
  first.fileEnded('passed', []);
  first.fileEnded('failed', [LOST, { ...LOST, name: 'b' }]);
  first.fileEnded('unmet', [{ ...LOST, isUnmet: true }]);
  first.testPassed('interrupted', 'its first test');
  first.spent('interrupted', 'its first test', { ms: 5, cpuMs: 3 });
  first.testFailed('interrupted after a failure', LOST);

  const second = new Journal(path, versions);
  assert.deepEqual([first.seed, second.seed], [7, 7]);
  assert.deepEqual(second.missing(files), ['unmet', 'interrupted', 'new']);
  assert.deepEqual(second.passedIn('interrupted'), ['its first test']);
  second.spent('interrupted', 'the rest', { ms: 2, cpuMs: 1 });
  assert.deepEqual(second.timeOf(['interrupted']), { ms: 7, cpuMs: 4 });
  assert.deepEqual(
    second.failed().map(({ file, why }) => `${file} ${why}`),
    ['failed a: a write is lost', 'interrupted after a failure a: a write is lost'],
  );

  const edited = new Journal(path, new Map([...versions, ['passed', '2'], ['interrupted', '2']]));
  assert.deepEqual(edited.missing(files), ['passed', 'unmet', 'interrupted', 'new']);
  assert.deepEqual(edited.passedIn('interrupted'), []);
});

test('an edit, a new file and a deletion each give another revision, but a commit and a test file do not', () => {
  const root = mkdtempSync(join(folder, 'repository-'));
  const git = (...args: string[]) =>
    must('git', ['-C', root, '-c', 'user.name=test', '-c', 'user.email=test@localhost', ...args]);
  const commit = () => ['add --all', 'commit --quiet --message=one'].map((line) => git(...line.split(' ')));
  git('init', '--quiet');
  writeFileSync(join(root, 'a'), '1');
  commit();
  const revisions = [revisionOf(root)];
  assert.equal(revisionOf(root), revisions[0]);
  for (const [file, text] of [
    ['a', '2'],
    ['b', '1'],
    ['b', '2'],
  ] as const) {
    writeFileSync(join(root, file), text);
    revisions.push(revisionOf(root));
  }
  mkdirSync(join(root, 'folder'));
  writeFileSync(join(root, 'folder', 'a.test.ts'), '');
  commit();
  assert.equal(revisionOf(root), revisions.at(-1));
  rmSync(join(root, 'a'));
  assert.equal(new Set([...revisions, revisionOf(root)]).size, 5);
});
