/** Generated histories: a fixed range in the gate, and ten thousand new ones in the proof. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SEED, sized } from '../../../tools/campaign.ts';
import { reportOf, resultsOf, shrunk } from './campaign.ts';
import { historyOf } from './generate.ts';
import { type Result, runTogether } from './run.ts';
import { SCRIPTED } from './scripted.ts';

const HISTORIES = sized({ gate: 140, proof: 1000 });
const FIRST_SEEDS = sized({ gate: [0], proof: Array.from({ length: 10 }, (_, at) => SEED + at * HISTORIES) });

/** Histories that once failed, and whose fault has no test of its own. The second list failed without the added revocations. */
const REGRESSIONS = [
  ...[174, 188, 259, 487, 587, 732].map((seed) => historyOf(seed)),
  ...[
    1919, 1973, 2026, 2029, 2328, 2711, 2727, 2866, 3291, 3713, 3780, 563495300, 563497560, 563500539,
    563502853, 563504239, 700004328, 700004459, 700004777, 700005162, 701008414, 705001111,
  ].map((seed) => historyOf(seed, false)),
];

async function mustPass(results: readonly Result[]): Promise<readonly Result[]> {
  const failed = results.find(({ violation }) => violation !== undefined);
  if (failed !== undefined) assert.fail(reportOf(await shrunk(failed)));
  return results;
}

for (const first of FIRST_SEEDS) {
  test(`what was revoked stays revoked, nobody gets what they never had, and the data returns, in ${HISTORIES} histories from ${first}`, async () => {
    const results = await mustPass(await Array.fromAsync(resultsOf(first, first + HISTORIES - 1)));
    assert.ok(results.filter(({ isRepaired }) => isRepaired).length > HISTORIES / 2);
    assert.ok(results.filter(({ isOwed }) => isOwed).length > HISTORIES / 50);
  });
}

test('the histories that once failed pass', async () => {
  for (const history of REGRESSIONS) await mustPass(await runTogether([history]));
});

test('the scripted histories pass', async () => {
  for (const history of SCRIPTED.values()) await mustPass(await runTogether([history]));
});

test('the same seeds give the same steps and outcomes', async () => {
  const run = () => Array.fromAsync(resultsOf(0, 9), reportOf);
  assert.deepEqual(await run(), await run());
});
