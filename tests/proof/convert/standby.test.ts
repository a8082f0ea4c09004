/** The warm standby of genuine servers. */

import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { DR, type Site, startRaftCluster, startSite, staticSeal } from '../../../tools/cluster/builder.ts';
import { Daemon } from '../../../tools/cluster/daemon.ts';
import { Load } from '../../../tools/cluster/load.ts';
import { activeOf, healthOf, until } from '../../../tools/cluster/node.ts';
import { insist } from '../../../tools/cluster/site.ts';
import { Relay } from '../../chaos/relay.ts';
import { startPostgresql } from '../databases/servers.ts';
import { programOf, startSource } from './source.ts';

const OPEN = { token: '' };

async function relayTo(t: TestContext, port: number): Promise<Relay> {
  const relay = await Relay.of(t);
  relay.forwardTo(port);
  return relay;
}

async function grant(source: Site, name: string, path: string, capability: string): Promise<string> {
  await source.putPolicy(name, `path "${path}" { capabilities = ["${capability}"] }`);
  return name;
}

async function appRole(source: Site, policy: string, fields = {}) {
  const path = `auth/approle/role/${policy}`;
  await source.must('POST', 'sys/auth/approle', { type: 'approle' });
  await source.must('POST', path, { token_policies: policy, token_ttl: '1h', ...fields });
  const { role_id } = await source.read(`${path}/role-id`);
  return { role_id, secret_id: (await source.must('POST', `${path}/secret-id`, {})).data.secret_id };
}

async function mountAndWrite(source: Site): Promise<void> {
  await source.mountSecrets();
  await until('the mount takes writes', async () => (await source.put('app', 'one')).status === 200);
}

async function enable(standby: Site, source: Site, address: string, credential: object): Promise<void> {
  const ca_cert = readFileSync(source.node.tls.caFile, 'utf8');
  await standby.must('POST', `${DR}/source/enable`, {
    addresses: address,
    ca_cert,
    interval: '1s',
    ...credential,
  });
  await submitKeys(standby, source);
}

async function submitKeys(standby: Site, source: Site): Promise<void> {
  await until('it needs the holders', async () => (await standby.drStatus()).source.state === 'needs-keys');
  for (const key of source.keys.slice(0, 2)) await standby.must('POST', `${DR}/source/key`, { key }, OPEN);
}

/** Waits until the active node has applied a snapshot with all writes so far, and returns that node. */
function pulled(sites: readonly Site[]): Promise<Site> {
  const since = Date.now();
  let summary = '';
  return until(
    () => `a snapshot is applied: ${summary}`,
    async () => {
      await setTimeout(200);
      for (const site of sites.filter(({ node }) => node.running)) {
        if ((await site.call('GET', 'sys/leader', undefined, OPEN)).json?.is_self !== true) continue;
        const source = (await site.call('GET', `${DR}/status`, undefined, OPEN)).json?.data?.source;
        summary = source?.summary;
        if (source?.state === 'blocked') assert.fail((await site.call('GET', `${DR}/source`)).text);
        assert.ok(!source?.closed, summary);
        if (Date.parse(source?.snapshot?.requested) > since) return site;
      }
      return undefined;
    },
  );
}

/** Its secret ID works once, so it cannot log in again. */
async function startAgent(t: TestContext, source: Site, address: string) {
  const file = (name: string) => join(source.node.folder, name);
  const login = await appRole(source, await grant(source, 'app', 'secret/*', 'read'), {
    secret_id_num_uses: 1,
  });
  for (const [name, value] of Object.entries(login)) writeFileSync(file(name), value);
  writeFileSync(
    file('agent.hcl'),
    `vault {
  address = "${address}"
  ca_cert = "${source.node.tls.caFile}"
  retry { num_retries = 100 }
}
auto_auth {
  method "approle" {
    config = { role_id_file_path = "${file('role_id')}", secret_id_file_path = "${file('secret_id')}" }
  }
  sink "file" { config = { path = "${file('token')}" } }
}
template_config { static_secret_render_interval = "1s" }
template {
  destination = "${file('rendered')}"
  contents    = "{{ with secret \\"secret/data/app\\" }}{{ .Data.data.value }}{{ end }}"
}`,
  );
  const command = [programOf('vault-2.0.1'), 'agent', '-config', file('agent.hcl')];
  const agent = await new Daemon(t, command, { env: { HOME: file('') } }).start();
  const log = () => agent.output;
  const read = (name: string) => (existsSync(file(name)) ? readFileSync(file(name), 'utf8') : '');
  return {
    log,
    token: () => read('token'),
    renders: (value: string) => until(log, async () => read('rendered') === value),
  };
}

/** `live` leads to the database of the role. Nobody has a reason to connect to `idle`. */
async function mountDatabase(t: TestContext, source: Site) {
  const database = await startPostgresql(t);
  const url = String(database.config['connection_url']);
  const [address = '', port] = /127\.0\.0\.1:(\d+)/.exec(url) ?? [];
  const relays = { live: await relayTo(t, Number(port)), idle: await relayTo(t, Number(port)) };
  const config = {
    ...database.config,
    ...(await database.addUser('manager')),
    allowed_roles: '*',
    verify_connection: false,
  };
  await source.must('POST', 'sys/mounts/database', { type: 'database' });
  for (const [name, relay] of Object.entries(relays))
    await source.must('POST', `database/config/${name}`, {
      ...config,
      connection_url: url.replace(address, relay.address),
    });
  await source.must('POST', 'database/roles/app', {
    db_name: 'live',
    creation_statements: database.creation,
    default_ttl: '12s',
  });
  return { database, ...relays };
}

