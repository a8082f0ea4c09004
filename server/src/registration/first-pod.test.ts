import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Signal } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import { orAborted } from '@holdfast/core/base/scope';
import { testEnv } from '@holdfast/core/base/testing/env';
import { watchAsFirstPod } from './first-pod.ts';

const ALL = ['vault-0', 'vault-1', 'vault-2'];

test('the first pod awaits the initialization only while every pod is known to be empty', async () => {
  const env = testEnv();
  const site = { isEmpty: true, list: async (_: Signal): Promise<readonly string[]> => [] };
  const pod = { podName: 'vault-0', replicas: 3 };
  const first =
    watchAsFirstPod(
      env,
      pod,
      () => site.isEmpty,
      (signal) => site.list(signal),
    ) ?? assert.fail();
  const awaitsWith = async (list: typeof site.list) => {
    site.list = list;
    await env.clock.advance(6000);
    return first.awaitsInitialization();
  };
  for (const list of [
    async () => ['vault-0', 'vault-1'],
    async () => ['vault-0', 'vault-1', 'vault-3', 'other-2'],
    () => Promise.reject(new Fault('forbidden')),
  ]) {
    assert.equal(await awaitsWith(async () => ALL), true);
    assert.equal(await awaitsWith(list), false);
  }
  assert.equal(await awaitsWith(async () => ALL), true);
  site.isEmpty = false;
  assert.equal(first.awaitsInitialization(), false);
  site.isEmpty = true;
  assert.equal(await awaitsWith((signal) => orAborted(new Promise(() => undefined), signal)), false);
  await first.stop();
});

test('no other pod awaits it, and none without the number of pods', () => {
  for (const pod of [
    { podName: 'vault-1', replicas: 3 },
    { podName: 'vault-10', replicas: 11 },
    { podName: 'vault-0' },
  ])
    assert.equal(
      watchAsFirstPod(
        testEnv(),
        pod,
        () => true,
        async () => ALL,
      ),
      undefined,
    );
});
