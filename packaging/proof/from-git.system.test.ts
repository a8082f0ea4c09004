/** Installs this commit from a git URL, as another user. It needs no release, so it runs while one is built. Runs as root. */
import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { ROOT } from '../../tools/layers.ts';
import { scratchFolder } from '../../tools/scratch-folder.ts';
import { AS_IN_REPOSITORY } from '../manual.ts';
import { failOver } from '../testing/failover.ts';
import { checkManual } from '../testing/installed-manual.ts';
import { NOBODY, npm, runProgram } from '../testing/programs.ts';

test('npm installs from a git repository', async (t) => {
  const home = scratchFolder(t, 'holdfast-from-git-');
  chmodSync(home, 0o755);
  runProgram('git', ['clone', '--quiet', '--bare', ROOT, `${home}/holdfast.git`]);
  const head = runProgram('git', ['rev-parse', 'HEAD'], { cwd: ROOT }).trim();
  runProgram('git', ['update-ref', 'refs/heads/tested', head], { cwd: `${home}/holdfast.git` });
  const address = `git+file://${home}/holdfast.git#tested`;
  const project = `${home}/project`;
  mkdirSync(project);
  writeFileSync(`${project}/package.json`, '{"private":true}');
  runProgram('chown', ['-R', `${NOBODY.uid}:${NOBODY.gid}`, home]);
  npm(home, ['install', `--prefix=${project}`, address]);
  checkManual(`${project}/node_modules/holdfast`, AS_IN_REPOSITORY);
  mkdirSync(`${home}/data`);
  const program = `${project}/node_modules/.bin/holdfast`;
  await failOver({ command: [program], root: '', folder: `${home}/data`, user: NOBODY, as: NOBODY });
  const isOfHead = (shown: string): boolean => shown.includes(head) && !shown.includes(`${head}-changed`);
  const installed = runProgram(program, ['version'], { ...NOBODY, cwd: '/' });
  assert.ok(isOfHead(installed), installed);

  // It clones, installs and builds all over again.
  await t.test('npx runs it from there', () => {
    const shown = npm(home, ['exec', '--yes', `--package=${address}`, '--', 'holdfast', 'version']);
    assert.ok(isOfHead(shown), shown);
  });
});
