/** `npm run sim`: runs one or many simulated worlds. */
import { parseArgs } from 'node:util';
import { messageOf } from '@holdfast/api/values';
import { endsOf, wholeNumber, wrongArgument } from './arguments.ts';
import { OUTAGES } from './checkers/r56-whoever-may-serve-does.ts';
import { MUTANTS } from './mutants/all.ts';
import { KILL_SEEDS_MAX, killAll, killAnywhere } from './mutants/kill-all.ts';
import { PROFILES, scenarioOf } from './profiles.ts';
import { type Result, runScenario } from './run.ts';
import { keepSeed, keptSeeds } from './seeds.ts';
import { shrink } from './shrink.ts';
import { PROCESSES, runMany } from './workers.ts';
import { type Scenario, SETUPS } from './world/scenario.ts';

const DEFAULT_SEEDS = '1..200';
const PROGRESS_MS = 60_000;

const USAGE = `npm run sim -- [--seed N | --seeds A..B | --minutes M | --kept] [--profile NAME]

Runs the real core in simulated worlds, and checks every guarantee in them. Exits with 1 if one is violated.

  --seed N           one world, a line per event
  --seeds A..B       worlds A to B, a line per failure and per minute; ${DEFAULT_SEEDS} by default
  --minutes M        new worlds until the time is over
  --kept             the saved worlds of sim/seeds instead of random ones
  --profile NAME     what happens in them; "--profile list" shows all
  --setup NAME       rows, folders (the embedded store) or workers (the same with request workers); random by default
  --real-crypto      SHA-256 and AES-256-GCM instead of their stand-ins
  --keep             minimizes a failing world, and saves it in sim/seeds
  --fail-fast        stops at the first failing world
  --jobs N           processes at once; as many as there are processors by default
  --mutants [NAME…]  every seeded mutant of core, or those named, must be detected
  --anywhere         mutants are looked for in all profiles, not only in their own
  --hash A..B        the hash of the trace of each of these worlds, to compare two releases of Node
  --help             this text`;

function parsedArguments() {
  try {
    return parseArgs({
      options: {
        seed: { type: 'string' },
        seeds: { type: 'string' },
        minutes: { type: 'string' },
        profile: { type: 'string', default: 'swarm' },
        setup: { type: 'string' },
        keep: { type: 'boolean', default: false },
        'real-crypto': { type: 'boolean', default: false },
        kept: { type: 'boolean', default: false },
        'fail-fast': { type: 'boolean', default: false },
        mutants: { type: 'boolean', default: false },
        anywhere: { type: 'boolean', default: false },
        hash: { type: 'string' },
        help: { type: 'boolean', default: false },
        jobs: { type: 'string', default: String(PROCESSES) },
      },
      allowPositionals: true,
    });
  } catch (error) {
    const [mistake] = messageOf(error).split('. ');
    return wrongArgument(`${mistake}\n\n${USAGE}`);
  }
}

const { values, positionals } = parsedArguments();

/** Reject an unknown argument, which could otherwise run something else, or nothing, and appear to pass. */
const unknown = positionals.find(
  (name) => !values.mutants || !MUTANTS.some((mutant) => mutant.name === name),
);
if (unknown !== undefined) {
  wrongArgument(
    values.mutants ? `there is no mutant ${unknown}` : `${unknown} belongs to no option; see --help`,
  );
}

const setup = SETUPS.find((name) => name === values.setup);
if (setup !== values.setup) wrongArgument(`--setup is one of ${SETUPS.join(', ')}, not ${values.setup}`);

function* scenarios(): Generator<Scenario> {
  const realCrypto = values['real-crypto'];
  const make = (seed: number): Scenario => ({ ...scenarioOf(seed, values.profile, setup), realCrypto });
  if (values.kept) {
    for (const { scenario } of keptSeeds()) yield { ...scenario, realCrypto };
  } else if (values.seed !== undefined) {
    yield make(wholeNumber('seed', values.seed));
  } else if (values.minutes !== undefined) {
    const end = Date.now() + wholeNumber('minutes', values.minutes) * 60_000;
    for (let seed = Math.floor(Date.now() / 1000) % 1_000_000_000; Date.now() < end; seed++) yield make(seed);
  } else {
    const option = values.hash === undefined ? 'seeds' : 'hash';
    const range = values.hash ?? values.seeds ?? DEFAULT_SEEDS;
    const [first, last] = endsOf(option, range);
    for (let seed = first; seed <= last; seed++) yield make(seed);
  }
}

