/** Generated histories: a fixed range in the gate, and thousands of new ones in the search. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ASKED, SEED, sized } from '../../../tools/campaign.ts';
import { reportOf, resultsOf, shrunk } from './campaign.ts';
import { historyOf } from './generate.ts';
import { type Result, runTogether } from './run.ts';
import { SCRIPTED } from './scripted.ts';

/** Enough for the shares of repaired histories to mean something. */
const IN_GATE = 140;
const HISTORIES = ASKED?.count ?? sized({ gate: IN_GATE, proof: 2000, full: 10_000 });
const FIRST_SEED = sized({ gate: 0, proof: SEED });
/** An interrupted search repeats at most this many. */
const HISTORIES_A_TEST = 1000;

/** Histories that once failed, and whose fault has no test of its own. The second list failed without the added revocations. */
const REGRESSIONS = [
  ...[174, 188, 259, 487, 587, 732, 234479551].map((seed) => historyOf(seed)),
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

for (let done = 0; done < HISTORIES; done += HISTORIES_A_TEST) {
  const [first, count] = [FIRST_SEED + done, Math.min(HISTORIES_A_TEST, HISTORIES - done)];
  test(`what was revoked stays revoked, nobody gets what they never had, and the data returns, in ${count} histories from ${first}`, async () => {
    const results = await mustPass(await Array.fromAsync(resultsOf(first, first + count - 1)));
    if (HISTORIES === 1) console.log(results.map(reportOf).join('\n'));
    if (count < IN_GATE) return;
    assert.ok(results.filter(({ isRepaired }) => isRepaired).length > count / 2);
    assert.ok(results.filter(({ isOwed }) => isOwed).length > count / 50);
  });
}

if (ASKED === undefined) {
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
}
