/** Simulated worlds of every profile: a few fixed ones in the gate, and new ones in the search. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ASKED, isOutOfTime, SEED, sized } from '../../tools/campaign.ts';
import { OUTAGES } from './checkers/r56-whoever-may-serve-does.ts';
import { PROFILES, scenarioOf } from './profiles.ts';
import { type Result, runScenario } from './run.ts';
import { keepSeed, keptSeeds, replayOf } from './seeds.ts';
import { shrink } from './shrink.ts';
import { runMany } from './workers.ts';
import { type Scenario, SETUPS } from './world/scenario.ts';

/** Twelve seeds of a profile detect 238 of 281 mutants, and four only 201. Every mutant of the swarm dies by its sixth. */
const WORLDS_PER_PROFILE = 12;
const SWARM_WORLDS = sized({ gate: 10, proof: 100 });
/** An interrupted search repeats at most this many. */
const WORLDS_A_TEST = 100;
/** About two of each profile, however slow the machine is. */
const WORLDS_MIN = 300;
const FAILURES_MAX = 5;
const LINES_SHOWN = 25;

const SETUP = SETUPS.find((name) => name === ASKED?.setup);
assert.equal(SETUP, ASKED?.setup, `--setup is one of ${SETUPS.join(', ')}`);

const ALL = (ASKED?.cases.length ? ASKED.cases : Object.keys(PROFILES))
  .flatMap((profile) =>
    scenariosOf(profile).map((scenario, at, all) => ({ scenario, share: at / all.length })),
  )
  // A search that runs out of time has then tried the same share of each profile.
  .sort((a, b) => a.share - b.share)
  .map(({ scenario }) => (ASKED?.['real-crypto'] ? { ...scenario, realCrypto: true } : scenario));

for (let first = 0; first < ALL.length && (first < WORLDS_MIN || !isOutOfTime()); first += WORLDS_A_TEST) {
  const some = ALL.slice(first, first + WORLDS_A_TEST);
  await test(`nothing is violated in worlds ${first + 1} to ${first + some.length} of ${ALL.length}`, (t) =>
    check(t, some));
}

function scenariosOf(profile: string): readonly Scenario[] {
  if (profile === 'kept') return keptSeeds().map(({ scenario }) => scenario);
  const ofStory = sized({ gate: 1, proof: PROFILES[profile]?.worlds ?? WORLDS_PER_PROFILE });
  const length = ASKED?.count ?? (profile === 'swarm' ? SWARM_WORLDS : ofStory);
  return Array.from({ length }, (_, at) => scenarioOf(SEED + at, profile, SETUP));
}

async function check(t: TestContext, some: readonly Scenario[]): Promise<void> {
  const failed: Result[] = [];
  const sums = { worlds: 0, events: 0, virtualMs: 0, acknowledged: 0, outages: 0, unservedOutages: 0 };
  const take = (result: Result): boolean => {
    sums.worlds += 1;
    sums.events += result.events;
    sums.virtualMs += result.virtualMs;
    sums.acknowledged += result.acknowledged;
    sums.outages += result.faults[OUTAGES.all] ?? 0;
    sums.unservedOutages += result.faults[OUTAGES.unserved] ?? 0;
    if (result.violations.length > 0) failed.push(result);
    return failed.length < FAILURES_MAX;
  };
  if (ALL.length > 1) await runMany(some, take);
  else for (const scenario of some) take(await runScenario(scenario, console.log));
  t.diagnostic(JSON.stringify(sums));
  const reports = await Array.fromAsync(failed, reportOf);
  assert.ok(reports.length === 0, reports.join('\n\n'));
  assert.equal(sums.worlds, some.length);
}

async function reportOf({ scenario, violations: [first], lastLines }: Result): Promise<string> {
  const { invariant, text } = first ?? assert.fail('the world has not failed');
  const lines = [`${invariant} ${text}`, replayOf(scenario, SETUP), ...lastLines.slice(-LINES_SHOWN)];
  if (ASKED?.keep)
    lines.push(
      `kept as ${keepSeed({ story: text, invariant, scenario: await shrink(scenario, invariant) })}`,
    );
  return lines.join('\n');
}
