/** `npm install --global` of a git URL, with the machine's npm and a repository that has nothing to download or build. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from '../../tools/layers.ts';
import { scratchFolder } from '../../tools/scratch-folder.ts';

test('a global install from git that cannot build stops with the commands that work', (t) => {
  const folder = scratchFolder(t, 'holdfast-git-');
  const repository = join(folder, 'repository');
  cpSync(join(ROOT, 'tools', 'bootstrap.mjs'), join(repository, 'tools', 'bootstrap.mjs'));
  const scripts = { prepare: 'node tools/bootstrap.mjs prepare' };
  writeFileSync(
    join(repository, 'package.json'),
    JSON.stringify({ name: 'holdfast', version: '9.9.9', scripts }),
  );
  const git = (...args: string[]): string =>
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...args], {
      cwd: repository,
      encoding: 'utf8',
    }).trim();
  git('init', '--quiet');
  git('add', '.');
  git('commit', '--quiet', '--message=test');

  const url = `git+file://${repository}`;
  const { status, stderr } = spawnSync(
    'npm',
    ['install', '--global', `--prefix=${folder}/prefix`, '--offline', '--no-audit', url],
    {
      cwd: folder,
      env: { PATH: process.env['PATH'], HOME: folder, npm_config_allow_git: 'all' },
      encoding: 'utf8',
    },
  );
  assert.equal(status, 1, stderr);
  assert.ok(stderr.includes(`npm pack '${url}#${git('rev-parse', 'HEAD')}'`), stderr);
  assert.ok(stderr.includes('npm install -g ./holdfast-9.9.9.tgz'), stderr);
  assert.ok(stderr.split('\n').length < 50, stderr);
});
