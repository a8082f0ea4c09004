/** The four workflows between two clusters of two nodes, under a write lease and in synchronous mode. Standby nodes receive the commands. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { activate, DR, type Site } from '../../../tools/cluster/builder.ts';
import type { Cluster } from '../../../tools/cluster/cluster.ts';
import { until } from '../../../tools/cluster/node.ts';
import { startPostgresqlCluster } from '../../../tools/cluster/postgresql.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { unseal, unsealWithKeysOf } from './handover.ts';

const extraConfig = `replication { durability = "remote:1" }
fence { ttl = "4s" }`;

function nodeOf({ servers }: Cluster, active: boolean): Promise<Site> {
  return until('the cluster has a leader', async () => {
    for (const site of servers.filter(({ node }) => node.running)) {
      const { json } = await site.call('GET', 'sys/leader');
      if (json.leader_address && (json.leader_address === site.node.address) === active) return site;
    }
    return undefined;
  });
}

async function order(nodes: Cluster, workflow: string, body = {}) {
  const door = await nodeOf(nodes, false);
  const token = await door.operationToken();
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

async function write(nodes: Cluster, value: string, durability = 'remote:1'): Promise<void> {
  const door = await nodeOf(nodes, false);
  await until(`"${value}" is written with ${durability}`, async () => {
    const { headers } = await door.call('POST', 'secret/data/x', { data: { value } });
    return headers['x-holdfast-durability'] === durability;
  });
}

test('switchover, failover, follow and failback lose no synchronous write', async (t) => {
  const start = (cluster: string) => startPostgresqlCluster(t, 2, { cluster, extraConfig });
  const [a, b] = await Promise.all([start('a'), start('b')]);
  const [first, successor, waiting] = [await a.serving(), await b.serving(), await nodeOf(b, false)];
  await activate(first, successor, await first.activationToken('b'));
  successor.useKeysOf(first);
  await unsealWithKeysOf(first, waiting);
  await settled(a, b);
  await write(a, 'first');

  await order(b, 'switchover');
  await write(b, 'after the switchover');
  const leader = await nodeOf(b, true);
  await leader.must('PUT', 'sys/step-down');
  await until('the other node leads', async () => (await nodeOf(b, true)) !== leader);
  await write(b, 'after the step-down');
  assert.equal((await successor.drStatus()).write_lease.state, 'held');

  await b.stop('SIGKILL');
  await order(a, 'failover');
  assert.equal(await first.get('x'), 'after the step-down');
  await write(a, 'alone', 'local; wanted=remote:1');

  await Promise.all(b.servers.map((site) => site.node.start().then(() => unseal(site))));
  await until(
    'b is fenced',
    async () => (await successor.call('GET', `${DR}/status`)).json.data?.role === 'fenced',
  );
  await order(b, 'follow', { primary_token: first.rootToken });
  await write(a, 'after the follow');
  await order(b, 'failback');
  assert.equal(await successor.get('x'), 'after the follow');
  await write(b, 'after the failback');

  await a.stop('SIGKILL');
  await until('the lease lapses', async () => (await successor.drStatus()).write_lease.state === 'lapsed');
  for (const site of b.servers)
    assert.equal((await site.call('POST', 'secret/data/x', { data: {} })).status, 503);
});