test('Vault Agent keeps working when its Vault is killed, and the standby is promoted behind the same address', async (t) => {
  const source = await startSource(t, 'vault-2.0.1');
  const node = { extraConfig: `${staticSeal()}\nreplication { token_grace = true }` };
  const raft = await startRaftCluster(t, 'standby', 3, {
    authority: source.node.tls.authority,
    node: () => node,
  });
  const proxy = await relayTo(t, source.node.apiPort);
  const address = `https://${proxy.address}`;
  await mountAndWrite(source);
  const { database, live, idle } = await mountDatabase(t, source);
  const agent = await startAgent(t, source, address);
  await agent.renders('one');
  const orphan = async (policy: string, fields: object): Promise<string> =>
    (await source.must('POST', 'auth/token/create-orphan', { policies: [policy], ...fields })).auth
      .client_token;
  const token = await orphan(await grant(source, 'snapshots', 'sys/storage/raft/snapshot', 'read'), {
    period: '1h',
  });
  const promoter = {
    token: await orphan(await grant(source, 'promote', `${DR}/secondary/promote`, 'update'), {
      type: 'batch',
    }),
  };

  let acknowledged = 0;
  const load = new Load(t).repeat(async () => {
    const answer = await source.put(`load/${acknowledged}`, acknowledged).catch(() => undefined);
    if (answer?.status === 200) acknowledged += 1;
    await setTimeout(50);
  });

  await enable(await raft.serving(), source, address, { token });
  const first = await pulled(raft.servers);
  assert.equal(await healthOf(first.node), 472);
  assert.match(
    (await first.call('POST', `${DR}/secondary/promote`, {}, promoter)).text,
    /source still serves/,
  );

  await source.restart();
  await activeOf([source]);
  await source.must('POST', 'sys/rotate', {});
  await pulled(raft.servers);
  await first.node.stop('SIGKILL');
  await pulled(raft.servers);
  await first.node.start();

  const lease = await source.must('GET', 'database/creds/app');
  const shortLived = { token: await orphan('app', { ttl: lease.lease_duration }) };
  const expired = setTimeout(lease.lease_duration * 1000);
  const safe = acknowledged;
  const standby = await pulled(raft.servers);
  await source.must('POST', 'sys/leases/renew', { lease_id: lease.lease_id, increment: '1h' });
  await source.node.stop('SIGKILL');
  await load.stop();
  const { connections } = live;
  proxy.forwardTo(standby.node.apiPort);
  await expired;
  assert.deepEqual([live.connections, idle.connections], [connections, 0]);

  assert.equal((await standby.must('POST', `${DR}/failover`, {}, promoter)).data.state, 'done');
  standby.rootToken = source.rootToken;
  await standby.must('POST', 'auth/token/renew-self', {}, shortLived);
  await standby.must('POST', 'sys/leases/renew', { lease_id: lease.lease_id, increment: '1h' });
  assert.ok(await database.letsIn(lease.data));
  const { keys } = await standby.read('secret/metadata/load?list=true');
  assert.ok(safe > 0 && keys.length >= safe);
  assert.equal(await standby.get(`load/${keys.length - 1}`), keys.length - 1);
  await standby.put('app', 'two');
  await agent.renders('two');
  await standby.must('POST', 'auth/token/renew-self', {}, { token: agent.token() });
  assert.equal(agent.log().match(/auth\.handler: authenticating/g)?.length, 1, agent.log());
});

test('the standby of OpenBao follows a root rotation and a rekey, passes a drill, and cuts over without loss', async (t) => {
  const [source, standby] = await Promise.all([startSource(t, 'openbao'), startSite(t, 'standby')]);
  await mountAndWrite(source);
  const login = await appRole(source, await grant(source, 'snapshots', 'sys/storage/raft/snapshot', 'read'));
  await enable(standby, source, source.node.address, login);
  await pulled([standby]);
  await source.must('POST', 'sys/rotate/root', {});
  await pulled([standby]);

  let rekey = await source.must('POST', 'sys/rotate/root/init', { secret_shares: 4, secret_threshold: 2 });
  const { nonce } = rekey.data;
  for (const key of source.keys.slice(0, 2))
    rekey = await source.must('POST', 'sys/rotate/root/update', { key, nonce });
  source.keys = rekey.data.keys_base64;
  await submitKeys(standby, source);
  await pulled([standby]);
  Object.assign(standby, { keys: source.keys.slice(2), rootToken: source.rootToken });
  await standby.restart();
  await pulled([standby]);

  const operator = { token: await standby.operationToken() };
  const checks = [{ path: 'secret/data/app', token: source.rootToken, expect: { 'data.data.value': 'one' } }];
  await standby.must('POST', `${DR}/drill/start`, { checks }, operator);
  const drill = await until('the drill ends', async () =>
    (await standby.drStatus()).verdict.checks.find(({ reason }: { reason: string }) =>
      reason.startsWith('The last drill'),
    ),
  );
  assert.equal(drill.state, 'go');

  await standby.must('POST', `${DR}/source`, { interval: '1h' }, operator);
  const switchover = until(
    'the switchover ends',
    async () => (await standby.must('POST', `${DR}/switchover`, {}, operator)).data.source,
  );
  await until(
    'it has its last snapshot',
    async () =>
      (await standby.must('GET', `${DR}/reports`, undefined, OPEN)).data.reports[0]?.steps[1].state ===
      'done',
  );
  await source.put('app', 'two');
  const { raft_applied_index } = await source.must('GET', 'sys/leader');
  await until(
    'the late write arrives',
    async () => (await standby.drStatus()).source.snapshot.raft_index >= raft_applied_index,
  );
  // A further snapshot has to show that the writes have ended.
  await setTimeout(4000);
  await insist(source, 'sys/seal', {});
  const { written_after, summary } = await switchover;
  assert.equal(written_after, 'no', summary);
  assert.equal(await standby.get('app'), 'two');
});
