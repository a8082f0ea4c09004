/** A fixed range of generated histories. `npm run histories` runs ten thousand. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { reportOf, resultsOf, shrunk } from './campaign.ts';

const HISTORIES = 200;

test(`no repair gives anybody what they never had, and the data returns, in ${HISTORIES} histories`, async () => {
  const results = await Array.fromAsync(resultsOf(0, HISTORIES - 1));
  const failed = results.find(({ violation }) => violation !== undefined);
  if (failed !== undefined) assert.fail(reportOf(await shrunk(failed)));
  assert.ok(results.filter(({ isRepaired }) => isRepaired).length > HISTORIES / 2);
  assert.ok(results.filter(({ isOwed }) => isOwed).length > HISTORIES / 50);
});

test('the same seeds give the same steps and outcomes', async () => {
  const run = () => Array.fromAsync(resultsOf(0, 9), reportOf);
  assert.deepEqual(await run(), await run());
});
