/** Disaster recovery between clusters of several nodes on PostgreSQL and of one on a disk: links find the active node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { activate, follow, rejoin, type Site, startSite } from '../../../tools/cluster/builder.ts';
import type { Cluster } from '../../../tools/cluster/cluster.ts';
import { until } from '../../../tools/cluster/node.ts';
import { startPostgresqlCluster } from '../../../tools/cluster/postgresql.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { assertIntact, handOver, unsealWithKeysOf } from './handover.ts';

async function write(site: Site, value: string): Promise<void> {
  await until(`${site.node.name} takes a write`, async () => {
    const answer = await site.call('POST', 'secret/data/x', { data: { value } }).catch(() => undefined);
    return answer?.status === 200 || undefined;
  });
}

test('each side follows the active node of the other, before and after a switchover', async (t) => {
  const nodes = await startPostgresqlCluster(t, 2);
  const first = await nodes.serving();
  const second = nodes.servers.find((site) => site !== first);
  assert.ok(second !== undefined);
  const disk = await startSite(t, 'disk');
  await follow(first, disk);

  await first.node.stop('SIGKILL');
  await write(second, 'after the first was killed');
  await settled(second, disk);
  await first.resume();
  await settled(nodes, disk);
  assert.equal(await first.statusOf('sys/health'), 429);

  await first.must('POST', 'sys/replication/dr/primary/demote');
  await disk.promote();
  const token = await disk.activationToken('nodes');
  await first.must(
    'POST',
    'sys/replication/dr/secondary/update-primary',
    { token, ca_file: disk.node.tls.caFile, dr_operation_token: await first.operationToken() },
    { token: '' },
  );
  await settled(disk, first);
  // The nodes listen there themselves, for each other.
  const ports = await until('the cluster port was tried', async () => {
    const data = await first.read('sys/replication/dr/status', '');
    const checks = (data.checks ?? []) as readonly Readonly<Record<'name' | 'subject' | 'state', string>>[];
    const found = checks.filter(({ name, subject }) => name === 'cluster-port' && subject !== 'way back');
    return found.length > 0 ? found : undefined;
  });
  assert.deepEqual(
    ports.map(({ state }) => state),
    ['go'],
  );
  await second.node.stop('SIGTERM');
  await write(disk, 'after the second was stopped');
  await settled(disk, first);
});

test('three nodes follow three: standby nodes accept every command, and unseal with the keys of the primary', async (t) => {
  const [a, b] = await Promise.all([startPostgresqlCluster(t, 3), startPostgresqlCluster(t, 3)]);
  const standbysOf = async (nodes: Cluster): Promise<readonly [Site, Site]> => {
    const leader = await nodes.serving();
    const [one, other] = nodes.servers.filter((site) => site !== leader);
    assert.ok(one !== undefined && other !== undefined);
    return [one, other];
  };
  const [door] = await standbysOf(a);
  const leader = await b.serving();
  const followers = await standbysOf(b);
  const [successor] = followers;
  const token = await door.activationToken('b');
  // The token names the active node, and each node here has its own CA.
  await activate(await a.serving(), successor, token);
  for (const site of followers) await unsealWithKeysOf(door, site);
  await settled(a, b);

  // HashiCorp's library waits for this after it enables a primary.
  const position = async () => (await door.must('GET', 'sys/leader')).performance_standby_last_remote_wal;
  const before = await position();
  await write(door, 'moves the position');
  await until('the standby reports a later position', async () => (await position()) > before);
  for (const [site, follows, status] of [
    [door, true, 429],
    [successor, false, 472],
  ] as const) {
    const health = await site.call('GET', 'sys/health');
    assert.deepEqual([health.status, health.json.performance_standby], [status, follows]);
    assert.equal((await site.must('GET', 'sys/leader')).performance_standby, follows);
    for (const query of ['perfstandbyok=true', 'performancestandbycode=200'])
      assert.equal(await site.statusOf(`sys/health?${query}`), follows ? 200 : status);
  }

  await leader.node.stop('SIGTERM');
  await door.must('PUT', 'sys/step-down');
  await write(door, 'after both sides changed their active node');
  await settled(a, b);

  await door.must('POST', 'sys/replication/dr/primary/demote');
  const order = { dr_operation_token: await successor.operationToken() };
  await successor.must('POST', 'sys/replication/dr/secondary/promote', order, { token: '' });
  const primary = await b.serving();
  for (const site of followers)
    assert.equal(await site.get('x'), 'after both sides changed their active node');
  await rejoin(door, primary, 'a');
  assert.equal(await (await handOver(b)).get('x'), 'after both sides changed their active node');
  await assertIntact(b);
});
