/** The command line of `npm run proof` and `npm run search`. A mistake in it ends the process before anything runs. */
import { parseArgs } from 'node:util';
import { CAMPAIGNS } from '../tests/campaigns.ts';
import { argumentsOf, type Command, wholeNumber, wrongArgument } from './arguments.ts';
import type { Asked, Options } from './campaign.ts';
import { filesFor } from './suite.ts';

export type Request = {
  readonly files: readonly string[];
  /** Neither a path nor a campaign is named. */
  readonly isWhole: boolean;
  readonly asked?: Asked;
  readonly isFull: boolean;
  readonly seed: number | undefined;
  /** What to do with the journal. Undefined for a run without one. */
  readonly journal: 'resume' | 'restart' | 'status' | undefined;
};

const USAGE = `npm run proof|search -- [FOLDER|FILE]... [--seed N] [--full] [--status | --resume | --restart]
npm run search -- CAMPAIGN[/CASE]... [--seed N] [--count N] [OPTION]...

The proof gives the verdict on a commit, with real processes. The search tries new seeds: worlds, histories, mutants, floods, crash
images and fuzzing. Each records its results and times in coverage/, and runs only what is missing for these sources. A failure
is final until they change. What is named always runs, and is not recorded.

  --seed N        in place of a new one: for a replay, or for the whole run after a fix
  --full          every case of the sweeps, of which the seed otherwise selects a share; takes hours
  --status        lists what has failed, what is missing and what took longest, and runs nothing
  --resume        records a named run too, so that the same command continues it
  --restart       discards the results, and begins with another seed
  --list          describes the cases of the named campaign
  --count N       the size of each case

${Object.entries(CAMPAIGNS)
  .map(([name, { about }]) => `  ${name.padEnd(15)} ${about}`)
  .join('\n')}

worlds
  --setup NAME    rows, folders (the embedded store) or workers (the same with request workers); the seed chooses by default
  --real-crypto   SHA-256 and AES-256-GCM instead of their stand-ins
  --keep          minimizes each failing world, and saves it in sim/seeds
mutants
  --anywhere      tries every profile, not only the mutant's own
  --keep          records the seed that detects each mutant in sim/mutants/kills.json
chaos
  --case NAME     only this case of the scenario; may be repeated
  --workers N     request workers of each server; 0 leaves that to it. By default 2, with every fourth seed
  --history FILE  writes every request and what its client was told, one JSON object a line
lifecycle
  --steps=LIST    these steps, as a failure prints them, or by name: rotate,restart-all
  --length N      steps of a run; 20 by default
  --cover         as many runs as it takes for every possible ordered pair of steps
  --shrink        after a failure, leaves out steps while the run still fails in the same stage
  --secrets N     secrets at the start; 1000 by default
  --build BUILD   the servers' build: a commit, or the absolute path of a built checkout; this one by default`;

const TEXT = { type: 'string' } as const;
const FLAG = { type: 'boolean' } as const;
const OF_CAMPAIGNS = {
  count: TEXT,
  setup: TEXT,
  'real-crypto': FLAG,
  keep: FLAG,
  anywhere: FLAG,
  case: { ...TEXT, multiple: true },
  workers: TEXT,
  history: TEXT,
  steps: TEXT,
  length: TEXT,
  cover: FLAG,
  shrink: FLAG,
  secrets: TEXT,
  build: TEXT,
} as const satisfies Record<keyof Options, unknown>;
/** The options that are numbers, each with its least value. */
const LEAST: Readonly<Record<string, number>> = { count: 1, workers: 0, length: 2, secrets: 1 };

export function commandOf(purpose: 'proof' | 'search'): Command {
  return { name: purpose, usage: USAGE };
}

export async function requestOf(purpose: 'proof' | 'search', args: readonly string[]): Promise<Request> {
  const command = commandOf(purpose);
  const options = {
    ...OF_CAMPAIGNS,
    seed: TEXT,
    full: FLAG,
    status: FLAG,
    resume: FLAG,
    restart: FLAG,
    list: FLAG,
  };
  const { values, positionals: words } = argumentsOf(command, () =>
    parseArgs({ args: [...args], allowPositionals: true, options }),
  );
  const { seed, full = false, status, resume, restart, list, ...given } = values;
  const modes = (['status', 'resume', 'restart'] as const).filter((mode) => values[mode]);
  if (modes.length > 1) wrongArgument(command, '--status, --resume and --restart exclude each other');
  const isWhole = words.length === 0;
  const common = {
    isWhole,
    isFull: full,
    seed: seed === undefined ? undefined : wholeNumber(command, 'seed', seed),
    journal: modes[0] ?? (isWhole ? 'resume' : undefined),
  } as const;

  const [name = ''] = words[0]?.split('/') ?? [];
  const campaign = Object.hasOwn(CAMPAIGNS, name) ? CAMPAIGNS[name] : undefined;
  const obeyed: readonly string[] = campaign ? ['list', 'count', ...campaign.options] : [];
  const stray = Object.keys({ ...given, ...(list && { list }) }).find((option) => !obeyed.includes(option));
  if (stray !== undefined) wrongArgument(command, `--${stray} needs a campaign that has it; see --help`);
  if (campaign === undefined) return { ...common, files: filesFor(purpose, words) };

  const known = await campaign.cases();
  if (list) {
    for (const [one, about] of known) console.log(`${`${name}/${one}`.padEnd(40)} ${about}`.trimEnd());
    process.exit(0);
  }
  const cases = words
    .filter((word) => word !== name)
    .map(
      (word) =>
        known.keys().find((one) => word === `${name}/${one}`) ??
        wrongArgument(command, `${word} is no case of ${name}; "${name} --list" names them`),
    );
  const parsed = Object.entries(given).map(([option, value]) => [
    option,
    option in LEAST ? wholeNumber(command, option, `${value}`, LEAST[option]) : value,
  ]);
  return { ...common, files: [campaign.file], asked: { ...Object.fromEntries(parsed), cases } };
}
