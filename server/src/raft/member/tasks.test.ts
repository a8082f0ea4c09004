import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { queryObjects } from 'node:v8';
import { createScope } from '@holdfast/core/base/scope';
import { testEnv } from '@holdfast/core/base/testing/env';
import { systemTimers } from '../../process/world.ts';
import { Tasks } from './tasks.ts';

const HOUR_MS = 3_600_000;
const env = { log: testEnv().log, timers: systemTimers() };

test('a change ends the pause, also one that happens while the task runs', async () => {
  const scope = createScope();
  const tasks = new Tasks(env, scope);
  let rounds = 0;
  tasks.keep('count', async () => {
    if (++rounds === 1) tasks.wake();
    return HOUR_MS;
  });
  await settle();
  assert.equal(rounds, 2);
  tasks.wake();
  await settle();
  await scope.end();
  assert.equal(rounds, 3);
});

test('a cluster in which nothing changes does not use more and more memory', async () => {
  const tasks = new Tasks(env, createScope());
  const promises = () => queryObjects(Promise, { format: 'count' });
  const before = promises();
  const after = Promise.withResolvers<number>();
  let rounds = 0;
  tasks.keep('count', async () => {
    if (++rounds < 2000) return 0;
    after.resolve(promises());
    return 'done';
  });
  assert.ok((await after.promise) - before < 500);
});
