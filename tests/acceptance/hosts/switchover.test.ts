/**
 * Switchovers and failbacks under Vault Agent, Vault Proxy and plain clients, behind HAProxy in both of its modes. ROUNDS in the
 * environment says how many of each: `ROUNDS=20 npm run proof -- tests/acceptance/hosts/switchover.test.ts`.
 */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { certify } from '@holdfast/core/base/x509/testing/authority';
import type { PostgresqlServer } from '../../../server/src/storage/testing/postgresql-server.ts';
import { jsonLines } from '../../../tools/cluster/api.ts';
import { activate, initialize, type Site, startPair } from '../../../tools/cluster/builder.ts';
import { Daemon } from '../../../tools/cluster/daemon.ts';
import { until } from '../../../tools/cluster/node.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { startDatabase, startNode } from '../../../tools/cluster/postgresql.ts';
import { startHaproxy } from '../../../tools/cluster/production/balancer.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { needVault } from '../../../tools/need.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { unsealWithKeysOf } from '../nodes/handover.ts';
import { caBundleOf, clientOf, FlawlessClients, operatorOf } from '../switchover-load.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 1);
const CLIENT = '127.0.0.9';
const listenerConfig = `
  proxy_protocol_behavior               = "allow_authorized"
  proxy_protocol_authorized_addrs       = "127.0.0.2"
  x_forwarded_for_authorized_addrs      = "127.0.0.3"
  x_forwarded_for_reject_not_authorized = false
  x_forwarded_for_reject_not_present    = false`;
/** The overlap must outlast the balancer's slowest health check: an interval of 2 s and a timeout of 10 s. */
const OVERLAP = 'replication { switchover_overlap = "13s" }';

/** Runs a command of Vault with a configuration file until the test ends. */
function startVault(t: TestContext, command: string, file: string, text: string): Promise<Daemon> {
  writeFileSync(file, text);
  const env = { HOME: join(file, '..'), PATH: process.env['PATH'], VAULT_MAX_RETRIES: '0' };
  return new Daemon(t, [needVault(), command, '-config', file], { env }).start();
}

/** Starts HAProxy with the health checks of docs/operating.md. */
async function startBalancer(t: TestContext, sites: readonly Site[], query: string) {
  const [http, tcp] = [await freePort(), await freePort()];
  const servers = (options: string) =>
    sites.map(({ node }, at) => `  server s${at} ${node.host}:${node.apiPort} ${options}`).join('\n');
  const configuration = `global
  log stdout format iso local0 notice

defaults
  log global
  option log-health-checks
  timeout connect 10s
  timeout client 2m
  timeout server 2m
  timeout check 10s
  option httpchk GET /v1/sys/health${query}
  default-server check inter 2s fastinter 500ms fall 2 rise 1 check-ssl verify none

listen http
  mode http
  bind 127.0.0.1:${http}
  option forwardfor
  http-request return status 200 hdr up %[nbsrv(http)],%[nbsrv(tcp)] if { path /up }
${servers('ssl source 127.0.0.3')}

listen tcp
  mode tcp
  bind 127.0.0.1:${tcp}
${servers('send-proxy-v2 check-send-proxy source 127.0.0.2')}
`;
  const haproxy = await startHaproxy(t, configuration);
  const log = () => haproxy.output;
  const primaries = `${sites.length / 2},${sites.length / 2}`;
  await until(
    () => `the balancer has found the primary: ${log()}`,
    async () =>
      (await fetch(`http://127.0.0.1:${http}/up`).catch(() => undefined))?.headers.get('up') === primaries,
  );
  return { log, addresses: { http: `http://127.0.0.1:${http}`, tcp: `https://127.0.0.1:${tcp}` } };
}

