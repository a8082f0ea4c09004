/** Builds the release of HEAD twice, as two people would, and reads its SBOM with the CycloneDX project's library. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { ROOT } from '../../tools/layers.ts';
import { needCycloneDx, needPrograms } from '../../tools/need.ts';
import { origin } from '../origin.ts';
import { runProgram } from '../testing/programs.ts';
import { releaseIn } from '../testing/release.ts';

const WORK = mkdtempSync(join(tmpdir(), 'holdfast-release-'));
const FIRST = join(WORK, 'a');
const SECOND = join(WORK, 'another', 'longer-path');
const NAME = `holdfast-${origin().version}`;
const STEM = `${NAME}-linux-${process.arch}`;

const VALIDATE = `
import sys
from cyclonedx.schema import SchemaVersion
from cyclonedx.validation.json import JsonStrictValidator
print(JsonStrictValidator(SchemaVersion.V1_6).validate_str(sys.stdin.read()) or "valid")`;

type Component = { readonly name: string; readonly version: string; readonly purl: string };

const released = (clone: string, file: string) => readFileSync(join(clone, 'release', file), 'utf8');
const unpacked = (clone: string, path = '') => join(clone, 'unpacked', NAME, path);

function release(clone: string, umask: string, variables: object, ...args: readonly string[]): void {
  releaseIn(clone, umask, variables, ...args);
  mkdirSync(join(clone, 'unpacked'));
  runProgram('tar', ['--extract', `--file=release/${STEM}.tar.gz`, '--directory=unpacked'], { cwd: clone });
}

before(() => {
  needPrograms('ssh-keygen', 'jq');
  const key = join(WORK, 'key');
  runProgram('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key]);
  release(FIRST, '022', { TZ: 'America/Los_Angeles', LC_ALL: 'C' }, `--sign-key=${key}`);
  release(SECOND, '077', { TZ: 'Pacific/Kiritimati', LC_ALL: 'C.UTF-8' });
});

after(() => rmSync(WORK, { recursive: true, force: true }));

test('two builds of one commit are identical, whatever the path, umask, time zone and signing key', () => {
  const { stdout } = spawnSync('diff', ['-rq', unpacked(FIRST), unpacked(SECOND)], { encoding: 'utf8' });
  assert.equal(stdout, '');
  assert.equal(released(FIRST, 'SHA256SUMS'), released(SECOND, 'SHA256SUMS'));
  assert.ok(released(FIRST, 'SHA256SUMS').includes(`  ${STEM}.cdx.json\n`));
  assert.deepEqual(
    [FIRST, SECOND].map((clone) => existsSync(join(clone, 'release', 'SHA256SUMS.sig'))),
    [true, false],
  );
});

test('the SBOM follows the strict schema of CycloneDX', () => {
  const env = { ...process.env, PYTHONPATH: needCycloneDx() };
  const validate = (input: string) => runProgram('python3', ['-c', VALIDATE], { env, input, stdio: 'pipe' });
  const text = released(FIRST, `${STEM}.cdx.json`);
  assert.equal(validate(text), 'valid\n');
  assert.match(validate(text.replace('"library"', '"shelf"')), /'shelf' is not one of/);
});

test('the SBOM names what the archive contains, and no tool of the build', () => {
  const components: Component[] = JSON.parse(released(FIRST, `${STEM}.cdx.json`)).components;
  const versionsOf = (name: string) =>
    components.filter((one) => one.name === name).map((one) => one.version);
  const node = unpacked(FIRST, `node_modules/node-linux-${process.arch}/bin/node`);
  assert.deepEqual(versionsOf('node'), [runProgram(node, ['--print', 'process.versions.node']).trim()]);
  const etcd = runProgram(unpacked(FIRST, 'libexec/etcd'), ['--version']);
  assert.deepEqual(versionsOf('etcd'), [/^etcd Version: (.*)/.exec(etcd)?.[1]]);
  assert.deepEqual(versionsOf('stdlib'), [`v${/^Go Version: go(.*)/m.exec(etcd)?.[1]}`]);

  const listed = (file: string, pattern: RegExp) => {
    const matches = [...readFileSync(unpacked(FIRST, file), 'utf8').matchAll(pattern)];
    assert.ok(matches.length > 0, file);
    return matches;
  };
  for (const [, name = '', version] of listed('libexec/LICENCES.txt', /^-{80}\n\n(\S+) (v\S+)$/gm))
    assert.deepEqual(versionsOf(name), [version], name);
  const bundled = listed('dist/program/program.js', /^\s*\/\/ (\S*node_modules\/(?:@[^/]+\/)?[^/]+)/gm);
  const manifests = [
    ...bundled.map(([, folder = '']) => join(FIRST, folder, 'package.json')),
    ...globSync(unpacked(FIRST, 'node_modules/{*,@*/*}/package.json')),
  ];
  for (const file of new Set(manifests)) {
    const { name, version } = JSON.parse(readFileSync(file, 'utf8'));
    assert.ok(versionsOf(name).includes(version), file);
  }
  for (const name of ['react-dom', 'minisearch']) assert.equal(versionsOf(name).length, 1, name);
  for (const name of ['typescript', '@grpc/proto-loader']) assert.deepEqual(versionsOf(name), [], name);
});

test('the command of the manual lists the components', () => {
  const [command = 'false'] =
    /^jq .*/m.exec(readFileSync(join(ROOT, 'docs', 'install-reference.md'), 'utf8')) ?? [];
  assert.match(
    runProgram('sh', ['-c', command], { cwd: join(FIRST, 'release') }),
    /^node \d\S+\netcd \d\S+\n/,
  );
});
