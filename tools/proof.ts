/** `npm run proof`: what the gate leaves out. A whole run exits with 0 only when every file has passed on these sources. */
import { spawnSync } from 'node:child_process';
import { existsSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { origin } from '../packaging/origin.ts';
import { argumentsOf, type Command, wholeNumber, wrongArgument } from './arguments.ts';
import { ROOT } from './layers.ts';
import { newSeed, ProofJournal, revisionOf, versionOf } from './proof-journal.ts';
import { filesFor, runSuite } from './suite.ts';

const LAST_RELEASE_GROUP = 'last-release';

const COMMAND: Command = {
  name: 'proof',
  usage: `npm run proof -- [--status | --restart] [--seed N]
       npm run proof -- [--seed N] FOLDER|FILE...

Runs the tests in folders named "proof", and every campaign at full size with a new seed. Then it names the operations that
need more CPU time than in the last release. It keeps its results in coverage/proof, and runs only what is missing for these
sources. A failure is final until they change. After an edit of a test file alone, only that file runs again. Named folders
and files always run, and are not recorded.

  --status   lists what has failed and what is missing, and runs nothing
  --restart  discards the results, and begins with another seed
  --seed N   takes this seed in place of a new one: for a replay, or for the whole proof after a fix
  --help     this text`,
};

const { values, positionals } = argumentsOf(COMMAND, () =>
  parseArgs({
    allowPositionals: true,
    options: { status: { type: 'boolean' }, restart: { type: 'boolean' }, seed: { type: 'string' } },
  }),
);
const isWhole = positionals.length === 0;
if ([!isWhole, values.status, values.restart].filter(Boolean).length > 1)
  wrongArgument(COMMAND, '--status and --restart exclude each other, and take no folder or file');
const givenSeed = values.seed === undefined ? undefined : wholeNumber(COMMAND, 'seed', values.seed, 1);

const files = filesFor('proof', positionals);
process.exitCode = (await (isWhole ? resume() : runNamed())) ? 0 : 1;

function runNamed(): Promise<boolean> {
  const seed = givenSeed ?? newSeed();
  console.log(`Campaigns run with --seed ${seed}.`);
  return runSuite(files, { purpose: 'proof', seed });
}

async function resume(): Promise<boolean> {
  const revision = revisionOf(ROOT);
  const path = join(ROOT, 'coverage', 'proof', `${revision}.jsonl`);
  const speed = join(ROOT, 'coverage', 'proof', `${revision}.speed.json`);
  if (values.restart) for (const file of [path, speed]) rmSync(file, { force: true });
  const open = () =>
    new ProofJournal(path, new Map(files.map((file) => [file, versionOf(ROOT, file)])), givenSeed);
  let journal = open();
  if (givenSeed !== undefined && givenSeed !== journal.seed)
    wrongArgument(
      COMMAND,
      `the proof of these sources began with seed ${journal.seed}; --restart discards it`,
    );
  const headline = (): string => {
    const [missing, failed] = [journal.missing(files).length, journal.failed().length];
    const counts = `${files.length - missing - failed} files have passed, ${failed} have failed, ${missing} are missing`;
    return `Proof of ${origin().commit} with seed ${journal.seed}: ${counts}.`;
  };

  if (!values.status && journal.missing(files).length > 0) {
    console.log(`${headline()}\nAfter an interruption, "npm run proof" resumes.`);
    const discardsIfChanged = (): boolean => {
      if (revisionOf(ROOT) === revision) return false;
      rmSync(path);
      console.error('The sources changed during the run, so its results are discarded.');
      return true;
    };
    // For an interruption.
    process.once('exit', discardsIfChanged);
    await runSuite(journal.missing(files), { purpose: 'proof', seed: journal.seed, journal });
    process.off('exit', discardsIfChanged);
    if (discardsIfChanged()) return false;
    // A test file may have been edited meanwhile.
    journal = open();
  }
  const isCompared = compareSpeed(speed);
  if (!isCompared) console.log(`missing  npm run bench -- ${LAST_RELEASE_GROUP}`);
  for (const file of journal.missing(files)) console.log(`missing  ${file}`);
  for (const { file, why } of journal.failed()) {
    console.log(`failed   ${file} › ${why.split('\n')[0]}`);
    console.log(`         Replay: npm run proof -- --seed ${journal.seed} ${file}`);
  }
  console.log(headline());
  return isCompared && journal.failed().length + journal.missing(files).length === 0;
}

/** Prints the comparison with the last release, and returns whether it is complete. A slower operation fails nothing. */
function compareSpeed(results: string): boolean {
  const bench = (...args: string[]): boolean =>
    spawnSync(process.execPath, [join(ROOT, 'bench', 'main.ts'), ...args], { stdio: 'inherit' }).status === 0;
  if (existsSync(results)) return bench('--show', '--json', results);
  const draft = `${results}.draft`;
  rmSync(draft, { force: true });
  if (values.status || !bench(LAST_RELEASE_GROUP, '--json', draft)) return false;
  renameSync(draft, results);
  return true;
}
