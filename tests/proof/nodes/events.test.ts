/** The consumers of events: the genuine Vault Proxy and Vault CLI, and the requests of the Vault Secrets Operator. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { type Site, startPair, startRaftCluster, staticSeal } from '../../../tools/cluster/builder.ts';
import { Daemon } from '../../../tools/cluster/daemon.ts';
import { activeOf } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { insist } from '../../../tools/cluster/site.ts';
import { needVault } from '../../../tools/need.ts';
import { Relay } from '../../chaos/relay.ts';
import { syncSecret } from './secrets-operator.ts';
import { documented, startProxy } from './vault-proxy.ts';

const FOLDER = 'secret/data/team';
const DB = `${FOLDER}/db`;
const V1 = 'old/team/db';
const LOADED = 'sys/storage/raft/snapshot-load';

const write = (site: Site, path: string, value: string) =>
  insist(site, path, path.includes('/data/') ? { data: { value } } : { value });

/** Creates a token with the manual's policy for each folder. */
async function tokenFor(site: Site, folders: readonly string[], namespace = ''): Promise<string> {
  const policy = folders
    .map((folder) => documented('subscribe_event_types').replace(FOLDER, folder))
    .join('');
  await insist(site, `${namespace}sys/policies/acl/team`, { policy });
  return (await insist(site, `${namespace}auth/token/create`, { policies: ['team'] })).auth.client_token;
}

async function snapshot(site: Site, command: string, file: string): Promise<void> {
  await site.command('operator', 'raft', 'snapshot', command, file);
}

