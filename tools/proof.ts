/** `npm run proof`: what the gate leaves out. Exits with 0 only when everything that was asked for has passed on these sources. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { argumentsOf, type Command } from './arguments.ts';
import { ROOT } from './layers.ts';
import { ProofJournal, revisionOf } from './proof-journal.ts';
import { filesFor, runSuite } from './suite.ts';

const COMMAND: Command = {
  name: 'proof',
  usage: `npm run proof -- [--status | --restart] [FOLDER | FILE]...

Runs the tests in folders named "proof", and every campaign at full size with a new seed. It keeps its results for each
commit in coverage/proof, and runs only what is missing. A failure is final for the commit.

  --status   lists what has failed and what is missing, and runs nothing
  --restart  discards this commit's results, and draws another seed
  --help     this text

With HOLDFAST_TEST_SEED=N it replays the named files with that seed, and records nothing.`,
};

const { values, positionals } = argumentsOf(COMMAND, () =>
  parseArgs({
    allowPositionals: true,
    options: { status: { type: 'boolean' }, restart: { type: 'boolean' } },
  }),
);
const files = filesFor('proof', positionals);

if (process.env['HOLDFAST_TEST_SEED'] && !values.status && !values.restart) {
  process.exit((await runSuite(files, { purpose: 'proof' })) ? 0 : 1);
}

const revision = revisionOf(ROOT);
const path = join(ROOT, 'coverage', 'proof', `${revision}.jsonl`);
if (values.restart) rmSync(path, { force: true });
const journal = new ProofJournal(path);
const all = filesFor('proof', []);

const due = journal.missing(files);
if (!values.status && due.length > 0) {
  console.log(
    `${headline()}\nRunning ${due.length} of them. After an interruption, run the same command again.`,
  );
  await runSuite(due, { purpose: 'proof', seed: journal.seed, journal });
  if (revisionOf(ROOT) !== revision) {
    rmSync(path);
    console.error('The sources changed during the run, so the results of this commit are discarded.');
    process.exit(1);
  }
}

for (const file of journal.missing(values.status ? files : due)) console.log(`missing  ${file}`);
for (const { file, why } of journal.failed()) {
  console.log(`failed   ${file} › ${why.split('\n')[0]}`);
  console.log(`         Replay: HOLDFAST_TEST_SEED=${journal.seed} npm run proof -- ${file}`);
}
console.log(headline());
const hasFailed = journal.failed().some(({ file }) => files.includes(file));
process.exitCode = hasFailed || journal.missing(files).length > 0 ? 1 : 0;

function headline(): string {
  const missing = journal.missing(all).length;
  const failed = journal.failed().filter(({ file }) => all.includes(file)).length;
  const counts = `${all.length - missing - failed} files passed, ${failed} failed, ${missing} are missing`;
  return `Proof of ${revision} with seed ${journal.seed}: ${counts}.`;
}
