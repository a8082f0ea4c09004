/** A failover during a partition, by the runbook's "Two clusters are primary", with only the on-call token and under a real Prometheus. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ON_CALL_POLICY } from '@holdfast/api/operator-policies';
import { follow, type Site, startSite } from '../../tools/cluster/builder.ts';
import { expectExit } from '../../tools/cluster/cli.ts';
import { until } from '../../tools/cluster/node.ts';
import { Random } from '../chaos/random.ts';
import { Relay } from '../chaos/relay.ts';
import { Prometheus } from './nodes/prometheus.ts';

test('on-call stops the former primary without the link, and none of its writes is lost', async (t) => {
  const relays = [await Relay.of(t), await Relay.of(t, new Random(2))];
  const start = async (name: string, relay: Relay | undefined) => {
    const listenerConfig = 'telemetry { unauthenticated_metrics_access = true }';
    const site = await startSite(t, name, { advertisedCluster: relay?.address ?? '', listenerConfig });
    relay?.forwardTo(site.node.clusterPort);
    return site;
  };
  const [a, b] = await Promise.all([start('a', relays[0]), start('b', relays[1])]);
  await a.mountSecrets();
  await a.must('POST', 'sys/policy/on-call', { policy: ON_CALL_POLICY });
  const create = async (body: object) =>
    (await a.must('POST', 'auth/token/create-orphan', body)).auth.client_token;
  const onCall = await create({ type: 'batch', policies: ['on-call'], ttl: '720h' });
  const leaked = await create({ policies: ['default'] });
  await follow(a, b);
  const prometheus = await Prometheus.start(t, [a, b]);
  const dr = async (site: Site, words: string, status = 0) => {
    const options = { token: onCall, env: { XDG_CACHE_HOME: site.node.folder } };
    const done = expectExit(await site.cli(['operator', 'dr', ...words.split(' ')], options), status);
    return (done.stdout + done.stderr).replace(/\s+/g, ' ');
  };
  assert.match(await dr(a, 'demote -yes', 2), /no other primary is found/);

  for (const relay of relays) relay.partition();
  await dr(b, 'failover -force -yes');
  await a.put('late', 1);
  await a.must('POST', 'auth/token/revoke', { token: leaked });
  await prometheus.pagesOnly('SplitBrain');
  await prometheus.fires('SplitBrain a');
  for (const site of [a, b])
    assert.ok((await dr(site, 'status -brief')).includes(`operator dr demote -address=${a.node.address} `));
  assert.match(await dr(a, 'follow -yes', 2), /Split brain: b .* "operator dr demote"/);
  assert.match(await dr(b, 'demote -yes', 2), /b is the newer primary/);
  assert.match(await dr(a, 'demote', 1), /confirm with -cluster=a/);
  const misdirected = await b.call(
    'POST',
    'sys/replication/dr/primary/demote',
    { cluster: 'a' },
    { token: onCall },
  );
  assert.equal(misdirected.status, 400);

  assert.match(await dr(a, 'demote -cluster=a'), /Success! a no longer serves/);
  assert.notEqual((await a.put('later', 2)).status, 200);
  assert.match(await dr(a, 'demote -cluster=a'), /Nothing has changed/);
  assert.match(await dr(b, 'status -brief'), /operator dr follow -address=/);

  for (const relay of relays) relay.heal();
  await dr(a, 'follow -yes');
  const lookUp = () => b.call('GET', 'auth/token/lookup-self', undefined, { token: leaked });
  await until('the token is revoked again', async () => (await lookUp()).status === 403);
  await until('the status lists the write', async () =>
    /put-back \S+ -id=\S+ -all/.test(await dr(b, 'status -brief')),
  );
  await dr(b, 'put-back -all -yes');
  assert.equal(await b.get('late'), 1);
  await prometheus.holds('vault_replication_dr_revived_credentials{instance="b"} == 0');
});
