/** Runs the tests that a command line asks for, part after part. */
import { IS_SHORT, SEED, SHORT, selectionOf } from './campaign.ts';
import { ROOT } from './layers.ts';
import { needBundledEtcd } from './need.ts';
import { asked, PARTS, partOf, rulesOf, runsBehind } from './parts.ts';
import { deferredBy } from './rotations.ts';
import { run } from './run.ts';
import { flakyNotice, runTests, type TestRun } from './run-tests.ts';
import { Timings } from './timings.ts';

/** Files at once in the parts that run together. One more than two cores, because many tests wait for timers and servers. */
const TOGETHER = 3;

/** In CI. Three times the slowest file, which leaves room for a slower machine and for installations. */
const FILE_MINUTES_MAX = 15;

/** Ends this process with 2 when a word names no test, with 1 when a test fails. */
export async function runSuite(kind: 'test' | 'proof', words: readonly string[]): Promise<void> {
  const work = asked(kind, words, process.env['INIT_CWD'] ?? ROOT);
  if ('mistake' in work) {
    console.error(`${kind}: ${work.mistake}`);
    process.exit(2);
  }
  const isWhole = words.length === 0;
  // A file that is asked for by its path always runs.
  const takesTurns = IS_SHORT && words.every((word) => Object.hasOwn(PARTS, word));
  const deferred = takesTurns ? chooseDeferred(work.files) : [];
  const due = work.files.filter((file) => !deferred.includes(file));
  const timings = new Timings();
  if (isWhole && kind === 'test') await timings.stage('types, format and lint', () => import('./check.ts'));
  if (due.some((file) => partOf(file) === 'browser' || file === 'tests/production/browser.test.ts')) {
    // The servers of these tests serve what is built.
    await timings.stage('build', () => import('./build.ts'));
    await timings.stage('the browser', () => run('the browser', 'node', ['web/e2e/install-main.ts']));
  }
  if (isWhole && kind === 'proof') {
    // On a new machine, several files would otherwise compile it at the same time.
    console.error('== the bundled etcd');
    await timings.stage('the bundled etcd', async () => needBundledEtcd());
  }
  const runs: (TestRun & { readonly what: string })[] = [];
  // Files that are asked for by name run at normal priority.
  const background = isWhole ? due.filter(runsBehind) : [];
  let othersEnded = false;
  const runFiles = async (what: string, files: readonly string[], atOnce: number): Promise<void> => {
    if (files.length === 0) return;
    console.error(`== ${what}`);
    const mayRetry = (file: string): boolean => rulesOf(file).realTime === true;
    const isBehind = files === background;
    const minutes = Math.max(...files.map((file) => rulesOf(file).minutesMax ?? FILE_MINUTES_MAX));
    // A file that runs behind the others may get no CPU time until they have ended. A full campaign has no limit.
    const limit = IS_SHORT ? { ms: minutes * 60_000, hasBegun: () => !isBehind || othersEnded } : undefined;
    const options = { atOnce, mayRetry, limit, isLowPriority: isBehind, stdio: 'inherit' } as const;
    // The other parts still run after a failure, so that one long run shows every failure.
    runs.push({ what, ...(await timings.stage(what, () => runTests(files, options))) });
  };
  const behind = runFiles('tests that run behind the others', background, 1);
  const together = due.filter((file) => rulesOf(file).alone === undefined && !background.includes(file));
  await runFiles('tests', together, TOGETHER);
  for (const [name, { alone }] of Object.entries(PARTS)) {
    if (alone === undefined) continue;
    const files = due.filter((file) => partOf(file) === name);
    await runFiles(`tests that run alone: ${name}`, files, alone);
  }
  othersEnded = true;
  await behind;

  const short = [
    ...runs.flatMap((done) => done.short),
    ...deferred.map((file) => `${SHORT}${file} is left to other commits`),
  ];
  if (short.length > 0)
    console.error(
      [`== shortened by CI=true CI_SEED=${SEED} CI_BASE=${process.env['CI_BASE'] ?? ''}`, ...short].join(
        '\n',
      ),
    );
  if (due.length > 1) console.error(timings.lines(runs.flatMap((done) => done.times)).join('\n'));
  for (const file of runs.flatMap((done) => done.flaky)) console.error(flakyNotice(file));
  const failed = runs.filter((done) => !done.passed);
  for (const { what, failures } of failed)
    console.error([`FAILED: ${what}. Look for its ✖ above.`, ...failures].join('\n  '));
  if (failed.length > 0) process.exit(1);
}

/** The files that are left to other commits. Prints the base of each part. */
function chooseDeferred(all: readonly string[]): readonly string[] {
  return [...Map.groupBy(all, selectionOf)].flatMap(([selection, files]) => {
    const { base, changes } = selection;
    const found =
      changes === 'unknown'
        ? `the base ${base} is not a commit of this clone, so all files and cases run`
        : `${changes.length} files changed since ${base}`;
    console.error(`== ${[...new Set(files.map(partOf))].join(', ')}: ${found}`);
    return deferredBy(selection).filter((file) => files.includes(file));
  });
}
