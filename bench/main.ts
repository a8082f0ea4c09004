/** `npm run bench`: progress goes to stderr, the table to stdout, and each result to the JSON file as soon as it is known. */
import { existsSync, mkdirSync } from 'node:fs';
import { origin } from '../packaging/origin.ts';
import { buildProgram } from '../packaging/program.ts';
import { argumentsOf, wrongArgument } from '../tools/arguments.ts';
import { needPrograms } from '../tools/need.ts';
import { listing } from './catalogue.ts';
import { type Plan, planOf, USAGE } from './plan.ts';
import { addResult, type Result, readResults, titleOf, writeAtomically } from './results/file.ts';
import { pictureOf } from './results/picture.ts';
import { tableOf } from './results/table.ts';
import { coresOf, machineOf } from './rig/machine.ts';
import { runStep } from './step.ts';

const COMMAND = { name: 'bench', usage: USAGE };

async function runAll({ kind, steps, settings, json, limitS }: Plan): Promise<readonly Result[]> {
  if (process.platform !== 'linux') throw new Error('needs Linux, for /proc and taskset');
  if (settings.peer !== undefined && !existsSync(settings.peer))
    throw new Error(`--peer: ${settings.peer} does not exist`);
  needPrograms('taskset', 'wrk');
  mkdirSync(settings.data, { recursive: true, mode: 0o700 });
  const built = origin();
  const { commit } = built;
  console.error('== building the program');
  await buildProgram(built);
  const interrupt = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => interrupt.abort());
  const results: Result[] = [];
  for (const [index, step] of steps.entries()) {
    if (interrupt.signal.aborted) break;
    console.error(`== ${index + 1}/${steps.length} ${titleOf(step)}`);
    const begun = new Date();
    const order = { step, settings, commit, cores: coresOf(), prepareOnly: kind === 'prepare' };
    const outcome = await runStep(order, limitS, interrupt.signal);
    const tookS = Math.round((Date.now() - begun.getTime()) / 1000);
    const machine = machineOf(settings.data);
    const result = { ...step, commit, at: begun.toISOString(), tookS, machine, ...outcome };
    if (result.failure !== undefined) {
      console.error(`   FAILED: ${result.failure}`);
      process.exitCode = 1;
    }
    results.push(result);
    // A mistake in --only says nothing about the measurement.
    if (kind === 'measure' && (settings.only === '' || result.figures.length > 0)) addResult(json, result);
  }
  return results;
}

async function executePlan(plan: Plan): Promise<void> {
  if (plan.kind === 'list') return console.log(listing());
  // Read first, so that a file in another format is rejected before any measurement runs.
  const before = readResults(plan.json);
  if (plan.kind === 'show' && before.length === 0) throw new Error(`${plan.json} has no results`);
  const results = plan.kind === 'show' ? before : await runAll(plan);
  if (plan.kind === 'prepare') return;
  console.log(tableOf(results));
  console.error(`\nThe results are in ${plan.json}`);
  if (plan.svg !== undefined) writeAtomically(plan.svg, pictureOf(readResults(plan.json)));
}

const plan = argumentsOf(COMMAND, () => planOf(process.argv.slice(2), process.env['INIT_CWD'] ?? '.'));
await executePlan(plan).catch((error: Error) => wrongArgument(COMMAND, error.message));
