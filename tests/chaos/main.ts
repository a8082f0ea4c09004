/** `npm run chaos`: injects faults into real processes, and prints one line for each run. Exits with 1 if a check failed. */
import { writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { argumentsOf, type Command, wholeNumber, wrongArgument } from '../../tools/arguments.ts';
import { ABSENT } from './absent.ts';
import { endAll, runScenario } from './run.ts';
import type { Scenario } from './scenario.ts';
import { SCENARIOS } from './scenarios.ts';

const COMMAND: Command = {
  name: 'chaos',
  usage: `npm run chaos -- [--scenario NAME]... [--case NAME]... [--rounds N] [--seed S] [--workers N] [--history FILE]

Faults on real processes: servers are killed, paused, cut off, starved and corrupted while clients write. Every
acknowledgement is kept, and compared afterwards with what both clusters and the stranded sets hold.

  --scenario NAME  may be given more than once; without it the default scenarios run
  --case NAME      only this case of the scenario; may be given more than once
  --rounds N       how often a scenario repeats its fault; --list shows the defaults
  --seed S         the same seed makes the same decisions; 1 by default
  --workers N      request workers of each server; 0 leaves that to it. By default 2, with every fourth seed
  --history FILE   writes every request and what its client was told, one JSON object a line
  --list           names the scenarios, what each covers, and what none covers
  --help           this text

Most need nothing but Linux. Those marked (root) need root for namespaces, mounts or control groups; programs that
are missing are installed by apt-get when root runs it, and named otherwise.`,
};

const LIST_COLUMN = 20;

function list(): string {
  const rows = SCENARIOS.map(({ name, covers, about, rounds, onRequest, cases }) => {
    const when = onRequest === undefined ? `${rounds} by default` : `on request: ${onRequest}`;
    const lines = [covers, `${about} (${when})`, ...(cases ? [`cases: ${cases.join(', ')}`] : [])];
    return `${name.padEnd(LIST_COLUMN)} ${lines.join(`\n${' '.repeat(LIST_COLUMN)} `)}`;
  });
  const absent = ABSENT.map(({ row, why }) => `${`no ${row}`.padEnd(LIST_COLUMN)} ${why}`);
  return [...rows, ...absent].join('\n');
}

function chosen(names: readonly string[]): readonly Scenario[] {
  if (names.length === 0) return SCENARIOS.filter(({ onRequest }) => onRequest === undefined);
  return names.map(
    (name) =>
      SCENARIOS.find((scenario) => scenario.name === name) ??
      wrongArgument(
        COMMAND,
        `unknown scenario ${name}; known: ${SCENARIOS.map((scenario) => scenario.name).join(', ')}`,
      ),
  );
}

function narrowed(scenario: Scenario, cases: readonly string[]): Scenario {
  const unknown = cases.find((name) => !scenario.cases?.includes(name));
  if (unknown !== undefined)
    wrongArgument(COMMAND, `scenario ${scenario.name} has no case ${unknown}; --list names the cases`);
  return cases.length === 0 ? scenario : { ...scenario, cases };
}

const {
  scenario: names,
  history,
  ...asked
} = argumentsOf(
  COMMAND,
  () =>
    parseArgs({
      options: {
        scenario: { type: 'string', multiple: true, default: [] },
        case: { type: 'string', multiple: true, default: [] },
        seed: { type: 'string', default: '1' },
        rounds: { type: 'string' },
        workers: { type: 'string' },
        history: { type: 'string' },
        list: { type: 'boolean', default: false },
      },
    }).values,
);
if (asked.list) {
  console.log(list());
} else {
  const seed = wholeNumber(COMMAND, 'seed', asked.seed);
  const rounds = asked.rounds === undefined ? undefined : wholeNumber(COMMAND, 'rounds', asked.rounds, 1);
  const workers = asked.workers === undefined ? undefined : wholeNumber(COMMAND, 'workers', asked.workers);
  const events: string[] = [];
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => endAll().finally(() => process.exit(130)));
  }
  for (const scenario of chosen(names).map((one) => narrowed(one, asked.case))) {
    const { held, line, world } = await runScenario(scenario, seed, rounds ?? scenario.rounds, workers);
    console.log(line);
    if (!held) process.exitCode = 1;
    for (const event of world.histories.flatMap((some) => some.events)) {
      events.push(JSON.stringify({ scenario: scenario.name, ...event }));
    }
    if (history !== undefined) writeFileSync(history, `${events.join('\n')}\n`, { mode: 0o600 });
  }
}
