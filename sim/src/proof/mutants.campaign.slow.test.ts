/** The simulation detects every mutant of core. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ASKED, casesAmong } from '../../../tools/campaign.ts';
import { MUTANTS } from '../mutants/all.ts';
import { type Kill, keepKill, killBetween, knownKills } from '../mutants/kill.ts';
import type { Mutant } from '../mutants/mutant.ts';
import { PROFILES } from '../profiles.ts';
import { inParallel } from '../workers.ts';

/** An interrupted search resumes at the next test. */
const MUTANTS_A_TEST = 20;
/** A mutant that no world notices within so many is a hole in the checks. */
const SEEDS_MAX = ASKED?.count ?? (ASKED?.anywhere ? 12 : 500);

const ALL = casesAmong(MUTANTS);

for (let first = 0; first < ALL.length; first += MUTANTS_A_TEST) {
  const tried = ALL.slice(first, first + MUTANTS_A_TEST);
  test(`mutants ${first + 1} to ${first + tried.length} of ${ALL.length} are detected`, async () => {
    const dead = await inParallel(tried, isDetected);
    assert.deepEqual(
      tried.filter((_, at) => !dead[at]).map(({ name }) => name),
      [],
    );
  });
}

async function isDetected(mutant: Mutant): Promise<boolean> {
  const own = mutant.profile ?? 'swarm';
  for (const profile of new Set([own, ...(ASKED?.anywhere ? Object.keys(PROFILES) : [])])) {
    const kill = await killIn(mutant, profile);
    if (kill === undefined) continue;
    console.log(`${mutant.name} is detected by ${kill.invariant} in ${profile} ${kill.seed}`);
    if (ASKED?.keep && profile === own) keepKill(mutant, kill);
    return true;
  }
  return false;
}

/** Tries the seed that is known first. Any change of core may give other worlds, so that another one has to be found. */
async function killIn(mutant: Mutant, profile: string): Promise<Kill | undefined> {
  const known = knownKills()[mutant.name];
  return (
    (known && (await killBetween(mutant, known.seed, known.seed, profile))) ??
    killBetween(mutant, 1, SEEDS_MAX, profile)
  );
}