/** Tokens and database users live so briefly that a long run sees them renewed. */
async function prepare(primary: Site, database: PostgresqlServer, folder: string): Promise<void> {
  const policy = `path "secret/*" { capabilities = ["create", "update", "read"] }
path "database/creds/app" { capabilities = ["read"] }`;
  const writes = {
    'sys/audit/file': { type: 'file', options: { file_path: join(folder, 'audit.log') } },
    'sys/policies/acl/app': { policy },
    'sys/auth/approle': { type: 'approle' },
    'sys/auth/cert': { type: 'cert' },
    'auth/approle/role/app': { token_policies: 'app', token_period: '2m' },
    'auth/approle/role/app/role-id': { role_id: 'app' },
    'auth/approle/role/app/custom-secret-id': { secret_id: 'app' },
    'secret/data/settings': { data: { v: 1 } },
    'sys/mounts/database': { type: 'database' },
    'database/config/db': {
      plugin_name: 'postgresql-database-plugin',
      connection_url: database.url(),
      allowed_roles: 'app',
    },
    'database/roles/app': {
      db_name: 'db',
      default_ttl: '2m',
      creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`,
    },
  };
  for (const [path, body] of Object.entries(writes)) await primary.must('POST', path, body);
  writeFileSync(join(folder, 'app'), 'app');
}

/** Returns the address of the proxy, once both have logged in. */
async function startAgentAndProxy(t: TestContext, folder: string, mode: string, address: string) {
  const common = `vault {
  address = "${address}"
  ca_cert = "${join(folder, 'ca.pem')}"
  retry { num_retries = -1 }
}
auto_auth {
  method "approle" {
    config = {
      role_id_file_path                   = "${join(folder, 'app')}"
      secret_id_file_path                 = "${join(folder, 'app')}"
      remove_secret_id_file_after_reading = false
    }
  }
}`;
  const rendered = join(folder, `user-${mode}`);
  const template = `template_config { static_secret_render_interval = "1s" }
template {
  destination = "${rendered}"
  contents    = "{{ with secret \\"database/creds/app\\" }}{{ .Data.username }}{{ end }} {{ with secret \\"secret/data/settings\\" }}{{ .Data.data.v }}{{ end }}"
}`;
  const port = await freePort();
  const listener = `api_proxy { use_auto_auth_token = "force" }
listener "tcp" {
  address     = "127.0.0.1:${port}"
  tls_disable = true
}`;
  const daemons = await Promise.all([
    startVault(t, 'agent', join(folder, `agent-${mode}.hcl`), `${common}\n${template}`),
    startVault(t, 'proxy', join(folder, `proxy-${mode}.hcl`), `${common}\n${listener}`),
  ]);
  const log = () => daemons.map(({ output }) => output).join('\n');
  const proxy = clientOf(t, `http://127.0.0.1:${port}`, {});
  const hasRenewed = ({ output }: Daemon) => output.includes('renewed auth token');
  await until(log, async () => existsSync(rendered) && daemons.every(hasRenewed));
  return { proxy, log };
}

async function switchUnderLoad(
  t: TestContext,
  database: PostgresqlServer,
  first: readonly Site[],
  second: readonly Site[],
) {
  const [a, b] = [first.at(-1), second.at(-1)];
  assert.ok(a !== undefined && b !== undefined);
  const folder = scratchFolder(t, 'holdfast-switchover-');
  const sites = [...first, ...second];
  const ca = caBundleOf(sites);
  writeFileSync(join(folder, 'ca.pem'), ca);
  const order = await operatorOf(a);
  await prepare(a, database, folder);
  const web = await certify('CN=web');
  const bound = { token_policies: 'app', token_bound_cidrs: CLIENT };
  await a.must('POST', 'auth/cert/certs/web', { certificate: web.pem, ...bound });
  const { log, addresses } = await startBalancer(t, sites, first.length > 1 ? '?standbyok=true' : '');

  const load = new FlawlessClients(t);
  const shown = clientOf(t, addresses.tcp, { ca, localAddress: CLIENT, cert: web.pem, key: web.keyPem });
  const token = (await shown('POST', 'auth/cert/login', {})).auth.client_token;
  const logs: (() => string)[] = [];
  for (const [mode, address] of Object.entries(addresses)) {
    const { proxy, log } = await startAgentAndProxy(t, folder, mode, address);
    logs.push(log);
    const client = () => clientOf(t, address, { ca, localAddress: CLIENT, token });
    load.write(`proxy-${mode}`, proxy, { pauseMs: 200 });
    load.repeat(`renewal-${mode}`, 1000, () => proxy('POST', 'auth/token/renew-self', {}));
    load.write(`busy-${mode}`, client());
    load.write(`seldom-${mode}`, client(), { pauseMs: 9000 });
  }
  const { lease_id } = await a.must('GET', 'database/creds/app');
  const holder = clientOf(t, addresses.tcp, { ca, token: a.rootToken });
  load.repeat('lease', 500, () => holder('POST', 'sys/leases/renew', { lease_id }));
  load.repeat('certificate', 500, () => shown('POST', 'auth/cert/login', {}));

  const moves: readonly (readonly [Site, 'switchover' | 'failback', Site])[] = [
    [b, 'switchover', a],
    [a, 'failback', b],
  ];
  for (let round = 0; round < ROUNDS; round++) {
    for (const [successor, workflow, former] of moves) {
      await order(successor, workflow);
      load.assertNoFailure(log);
      await until('the overlap is over', async () => (await former.statusOf('sys/health')) === 472);
      // The next one meets the balancer before, while and after it drops the former primary.
      await pause((round % 4) * 1100);
    }
  }
  t.diagnostic(`${ROUNDS} switchovers and as many failbacks: ${await load.verify()}`);
  assert.deepEqual(
    logs.flatMap((printed) => printed().match(/^.*\[(ERROR|WARN)\].*$/gm) ?? []),
    [],
  );
  assert.doesNotMatch(log(), /no server available/);
  const requests = jsonLines(readFileSync(join(folder, 'audit.log'), 'utf8')).flatMap(({ type, request }) =>
    type === 'request' ? [request] : [],
  );
  const at = (path: string) => requests.filter((request) => request.path.startsWith(path));
  assert.deepEqual([at('auth/approle/login').length, at('database/creds').length], [4, 3]);
  assert.deepEqual([...new Set(at('secret/data/busy').map((request) => request.remote_address))], [CLIENT]);
}

async function startRoleDatabase(t: TestContext): Promise<PostgresqlServer> {
  const database = await startDatabase(t);
  await database.sql('ALTER ROLE vault CREATEROLE', 'postgres');
  return database;
}

test('behind HAProxy no request fails, and Vault Agent and Vault Proxy keep their tokens and database users', async (t) => {
  const { a, b } = await startPair(t, { listenerConfig, extraConfig: OVERLAP });
  await switchUnderLoad(t, await startRoleDatabase(t), [a], [b]);
});

test('nor between clusters of two nodes with a write lease, whose standby nodes take requests too', async (t) => {
  const extraConfig = `fence { stop_reads = true }\n${OVERLAP}`;
  const startCluster = async (cluster: string) => {
    const database = await startRoleDatabase(t);
    const node = (at: number) =>
      startNode(t, `${cluster}-${at}`, database.url(), { cluster, listenerConfig, extraConfig });
    const sites = [await node(0), await node(1)] as const;
    await initialize(sites);
    const isFirst = (await sites[0].must('GET', 'sys/leader')).is_self;
    return isFirst
      ? { database, active: sites[0], standby: sites[1] }
      : { database, active: sites[1], standby: sites[0] };
  };
  const [a, b] = await Promise.all([startCluster('a'), startCluster('b')]);
  await activate(a.active, b.active, await a.active.activationToken('b'));
  b.active.useKeysOf(a.active);
  await unsealWithKeysOf(a.active, b.standby);
  await settled(a.active, b.active);
  await switchUnderLoad(t, a.database, [a.standby, a.active], [b.standby, b.active]);

  await Promise.all([b.active, b.standby].map(({ node }) => node.stop('SIGKILL')));
  for (const site of [a.active, a.standby]) {
    await until(`${site.node.name} is out of service`, async () => {
      const { status, json } = await site.call('GET', 'sys/health?standbyok=true');
      return status === 503 && json.write_lease_lapsed;
    });
    assert.equal(await site.statusOf('secret/data/settings'), 503);
  }
});
