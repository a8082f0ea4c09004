/** Three nodes with Raft storage: beside three of OpenBao, and with a large data set. */
import assert from 'node:assert/strict';
import { needBundledEtcd } from '../../tools/need.ts';
import { chosen, measurement, type Run } from '../measurement.ts';
import { atLeast, atMost } from '../results/figure.ts';
import { contest } from '../rig/contest.ts';
import { dataSet, serverWithSet } from '../rig/data-set.ts';
import { reads, writes } from '../rig/load.ts';
import { RaftCluster, raftOptions } from '../rig/raft.ts';
import { secretName, secretPath, VALUE } from '../rig/secrets.ts';
import { type Peer, peerOf, Server } from '../rig/server.ts';
import { inTurns } from '../rig/turns.ts';
import { memoryOf, watchMemory } from '../rig/usage.ts';

const TAKE_OVER = 'kill -9 of the active node to the next write';
const MEMORY_WATCH_MS = 1000;
const FOLDER_SECRETS = 1000;

export const raft = measurement({
  about: "reads, durable writes and take-over of three Raft nodes, beside OpenBao's three",
  sizes: { secrets: 2000, connections: 32, seconds: 3, rounds: 3 },
  prepare: (run) => [needBundledEtcd(), peerOf(run)],
  async measure(run, { secrets, connections, seconds, rounds }) {
    const peer = peerOf(run);
    const theirs = peer && { name: peer.name, cluster: await clusterOf(run, secrets, peer) };
    const ours = await clusterOf(run, secrets);
    const cases = [
      { name: 'KV read', calls: reads(secrets), connections },
      { name: 'durable KV write', calls: writes(secrets), connections },
      { name: 'durable KV write, one connection', calls: writes(secrets), connections: 1 },
    ];
    for (const { name, ...load } of chosen(run, cases)) {
      const on = (cluster: RaftCluster) => () => cluster.load({ ...load, seconds });
      const other = theirs && { name: theirs.name, native: true, turn: on(theirs.cluster) };
      await contest(run, { name, rounds, ours: on(ours), other, target: atLeast(1, 'ratio') });
    }
    const takeOver = (cluster: RaftCluster) => async () => ({ seconds: await cluster.takeOver() });
    const other = theirs && { name: theirs.name, turn: takeOver(theirs.cluster) };
    (await inTurns(run, rounds, takeOver(ours), other))('seconds', TAKE_OVER, 's', atMost(3));
  },
});

export const largeRaft = measurement({
  about: 'a single node with many secrets becomes a cluster of three; then random access and take-over',
  sizes: { secrets: 1_000_000, connections: 32, seconds: 5, rounds: 2 },
  prepare: (run, { secrets }) => needBundledEtcd() && dataSet(run, secrets),
  async measure(run, { secrets, connections, seconds, rounds }) {
    const options = raftOptions(run);
    const first = await serverWithSet(run, 'node-1', secrets, options);
    await first.open();
    const begun = performance.now();
    const peak = watchMemory(first.pid, MEMORY_WATCH_MS);
    const cluster = await RaftCluster.around(run, first, options);
    run.report({
      name: 'first join to three voters',
      unit: 's',
      samples: [(performance.now() - begun) / 1000],
    });
    run.report({
      name: 'peak anonymous memory of the converting node with its member',
      unit: 'MB',
      samples: [peak().anonymousMb],
    });
    for (const [kind, calls] of Object.entries({ read: reads(secrets), write: writes(secrets) })) {
      const tell = await inTurns(run, rounds, () => cluster.load({ calls, connections, seconds }));
      tell('perSecond', `random KV ${kind}`, '/s');
      tell('p99Ms', `random KV ${kind}: p99`, 'ms');
    }
    const samples = cluster.servers.map(({ pid }) => memoryOf(pid).anonymousMb);
    run.report({ name: 'anonymous memory of a node with its member', unit: 'MB', samples });
    const tell = await inTurns(run, rounds, async () => ({ seconds: await cluster.takeOver() }));
    tell('seconds', TAKE_OVER, 's', atMost(3));
    await checkSecrets(await cluster.active(), secrets);
  },
});

async function clusterOf(run: Run, secrets: number, peer?: Peer): Promise<RaftCluster> {
  const options = raftOptions(run, peer);
  return RaftCluster.around(run, await Server.withSecrets(run, secrets, options), options);
}

/** Lists every folder, and reads the last secret of each. */
async function checkSecrets({ client }: Server, secrets: number): Promise<void> {
  for (let first = 0; first < secrets; first += FOLDER_SECRETS) {
    const count = Math.min(FOLDER_SECRETS, secrets - first);
    const [folder] = secretName(first, 'folders').split('/');
    assert.equal((await client.json('GET', `secret/metadata/${folder}?list=true`)).data.keys.length, count);
    assert.equal((await client.json('GET', secretPath(first + count - 1))).data.data.value, VALUE);
  }
}
