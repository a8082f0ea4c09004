/** `npm run proof` and `npm run search`: what the gate leaves out. A recorded run exits with 0 only when every file has passed on these sources. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { origin } from '../packaging/origin.ts';
import { wrongArgument } from './arguments.ts';
import { digestOf, Journal, newSeed, revisionOf, versionOf } from './journal.ts';
import { ROOT } from './layers.ts';
import { clock } from './progress.ts';
import { commandOf, requestOf } from './request.ts';
import { runSuite } from './suite.ts';

const LONGEST_SHOWN = 20;

const purpose = process.argv[2] === 'search' ? 'search' : 'proof';
const request = await requestOf(purpose, process.argv.slice(3));
const { files, asked, isWhole, isFull } = request;
process.exitCode = (await (request.journal === undefined ? runOnce() : resume())) ? 0 : 1;

function runOnce(): Promise<boolean> {
  const seed = request.seed ?? newSeed();
  console.log(`Campaigns run with --seed ${seed}.`);
  return runSuite(files, { purpose, seed, asked, isFull });
}

async function resume(): Promise<boolean> {
  const revision = revisionOf(ROOT);
  const named = isWhole && !isFull ? '' : `-${digestOf(JSON.stringify([files, asked, isFull]))}`;
  const path = join(ROOT, 'coverage', purpose, `${revision}${named}.jsonl`);
  if (request.journal === 'restart') rmSync(path, { force: true });
  const open = () =>
    new Journal(path, new Map(files.map((file) => [file, versionOf(ROOT, file)])), request.seed);
  let journal = open();
  if (request.seed !== undefined && request.seed !== journal.seed)
    wrongArgument(commandOf(purpose), `this run began with seed ${journal.seed}; --restart discards it`);
  const headline = (): string => {
    const [missing, failed] = [journal.missing(files).length, journal.failed().length];
    const counts = `${files.length - missing - failed} files have passed, ${failed} have failed, ${missing} are missing`;
    return `The ${purpose} of ${origin().commit} with seed ${journal.seed}: ${counts}.`;
  };

  if (request.journal !== 'status' && journal.missing(files).length > 0) {
    console.log(`${headline()}\nAfter an interruption, the same command without --restart resumes.`);
    const discardsIfChanged = (): boolean => {
      if (revisionOf(ROOT) === revision) return false;
      rmSync(path);
      console.error('The sources changed during the run, so its results are discarded.');
      return true;
    };
    // For an interruption.
    process.once('exit', discardsIfChanged);
    await runSuite(journal.missing(files), { purpose, seed: journal.seed, asked, isFull, journal });
    process.off('exit', discardsIfChanged);
    if (discardsIfChanged()) return false;
    // A test file may have been edited meanwhile.
    journal = open();
  }
  printTimes(journal);
  for (const file of journal.missing(files)) console.log(`missing  ${file}`);
  for (const { file, why } of journal.failed()) {
    console.log(`failed   ${file} › ${why.split('\n')[0]}`);
    const replay = why.match(/npm run search -- .*/) ?? [
      `npm run ${purpose} -- --seed ${journal.seed}${isFull ? ' --full' : ''} ${file}`,
    ];
    console.log(`         Replay: ${replay[0]}`);
  }
  console.log(headline());
  return journal.failed().length + journal.missing(files).length === 0;
}

function printTimes(journal: Journal): void {
  const longest = files
    .map((file) => ({ file, ...journal.timeOf([file]) }))
    .filter(({ ms }) => ms > 0)
    .sort((one, other) => other.ms - one.ms);
  const all = { file: 'all files, of which some ran at the same time', ...journal.timeOf(files) };
  console.log('   wall      CPU');
  for (const { file, ms, cpuMs } of [...longest.slice(0, LONGEST_SHOWN), all])
    console.log(`${clock(ms).padStart(7)}  ${clock(cpuMs).padStart(7)}  ${file}`);
}
