/**
 * Chaos with real processes. The proof runs half of the scenarios, with the counts that docs/internals/guarantees.md names. Two run
 * at a time, because most of the time one waits.
 */

import assert from 'node:assert/strict';
import { appendFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { describe, it } from 'node:test';
import { ASKED, casesAmong, SEED, sampleOf, sized } from '../../tools/campaign.ts';
import { ABSENT } from './absent.ts';
import { runScenario } from './run.ts';
import { SCENARIOS } from './scenarios.ts';
import { endAllOnInterrupt } from './world.ts';

const FAULTS = 19;

/** Without `cases`, it has all of the scenario's. */
type Run = {
  readonly name: string;
  readonly seed: number;
  readonly rounds: number;
  readonly cases?: readonly string[] | undefined;
};

/** The runs of the gate. A failure that the proof finds is added here. */
const FIXED: readonly Run[] = [
  { name: 'kill', seed: 1, rounds: 12 },
  { name: 'failover', seed: 1, rounds: 4 },
];

const BY_DEFAULT = SCENARIOS.filter(({ onRequest }) => onRequest === undefined);
const NEW = casesAmong(SCENARIOS, ASKED ? BY_DEFAULT : sampleOf(BY_DEFAULT, 2)).map(
  ({ name, rounds }): Run => ({ name, seed: SEED, rounds: ASKED?.count ?? rounds, cases: ASKED?.case }),
);

const HISTORY = ASKED?.history && resolve(process.env['INIT_CWD'] ?? '', ASKED.history);
if (HISTORY) writeFileSync(HISTORY, '', { mode: 0o600 });
endAllOnInterrupt();

describe('chaos with real processes', { concurrency: ASKED ? 1 : 2 }, () => {
  for (const { name, seed, rounds, cases } of sized({ gate: FIXED, proof: NEW })) {
    const scenario =
      SCENARIOS.find((one) => one.name === name) ?? assert.fail(`no scenario is named ${name}`);
    it(`${name} x ${rounds} (${scenario.covers}): ${scenario.about}`, async (t) => {
      for (const one of cases ?? []) assert.ok(scenario.cases?.includes(one), `${name} has no case ${one}`);
      const narrowed = { ...scenario, ...(cases && { cases }) };
      const { held, line, world } = await runScenario(narrowed, seed, rounds, ASKED?.workers);
      t.diagnostic(line);
      if (HISTORY)
        for (const event of world.histories.flatMap(({ events }) => events))
          appendFileSync(HISTORY, `${JSON.stringify({ scenario: name, ...event })}\n`);
      assert.ok(held, `${line}\nReplay: npm run search -- chaos/${name} --seed ${seed} --count ${rounds}`);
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
