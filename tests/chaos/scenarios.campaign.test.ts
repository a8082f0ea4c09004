/**
 * Chaos with real processes. The proof runs every scenario, with the counts that docs/internals/guarantees.md names. Two run at a
 * time, because most of the time one waits. `npm run chaos -- --scenario NAME --seed SEED --rounds ROUNDS` replays a failure.
 */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SEED, sampleOf, sized } from '../../tools/campaign.ts';
import { ABSENT } from './absent.ts';
import { runScenario } from './run.ts';
import { SCENARIOS } from './scenarios.ts';

const FAULTS = 19;
/** The gate runs one of this many of a scenario's cases. */
const CASE_STRIDE = 14;

/** The runs of the gate. A failure that the proof finds is added here. */
const FIXED = [
  { name: 'kill', seed: 1, rounds: 12 },
  { name: 'failover', seed: 1, rounds: 4 },
];

const ALL = SCENARIOS.filter(({ onRequest }) => onRequest === undefined).map(({ name, rounds }) => ({
  name,
  seed: SEED,
  rounds,
}));

describe('chaos with real processes', { concurrency: 2 }, () => {
  for (const { name, seed, rounds } of sized({ gate: FIXED, proof: ALL })) {
    const scenario =
      SCENARIOS.find((one) => one.name === name) ?? assert.fail(`no scenario is named ${name}`);
    const cases = sampleOf(scenario.cases ?? [], CASE_STRIDE);
    it(`${name} x ${rounds} (${scenario.covers}): ${scenario.about}`, async (t) => {
      const { held, line } = await runScenario({ ...scenario, cases }, seed, rounds);
      t.diagnostic(line);
      assert.ok(held, line);
    });
  }
});

it('every fault of the table is made by a scenario, or named as absent with the reason', () => {
  const covered = new Set(SCENARIOS.flatMap(({ covers }) => covers.split(' ')));
  for (const { row, why } of ABSENT) {
    assert.ok(!covered.has(row), `${row} is covered`);
    assert.ok(why.length > 0);
  }
  const all = new Set([...covered, ...ABSENT.map(({ row }) => row)]);
  const missing = Array.from({ length: FAULTS }, (_, i) => `C${i + 1}`).filter((row) => !all.has(row));
  assert.deepEqual(missing, []);
});
