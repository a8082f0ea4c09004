import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RECONNECT_MS_MAX } from '../../../base/limits.ts';
import { Fault } from '../../../base/refusal.ts';
import { createScope } from '../../../base/scope.ts';
import { testEnv } from '../../../base/testing/env.ts';
import { createNodeCa } from '../../link/enroll/ca.ts';
import { MemoryNetwork } from '../../testing/memory-network.ts';
import { type SeekDeps, seekSuccessor } from './seek-successor.ts';

test('the search for a successor outlasts a storage that cannot be read', async () => {
  const env = testEnv();
  const material = await createNodeCa(env);
  let rounds = 0;
  const deps: SeekDeps = {
    env,
    network: new MemoryNetwork(env.timers).at('a.test:8201'),
    material: () => material,
    addresses: () => [`b${rounds++}.test:8201`],
    promotable: () => Promise.reject(new Fault('the storage is away')),
    silentPeers: () => [],
    accept: (connection) => connection.close(),
  };
  const scope = createScope();
  scope.run((signal) => seekSuccessor(deps, signal), assert.ifError);
  await env.clock.advance(2.5 * RECONNECT_MS_MAX);
  await scope.end();
  assert.equal(rounds, 3);
});
