/** Runs one test process, once, and decides whether it passed. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants, setPriority } from 'node:os';
import { resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import type { Finding } from './findings.ts';
import { ROOT } from './layers.ts';
import type { Tier } from './tiers.ts';
import { watchdog } from './watchdog.ts';

const OUTPUT_LENGTH_MAX = 6000;

export type TestProcess = {
  /** A test file, or a module that loads several. */
  readonly module: string;
  /** The files that such a module loads. Each must have a test. */
  readonly files?: readonly string[];
  readonly tier: Tier;
  /** A process that takes longer is killed, and has failed. */
  readonly limitMs: number;
  readonly env?: Readonly<Record<string, string>>;
  /** Names of top-level tests that are left out, because they have passed before. */
  readonly passedBefore?: readonly string[];
  readonly isLowPriority?: boolean;
  /** Prints every test and all output as they come. */
  readonly isVerbose?: boolean;
  readonly onFinding?: (finding: Finding, soFar: Time) => void;
};

export type Failure = Omit<Finding & { kind: 'failed' }, 'kind'>;

/** Wall time, and the CPU time of a process with its servers. */
export type Time = { readonly ms: number; readonly cpuMs: number };

export type Outcome = Time & {
  readonly passed: number;
  readonly failures: readonly Failure[];
  /** The end of what the process and its servers have printed. */
  readonly output: string;
};

export async function runProcess(job: TestProcess): Promise<Outcome> {
  const started = performance.now();
  // A process that takes itself for a child of `node --test` would report to that.
  const { NODE_TEST_CONTEXT: _, ...inherited } = process.env;
  const env = { ...inherited, ...job.env, HOLDFAST_TEST_TIER: job.tier };
  const child = spawn(process.execPath, argumentsFor(job), {
    cwd: ROOT,
    env,
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
  });
  const [, stdout, stderr, findings] = child.stdio;
  if (child.pid === undefined || !(findings instanceof Readable))
    throw new Error(`cannot start ${job.module}`);
  if (job.isLowPriority) setPriority(child.pid, constants.priority.PRIORITY_LOW);

  const failures: Failure[] = [];
  const fail = (report: string) => failures.push({ name: 'the process', report, isUnmet: false });
  let [passed, output, hasEnded, cpuMs] = [0, '', false, 0];
  const soFar = (): Time => ({ ms: Math.round(performance.now() - started), cpuMs });
  let withoutTests = (job.files ?? []).map((file) => ({ file, path: resolve(ROOT, file) }));
  for (const stream of [stdout, stderr]) {
    stream?.setEncoding('utf8').on('data', (text: string) => {
      if (job.isVerbose) process.stdout.write(text);
      else output = (output + text).slice(-OUTPUT_LENGTH_MAX);
    });
  }
  createInterface(findings).on('line', (line) => {
    const finding = JSON.parse(line) as Finding;
    if (finding.kind === 'ended') hasEnded = true;
    else if (finding.kind === 'cpu') cpuMs = finding.ms;
    else if (finding.kind === 'failed') failures.push(finding);
    else if (!finding.isSuite) {
      passed++;
      withoutTests = withoutTests.filter(
        ({ file, path }) => !finding.name.startsWith(file) && finding.file !== path,
      );
    }
    job.onFinding?.(finding, soFar());
  });
  using _watchdog = watchdog(child.pid, job.limitMs, (killed) =>
    fail(`It was still running after ${job.limitMs / 1000} s; killed ${killed.join(', ')}.`),
  );
  const [status, signal] = await once(child, 'close');

  if (failures.length === 0) {
    if (status !== 0) fail(`It ended with ${signal ?? `exit code ${status}`}.`);
    else if (!hasEnded) fail('It has no tests, or exited before they had ended.');
    else if (passed === 0 && !job.passedBefore?.length) fail('It ran no test.');
    else if (withoutTests.length > 0)
      fail(`These files have no tests: ${withoutTests.map(({ file }) => file).join(', ')}.`);
  }
  return { passed, failures: withoutRepeats(failures), output, ...soFar() };
}

/** The process reports a forbidden call itself, and so does the test unless it catches the error. */
function withoutRepeats(failures: readonly Failure[]): readonly Failure[] {
  const ofTests = failures.filter(({ name }) => name !== 'the process');
  const isRepeat = ({ report }: Failure) =>
    ofTests.some((one) => one.report.split('\n')[0] === report.split('\n')[0]);
  return failures.filter((failure) => ofTests.includes(failure) || !isRepeat(failure));
}

function argumentsFor({ module, passedBefore = [], isVerbose }: TestProcess): readonly string[] {
  const reporters = [import.meta.resolve('./findings.ts'), ...(isVerbose ? ['spec'] : [])];
  return [
    `--import=${import.meta.resolve('./before-tests.ts')}`,
    ...reporters.flatMap((name) => [`--test-reporter=${name}`, '--test-reporter-destination=stdout']),
    ...passedBefore.map((name) => `--test-skip-pattern=^${RegExp.escape(name)}$`),
    module,
  ];
}
