/** Which token each command uses on hardened servers, and how key holders fail over without one. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ON_CALL_POLICY, ON_CALL_ROLE } from '@holdfast/api/operator-policies';
import { DR, type Site, startPair } from '../../tools/cluster/builder.ts';
import { until } from '../../tools/cluster/node.ts';
import { settled } from '../../tools/cluster/settled.ts';

const SWITCHES = [
  'disable_replication_status_endpoints',
  'redact_addresses',
  'redact_cluster_name',
  'redact_version',
];

async function reload({ node }: Site, path: string, status: number): Promise<void> {
  node.signal('SIGHUP');
  await until('the reload', async () => (await node.call('GET', path)).status === status);
}

function harden(site: Site): Promise<void> {
  const lines = SWITCHES.map((name) => `\n${name} = true`).join('');
  site.node.reconfigure('listener "tcp" {', `enable_unauthenticated_access = []\n$&${lines}`);
  return reload(site, `${DR}/status`, 404);
}

function openCeremony(site: Site): Promise<void> {
  site.node.reconfigure('[]', '["generate-operation-token"]');
  return reload(site, `${DR}/secondary/generate-operation-token/attempt`, 200);
}

/** Returns both streams. */
async function operator(
  site: Site,
  line: string,
  { token = '', stdin = '', code = 0 } = {},
): Promise<string> {
  const { status, stdout, stderr } = await site.cli(['operator', ...line.split(' ')], { token, stdin });
  assert.equal(status, code, `${line}\n${stdout}${stderr}`);
  return stdout + stderr;
}

test('hardened clusters change roles with the on-call token, or with key shares', async (t) => {
  const { a, b } = await startPair(t);
  await a.putPolicy('on-call', ON_CALL_POLICY);
  await a.must('PUT', 'auth/token/roles/on-call', ON_CALL_ROLE);
  const create = async (ttl: string): Promise<string> =>
    (await a.must('PUT', 'auth/token/create/on-call', { ttl })).auth.client_token;
  const [token, expired] = [await create('8h'), await create('1s')];
  const shares = `${a.keys.join('\n')}\n`;
  await settled(a, b);
  await Promise.all([a, b].map(harden));
  const inspect = async (site: Site) => {
    for (const line of ['dr status', 'dr stranded', 'dr auto-failover status', 'raft list-peers'])
      await Promise.all([
        operator(site, line, { token }),
        operator(site, `${line} -dr-token=-`, { stdin: `${token}\n` }),
      ]);
  };

  await inspect(a);
  await inspect(b);
  const status = await operator(b, 'dr status', { token });
  for (const row of [/^failover /m, /^switchover /m, /^follow /m, /^recover +no /m, /^promote +yes /m])
    assert.match(status, row);
  for (const line of ['dr status', 'dr serving', 'performance status', 'dr failover -dry-run'])
    assert.match(await operator(b, line, { code: 2 }), /Set VAULT_TOKEN to the on-call token/, line);
  assert.match((await b.cli(['status'], { token: '' })).stdout, /^Replication +unknown/m);
  assert.match(await operator(a, 'rekey -status', { code: 2 }), /Set VAULT_TOKEN to the on-call token/);
  await operator(a, 'rekey -status', { token });

  const settings = { type: 'batch', policies: ['autopilot'] };
  await a.putPolicy('autopilot', 'path "sys/storage/*" { capabilities = ["update"] }');
  const { auth } = await a.must('PUT', 'auth/token/create-orphan', settings);
  await operator(a, `raft autopilot set-config -max-trailing-logs=500 -dr-token=${auth.client_token}`, {
    token: 'hvs.stale',
  });

  await a.stop('SIGKILL');
  await until('the expiry', async () => (await b.statusOf(`${DR}/status`, expired)) === 404);
  await until('the link is down', async () => (await b.read(`${DR}/failover`)).possible === 'yes');
  assert.match(await operator(b, 'dr failover', { token, code: 1 }), /confirm with -cluster=b/);
  assert.match(await operator(b, 'dr promote', { token, code: 1 }), /confirm with -yes/);
  assert.match(await operator(b, 'dr failover', { token, stdin: 'no\n', code: 1 }), /Nothing has changed/);
  assert.match(
    await operator(b, 'dr failover', { token: expired, stdin: shares, code: 2 }),
    /enable_unauthenticated_access/,
  );
  await openCeremony(b);
  assert.match(await operator(b, 'dr failover', { token: expired, stdin: shares }), /in epoch 2/);

  await a.resume();
  await until(
    'a is fenced',
    async () => (await a.call('GET', `${DR}/status`, undefined, { token })).json.data?.role === 'fenced',
  );
  await inspect(a);
  await operator(a, 'generate-root -dr-token -status', { token });
  await operator(a, `dr follow -dr-token=${token}`, { token: expired });
  for (const site of [a, b]) site.rootToken = token;
  await settled(b, a);

  await b.stop('SIGKILL');
  await openCeremony(a);
  assert.match(await operator(a, 'dr promote', { stdin: shares }), /primary, in epoch 3/);
});
