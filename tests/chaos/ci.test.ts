/**
 * Chaos of every landing: the counts that docs/internals/guarantees.md names. Two scenarios run at a time, because most of the time
 * one waits. A failure names its seed: `npm run chaos -- --scenario <name> --seed <seed> --rounds <rounds>` shows it
 * again.
 */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SEED as COMMIT_SEED, countOf, shareOf } from '../../tools/campaign.ts';
import { SetupError } from '../../tools/retryable.ts';
import { ABSENT } from './absent.ts';
import { runScenario } from './run.ts';
import { SCENARIOS } from './scenarios.ts';
import { sourcesOfScenario } from './sources.ts';

/** Each commit has another seed, so that CI tries new schedules. */
const SEED = Number(process.env['CHAOS_SEED'] ?? COMMIT_SEED);
const FAULTS = 19;
/** In CI a scenario with at least this many rounds runs a third of them. */
const LONG_ROUNDS = 12;
/** They are in every CI run; the others take turns. */
const ALWAYS = ['raft', 'kill', 'failover', 'witness'];
/** CI runs one of this many shares of a scenario's cases. */
const CASE_SHARES = 14;

const DEFAULT_SET = SCENARIOS.filter(({ onRequest }) => onRequest === undefined);
const IN_TURN = shareOf(
  `chaos scenarios besides ${ALWAYS.join(', ')}`,
  DEFAULT_SET.filter(({ name }) => !ALWAYS.includes(name)),
  6,
  ({ name }) => sourcesOfScenario(name),
);

describe('chaos with real processes', { concurrency: 2 }, () => {
  for (const scenario of DEFAULT_SET) {
    const { name, covers, about, rounds: full } = scenario;
    if (!ALWAYS.includes(name) && !IN_TURN.includes(scenario)) continue;
    const rounds = countOf(
      `rounds of chaos scenario ${name}`,
      full,
      full >= LONG_ROUNDS ? Math.ceil(full / 3) : full,
    );
    const cases = scenario.cases
      ? shareOf(`cases of chaos scenario ${name}`, scenario.cases, CASE_SHARES, () => sourcesOfScenario(name))
      : [];
    const deferred = scenario.cases?.filter((one) => !cases.includes(one)) ?? [];
    it(`${name} x ${rounds} (${covers}): ${about}`, async (t) => {
      const { held, failedInSetup, line } = await runScenario({ ...scenario, cases }, SEED, rounds);
      if (deferred.length > 0) t.diagnostic(`left to other commits: ${deferred.join(', ')}`);
      t.diagnostic(line);
      if (failedInSetup) throw new SetupError(line);
      assert.ok(held, line);
    });
  }
});

it('the scenarios of every run exist', () => {
  assert.equal(DEFAULT_SET.filter(({ name }) => ALWAYS.includes(name)).length, ALWAYS.length);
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
