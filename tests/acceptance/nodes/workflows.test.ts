/** The four workflows between two clusters of two nodes, under a write lease and in synchronous mode. Standby nodes receive the commands. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { activate, activationToken, get, operationToken, type Site } from '../site.ts';
import { type Nodes, startNodes, unseal, unsealWithKeysOf } from './cluster.ts';

const DR = 'sys/replication/dr';
const extraConfig = `replication { durability = "remote:1" }
fence { ttl = "4s" }`;

function nodeOf({ sites }: Nodes, active: boolean): Promise<Site> {
  return until('the cluster has a leader', async () => {
    for (const site of sites.filter(({ node }) => node.running)) {
      const { json } = await site.call('GET', 'sys/leader');
      if (json.leader_address && (json.leader_address === site.node.address) === active) return site;
    }
    return undefined;
  });
}

async function order(nodes: Nodes, workflow: string, body = {}) {
  const door = await nodeOf(nodes, false);
  const token = await operationToken(door);
  let said = '';
  // The same request continues a run that a change of the active node has interrupted.
  return until(
    () => `the ${workflow} is done: ${said}`,
    async () => {
      const { json, text } = await door.call('POST', `${DR}/${workflow}`, body, { token });
      said = text;
      return json.data?.state === 'done' && json.data;
    },
  );
}

async function write(nodes: Nodes, value: string, durability = 'remote:1'): Promise<void> {
  const door = await nodeOf(nodes, false);
  await until(`"${value}" is written with ${durability}`, async () => {
    const { headers } = await door.call('POST', 'secret/data/x', { data: { value } });
    return headers['x-holdfast-durability'] === durability;
  });
}

test('switchover, failover, follow and failback lose no synchronous write', async (t) => {
  const start = (cluster: string) => startNodes(t, 2, { cluster, extraConfig });
  const [a, b] = await Promise.all([start('a'), start('b')]);
  const [first, successor, waiting] = [await a.active(), await b.active(), await nodeOf(b, false)];
  await activate(first, successor, await activationToken(first, 'b'));
  successor.useKeysOf(first);
  await unsealWithKeysOf(first, waiting);
  await settled(a.sites, b.sites);
  await write(a, 'first');

  await order(b, 'switchover');
  await write(b, 'after the switchover');
  const leader = await nodeOf(b, true);
  await leader.must('PUT', 'sys/step-down');
  await until('the other node leads', async () => (await nodeOf(b, true)) !== leader);
  await write(b, 'after the step-down');
  assert.equal((await successor.drStatus()).write_lease.state, 'held');

  await Promise.all(b.sites.map(({ node }) => node.stop('SIGKILL')));
  await order(a, 'failover');
  assert.equal(await get(first, 'x'), 'after the step-down');
  await write(a, 'alone', 'local; wanted=remote:1');

  await Promise.all(b.sites.map((site) => site.node.start().then(() => unseal(site))));
  await until(
    'b is fenced',
    async () => (await successor.call('GET', `${DR}/status`)).json.data?.role === 'fenced',
  );
  await order(b, 'follow', { primary_token: first.rootToken });
  await write(a, 'after the follow');
  await order(b, 'failback');
  assert.equal(await get(successor, 'x'), 'after the follow');
  await write(b, 'after the failback');

  await Promise.all(a.sites.map(({ node }) => node.stop('SIGKILL')));
  await until('the lease lapses', async () => (await successor.drStatus()).write_lease.state === 'lapsed');
  for (const site of b.sites)
    assert.equal((await site.call('POST', 'secret/data/x', { data: {} })).status, 503);
});
