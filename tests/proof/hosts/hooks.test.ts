/** The example hooks for HAProxy and Route 53. That for Kubernetes is in platforms/kubernetes.test.ts. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { execStanza, runHook } from '../../../server/src/hooks/testing/configured.ts';
import { follow, startSite } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { startHaproxy } from '../../../tools/cluster/production/balancer.ts';
import { needMoto } from '../../../tools/need.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { startMoto } from '../moto.ts';
import { example, followsTheHighestEpoch } from './hook-examples.ts';

test('a failover moves HAProxy to the new primary, and the report says so', async (t) => {
  const folder = scratchFolder(t, 'holdfast-hooks-');
  const front = `127.0.0.1:${await freePort()}`;
  const stanzaOf = (site: string, socket = 'admin') =>
    execStanza(['python3', example('haproxy.py'), join(folder, socket), String('abcd'.indexOf(site) + 1)]);
  const start = (name: string) =>
    startSite(t, name, { extraConfig: `public_addr = "http://${front}"\n${stanzaOf(name)}` });
  const [a, b] = await Promise.all([start('a'), start('b')]);
  await follow(a, b);
  const token = `-dr-token=${await b.operationToken()}`;
  const dr = (...words: string[]) => b.cli(['operator', 'dr', ...words], { token: '' });
  const failed = await dr('hooks', 'test', token);
  assert.equal(failed.status, 2);
  assert.match(failed.stdout, /FAILED: exit status 1.*No such file/s);

  const backends = [a, b].map(
    ({ node }, at) => `backend site-${at + 1}
  http-request return status 200 content-type text/plain string ${node.name} if { path /site }
  server ${node.name} ${node.host}:${node.apiPort} ssl verify none
`,
  );
  const configuration = `global
  stats socket ${folder}/admin level admin
  stats socket ${folder}/user level user
  set-var proc.holdfast int(0)
defaults
  mode http
  timeout connect 10s
  timeout client 1m
  timeout server 1m
frontend holdfast
  bind ${front}
  use_backend site-%[var(proc.holdfast),mod(100)]
  default_backend site-1
backend site-4
backend site-3
  server off ${front} disabled
${backends.join('')}`;
  const leadsTo = async () => (await fetch(`http://${front}/site`)).text();
  await startHaproxy(t, configuration, leadsTo);
  const passed = await dr('hooks', 'test', token);
  assert.deepEqual([passed.status, await leadsTo()], [0, 'a'], passed.stdout);
  assert.match((await runHook(stanzaOf('b', 'user'), { type: 'test' })).output, /Permission denied/);
  assert.match((await runHook(stanzaOf('c'), { type: 'test' })).output, /can use no server/);
  const empty = await runHook(stanzaOf('d'), { type: 'test' });
  assert.match(`${empty.error} ${empty.output}`, /exit status 1.*has no servers/s);

  await a.node.stop('SIGKILL');
  assert.match((await dr('failover', '-yes', token)).stdout, /Public name.*Hooks\n/s);
  await until('the report shows the move', async () =>
    /the primary in epoch 2.*delivered +exec/s.test((await dr('report')).stdout),
  );
  assert.match((await dr('hooks', 'status')).stdout, /dr.promote +2 +exec +delivered/);
  await followsTheHighestEpoch(stanzaOf, leadsTo);
});

test('a Route 53 record follows the highest epoch, also if it was an alias', async (t) => {
  const { endpoint } = await startMoto(t);
  const route53 = async (path: string, init = {}) => {
    const headers = {
      authorization: 'AWS4-HMAC-SHA256 Credential=test/20260101/us-east-1/route53/aws4_request',
    };
    return (await fetch(`${endpoint}/2013-04-01/hostedzone${path}`, { headers, ...init })).text();
  };
  const body =
    '<CreateHostedZoneRequest><Name>example.test</Name><CallerReference>1</CallerReference></CreateHostedZoneRequest>';
  const zone =
    /hostedzone\/(\w+)/.exec(await route53('', { method: 'POST', body }))?.[1] ?? assert.fail('no zone');
  const env = {
    PYTHONPATH: needMoto(),
    AWS_ENDPOINT_URL: endpoint,
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_ACCESS_KEY_ID: 'test',
    AWS_SECRET_ACCESS_KEY: 'test',
  };
  const stanzaOf = (...words: string[]) =>
    execStanza(['python3', example('route53.py'), zone, ...words], env);
  const alias = stanzaOf('vault.example.test', 'ALIAS', 'Z1', 'site-c.test');
  assert.match((await runHook(alias, { type: 'test' })).output, /has no A, AAAA or CNAME record/);
  assert.equal((await runHook(alias)).error, null);
  assert.match((await runHook(alias, { type: 'test' })).output, /The stored epoch is 2/);
  await followsTheHighestEpoch(
    (site) => stanzaOf('vault.example.test', 'CNAME', `site-${site}.test`),
    async () => String((await route53(`/${zone}/rrset`)).match(/(?<=site-)\w/g)),
  );
});
