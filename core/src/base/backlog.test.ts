import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Arrivals, Backlog } from './backlog.ts';
import { TIME_SHARES } from './budget.ts';
import { createScope } from './scope.ts';
import { testEnv } from './testing/env.ts';

const TICK_MS = 10;
const TICKS = 100;

/** Counts the batches of an endless backlog whose steps take two ticks. */
async function batchesUnder(load: { readonly requests: number; readonly logins: number }): Promise<number> {
  const env = testEnv();
  const scope = createScope();
  const arrivals = new Arrivals(env.timers);
  const backlog = new Backlog(env, arrivals, scope.signal);
  arrivals.add(200_000);
  let count = 0;
  scope.run(async (signal) => {
    const step = (batches: number) => {
      count += batches;
      return env.timers.sleep(2 * TICK_MS, signal);
    };
    for (;;) await backlog.step(step, () => true);
  }, assert.ifError);
  for (let tick = 0; tick < TICKS; tick++) {
    env.budget.noteRequests(env.clock.monotonic(), load.requests);
    arrivals.add(load.logins);
    await env.clock.advance(TICK_MS);
  }
  await scope.end();
  return count;
}

test('a backlog takes all the time of an idle node, and its share under load, whatever arrived before it', async () => {
  assert.equal(await batchesUnder({ requests: 0, logins: 0 }), 51);
  assert.equal(await batchesUnder({ requests: 1000, logins: 0 }), Math.ceil(51 * TIME_SHARES.backlog.busy));
});

test('a backlog shrinks at any login rate, and takes little more time than that needs', async () => {
  for (const logins of [20, 70, 500]) {
    const ratio = (100 * (await batchesUnder({ requests: 1000, logins }))) / (logins * TICKS);
    assert.ok(ratio > 1.2 && ratio < 1.35, `${ratio} with ${logins} logins`);
  }
});
