/** Disaster recovery between clusters of several nodes on PostgreSQL and of one on a disk: links find the active node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import {
  activate,
  activationToken,
  follow,
  get,
  operationToken,
  promote,
  rejoin,
  type Site,
  startSite,
} from '../site.ts';
import { type Nodes, startNodes, unsealWithKeysOf } from './cluster.ts';
import { assertIntact, handOver } from './handover.ts';

async function write(site: Site, value: string): Promise<void> {
  await until(`${site.node.name} takes a write`, async () => {
    const answer = await site.call('POST', 'secret/data/x', { data: { value } }).catch(() => undefined);
    return answer?.status === 200 || undefined;
  });
}

test('each side follows the active node of the other, before and after a switchover', async (t) => {
  const { sites, active } = await startNodes(t, 2);
  const first = await active();
  const second = sites.find((site) => site !== first);
  assert.ok(second !== undefined);
  const disk = await startSite(t, 'disk');
  await follow(first, disk);

  await first.node.stop('SIGKILL');
  await write(second, 'after the first was killed');
  await settled(second, disk);
  await first.resume();
  await settled(sites, disk);
  assert.equal((await first.call('GET', 'sys/health')).status, 429);

  await first.must('POST', 'sys/replication/dr/primary/demote');
  await promote(disk);
  const token = await activationToken(disk, 'nodes');
  await first.must(
    'POST',
    'sys/replication/dr/secondary/update-primary',
    { token, ca_file: disk.node.tls.caFile, dr_operation_token: await operationToken(first) },
    { token: '' },
  );
  await settled(disk, first);
  // The nodes listen there themselves, for each other.
  const ports = await until('the cluster port was tried', async () => {
    const { data } = await first.must('GET', 'sys/replication/dr/status', undefined, { token: '' });
    const checks = (data.checks ?? []) as readonly { readonly name: string; readonly state: string }[];
    const found = checks.filter(({ name }) => name === 'cluster-port');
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
  const [a, b] = await Promise.all([startNodes(t, 3), startNodes(t, 3)]);
  const standbysOf = async ({ sites, active }: Nodes): Promise<readonly [Site, Site]> => {
    const leader = await active();
    const [one, other] = sites.filter((site) => site !== leader);
    assert.ok(one !== undefined && other !== undefined);
    return [one, other];
  };
  const [door] = await standbysOf(a);
  const leader = await b.active();
  const followers = await standbysOf(b);
  const [successor] = followers;
  const token = await activationToken(door, 'b');
  // The token names the active node, and each node here has its own CA.
  await activate(await a.active(), successor, token);
  for (const site of followers) await unsealWithKeysOf(door, site);
  await settled(a.sites, b.sites);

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
      assert.equal((await site.call('GET', `sys/health?${query}`)).status, follows ? 200 : status);
  }

  await leader.node.stop('SIGTERM');
  await door.must('PUT', 'sys/step-down');
  await write(door, 'after both sides changed their active node');
  await settled(a.sites, b.sites);

  await door.must('POST', 'sys/replication/dr/primary/demote');
  const order = { dr_operation_token: await operationToken(successor) };
  await successor.must('POST', 'sys/replication/dr/secondary/promote', order, { token: '' });
  const primary = await b.active();
  for (const site of followers)
    assert.equal(await get(site, 'x'), 'after both sides changed their active node');
  await rejoin(door, primary, 'a');
  assert.equal(await get(await handOver(b), 'x'), 'after both sides changed their active node');
  await assertIntact(b);
});
