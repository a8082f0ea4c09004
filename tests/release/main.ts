/** `npm run release-check`. It restarts itself in a network namespace with only loopback, so no request can reach another host. */

import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { parseArgs } from 'node:util';
import { argumentsOf } from '../../tools/arguments.ts';
import { ROOT } from '../../tools/layers.ts';
import { must, needPackagesOf, needPrograms, needRoot } from '../../tools/need.ts';
import { buildOf } from '../chaos/other-build.ts';
import { compareCommands } from './commands.ts';
import { Comparison } from './comparison.ts';
import { ACCEPTED, LAST_RELEASE } from './corrections.ts';
import { bundle, declarationsOf, loadProgram, type Program } from './program.ts';
import { compareReplication } from './replication.ts';
import { compareRequests } from './requests.ts';
import { Side } from './side.ts';
import { compareTerminal } from './terminal.ts';
import { valuesOf } from './values.ts';

const usage = `Usage: npm run release-check -- [options]

Sends the same requests and commands to the last release and to this build, and fails on a changed status, exit code, field, label, value or default.

  --build COMMIT     a commit or the absolute path of a checkout, in place of this one
  --verbose          prints each step, with what the release did`;

const { values } = argumentsOf({ name: 'release-check', usage }, () =>
  parseArgs({
    options: {
      build: { type: 'string', default: ROOT },
      verbose: { type: 'boolean' },
      isolated: { type: 'boolean' },
    },
  }),
);

process.exitCode = values.isolated ? await check() : isolate();

function isolate(): number {
  needRoot('the check runs in a network namespace');
  needPrograms('git', 'ip', 'script', 'unshare', 'redis-server', '/usr/sbin/slapd');
  if (must('git', ['-C', ROOT, 'rev-parse', '--is-shallow-repository']).trim() === 'true')
    must('git', ['-C', ROOT, 'fetch', '--quiet', '--unshallow']);
  // No registry can be reached from inside.
  for (const revision of [LAST_RELEASE, values.build]) if (!isAbsolute(revision)) needPackagesOf(revision);
  return spawnSync('unshare', ['--net', ...process.argv, '--isolated'], { stdio: 'inherit' }).status ?? 1;
}

async function check(): Promise<number> {
  must('ip', ['link', 'set', 'lo', 'up']);
  using cleanup = new DisposableStack();
  const root = mkdtempSync(join(tmpdir(), 'holdfast-release-'));
  cleanup.defer(() => rmSync(root, { recursive: true, force: true }));
  const folder = (name: string) => mkdtempSync(join(root, name));
  const load = (revision: string) => {
    const build = buildOf({ folder }, revision);
    if (build.root !== revision) bundle(build);
    return loadProgram(build);
  };
  const [release, build] = [await load(LAST_RELEASE), await load(values.build)];
  const comparison = await compare(release, build, folder);
  const failures = comparison.failures();
  for (const failure of failures) console.log(`FAILED ${failure}`);
  console.log(
    `Compared ${comparison.steps} steps and ${comparison.facts} facts with ${release.name}: ${failures.length} failures.`,
  );
  if (failures.length > 0) console.log('See "When it fails" in tests/release/README.md.');
  return failures.length === 0 ? 0 : 1;
}

async function compare(
  release: Program,
  build: Program,
  folder: (name: string) => string,
): Promise<Comparison<Side>> {
  await using cleanup = new AsyncDisposableStack();
  const world = { after: (end: () => Promise<void>) => cleanup.defer(end) };
  const start = (program: Program) => Side.start(world, program, folder('side'), release.apiLevel);
  const trace = (line: string) => values.verbose && console.log(`${process.uptime().toFixed(2)} ${line}`);
  const comparison = new Comparison(await start(release), await start(build), ACCEPTED, trace);
  try {
    await comparison.step('declarations', async ({ program }) => ({
      outcome: 'loaded',
      facts: declarationsOf(program),
      values: valuesOf(program.defaults, true),
    }));
    await Promise.all(
      [compareRequests, compareCommands, compareTerminal].map((part) => part(comparison, release)),
    );
    await compareReplication(comparison, release);
    return comparison;
  } catch (error) {
    // A change often makes a later step throw.
    for (const failure of comparison.failures()) console.log(`FAILED ${failure}`);
    throw error;
  }
}
