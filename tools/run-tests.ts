/**
 * Runs test files. A real-time file is retried once if all its failures were timeouts or failed set-up:
 * docs/decisions/0024-a-second-try.md.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { constants, setPriority, tmpdir } from 'node:os';
import { basename, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Finding } from './findings.ts';
import { ROOT } from './layers.ts';
import { rulesOf } from './parts.ts';
import { processesOf } from './shared-processes.ts';
import { type TimeLimit, watchFiles } from './watchdog.ts';

/** More files than this do not fail by chance. */
const SECOND_TRIES_MAX = 2;

const FLAKY_LIST = 'tests/flaky.md';

const REPORTER = fileURLToPath(new URL('findings.ts', import.meta.url));

export type FileTime = { readonly file: string; readonly ms: number };

export type RunOptions = {
  /** How many files run at the same time. */
  readonly atOnce: number;
  /** Whether a file, relative to the root, may be run again. */
  readonly mayRetry: (file: string) => boolean;
  /** A file that takes longer is killed, and has failed. */
  readonly limit?: TimeLimit | undefined;
  readonly isLowPriority?: boolean;
  readonly stdio: 'inherit' | 'ignore';
};

export type TestRun = {
  readonly passed: boolean;
  /** Files that failed once and passed when they were run again. */
  readonly flaky: readonly string[];
  /** One failure of each file in the first try: a final one, if there is any. */
  readonly failures: readonly string[];
  /** Of the first try. */
  readonly times: readonly FileTime[];
  /** The lines in which campaigns said that they ran short. */
  readonly short: readonly string[];
};

type Try = Omit<TestRun, 'flaky'> & {
  readonly failed: readonly string[];
  /** Whether every failure was recognized as a timeout or a failed set-up. */
  readonly isRetryable: boolean;
};

export async function runTests(files: readonly string[], options: RunOptions): Promise<TestRun> {
  const { mayRetry, stdio } = options;
  const { failed, isRetryable, ...first } = await runOnce(files, options);
  if (!isRetryable || failed.length === 0 || failed.length > SECOND_TRIES_MAX || !failed.every(mayRetry)) {
    return { ...first, flaky: [] };
  }
  if (stdio === 'inherit') console.error(`== a second try for ${failed.join(' and ')}: the failure is above`);
  const second = await runOnce(failed, { ...options, atOnce: 1 });
  return { ...first, passed: second.passed, flaky: second.passed ? failed : [] };
}

/** What the last lines of a run say of a file that passed only on its retry. */
export function flakyNotice(file: string): string {
  const isKnown = readFileSync(join(ROOT, FLAKY_LIST), 'utf8').includes(`[${file}]`);
  const advice = isKnown
    ? `It is listed in ${FLAKY_LIST}.`
    : `Add it to ${FLAKY_LIST} until its cause is fixed.`;
  return `FLAKY: ${file} failed once and passed on its retry. Look for its ✖ above. ${advice}`;
}

async function runOnce(
  files: readonly string[],
  { atOnce, limit, isLowPriority, stdio }: RunOptions,
): Promise<Try> {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-test-'));
  const list = join(folder, 'findings');
  // A runner that believes to be the child of another one runs nothing.
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  try {
    const processes = processesOf(files, (file) => rulesOf(file).pure === true, folder);
    const child = spawn(
      process.execPath,
      [
        '--test',
        `--import=${new URL('before-tests.ts', import.meta.url).href}`,
        '--test-reporter=spec',
        '--test-reporter-destination=stdout',
        `--test-reporter=${REPORTER}`,
        `--test-reporter-destination=${list}`,
        `--test-concurrency=${atOnce}`,
        ...processes,
      ],
      { cwd: ROOT, stdio, env },
    );
    await once(child, 'spawn');
    assert(child.pid !== undefined);
    // The runner hands this on to the processes that it starts.
    if (isLowPriority) setPriority(child.pid, constants.priority.PRIORITY_LOW);
    const overdue: Finding[] = [];
    using _watchdog =
      limit &&
      watchFiles(child.pid, processes, limit, ({ file, killed }) => {
        const why = `still running after ${limit.ms / 1000} s; killed ${killed.join(', ')}`;
        if (stdio === 'inherit') console.error(`✖ TIMEOUT: ${file}: ${why}`);
        // The file may have found a violation and hung before it reported that.
        overdue.push({ kind: 'failed', file: resolve(ROOT, file), why, severity: 'final' });
      });
    const [status] = await once(child, 'exit');
    const lines = readFileSync(list, 'utf8').split('\n').filter(Boolean);
    const found = [...overdue, ...lines.map((line) => JSON.parse(line) as Finding)];
    const nameOf = (file: string): string =>
      file.startsWith(folder) ? basename(file) : relative(ROOT, file);
    const failed = Map.groupBy(
      found.filter((one) => one.kind === 'failed'),
      ({ file }) => relative(ROOT, file),
    );
    const worst = [...failed].map(([file, all]) => ({
      ...(all.find((one) => one.severity === 'final') ??
        all.find((one) => one.severity === 'retryable') ??
        all[0]),
      file,
    }));
    // A failure names the module that declared the test. If that is no test file, running it would test nothing.
    const given = files.map((file) => relative(ROOT, resolve(ROOT, file)));
    return {
      passed: status === 0 && failed.size === 0,
      isRetryable:
        !found.some(({ kind }) => kind === 'uncaught') &&
        worst.every(({ file, severity }) => severity === 'retryable' && given.includes(file)),
      failed: [...failed.keys()],
      failures: worst.map(({ file, why }) => `${file}: ${why}`),
      times: found.flatMap((one) => (one.kind === 'ended' ? [{ file: nameOf(one.file), ms: one.ms }] : [])),
      short: found.flatMap((one) => (one.kind === 'short' ? [one.line] : [])),
    };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
