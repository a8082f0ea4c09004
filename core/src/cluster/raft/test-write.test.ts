import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '../../base/testing/env.ts';
import { COMMIT_MS_MAX } from '../../replication/operations/readiness/readiness.ts';
import { MemoryNetwork } from '../../replication/testing/memory-network.ts';
import { RaftNodes } from '../../testing/raft-nodes.ts';

test('a Raft cluster repeats a slow test write at the next probe, and a fast one later', async () => {
  const env = testEnv();
  const network = new MemoryNetwork(env.timers);
  const raft = new RaftNodes(env, { network: (address) => network.at(address) });
  const a = await raft.startLone('a');
  await raft.startJoined('b', a);
  await raft.write(a, 'sys/replication/dr/primary/enable');
  let writes = 0;
  a.vault.core.barrier.ledger.onChange((keys) => {
    if (keys.includes('own/replication/dr/trial')) writes += 1;
  });
  raft.machine('a').onStep = () => env.timers.sleep(writes === 0 ? COMMIT_MS_MAX + 1 : 0);
  await env.clock.advance(200_000);
  assert.equal(writes, 2);
  await raft.close();
});
