/**
 * Chaos of every landing: the counts that docs/internals/guarantees.md names. Two scenarios run at a time, because most of the time
 * one waits. A failure names its seed: `npm run chaos -- --scenario <name> --seed <seed> --rounds <rounds>` shows it
 * again.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { countOf, shareOf, TODAY } from '../../tools/campaign.ts';
import { ABSENT } from './absent.ts';
import { runScenario } from './run.ts';
import { SCENARIOS } from './scenarios.ts';

/** The seed of a run; another one every day, so that landings see more than one story. */
const SEED = Number(process.env['CHAOS_SEED'] ?? TODAY);
const FAULTS = 19;
/** In CI a scenario with at least this many rounds runs a third of them. */
const LONG_ROUNDS = 12;
/** They run in CI every day; the others take turns. */
const DAILY = ['raft', 'kill', 'failover', 'witness'];
/** In CI each case of a scenario runs once in this many days. */
const CASE_DAYS = 14;

const DEFAULT_SET = SCENARIOS.filter(({ onRequest }) => onRequest === undefined);
const IN_TURN = shareOf(
  `chaos scenarios besides ${DAILY.join(', ')}`,
  DEFAULT_SET.filter(({ name }) => !DAILY.includes(name)),
  3,
);

describe('chaos with real processes', { concurrency: 2 }, () => {
  for (const scenario of DEFAULT_SET) {
    const { name, covers, about, rounds: full } = scenario;
    if (!DAILY.includes(name) && !IN_TURN.includes(scenario)) continue;
    const rounds = countOf(
      `rounds of chaos scenario ${name}`,
      full,
      full >= LONG_ROUNDS ? Math.ceil(full / 3) : full,
    );
    const cases = scenario.cases ? shareOf(`cases of chaos scenario ${name}`, scenario.cases, CASE_DAYS) : [];
    const deferred = scenario.cases?.filter((one) => !cases.includes(one)) ?? [];
    it(`${name} x ${rounds} (${covers}): ${about}`, async (t) => {
      const { held, line } = await runScenario({ ...scenario, cases }, SEED, rounds);
      if (deferred.length > 0) t.diagnostic(`left out today: ${deferred.join(', ')}`);
      t.diagnostic(line);
      assert.ok(held, line);
    });
  }
});

it('the daily scenarios exist', () => {
  assert.equal(DEFAULT_SET.filter(({ name }) => DAILY.includes(name)).length, DAILY.length);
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