function showFailure({ scenario, violations, lastLines }: Result): void {
  const [first] = violations;
  if (values.seed === undefined) for (const line of lastLines.slice(-25)) console.log(line);
  console.log(`seed ${scenario.seed} (${scenario.profile}): ${first?.invariant} ${first?.text}`);
}

async function keep({ scenario, violations }: Result): Promise<void> {
  const [first] = violations;
  if (first === undefined) return;
  const small = await shrink(scenario, first.invariant);
  console.log(`kept as ${keepSeed({ story: first.text, invariant: first.invariant, scenario: small })}`);
}

async function main(): Promise<void> {
  if (values.help) {
    console.log(USAGE);
    return;
  }
  if (values.profile === 'list') {
    for (const [name, { about }] of Object.entries(PROFILES)) console.log(`${name.padEnd(26)} ${about}`);
    return;
  }
  if (!Object.hasOwn(PROFILES, values.profile))
    wrongArgument(`there is no profile ${values.profile}; "--profile list" shows all`);
  if (values.mutants) {
    const say = (line: string) => console.log(line);
    const last = values.seeds === undefined ? KILL_SEEDS_MAX : endsOf('seeds', values.seeds)[1];
    const allDead = await (values.anywhere
      ? killAnywhere(positionals, say)
      : killAll(positionals, say, last));
    if (!allDead) process.exitCode = 1;
    return;
  }
  if (values.hash !== undefined) {
    for (const scenario of scenarios()) console.log(`${scenario.seed} ${(await runScenario(scenario)).hash}`);
    return;
  }
  const begun = performance.now();
  const total = { worlds: 0, failed: 0, events: 0, virtualMs: 0, acknowledged: 0, commands: 0 };
  const show = values.seed === undefined ? undefined : (line: string) => console.log(line);
  const outages = { all: 0, unserved: 0 };
  const failed: Result[] = [];
  let reported = begun;
  const take = (result: Result): boolean => {
    total.worlds += 1;
    total.events += result.events;
    total.virtualMs += result.virtualMs;
    total.acknowledged += result.acknowledged;
    total.commands += result.commands;
    for (const kind of ['all', 'unserved'] as const) outages[kind] += result.faults[OUTAGES[kind]] ?? 0;
    if (result.violations.length > 0) {
      total.failed += 1;
      failed.push(result);
      showFailure(result);
    }
    if (performance.now() - reported >= PROGRESS_MS) {
      reported = performance.now();
      const seconds = Math.round((reported - begun) / 1000);
      console.log(`after ${seconds} s: ${total.worlds} done, ${total.failed} failed`);
    }
    return !(values['fail-fast'] && total.failed > 0);
  };
  const jobs = wholeNumber('jobs', values.jobs);
  if (show === undefined && jobs > 1) await runMany(scenarios(), take, jobs);
  else {
    for (const scenario of scenarios()) {
      const result = await runScenario(scenario, show);
      if (show !== undefined) console.log(`${JSON.stringify(scenario)}\ntrace ${result.hash}`);
      if (!take(result)) break;
    }
  }
  if (values.keep) for (const result of failed) await keep(result);
  const seconds = (performance.now() - begun) / 1000;
  console.log(
    `${total.worlds} worlds, ${total.failed} failed, ${total.events} events, ` +
      `${(total.virtualMs / 3_600_000).toFixed(2)} virtual hours, ${total.acknowledged} acknowledged calls, ` +
      `${total.commands} operator commands, ${seconds.toFixed(1)} s (${(total.worlds / seconds).toFixed(1)} worlds/s)`,
  );
  if (outages.all > 0)
    console.log(`${outages.all} outages; nobody was allowed to serve in ${outages.unserved}`);
  if (total.failed > 0) process.exitCode = 1;
}

await main();
