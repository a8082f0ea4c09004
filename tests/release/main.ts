/** `npm run release-check`. It restarts itself in a network namespace with only loopback, so no request can reach another host. */

import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { argumentsOf } from '../../tools/arguments.ts';
import { ROOT } from '../../tools/layers.ts';
import { must, needPrograms, needRoot } from '../../tools/need.ts';
import { isRetryable } from '../../tools/retryable.ts';
import { buildOf } from '../chaos/other-build.ts';
import { compareCommands } from './commands.ts';
import { Comparison } from './comparison.ts';
import { CORRECTIONS, LAST_RELEASE } from './corrections.ts';
import { bundle, declarationsOf, loadProgram } from './program.ts';
import { compareReplication } from './replication.ts';
import { compareRequests } from './requests.ts';
import { Side } from './side.ts';

const usage = `Usage: npm run release-check -- [options]

Sends the same requests and commands to a release and to this build, and fails on a changed status, exit code, field or label.

  --release COMMIT   the release to compare with (default: ${LAST_RELEASE})
  --build COMMIT     a commit or the absolute path of a checkout, in place of this one
  --verbose          prints each step, with what the release did`;

const { values } = argumentsOf({ name: 'release-check', usage }, () =>
  parseArgs({
    options: {
      release: { type: 'string', default: LAST_RELEASE },
      build: { type: 'string', default: ROOT },
      verbose: { type: 'boolean' },
      isolated: { type: 'boolean' },
    },
  }),
);

process.exitCode = values.isolated ? await check() : isolate();

function isolate(): number {
  needRoot('the check runs in a network namespace');
  needPrograms('git', 'ip', 'unshare', 'redis-server', '/usr/sbin/slapd');
  if (must('git', ['-C', ROOT, 'rev-parse', '--is-shallow-repository']).trim() === 'true')
    must('git', ['-C', ROOT, 'fetch', '--quiet', '--unshallow']);
  return spawnSync('unshare', ['--net', ...process.argv, '--isolated'], { stdio: 'inherit' }).status ?? 1;
}

async function check(): Promise<number> {
  must('ip', ['link', 'set', 'lo', 'up']);
  await using cleanup = new AsyncDisposableStack();
  const root = mkdtempSync(join(tmpdir(), 'holdfast-release-'));
  cleanup.defer(() => rmSync(root, { recursive: true, force: true }));
  const world = {
    after: (end: () => Promise<void>) => cleanup.defer(end),
    folder: (name: string) => mkdtempSync(join(root, name)),
  };
  const start = async (revision: string) => {
    const build = buildOf(world, revision);
    if (build.root !== revision) bundle(build);
    return Side.start(world, await loadProgram(build), world.folder('side'));
  };
  const [released, built] = [await start(values.release), await start(values.build)];
  const { program } = released;
  const corrections = Object.entries(CORRECTIONS).find(([commit]) => program.name.startsWith(commit))?.[1];
  const trace = (line: string) => values.verbose && console.log(`${process.uptime().toFixed(2)} ${line}`);
  const comparison = new Comparison(released, built, corrections ?? [], trace);
  try {
    await comparison.step('declarations', async (side) => ({
      outcome: 'loaded',
      facts: declarationsOf(side.program),
    }));
    await Promise.all([compareRequests(comparison, program), compareCommands(comparison, program)]);
    await compareReplication(comparison, program);
  } catch (error) {
    if (!isRetryable(error) || comparison.hasChanges) throw error;
    console.error(error);
    return 3;
  } finally {
    // A change often makes a later step throw.
    for (const failure of comparison.failures()) console.log(`FAILED ${failure}`);
  }
  const failures = comparison.failures().length;
  console.log(
    `Compared ${comparison.steps} steps and ${comparison.facts} facts with ${program.name}: ${failures} failures.`,
  );
  if (failures > 0)
    console.log('Undo each change, or list a corrected wrong result in tests/release/corrections.ts.');
  return failures === 0 ? 0 : 1;
}
