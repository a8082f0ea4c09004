/** The commands of docs/warm-standby.md against a genuine Vault, while Prometheus evaluates the shipped rules. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { startSite } from '../../../tools/cluster/builder.ts';
import { Prometheus, RULES } from '../../acceptance/nodes/prometheus.ts';
import { startSource } from './source.ts';

test('an operator sets up a warm standby, watches it and fails over', async (t) => {
  const listenerConfig = 'telemetry { unauthenticated_metrics_access = true }';
  const [source, standby] = await Promise.all([
    startSource(t, 'vault-2.0.1'),
    startSite(t, 'standby', { listenerConfig }),
  ]);
  const prometheus = await Prometheus.start(t, [standby]);
  const dr = async (code: number, args: string, stdin = ''): Promise<string> => {
    const { status, stdout, stderr } = await standby.cli(['operator', 'dr', ...args.split(' ')], { stdin });
    const text = stderr + stdout;
    assert.equal(status, code, text);
    assert.doesNotMatch(text, /null|undefined/);
    assert.ok(![source.rootToken, ...source.keys].some((secret) => text.includes(secret)));
    return text;
  };
  const fileFlag = (name: string, value: string): string => {
    writeFileSync(join(source.node.folder, name), `${value}\n`);
    return `-source-${name}-file=${join(source.node.folder, name)}`;
  };
  for (const type of ['nomad', 'consul']) await source.must('POST', `sys/mounts/${type}`, { type });

  await t.test('the key holders complete the initial sync', async () => {
    const access = `-source-address=${source.node.address} -source-ca-cert=${source.node.tls.caFile} ${fileFlag('token', source.rootToken)}`;
    assert.match(
      await dr(0, `source enable -yes ${access} -exclude=consul/ -interval=5m`, source.keys[0]),
      /1 of 2 submitted/,
    );
    await prometheus.fires('SourceNeedsKeys standby');
    assert.match(await dr(0, 'source key', source.keys[2]), /State +following.*Closed Items +1/s);
    const status = await dr(0, 'status');
    assert.match(status, /Lag in Seconds +\d/);
    assert.doesNotMatch(status, /WAL|Merkle|update-primary/);
    standby.keys = source.keys;
  });

  await t.test('a change keeps the other settings', async () => {
    const role = 'auth/approle/role/standby';
    await source.must('POST', 'sys/policy/snapshots', {
      policy: 'path "sys/storage/raft/snapshot" { capabilities = ["read"] }',
    });
    await source.must('POST', 'sys/auth/approle', { type: 'approle' });
    await source.must('POST', role, { role_id: 'standby', token_policies: 'snapshots' });
    const { secret_id } = (await source.must('POST', `${role}/secret-id`, {})).data;
    await source.must('DELETE', 'sys/mounts/consul');
    const token = await standby.operationToken();
    const login = `${fileFlag('role-id', 'standby')} ${fileFlag('secret-id', secret_id)}`;
    await dr(0, `source configure -dr-token=- -include=consul/ -exclude=nomad/ ${login}`, token);
    const { auth, interval, exclude } = await standby.read('sys/replication/dr/source', token);
    assert.deepEqual([auth, interval, exclude], ['approle', 300, ['nomad/']]);
    assert.match(await dr(0, 'source status -dr-token=-', token), /Excluded:\n {2}nomad\//);
  });

  await t.test('the lag alert allows for the interval', async () => {
    const rule = /HoldfastStandbyBehind\s+expr: \|\s+(.*)/.exec(RULES)?.[1] ?? '';
    const atLag = (seconds: number) => rule.replace(/\w+_lag_seconds/g, `($& * 0 + ${seconds})`);
    await prometheus.holds(`(${atLag(631)}) unless (${atLag(630)})`);
    // Other secondaries report -1, and earlier versions nothing.
    for (const interval of ['($& * 0 - 1)', 'no_such_metric'])
      await prometheus.holds(atLag(31).replace(/\w+_interval_seconds/, interval));
  });

  await t.test('the failover needs the source stopped', async () => {
    assert.match(await dr(2, 'failover'), /the source still serves/);
    await source.node.stop('SIGKILL');
    await dr(0, 'failover', source.keys.join('\n'));
    assert.match(await dr(0, 'status'), /Last Promotion .* the snapshot of /);
  });
});
