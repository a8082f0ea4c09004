/** The life of a Raft cluster of real nodes under a Shamir seal. The steps share one cluster, and build on each other. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { test } from 'node:test';
import { initialize, type Site, startRaftNodes } from '../../../tools/cluster/builder.ts';
import { activeOf, healthOf, until } from '../../../tools/cluster/node.ts';
import { joinRequest } from '../../../tools/cluster/raft.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { insist } from '../../../tools/cluster/site.ts';
import { assertIntact, handOver, unseal } from '../../acceptance/nodes/handover.ts';
import { readSecrets, writeSecrets } from '../../acceptance/nodes/secrets.ts';
import { Writers } from '../../acceptance/nodes/writers.ts';

const SECRET = 'secret/data/first';
const WITH_WORKERS = { launch: { env: { HOLDFAST_REQUEST_WORKERS: '2' } } };

test('a Raft cluster from its first join to the removal of a node', async (t) => {
  const raft = await startRaftNodes(t, 'life', 3, {
    retryJoin: false,
    node: (at) => (at === 0 ? WITH_WORKERS : {}),
  });
  const [first, second, third] = raft.servers as [Site, Site, Site];
  await initialize([first]);
  await insist(first, SECRET, { data: { value: 'from the lone node' } });
  // After the restart, the Merkle index of this many secrets is read from its pages on demand.
  const secrets = await writeSecrets(first, 'lone', 1_000);
  await first.restart();
  const { keys } = first;
  for (const site of [second, third]) site.useKeysOf(first);

  const join = (site: Site, { node }: Site) => site.call('PUT', 'sys/storage/raft/join', joinRequest(node));
  const readSecret = async (site: Site) => {
    const { json } = await until(`${site.node.name} serves`, async () => {
      const answer = await site.call('GET', SECRET);
      return answer.status !== 503 && answer;
    });
    assert.deepEqual(json.data?.data, { value: 'from the lone node' });
  };

  await t.test('the first join converts the lone node while its clients write', async (step) => {
    const writers = new Writers(step, { servers: [first] }, 4, 'converting');
    await writers.reach(10);
    assert.deepEqual((await join(second, first)).json, { joined: true });
    assert.partialDeepStrictEqual(await second.sealStatus(), { initialized: true, sealed: true, t: 2, n: 3 });
    await second.must('PUT', 'sys/unseal', { key: keys[0] });
    assert.equal((await second.must('PUT', 'sys/unseal', { key: keys[1] })).sealed, false);
    await writers.reach(10);
    assert.equal(await writers.verify(second), 0);
    await readSecrets(first, secrets);
    await insist(first, 'sys/rotate', {});
  });

  await t.test('a node joins through a standby, and all three vote', async () => {
    assert.deepEqual((await join(third, second)).json, { joined: true });
    await unseal(third);
    await settled(raft);
    await readSecret(third);
    const { json } = await third.call('GET', 'sys/health');
    assert.partialDeepStrictEqual(json, { removed_from_cluster: false, ha_connection_healthy: true });
    assert.equal((await third.must('GET', 'sys/leader')).leader_address, (await raft.serving()).node.address);
  });

  await t.test(
    'another node takes over from a killed one, and no acknowledged write is lost',
    async (step) => {
      const writers = new Writers(step, raft, 4, 'killed');
      await writers.reach(10);
      const killed = await raft.serving();
      await killed.node.stop('SIGKILL');
      const next = await raft.serving();
      await writers.reach(10);
      await writers.verify(next);
      step.diagnostic(`longest pause: ${writers.longestPauseMs} ms`);
    },
  );

  await t.test('a node without a quorum says so', async () => {
    const [leaving, last] = raft.servers.filter(({ node }) => node.running) as [Site, Site];
    assert.equal(await leaving.node.stop(), 0);
    await until('it reports the lost quorum', async () => (await last.sealStatus()).storage_problem);
    await until('its health is 474', async () => (await healthOf(last.node)) === 474);
    const { status, json } = await last.call('GET', SECRET);
    assert.deepEqual([status, /quorum/.test(json.errors[0])], [503, true]);
    assert.equal(await last.node.stop(), 0);
  });

  await t.test('nodes are started and unsealed one after the other', async () => {
    for (const site of raft.servers) {
      await site.node.start();
      assert.partialDeepStrictEqual(await site.sealStatus(), { initialized: true, sealed: true, t: 2 });
      await unseal(site);
      await site.becomesUnsealed();
    }
    await settled(raft);
    for (const site of raft.servers) await readSecret(site);
    await assertIntact(raft);
  });

  await t.test('a secret is recovered from a snapshot that was loaded through a standby', async () => {
    const active = await raft.serving();
    const standby = raft.servers.find((site) => site !== active) as Site;
    const file = `${standby.node.folder}/loaded.snap`;
    await standby.command('operator', 'raft', 'snapshot', 'save', file);
    const { data } = await standby.read(SECRET);
    await insist(standby, SECRET, { data: { value: 'a mistake' } });
    await standby.command('operator', 'raft', 'snapshot', 'load', file);
    const [id] = (await standby.must('LIST', 'sys/storage/raft/snapshot-load')).data.keys;
    assert.deepEqual((await standby.read(`${SECRET}?read_snapshot_id=${id}`)).data, data);
    await standby.must('RECOVER', `${SECRET}?recover_snapshot_id=${id}`);
    await readSecret(standby);
  });

  await t.test('a snapshot is restored through a standby, and step-down moves the active node', async () => {
    const active = await raft.serving();
    const standby = raft.servers.find((site) => site !== active) as Site;
    const file = `${standby.node.folder}/cluster.snap`;
    await standby.command('operator', 'raft', 'snapshot', 'save', file);
    await insist(standby, SECRET, { data: { value: 'after the snapshot' } });
    await standby.command('operator', 'raft', 'snapshot', 'restore', file);
    await insist(await raft.serving(), 'sys/step-down', {});
    await readSecret(await activeOf(raft.servers.filter((site) => site !== active)));
  });

  await t.test('a removed node seals, and joins again once its directory is empty', async () => {
    const active = await raft.serving();
    const removed = raft.servers.find((site) => site !== active) as Site;
    await insist(active, 'sys/storage/raft/remove-peer', { server_id: removed.node.name });
    await until('it knows', async () => (await healthOf(removed.node)) === 530);
    assert.partialDeepStrictEqual(await removed.sealStatus(), { sealed: true, removed_from_cluster: true });
    assert.match((await join(removed, active)).text, /must be cleaned up/);
    assert.equal(await removed.node.stop(), 0);
    rmSync(removed.node.dataFolder, { recursive: true });
    await removed.node.start();
    assert.deepEqual((await join(removed, active)).json, { joined: true });
    await unseal(removed);
    await settled(raft);
    assert.equal(await removed.statusOf('sys/health'), 429);
  });

  await t.test('the next active node has all data', async () => {
    await readSecrets(await handOver(raft), secrets);
    await assertIntact(raft);
  });
});
