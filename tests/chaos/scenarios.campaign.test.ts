/**
 * Chaos with real processes. The proof runs every scenario, with the counts that docs/internals/guarantees.md names. Two run at a
 * time, because most of the time one waits. `npm run chaos -- --scenario NAME --seed SEED --rounds ROUNDS` replays a failure.
 */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SEED, sized } from '../../tools/campaign.ts';
import { ABSENT } from './absent.ts';
import { runScenario } from './run.ts';
import { SCENARIOS } from './scenarios.ts';

const FAULTS = 19;

/** Without `cases`, it has all of the scenario's. */
type Run = {
  readonly name: string;
  readonly seed: number;
  readonly rounds: number;
  readonly cases?: readonly string[];
};

/** The runs of the gate. A failure that the proof finds is added here. */
const FIXED: readonly Run[] = [
  { name: 'kill', seed: 1, rounds: 12 },
  { name: 'failover', seed: 1, rounds: 4 },
];

const ALL = SCENARIOS.filter(({ onRequest }) => onRequest === undefined).map(({ name, rounds }) => ({
  name,
  seed: SEED,
  rounds,
}));

describe('chaos with real processes', { concurrency: 2 }, () => {
  for (const { name, seed, rounds, ...narrowed } of sized<readonly Run[]>({ gate: FIXED, proof: ALL })) {
    const scenario =
      SCENARIOS.find((one) => one.name === name) ?? assert.fail(`no scenario is named ${name}`);
    it(`${name} x ${rounds} (${scenario.covers}): ${scenario.about}`, async (t) => {
      const { held, line } = await runScenario({ ...scenario, ...narrowed }, seed, rounds);
      t.diagnostic(line);
      assert.ok(held, line);
    });
  }
});

it('every fault of the table is injected by a scenario, or named as absent with the reason', () => {
  const covered = new Set(SCENARIOS.flatMap(({ covers }) => covers.split(' ')));
  for (const { row, why } of ABSENT) {
    assert.ok(!covered.has(row), `${row} is covered`);
    assert.ok(why.length > 0);
  }
  const all = new Set([...covered, ...ABSENT.map(({ row }) => row)]);
  const missing = Array.from({ length: FAULTS }, (_, i) => `C${i + 1}`).filter((row) => !all.has(row));
  assert.deepEqual(missing, []);
});
