/** Runs one scenario on a world of its own. */

import { Needs } from '../../tools/need.ts';
import { Broken } from './check.ts';
import type { Scenario } from './scenario.ts';
import { SCENARIOS } from './scenarios.ts';
import { World } from './world.ts';

export type Result = {
  readonly held: boolean;
  readonly line: string;
  readonly world: World;
};

/** In one run of this many, every connection goes to a request worker. */
const RUNS_PER_WORKERS = 4;
const WORKERS = 2;

/** Runs a scenario. Never rejects: a failure is reported in the result line, with the seed that reproduces it. */
export async function runScenario(
  scenario: Scenario,
  seed: number,
  rounds: number,
  workers: number = (seed + SCENARIOS.findIndex(({ name }) => name === scenario.name)) % RUNS_PER_WORKERS ===
  0
    ? WORKERS
    : 0,
): Promise<Result> {
  const world = new World(seed, scenario.withoutWorkers === undefined ? workers : 0);
  const served = world.workers === 0 ? '' : `, ${world.workers} workers`;
  const begun = performance.now();
  const story = await scenario.run(world, rounds, scenario.cases ?? []).then(
    (notes) => ({ held: true, word: 'ok    ', notes }),
    (error: unknown) => {
      if (error instanceof Broken) world.tally.differences += error.complaints;
      return { held: false, word: error instanceof Needs ? 'NEEDS ' : 'BROKEN', notes: reason(error) };
    },
  );
  const end = await world.end().then(
    () => undefined,
    (error: unknown) => `the stage could not be removed: ${reason(error)}`,
  );
  const seconds = ((performance.now() - begun) / 1000).toFixed(1);
  const notes = [story.notes, end].filter((text) => text !== undefined && text !== '').join('; ');
  return {
    held: story.held && end === undefined,
    line: `${story.word} ${scenario.name} (seed ${seed}${served}, ${seconds} s): ${world.tally}. ${notes}`,
    world,
  };
}

function reason(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const text = `${error.name}: ${error.message}`;
  return error instanceof Broken || error instanceof Needs ? text : `${text}\n${error.stack}`;
}
