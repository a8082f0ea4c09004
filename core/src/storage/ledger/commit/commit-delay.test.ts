import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '../../../base/testing/env.ts';
import { CommitDelay } from './commit-delay.ts';

test('a commit waits until most clients of the last one are back', async () => {
  const env = testEnv();
  const gathering = new CommitDelay(env);
  gathering.committed(20, 10);
  let queued = 10;
  const group = gathering.wait(queued)?.then(() => queued);
  while (queued < 20) {
    gathering.arrived(++queued);
    await env.clock.advance(1);
  }
  assert.equal(await group, 18);
});

test('nothing waits for a few clients, or after a pause', async () => {
  const env = testEnv();
  const gathering = new CommitDelay(env);
  gathering.committed(7, 10);
  assert.equal(gathering.wait(1), undefined);
  gathering.committed(20, 1000);
  await env.clock.advance(40);
  assert.equal(gathering.wait(1), undefined);
});

test('few commits wait for clients that do not come back', async () => {
  const env = testEnv();
  const gathering = new CommitDelay(env);
  const waited = [];
  for (let commit = 0; commit < 100; commit++) {
    gathering.committed(20, 5);
    if (gathering.wait(10) !== undefined) waited.push(commit);
    await env.clock.advance(10);
  }
  assert.deepEqual(waited, [0, 1, 34, 67]);
});
