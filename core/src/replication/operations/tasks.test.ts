import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Refusal } from '../../base/refusal.ts';
import { createScope } from '../../base/scope.ts';
import { testEnv } from '../../base/testing/env.ts';
import { Tasks } from './tasks.ts';

test('a periodic task survives a failure, and nothing runs after the stop', async () => {
  const env = testEnv();
  const tasks = new Tasks(env);
  let runs = 0;
  const task = {
    failure: ['error', 'it failed'] as const,
    async run() {
      runs += 1;
      if (runs === 1) throw new Error('disk full');
    },
  };
  tasks.start(createScope().signal);
  tasks.every(1000, task);
  await env.clock.advance(3000);
  await tasks.stop();
  tasks.once(task);
  await env.clock.advance(3000);
  assert.equal(runs, 3);
  assert.deepEqual(
    env.log.lines.map(({ message }) => message),
    ['it failed'],
  );
});

test('a task that meets the sealed barrier of a restore logs no error', async () => {
  const env = testEnv();
  const tasks = new Tasks(env);
  tasks.start(createScope().signal);
  tasks.every(1000, {
    failure: ['error', 'it failed'],
    run: () => Promise.reject(new Refusal(503, 'Vault is sealed')),
  });
  await env.clock.advance(1000);
  await tasks.stop();
  assert.deepEqual(
    env.log.lines.map(({ level }) => level),
    ['debug'],
  );
});
