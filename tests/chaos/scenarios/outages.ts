/** C19 on the production deployment: compound outages with a liveness oracle, and overload. */
import { messageOf } from '@holdfast/api/values';
import { Broken, checkNothingLost } from '../check.ts';
import { runInside } from '../inside.ts';
import type { Lan } from '../namespaces.ts';
import type { Stage } from '../outages/clients.ts';
import { LateExits } from '../outages/late-exits.ts';
import { type Finding, runOutage } from '../outages/outage.ts';
import { runOverload } from '../outages/overload.ts';
import { formatPlan, KINDS, type Kind, planOf } from '../outages/plan.ts';
import { ProductionPair, prepareProduction } from '../outages/production-pair.ts';
import type { Scenario } from '../scenario.ts';
import type { World } from '../world.ts';

export const outagesScenario: Scenario = {
  name: 'outages',
  covers: 'C1 C2 C3 C5 C7 C15 C19',
  about: 'network namespaces: two to four lasting faults at a time on the production deployment (root)',
  rounds: 100,
  cases: KINDS,
  onRequest: 'it is long, and needs a quiet machine',
  run: (world, rounds, cases) => runInside(world, 'outages', prepareProduction(), [String(rounds), ...cases]),
  async inside(world, lan, [rounds, ...cases]) {
    const kinds = KINDS.filter((kind) => cases.includes(kind));
    return runOutages(await stageOf(world, lan), Number(rounds), kinds);
  },
};

export const overloadScenario: Scenario = {
  name: 'overload',
  covers: 'C19',
  about: 'network namespaces: the armed production deployment is overloaded for a minute each round (root)',
  rounds: 10,
  onRequest: 'it takes all of the CPU',
  run: (world, rounds) => runInside(world, 'overload', prepareProduction(), [String(rounds)]),
  async inside(world, lan, [rounds]) {
    const stage = await stageOf(world, lan);
    const notes = await runOverload(stage, Number(rounds));
    await checkNothingLost(world, await stage.pair.primary.active(), stage.history);
    return notes;
  },
};

async function stageOf(world: World, lan: Lan): Promise<Stage> {
  return { world, pair: await ProductionPair.start(world, lan), history: world.history() };
}

async function runOutages(stage: Stage, rounds: number, kinds: readonly Kind[]): Promise<string> {
  const { world, pair, history } = stage;
  const findings: (Finding & { readonly seed: number })[] = [];
  const lateExits = new LateExits(world);
  let failovers = 0;
  const problems: string[] = [];
  try {
    for (let seed = world.seed; seed < world.seed + rounds; seed++) {
      const [plan, { primary }] = [planOf(seed, kinds), pair];
      world.say(`seed ${seed}: ${formatPlan(plan)}`);
      findings.push({ seed, ...(await runOutage(stage, plan, lateExits)) });
      if (pair.primary !== primary) failovers += 1;
    }
    await checkNothingLost(world, await pair.primary.active(), history);
  } catch (error) {
    problems.push(`stopped after ${findings.length} of ${rounds} outages: ${messageOf(error)}`);
  }
  const of = (kind: Finding['expected']) => findings.filter(({ expected }) => expected === kind);
  const notes = [
    `${failovers} failovers`,
    `a site had to serve in ${of('service').length} outages`,
    `nobody was allowed to in ${of('nobody').length}`,
    `${of('undecided').length} were undecided, and a site served in ${of('undecided').filter(({ isServed }) => isServed).length} of those`,
  ].join('; ');
  const failed = findings.filter(({ held }) => !held).map(({ seed }) => seed);
  if (failed.length > 0) problems.push(`failed seeds: ${failed.join(', ')}`);
  if (problems.length > 0) throw new Broken([...problems, notes].join('; '));
  return notes;
}
