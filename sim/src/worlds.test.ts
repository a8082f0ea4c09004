/**
 * What every landing must pass: 2,000 worlds, every mutant of core in the world that is known to notice it, and
 * the same worlds under another line of Node; in CI a share of each. It keeps all processors busy for some minutes;
 * whoever works on something runs `npm run sim -- --seeds A..B` meanwhile.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { countOf, IS_SHORT, shareOf } from '../../tools/campaign.ts';
import { MUTANTS } from './mutants/all.ts';
import { KILL_SEEDS_MAX, killBetween, knownKills } from './mutants/kill.ts';
import { sourceOf } from './mutants/mutant.ts';
import { hashesUnderOtherNode, OTHER_NODE } from './other-node.ts';
import { PROFILES, scenarioOf } from './profiles.ts';
import type { Result } from './run.ts';
import { inParallel, runMany } from './workers.ts';
import type { Scenario } from './world/scenario.ts';

const WORLDS = 2000;
const SWARM_WORLDS_IN_CI = 30;
/** Of each profile with a story of its own; all others are swarm worlds. */
const WORLDS_PER_PROFILE = 12;
/** Swarm worlds whose traces are compared. */
const COMPARED = countOf('worlds under another Node', 40, 10);

const hashes = new Map<number, string>();

function worldsOf(profile: string): number {
  return Math.ceil((PROFILES[profile]?.worlds ?? WORLDS_PER_PROFILE) / (IS_SHORT ? 6 : 1));
}

function scenarios(): readonly Scenario[] {
  const named = Object.keys(PROFILES).filter((name) => name !== 'swarm');
  const stories = named.flatMap((name) =>
    Array.from({ length: worldsOf(name) }, (_, i) => scenarioOf(i + 1, name)),
  );
  const all = countOf('worlds, some of every profile', WORLDS, stories.length + SWARM_WORLDS_IN_CI);
  const swarm = Array.from({ length: all - stories.length }, (_, i) => scenarioOf(i + 1));
  return [...swarm, ...stories];
}

const SCENARIOS = scenarios();

test(`nothing is violated in ${SCENARIOS.length} worlds`, async (t) => {
  const failed: Result[] = [];
  const sums = { worlds: 0, events: 0, virtualMs: 0, acknowledged: 0 };
  await runMany(SCENARIOS, (result) => {
    sums.worlds += 1;
    sums.events += result.events;
    sums.virtualMs += result.virtualMs;
    sums.acknowledged += result.acknowledged;
    if (result.scenario.profile === 'swarm') hashes.set(result.scenario.seed, result.hash);
    if (result.violations.length > 0) failed.push(result);
    return failed.length < 5;
  });
  t.diagnostic(JSON.stringify(sums));
  const told = failed.map(({ scenario: { seed, profile }, violations: [first], lastLines }) =>
    [
      ...lastLines.slice(-25),
      `${first?.invariant} ${first?.text}`,
      `npm run sim -- --seed ${seed} --profile ${profile}`,
    ].join('\n'),
  );
  assert.equal(told.join('\n\n'), '');
  assert.equal(sums.worlds, SCENARIOS.length);
});

const TRIED = shareOf('mutants', MUTANTS, 12, (mutant) => [mutant, ...(mutant.also ?? [])].map(sourceOf));

test(`each of ${TRIED.length} of the ${MUTANTS.length} mutants of core is noticed`, async (t) => {
  const kills = knownKills();
  const dead = await inParallel(TRIED, async (mutant) => {
    const { seed } = kills[mutant.name] ?? { seed: 1 };
    const known = await killBetween(mutant, seed, seed);
    if (known !== undefined) return true;
    t.diagnostic(`${mutant.name} is not noticed in world ${seed} any more`);
    // Any change of core may give other worlds. `npm run sim -- --mutants` writes down the new one.
    return (await killBetween(mutant, 1, KILL_SEEDS_MAX)) !== undefined;
  });
  const alive = TRIED.filter((_, i) => dead[i] !== true).map(({ name }) => name);
  assert.deepEqual(alive, []);
  assert.ok(MUTANTS.length >= 40);
});

test(`${COMPARED} worlds are the same, event by event, under Node ${OTHER_NODE}`, async () => {
  const other = await hashesUnderOtherNode(1, COMPARED);
  const ours = Array.from({ length: COMPARED }, (_, i) => `${i + 1} ${hashes.get(i + 1)}`);
  assert.notEqual(OTHER_NODE.split('.')[0], process.versions.node.split('.')[0]);
  assert.deepEqual(other, ours);
});