// Both mostly wait for a proxy to reconnect.
describe('consumers of events', { concurrency: true }, () => {
  test('on the active node and a standby node of a Raft cluster', { concurrency: false }, async (t) => {
    const extraConfig = `${staticSeal()}\ndisable_performance_standby = false`;
    const raft = await startRaftCluster(t, 'events', 3, { node: () => ({ extraConfig }) });
    const first = await raft.serving();
    const standby = raft.servers.find((site) => site !== first) ?? assert.fail();
    const { address, folder, tls } = standby.node;
    await insist(first, 'sys/mounts/old', { type: 'kv' });
    await insist(first, 'sys/namespaces/shop', {});
    await insist(first, 'shop/sys/mounts/secret', { type: 'kv-v2' });
    const token = await tokenFor(first, [FOLDER, 'old/team', `shop/${FOLDER}`]);
    const proxies = await Promise.all([
      startProxy(t, first.node.address, tls.caFile, token),
      startProxy(t, address, tls.caFile, token),
    ]);
    const served = (path: string, value?: string) =>
      Promise.all(proxies.map((proxy) => proxy.serves(path, value)));
    const cache = (path: string, value: string) => write(first, path, value).then(() => served(path, value));
    const file = `${folder}/events.snap`;

    await t.test('Vault Proxy follows KV 1', async () => {
      await cache(V1, 'one');
      await cache(V1, 'two');
      await first.must('DELETE', V1);
      await served(V1, undefined);
    });

    for (const mount of ['secret', 'shop/secret'])
      await t.test(`Vault Proxy follows KV 2 at ${mount}`, async () => {
        const path = `${mount}/data/team/db`;
        await cache(path, 'one');
        await cache(path, 'two');
        const headers = { 'content-type': 'application/merge-patch+json' };
        await first.must('PATCH', path, { data: { value: 'three' } }, { headers });
        await served(path, 'three');
        await served(`${path}?version=1`, 'one');
        await first.must('PUT', `${mount}/destroy/team/db`, { versions: [1] });
        await served(`${path}?version=1`, undefined);
        for (const [method, operation, value] of [
          ['DELETE', 'data', undefined],
          ['PUT', 'undelete', 'three'],
          ['PUT', 'delete', undefined],
          ['PUT', 'undelete', 'three'],
          ['PUT', 'destroy', undefined],
        ] as const) {
          await first.must(
            method,
            `${mount}/${operation}/team/db`,
            method === 'PUT' ? { versions: [3] } : undefined,
          );
          await served(path, value);
        }
        await cache(path, 'four');
        await first.must('DELETE', `${mount}/metadata/team/db`);
        await served(path, undefined);
      });

    await t.test('Vault Proxy drops a version that was pruned, or deleted just before a write', async () => {
      const [path, metadata] = [`${FOLDER}/leaked`, 'secret/metadata/team/leaked'];
      await first.must('PUT', metadata, { max_versions: 2 });
      for (const value of ['one', 'two', 'three']) await cache(path, value);
      await served(`${path}?version=1`, undefined);
      for (const [deleted, version, value] of [
        [path, 3, 'three'],
        [metadata, 4, 'next'],
      ] as const) {
        await served(`${path}?version=${version}`, value);
        // The proxies read again only after the write, which they cannot tell from one without a deletion.
        for (const proxy of proxies) proxy.signal('SIGSTOP');
        await first.must('DELETE', deleted);
        await write(first, path, 'next');
        for (const proxy of proxies) proxy.signal('SIGCONT');
        await served(`${path}?version=${version}`, undefined);
      }
    });

    await t.test('"vault events subscribe" prints what both policy and filter allow', async (t) => {
      writeFileSync(`${folder}/.vault-token`, token);
      const cli = new Daemon(t, [
        ...[
          'env',
          `HOME=${folder}`,
          needVault(),
          'events',
          'subscribe',
          `-address=${address}`,
          `-ca-cert=${tls.caFile}`,
        ],
        ...['-namespaces=shop', '-filter=operation == "data-write"', 'kv*'],
      ]);
      const lines = () => cli.output.split('\n').slice(0, -1);
      // Two lines enclose one write of each kind.
      await cli.start(async () => {
        for (const path of ['secret/data/private', V1, `shop/${DB}`]) await write(first, path, 'hunter2');
        return lines().length >= 2;
      });
      assert.doesNotMatch(cli.output, /hunter2/);
      for (const line of lines())
        assert.partialDeepStrictEqual(JSON.parse(line).data, {
          event_type: 'kv-v2/data-write',
          namespace: 'shop/',
          event: { metadata: { data_path: DB } },
        });
    });

    const spec = { address, caFile: tls.caFile, token, namespace: '', path: DB };
    const operatorPaths = [DB, V1, `shop/${DB}`];
    const writeForOperator = (site: Site, value: string) =>
      Promise.all(operatorPaths.map((path) => write(site, path, value)));
    await writeForOperator(first, 'initial');
    const resources = [
      syncSecret(t, spec),
      syncSecret(t, { ...spec, address: first.node.address, path: V1 }),
      syncSecret(t, { ...spec, namespace: 'shop', token: await tokenFor(first, [FOLDER], 'shop/') }),
    ];
    const synced = (value: string) => Promise.all(resources.map((resource) => resource.has(value)));

    await t.test('the Vault Secrets Operator follows its secrets', async () => {
      await synced('initial');
      for (const value of ['changed', 'saved'])
        await writeForOperator(first, value).then(() => synced(value));
    });

    await t.test('Vault Proxy follows a recovery, and has needed no reconnect so far', async () => {
      for (const path of [DB, V1]) await cache(path, 'saved');
      await snapshot(first, 'save', file);
      await snapshot(first, 'load', file);
      const [id] = (await first.must('LIST', LOADED)).data.keys;
      for (const path of [DB, V1]) {
        await cache(path, 'a mistake');
        await first.must('RECOVER', `${path}?recover_snapshot_id=${id}`);
        await served(path, 'saved');
      }
      for (const proxy of proxies) assert.equal(proxy.subscriptions(), 1);
    });

    await t.test('proxy and operator follow a snapshot restore', async () => {
      await writeForOperator(first, 'lost');
      await synced('lost');
      const lost = `${DB}?version=${(await first.read(DB)).metadata.version}`;
      await served(lost, 'lost');
      for (const path of [DB, `${FOLDER}/new`]) await cache(path, 'after the snapshot');
      await snapshot(first, 'restore', file);
      await served(DB, 'saved');
      await served(`${FOLDER}/new`, undefined);
      await served(lost, undefined);
      await synced('saved');
    });

    await t.test('proxy and operator follow a step-down', async () => {
      await cache(DB, 'before');
      const former = await raft.serving();
      await insist(former, 'sys/step-down', {});
      await writeForOperator(await activeOf(raft.servers.filter((site) => site !== former)), 'meanwhile');
      await synced('meanwhile');
      await served(DB, 'meanwhile');
      await cache(DB, 'afterwards');
    });
  });

  test('behind the load balancer of a DR pair', { concurrency: false }, async (t) => {
    const { a, b } = await startPair(t, { seal: staticSeal() });
    const balancer = await Relay.of(t);
    balancer.forwardTo(a.node.apiPort);
    const caFile = `${a.node.folder}/both.pem`;
    writeFileSync(caFile, [a, b].map(({ node }) => readFileSync(node.tls.caFile)).join('\n'));
    await insist(a, 'sys/mounts/old', { type: 'kv' });
    const [address, token] = [`https://${balancer.address}`, await tokenFor(a, [FOLDER, 'old/team'])];
    const proxy = await startProxy(t, address, caFile, token);
    const cache = (site: Site, path: string, value: string) =>
      write(site, path, value).then(() => proxy.serves(path, value));

    await t.test('Vault Proxy drops the secrets of a disabled mount', async () => {
      await cache(a, V1, 'one');
      await a.must('DELETE', 'sys/mounts/old');
      await proxy.serves(V1, undefined);
    });

    await t.test('proxy and operator drop a write that a failover has lost', async (t) => {
      await cache(a, DB, 'replicated');
      const resource = syncSecret(t, { address, caFile, token, namespace: '', path: DB });
      await resource.has('replicated');
      await settled(a, b);
      await b.node.stop();
      await cache(a, DB, 'lost');
      await resource.has('lost');
      // A paused primary keeps its sockets, so once it is fenced it has to close both the subscription and the connection for reads.
      a.node.signal('SIGSTOP');
      await b.node.start();
      await b.becomesUnsealed();
      await b.promote();
      balancer.forwardTo(b.node.apiPort);
      a.node.signal('SIGCONT');
      await proxy.serves(DB, 'replicated');
      await resource.has('replicated');
      await cache(b, DB, 'afterwards');
    });
  });
});
