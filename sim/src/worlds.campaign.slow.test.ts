/** Simulated worlds of every profile: a few fixed ones in the gate, and 2,000 new ones in the proof. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { SEED, sized } from '../../tools/campaign.ts';
import { PROFILES, scenarioOf } from './profiles.ts';
import type { Result } from './run.ts';
import { runMany } from './workers.ts';
import type { Scenario } from './world/scenario.ts';

/** The number of worlds for each profile with its own story. All others are swarm worlds. */
const WORLDS_PER_PROFILE = 12;

function worldsOf(profile: string): number {
  return sized({ gate: 1, proof: PROFILES[profile]?.worlds ?? WORLDS_PER_PROFILE });
}

function scenarios(): readonly Scenario[] {
  const named = Object.keys(PROFILES).filter((name) => name !== 'swarm');
  const stories = named.flatMap((name) =>
    Array.from({ length: worldsOf(name) }, (_, i) => scenarioOf(SEED + i, name)),
  );
  const length = sized({ gate: 10, proof: 2000 - stories.length });
  return [...Array.from({ length }, (_, i) => scenarioOf(SEED + i)), ...stories];
}

const ALL = scenarios();
/** An interrupted proof repeats at most this many. */
const WORLDS_A_TEST = 100;

for (let first = 0; first < ALL.length; first += WORLDS_A_TEST) {
  const some = ALL.slice(first, first + WORLDS_A_TEST);
  test(`nothing is violated in worlds ${first + 1} to ${first + some.length} of ${ALL.length}`, (t) =>
    check(t, some));
}

async function check(t: TestContext, some: readonly Scenario[]): Promise<void> {
  const failed: Result[] = [];
  const sums = { worlds: 0, events: 0, virtualMs: 0, acknowledged: 0 };
  await runMany(some, (result) => {
    sums.worlds += 1;
    sums.events += result.events;
    sums.virtualMs += result.virtualMs;
    sums.acknowledged += result.acknowledged;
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
  assert.equal(sums.worlds, some.length);
}
