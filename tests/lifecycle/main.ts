/** `npm run lifecycle`: routine operations in random order on real clusters. Exits with 1 if a run fails. */
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { argumentsOf, type Command, wholeNumber, wrongArgument } from '../../tools/arguments.ts';
import { ROOT } from '../../tools/layers.ts';
import { coveredBy, type Entry, entriesIn, matrix, record, totals } from './coverage.ts';
import { choose, mistakeIn, pairsIn, parseMoves, shrink } from './plan.ts';
import { endAll, execute, type Outcome, type Run, replayCommand, SECRETS } from './run.ts';
import { SHAPES, type Shape, shapeNamed } from './shapes.ts';
import { STEPS } from './steps.ts';

const COMMAND: Command = {
  name: 'lifecycle',
  usage: `npm run lifecycle -- [--shape NAME]... [--seed S] [--runs N] [--cover] [--steps=LIST] [--shrink]

Runs routine operations in random order on real clusters under load, and checks that clients lose nothing.

  --shape NAME     may be repeated, or "all"; raft by default
  --seed S         of the first run; each further run takes the next; 1 by default
  --runs N         runs on each shape; 1 by default, or at most 100 with --cover
  --length N       steps of a run; 20 by default
  --cover          prefers pairs of steps that the coverage file lacks, and stops when it has them all
  --count NAME     also counts the runs of this shape, for --cover and --summary; may be repeated
  --jobs N         runs at the same time; 1 by default
  --steps=LIST     runs these steps, as a failure prints them, or by name: rotate,restart-all
  --shrink         after a failure, leaves out steps while the run still fails in the same stage
  --secrets N      secrets at the start; ${SECRETS} by default
  --build BUILD    the servers' build: a commit, or the absolute path of a built checkout; this one by default
  --coverage FILE  where runs are recorded; coverage/lifecycle.jsonl by default
  --summary        shows which ordered pairs have run and which are impossible, and runs nothing
  --help           this text

Shapes:
${SHAPES.map(({ name, about }) => `  ${name.padEnd(16)} ${about}`).join('\n')}

Steps: ${STEPS.map(({ name }) => name).join(', ')}`,
};

const asked = argumentsOf(COMMAND, () => {
  const { values } = parseArgs({
    options: {
      shape: { type: 'string', multiple: true, default: ['raft'] },
      seed: { type: 'string', default: '1' },
      runs: { type: 'string' },
      length: { type: 'string', default: '20' },
      cover: { type: 'boolean', default: false },
      count: { type: 'string', multiple: true, default: [] },
      jobs: { type: 'string', default: '1' },
      steps: { type: 'string' },
      shrink: { type: 'boolean', default: false },
      secrets: { type: 'string', default: `${SECRETS}` },
      build: { type: 'string', default: ROOT },
      coverage: { type: 'string', default: join(ROOT, 'coverage', 'lifecycle.jsonl') },
      summary: { type: 'boolean', default: false },
    },
  });
  const shapes = values.shape.includes('all') ? SHAPES : values.shape.map(shapeNamed);
  return {
    ...values,
    shapes,
    count: values.count.map(shapeNamed),
    moves: values.steps === undefined ? undefined : parseMoves(values.steps),
  };
});
const firstSeed = wholeNumber(COMMAND, 'seed', asked.seed, 1);
const runs = wholeNumber(COMMAND, 'runs', asked.runs ?? (asked.cover ? '100' : '1'), 1);
const length = wholeNumber(COMMAND, 'length', asked.length, 2);
const jobs = wholeNumber(COMMAND, 'jobs', asked.jobs, 1);
const secrets = wholeNumber(COMMAND, 'secrets', asked.secrets, 1);
const coverage = resolve(process.env['INIT_CWD'] ?? '', asked.coverage);
const underWay = new Set<Run>();
let isInterrupted = false;

function entriesOf(shape: Shape): readonly Entry[] {
  return entriesIn(coverage, [shape, ...asked.count]);
}

function namesOf({ moves }: Run): readonly string[] {
  return moves.map(({ step }) => step.name);
}

/** The pairs that have passed, and those that another job is about to run. */
function taken(shape: Shape): readonly string[] {
  const planned = [...underWay].filter((run) => run.shape === shape).flatMap((run) => pairsIn(namesOf(run)));
  return [...coveredBy(entriesOf(shape)), ...planned];
}

async function attempt(run: Run): Promise<Outcome> {
  const say = (line: string) => console.log(`[${run.shape.name} ${run.seed}] ${line}`);
  if (isInterrupted) return { completed: 0 };
  say(replayCommand(run));
  underWay.add(run);
  const outcome = await execute(run, say);
  underWay.delete(run);
  if (isInterrupted) return outcome;
  const steps = namesOf(run).slice(0, outcome.completed);
  record(coverage, { shape: run.shape.name, seed: run.seed, steps, passed: outcome.failure === undefined });
  say(outcome.failure?.report ?? 'passed');
  return outcome;
}

async function campaign(shape: Shape): Promise<void> {
  let next = firstSeed;
  const job = async (): Promise<void> => {
    while (next < firstSeed + runs && !isInterrupted) {
      const seed = next++;
      const moves = asked.moves ?? choose(shape, seed, length, asked.cover ? taken(shape) : []);
      if (asked.cover && moves.length === 0) return;
      const run = { shape, seed, moves, secrets, build: asked.build };
      const { completed, failure } = await attempt(run);
      if (failure === undefined) continue;
      process.exitCode = 1;
      if (!asked.shrink) continue;
      const shortest = await shrink(
        shape,
        moves.slice(0, completed + 1),
        async (fewer) => (await attempt({ ...run, moves: fewer })).failure?.stage === failure.stage,
      );
      console.log(`Shortest failing run: ${replayCommand({ ...run, moves: shortest })}`);
    }
  };
  await Promise.all(Array.from({ length: jobs }, job));
}

for (const shape of asked.shapes) {
  const mistake = mistakeIn(shape, asked.moves ?? []);
  if (mistake) wrongArgument(COMMAND, `on ${shape.name}, ${mistake}`);
}
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.once(signal, () => {
    isInterrupted = true;
    void endAll().finally(() => process.exit(130));
  });
}
for (const shape of asked.shapes) {
  if (!asked.summary) await campaign(shape);
  console.log(totals(shape, entriesOf(shape)));
  if (asked.summary) console.log(`${matrix(shape, entriesOf(shape))}\n`);
}
