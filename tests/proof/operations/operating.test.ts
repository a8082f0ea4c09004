/** docs/operating.md, docs/metrics-reference.md, docs/alerts.yml and docs/grafana.json name what a running pair really answers. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { follow, startSite, staticSeal } from '../../../tools/cluster/builder.ts';
import { until, untilNone } from '../../../tools/cluster/node.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { ROOT } from '../../../tools/layers.ts';

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

const listener = (port: number): string => `
listener "tcp" {
  address         = "127.0.0.1:${port}"
  cluster_address = "127.0.0.1:0"
  tls_disable     = true
  telemetry {
    unauthenticated_metrics_access = true
    metrics_only                   = true
  }
}`;

/** A pattern for each metric that a panel asks for, with the labels of its legend. Prometheus adds `instance`. */
function seriesOfDashboard(): readonly RegExp[] {
  const panels: { targets?: { expr: string; legendFormat: string }[] }[] = JSON.parse(
    read('docs/grafana.json'),
  ).panels;
  return panels
    .flatMap(({ targets = [] }) => targets)
    .flatMap(({ expr, legendFormat }) => {
      const labels = [...legendFormat.matchAll(/\{\{(?!instance)(\w+)/g)].map(
        ([, label]) => `(?=.*\\b${label}=)`,
      );
      return (expr.match(/\b[a-z]+_\w+/g) ?? []).map(
        (name) => new RegExp(`^${name}\\b${labels.join('')}`, 'm'),
      );
    });
}

test('every metric of the alert rules and of the page for operators is there, on both sides', async (t) => {
  const ports = [await freePort(), await freePort()] as const;
  const [a, b] = await Promise.all([
    startSite(t, 'a', { extraConfig: listener(ports[0]), seal: staticSeal() }),
    startSite(t, 'b', { extraConfig: listener(ports[1]) }),
  ]);
  await a.auditToFile();
  await follow(a, b);
  const [, replicationMetrics = ''] =
    /^## Replication metrics$(.*?)^#/ms.exec(read('docs/metrics-reference.md')) ?? [];
  assert.match(replicationMetrics, /vault_replication_dr_lag_seconds/);
  const pages = [read('docs/alerts.yml'), replicationMetrics];
  // A lone node runs no etcd, and an idle one no workers: nodes/alerts.test.ts looks for those metrics. These have no hooks or plugins.
  const named = new Set(
    pages.flatMap(
      (page) =>
        page.match(/\bvault_(?!autopilot_|raft_|etcd_|core_worker_|replication_hook_|plugin_)[a-z_A-Z]+/g) ??
        [],
    ),
  );
  assert.ok(named.size >= 12);
  const namesAt = async (port: number): Promise<readonly string[]> => {
    const answer = await fetch(`http://127.0.0.1:${port}/v1/sys/metrics?format=prometheus`);
    return [...(await answer.text()).matchAll(/^(vault_\w+)[{ ]/gm)].map(([, name]) => name as string);
  };
  // Tokens, leases and audit devices are the primary's alone; the figures of replication are on both sides.
  const expected = [[...named], [...named].filter((name) => name.includes('_replication_'))];
  for (const [i, port] of ports.entries()) {
    // Some gauges are taken every ten seconds.
    await untilNone(`port ${port} lacks metrics`, async () => {
      const there = new Set(await namesAt(port));
      return (expected[i] ?? []).filter((name) => !there.has(name));
    });
  }

  await t.test('and so is every metric and label of the Grafana dashboard', async () => {
    await a.must('POST', 'sys/replication/dr/backup/config/drawn', {
      storage_type: 'local',
      path_prefix: join(a.node.folder, 'drawn'),
    });
    let missing = seriesOfDashboard();
    assert.ok(missing.length >= 25);
    await untilNone('the primary lacks series', async () => {
      const { text } = await a.call('GET', 'sys/metrics?format=prometheus');
      missing = missing.filter((series) => !series.test(text));
      return missing;
    });
  });

  await t.test('and the command line shows topology, lag and events without a token', async () => {
    const shown = async (name: string) => (await b.cli(['operator', 'dr', name], { token: '' })).stdout;
    assert.match(await shown('topology'), /^a +serving .*\nb +standby +true +\d+ +\S+Z +\S+ active$/m);
    assert.match(await shown('lag'), /^b +\S+:00Z +[\d.]+ +\d+ +(true|false)$/m);
    assert.match(await shown('events'), /^\S+Z +info +This cluster follows "a"/m);
    for (const bad of ['lag?window=49h', 'lag?window=-1h', 'events?limit=0']) {
      assert.equal(await b.statusOf(`sys/replication/dr/${bad}`), 400, bad);
    }
  });
});

test('health answers a load balancer as the page says, and a probe that replaces a status', async (t) => {
  const page = read('docs/operating.md');
  const [, live] = /livenessProbe:\s+httpGet: \{ path: "\/v1\/([^"]+)"/.exec(page) ?? [];
  assert.ok(live !== undefined);
  const site = await startSite(t, 'a');
  const status = (path: string) => site.statusOf(path, '');
  assert.deepEqual([await status('sys/health'), await status(live)], [200, 200]);
  await site.must('PUT', 'sys/seal');
  assert.deepEqual([await status('sys/health'), await status(live)], [503, 200]);
});

test('the log is followed through a change of role, up to the line that says that the server is sealed', async (t) => {
  const site = await startSite(t, 'a');
  // At the debug level, a connection that the seal closes can be logged first, and end the stream.
  const followed = site.call('GET', 'sys/monitor?log_level=info');
  await until('somebody follows the log', async () => {
    const { Gauges } = await site.must('GET', 'sys/metrics');
    const [inFlight] = Gauges.filter(
      ({ Name }: { Name: string }) => Name === 'vault.core.in_flight_requests',
    );
    return inFlight.Value === 2;
  });
  await site.must('POST', 'sys/replication/dr/primary/enable', {});
  await site.must('PUT', 'sys/seal');
  const { status, text } = await followed;
  assert.equal(status, 200);
  assert.match(text, /^\S+ \[INFO\] {2}core: this node is changing its role.*\n/);
  assert.match(text, /\n\S+ \[INFO\] {2}core: vault is sealed\n$/);
});

test('a node without cluster_name reports its cluster while it is sealed, and probes do not count as requests', async (t) => {
  const site = await startSite(t, 'east', {
    listenerConfig: 'telemetry { unauthenticated_metrics_access = true }',
  });
  const { node } = site;
  const scrapeAfterRestart = async () => {
    await node.stop();
    await node.start();
    return (await node.call('GET', 'sys/metrics?format=prometheus')).text;
  };
  node.reconfigure(/^cluster_name.*/m, '');
  assert.match(await scrapeAfterRestart(), /^vault_core_unsealed\{cluster="unknown"\} 0$/m);
  await site.unseal();
  const text = await scrapeAfterRestart();
  assert.match(text, /^vault_core_unsealed\{cluster="east"\} 0$/m);
  assert.match(text, /^vault_core_handle_request_count 0$/m);
});

test('the refusals of a sealed node are not reported as failing requests', async (t) => {
  const a = await startSite(t, 'a');
  await a.must('POST', 'sys/seal');
  for (let i = 0; i < 20; i++) assert.equal((await a.node.call('GET', 'secret/data/app')).status, 503);
  assert.deepEqual((await a.node.call('GET', 'sys/health?faults=true')).json.faults, []);
});
