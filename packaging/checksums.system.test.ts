import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { ROOT } from '../tools/layers.ts';
import { needPrograms } from '../tools/need.ts';
import { scratchFolder } from '../tools/scratch-folder.ts';
import { signerOf, writeChecksums } from './checksums.ts';

const PAGE = readFileSync(join(ROOT, 'docs', 'install-reference.md'), 'utf8');
const [, COMMANDS = 'false'] = /^## Verify a release\n.*?```sh\n(.*?)```/ms.exec(PAGE) ?? [];

function workspace(t: TestContext) {
  needPrograms('ssh-keygen');
  const folder = scratchFolder(t, 'holdfast-checksums-');
  for (const name of ['releaser', 'stranger'])
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(folder, name)]);
  const release = join(folder, 'release');
  const build = (content: string, key?: string): string => {
    rmSync(release, { recursive: true, force: true });
    mkdirSync(release);
    writeFileSync(join(release, 'holdfast.deb'), content);
    return writeChecksums(release, key === undefined ? undefined : signerOf(join(folder, key)));
  };
  const verify = () => spawnSync('sh', ['-c', COMMANDS], { cwd: release, encoding: 'utf8' });
  return { folder, build, verify, path: (name: string) => join(release, name) };
}

test('the commands of the manual accept a signed release', (t) => {
  const { build, verify } = workspace(t);
  assert.doesNotMatch(build('program', 'releaser'), /unsigned/);
  const { status, stdout } = verify();
  assert.match(stdout, /^Good "holdfast-release" signature for releaser .*\nholdfast\.deb: OK\n$/);
  assert.equal(status, 0);
});

test('the commands of the manual refuse a changed file, changed checksums, another key and no signature', (t) => {
  const { build, verify, path } = workspace(t);
  const refused = (cause: RegExp) => {
    const { status, stdout, stderr } = verify();
    assert.match(stdout + stderr, cause);
    assert.notEqual(status, 0);
  };
  build('program', 'releaser');
  const signature = readFileSync(path('SHA256SUMS.sig'));
  writeFileSync(path('holdfast.deb'), 'changed');
  refused(/holdfast\.deb: FAILED/);

  assert.match(build('changed'), /This release is unsigned/);
  refused(/No such file/);
  writeFileSync(path('SHA256SUMS.sig'), signature);
  refused(/incorrect signature/);

  build('changed', 'stranger');
  refused(/Could not verify signature/);
});

test('an unusable key or a mistyped option ends a release before its build', (t) => {
  const { folder } = workspace(t);
  writeFileSync(join(folder, 'text'), 'no key', { mode: 0o600 });
  for (const [option, cause] of [
    [`--sign-key=${folder}/text`, /^cannot sign with the key/],
    ['--sign-key=', /^cannot sign with the key ""/],
    [`--sign=${folder}/releaser`, /^Unknown option '--sign'/],
  ] as const) {
    const main = join(ROOT, 'packaging', 'release-main.ts');
    const { status, stderr } = spawnSync(process.execPath, [main, option], { encoding: 'utf8' });
    assert.match(stderr, cause);
    assert.equal(status, 2);
  }
});
