/** The manifests for Kubernetes and the compose file: their settings load, and their probes say what they are there for. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { parseConfig } from '../../../server/src/config/load.ts';
import { ON_KUBERNETES, workspace } from '../../../server/src/deploy/testing/example.ts';
import { startSite } from '../../../tools/cluster/builder.ts';
import { ROOT } from '../../../tools/layers.ts';
import { must, needPrograms, needPrometheus } from '../../../tools/need.ts';

const manifest = readFileSync(join(ROOT, 'packaging', 'kubernetes', 'holdfast.yaml'), 'utf8');
const compose = readFileSync(join(ROOT, 'packaging', 'compose', 'compose.yaml'), 'utf8');

/** The text block behind `name: |`, and the value of a variable in it. */
function blockOf(yaml: string, name: string): string {
  const [, indent = '', lines = ''] =
    new RegExp(`^( *)${name.replaceAll('.', '\\.')}: \\|\\n((?:\\1 +.*\\n|\\n)+)`, 'm').exec(yaml) ?? [];
  assert.notEqual(lines, '', name);
  return lines.replaceAll(new RegExp(`^${indent} {2}`, 'gm'), '');
}

test('the settings load, and name nodes of one cluster', () => {
  const texts = {
    'holdfast.hcl': blockOf(manifest, 'holdfast.hcl'),
    compose: blockOf(compose, 'VAULT_LOCAL_CONFIG'),
  };
  for (const [file, text] of Object.entries(texts)) {
    const config = parseConfig([{ file, text: text.replaceAll('/vault/tls/', '/etc/') }], {
      VAULT_PG_CONNECTION_URL: 'postgres://holdfast:secret@database:5432/holdfast',
      VAULT_API_ADDR: 'https://holdfast-0.holdfast-internal:8200',
      VAULT_CLUSTER_ADDR: 'https://holdfast-0.holdfast-internal:8201',
    });
    assert.ok(config.storage.kind === 'postgresql' && config.storage.haTable !== undefined, file);
    assert.equal(config.clusterAddr, 'https://holdfast-0.holdfast-internal:8201');
    assert.equal(config.listeners[0]?.endpoint.type, 'tcp');
  }
});

test('HAProxy, Prometheus and the shell accept the generated files', async (t) => {
  needPrograms('haproxy');
  const { generate, path, read, write } = workspace(t);
  await generate({ second: ON_KUBERNETES, more: 'alertmanagers = ["http://alerts.test:9093"]' });
  // The check would look up the names of the hosts.
  write(
    'haproxy/haproxy.cfg',
    read('haproxy/haproxy.cfg')
      .replace('libc,none', 'none')
      .replace('parse-resolv-conf', 'nameserver unused 127.0.0.1:1'),
  );
  must('haproxy', ['-c', '-f', path('haproxy/haproxy.cfg')]);
  const promtool = join(dirname(needPrometheus()), 'promtool');
  assert.match(must(promtool, ['check', 'config', path('prometheus/prometheus.yml')]), /\d\d rules found/);
  must('sh', ['-n', path('nodes/a1.test/install.sh')]);
});

test('a sealed node is live but not ready; an unsealed one is both', async (t) => {
  const [, ready] = /path: "(\/v1\/sys\/health\?[^"]+)"/.exec(manifest) ?? [];
  const [, alive] = /path: (\/v1\/sys\/health\?\S+)/.exec(manifest) ?? [];
  assert.ok(ready !== undefined && alive !== undefined);
  const site = await startSite(t, 'probed', { storage: 'inmem' });
  const asked = async () =>
    Promise.all([ready, alive].map(async (path) => (await site.node.call('GET', path)).status));
  assert.deepEqual(await asked(), [200, 200]);
  await site.must('PUT', 'sys/seal');
  assert.deepEqual(await asked(), [503, 200]);
});
