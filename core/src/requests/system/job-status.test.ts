import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Jobs } from '../../base/jobs.ts';
import { Fault } from '../../base/refusal.ts';
import { createScope } from '../../base/scope.ts';
import { testEnv } from '../../base/testing/env.ts';
import { gaugeJobs, jobStatuses } from './job-status.ts';

test('the status of a job shows no secrets, and its gauges end with it', async () => {
  const env = testEnv();
  const jobs = new Jobs(env, undefined, createScope());
  const fail = (name: string, error: Error) => assert.rejects(jobs.track(name, () => Promise.reject(error)));
  await fail('call a URL', new Fault('https://user:hunter2@example.test/hunter2?key=hunter2 is down'));
  await fail('parse', new SyntaxError('"hunter2" is not valid JSON'));
  assert.partialDeepStrictEqual(jobStatuses(env), [
    { name: 'call-a-url', consecutive_failures: 1, last_error: 'https://example.test is down' },
    { name: 'parse', last_success_time: '', last_error: 'see the server log' },
  ]);
  gaugeJobs(env);
  assert.equal(env.metrics.value('holdfast.job.consecutive_failures'), 1);
  await jobs.stop();
  gaugeJobs(env);
  assert.equal(env.metrics.value('holdfast.job.consecutive_failures'), undefined);
});
