/** Runs test files: prepares what they need, follows their schedule, and prints the result. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Asked } from './campaign.ts';
import type { Journal } from './journal.ts';
import { ROOT } from './layers.ts';
import { needBundledEtcd } from './need.ts';
import { familyOf, signalIfAlive } from './processes.ts';
import { Progress } from './progress.ts';
import { run } from './run.ts';
import { type Batch, runSchedule, scheduleOf } from './schedule.ts';
import { moduleFor } from './shared-processes.ts';
import { runProcess, type Time } from './test-process.ts';
import { isCampaign, isTier, type Purpose, selectTests, type Tier, tierOf } from './tiers.ts';

/**
 * Time limits, which only serve to end a hung process. A slow test may have to wait for CPU time until the system tests have
 * ended.
 */
const MINUTES_MAX: Readonly<Record<Purpose, Readonly<Record<Tier, number>>>> = {
  gate: { unit: 30, slow: 60, system: 20 },
  proof: { unit: 30, slow: 360, system: 180 },
  search: { unit: 30, slow: 360, system: 180 },
};
/** A named campaign has the size that was asked for. */
const ASKED_MINUTES_MAX = 14 * 24 * 60;
/** The search starts no further worlds after this time, so that it ends within an hour. */
const SEARCH_STARTS_MS = 50 * 60_000;
/** After an interruption, for removing servers, mounts and network namespaces. */
const TEARDOWN_MS_MAX = 30_000;

export type RunOptions = {
  readonly purpose: Purpose;
  readonly seed: number;
  readonly asked?: Asked | undefined;
  readonly isFull?: boolean;
  readonly journal?: Journal;
};

/** Variables with which a test checks less, or records its result in place of checking it. */
const TEST_OPTIONS =
  /^(?:UPDATE|ADVICE|PROCEDURES|SOURCES|AREAS|ROUNDS|USERS|LEASE_SEEDS|POLICY_CASES|HOLDFAST_TEST_SHAPE)$/;

/** The files that a command line asks for. Ends this process with 2 when it names none, or a whole run would check less. */
export function filesFor(purpose: Purpose, words: readonly string[]): readonly string[] {
  const option = Object.keys(process.env).find((name) => TEST_OPTIONS.test(name));
  if (option !== undefined && words.every(isTier)) {
    console.error(`${option} changes what tests check. Unset it, or name a folder or a file.`);
    process.exit(2);
  }
  const work = selectTests(purpose, words, process.env['INIT_CWD'] ?? ROOT);
  if ('files' in work) return work.files;
  console.error(work.mistake);
  return process.exit(2);
}

/** Resolves to whether all tests have passed. The other files still run after a failure, so that one run shows every failure. */
export async function runSuite(
  files: readonly string[],
  { purpose, seed, asked, isFull = false, journal }: RunOptions,
): Promise<boolean> {
  await prepare(files);
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-test-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  const processes: Promise<unknown>[] = [];
  /** Once it is set, no result counts: the signal has ended those tests. */
  let interruption: Promise<never> | undefined;
  for (const signal of ['SIGINT', 'SIGTERM'])
    process.on(signal, () => {
      interruption ??= interrupt(processes);
    });
  using progress = new Progress(files.length);
  const env = {
    HOLDFAST_TEST_PURPOSE: purpose,
    HOLDFAST_TEST_SEED: `${seed}`,
    HOLDFAST_TEST_FULL: `${isFull}`,
    ...(purpose === 'search' && { HOLDFAST_TEST_LAST_START: `${performance.timeOrigin + SEARCH_STARTS_MS}` }),
    HOLDFAST_TEST_ASKED: JSON.stringify({ asked }),
  };

  let sharedProcesses = 0;

  await runSchedule(scheduleOf(files, purpose), async (batch: Batch, isLowPriority) => {
    const [first = ''] = batch;
    const isShared = batch.length > 1;
    const name = isShared ? `process ${++sharedProcesses} (${batch.length} files)` : first;
    const tier = tierOf(first);
    let lastTest = '';
    let recorded: Time = { ms: 0, cpuMs: 0 };
    const recordTime = (part: string, { ms, cpuMs }: Time) => {
      journal?.spent(first, part, { ms: ms - recorded.ms, cpuMs: cpuMs - recorded.cpuMs });
      recorded = { ms, cpuMs };
    };
    progress.began(name);
    const running = runProcess({
      ...(isShared ? { module: moduleFor(batch, folder), files: batch } : { module: first }),
      tier,
      limitMs: (asked ? ASKED_MINUTES_MAX : MINUTES_MAX[purpose][tier]) * 60_000,
      env,
      passedBefore: journal?.passedIn(first) ?? [],
      isLowPriority,
      isVerbose: files.length === 1,
      onFinding(finding, soFar) {
        if (interruption) return;
        if (finding.kind === 'failed') journal?.testFailed(first, finding);
        if (finding.kind !== 'passed') return;
        if (!finding.isOutermost) lastTest = finding.name;
        else if (isCampaign(first)) {
          journal?.testPassed(first, finding.name);
          recordTime(finding.name, soFar);
        }
        // The suite of a file that awaits at its top level is empty, and its tests come last.
        else if (batch.includes(finding.name) && lastTest.startsWith(finding.name))
          progress.fileEnded(finding.name);
      },
    });
    processes.push(running);
    const outcome = await running;
    await interruption;
    recordTime('the rest', outcome);
    progress.ended(name, batch, outcome);
    journal?.fileEnded(first, outcome.failures);
  });
  progress.summarize();
  return !progress.hasFailed;
}

async function interrupt(processes: readonly Promise<unknown>[]): Promise<never> {
  for (const pid of familyOf(process.pid).slice(1)) signalIfAlive(pid, 'SIGTERM');
  await Promise.race([Promise.allSettled(processes), pause(TEARDOWN_MS_MAX)]);
  return process.exit(130);
}

async function prepare(files: readonly string[]): Promise<void> {
  const system = files.filter((file) => tierOf(file) === 'system');
  const needsBrowser = system.some((file) => /^web\/e2e\/|\/browser\./.test(file));
  // Servers start several times faster from a build than from the sources, and serve only a built Web UI.
  if (needsBrowser || system.filter((file) => file.startsWith('tests/')).length > 1)
    await import('./build.ts');
  // On a new machine, several files would otherwise compile it at the same time.
  if (system.some((file) => file.includes('/nodes/'))) {
    console.error('== the bundled etcd');
    needBundledEtcd();
  }
  if (needsBrowser) await run('the browser', 'node', ['web/e2e/install-main.ts']);
}
