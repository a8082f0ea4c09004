/** The generated HAProxy configuration, in front of two clusters that both report themselves as healthy. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { haproxyConfig } from '../../../server/src/deploy/haproxy.ts';
import { LAYOUT } from '../../../server/src/deploy/layout.ts';
import { readDescription } from '../../../server/src/deploy/read-description.ts';
import { callApi } from '../../../tools/cluster/api.ts';
import { type Cleanup, type Site, startPair, startSite } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { startBalancer } from '../../../tools/cluster/production/balancer.ts';

/** Returns a function that names the cluster which a new connection reaches. */
async function balance(t: Cleanup, sites: readonly [Site, Site]): Promise<() => Promise<string | undefined>> {
  const write = (name: string, text: string) => {
    writeFileSync(join(sites[0].node.folder, name), text);
    return join(sites[0].node.folder, name);
  };
  const address = `https://127.0.0.1:${await freePort()}`;
  const description = `public_addr = "${address}"
load_balancers = []
seal "shamir" {}
site "a" { hosts = ["127.10.0.1", "127.10.0.2", "127.10.0.3"] }
site "b" { hosts = ["127.10.1.1", "127.10.1.2", "127.10.1.3"] }
backup { to = "/backups" }`;
  const servers = sites.map(
    ({ node }) => `  server ${node.name} ${node.host}:${node.apiPort} downinter 200ms\n`,
  );
  const generated = haproxyConfig(readDescription(write('deployment.hcl', description)));
  const caFile = write(
    basename(LAYOUT.haproxyCa),
    sites.map(({ node }) => readFileSync(node.tls.caFile)).join(''),
  );
  t.after(
    startBalancer(write('haproxy.cfg', generated.replace(/(?:^ {2}server .*\n)+/gm, servers.join('')))),
  );
  return () =>
    callApi({ address, caFile }, 'GET', 'sys/health').then(
      ({ json }) => json.cluster_name,
      () => undefined,
    );
}

async function startAtUnknownPort(site: Site): Promise<void> {
  site.node.reconfigure(new RegExp(`:${site.node.clusterPort}"`, 'g'), `:${await freePort()}"`);
  await site.resume();
}

test('HAProxy avoids a former primary that was never fenced, until the newer one is lost', async (t) => {
  const { a, b } = await startPair(t);
  const reached = await balance(t, [a, b]);
  await until('clients reach the primary', async () => (await reached()) === a.node.name);
  await Promise.all([a.node.stop('SIGKILL'), b.node.stop()]);
  await startAtUnknownPort(b);
  await b.promote();
  await until('clients reach the promoted cluster', async () => (await reached()) === b.node.name);

  await startAtUnknownPort(a);
  await until('the former primary serves', async () => (await a.statusOf('sys/health')) === 200);
  for (let count = 0; count < 40; count += 1) {
    assert.notEqual(await reached(), a.node.name);
    await pause(100);
  }

  const afterStart = await balance(t, [a, b]);
  let names: (string | undefined)[] = [];
  await until('a new HAProxy listens', async () => {
    names = await Promise.all(Array.from({ length: 6 }, afterStart));
    return !names.includes(undefined);
  });
  assert.deepEqual(new Set(names), new Set([b.node.name]), 'its first clients');

  await b.node.stop('SIGKILL');
  await until('clients reach the only primary', async () => (await reached()) === a.node.name);
});

test('HAProxy keeps serving a cluster on which DR replication is enabled, disabled and enabled again', async (t) => {
  const [a, stopped] = await Promise.all([startSite(t, 'a'), startSite(t, 'stopped')]);
  await stopped.node.stop();
  const reached = await balance(t, [a, stopped]);
  // The cluster passes several checks without an epoch.
  await pause(4000);
  await until('clients reach the only cluster', async () => (await reached()) === a.node.name);
  for (const command of ['enable', 'disable', 'enable']) {
    await a.must('POST', `sys/replication/dr/primary/${command}`);
    for (let count = 0; count < 15; count += 1) {
      assert.equal(await reached(), a.node.name, `after ${command}`);
      await pause(200);
    }
  }
});

test('HAProxy prefers the primary to a new cluster, and keeps it when its replication is disabled', async (t) => {
  const [a, rebuilt] = await Promise.all([startSite(t, 'a'), startSite(t, 'rebuilt')]);
  await a.must('POST', 'sys/replication/dr/primary/enable');
  const reached = await balance(t, [a, rebuilt]);
  await until('HAProxy listens', async () => (await reached()) !== undefined);
  for (let count = 0; count < 10; count += 1) assert.equal(await reached(), a.node.name);

  await rebuilt.node.stop();
  await a.must('POST', 'sys/replication/dr/primary/disable');
  // Two failed checks take it out of the backends of a primary.
  await pause(2500);
  await until('clients reach the only cluster', async () => (await reached()) === a.node.name);
});
