import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Spread } from './spread.ts';
import { testEnv } from './testing/env.ts';

test('work pauses only while it has time and no caller waits for it', async () => {
  const env = testEnv();
  const spread = new Spread();
  let hasTime = true;
  const pace = spread.pace(env, 50, () => hasTime);
  const pauses = async () => {
    await env.clock.advance(1);
    void pace();
    await env.clock.advance(1);
    return env.clock.sleeping() > 0;
  };
  assert.equal(await pauses(), true);
  const result = Promise.withResolvers<void>();
  const awaited = spread.hurry(result.promise);
  assert.equal(await pauses(), false);
  result.reject(new Error('failed'));
  await assert.rejects(awaited);
  hasTime = false;
  assert.equal(await pauses(), false);
  hasTime = true;
  assert.equal(await pauses(), true);
});
