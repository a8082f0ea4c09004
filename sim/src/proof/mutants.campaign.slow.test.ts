/** The simulation detects every mutant of core. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MUTANTS } from '../mutants/all.ts';
import { KILL_SEEDS_MAX, killBetween, knownKills } from '../mutants/kill.ts';
import { inParallel } from '../workers.ts';

/** An interrupted proof resumes at the next test. */
const MUTANTS_A_TEST = 20;

for (let first = 0; first < MUTANTS.length; first += MUTANTS_A_TEST) {
  const tried = MUTANTS.slice(first, first + MUTANTS_A_TEST);
  test(`mutants ${first + 1} to ${first + tried.length} of ${MUTANTS.length} are detected`, async (t) => {
    const kills = knownKills();
    const dead = await inParallel(tried, async (mutant) => {
      const { seed } = kills[mutant.name] ?? { seed: 1 };
      if ((await killBetween(mutant, seed, seed)) !== undefined) return true;
      t.diagnostic(`${mutant.name} is not detected in world ${seed} any more`);
      // Any change of core may give other worlds. `npm run sim -- --mutants` records the new one.
      return (await killBetween(mutant, 1, KILL_SEEDS_MAX)) !== undefined;
    });
    assert.deepEqual(
      tried.filter((_, i) => dead[i] !== true).map(({ name }) => name),
      [],
    );
  });
}
