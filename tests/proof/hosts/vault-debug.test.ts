/** Holdfast has no `monitor` or `debug` command, and docs/monitoring-reference.md recommends Vault's. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { startSite } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { needVault } from '../../../tools/need.ts';

test('"vault monitor" streams the log, and "vault debug" collects a bundle', async (t) => {
  const vault = needVault();
  const site = await startSite(t, 'a');
  const env = site.node.clientEnv(site.rootToken);
  let log = '';
  using monitor = execFile(vault, ['monitor', '-log-level=debug'], { env });
  monitor.stdout?.on('data', (text) => {
    log += text;
  });

  const bundle = join(site.node.folder, 'bundle');
  await promisify(execFile)(vault, ['debug', '-duration=5s', '-compress=false', `-output=${bundle}`], {
    env,
  });
  const first = (name: string) => JSON.parse(readFileSync(join(bundle, `${name}.json`), 'utf8'))[0];
  assert.equal(first('server_status').health.sealed, false);
  assert.equal(first('replication_status').dr.mode, 'disabled');
  assert.ok(first('metrics').Gauges.length > 0);

  await site.must('POST', 'sys/replication/dr/primary/enable', {});
  await until('the monitor shows the role change', async () => log.includes('changing its role'));
});
