/** HashiCorp's Vault Agent with AppRole auto-auth, behind an HAProxy with the backend that the manual recommends. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { writeTlsFiles } from '../../../tools/cluster/certificates.ts';
import { Daemon } from '../../../tools/cluster/daemon.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { ROOT } from '../../../tools/layers.ts';
import { needVault } from '../../../tools/need.ts';
import { caBundleOf } from '../../acceptance/switchover-load.ts';
import { Wire } from '../wire.ts';
import type { World } from '../world.ts';
import type { Pair } from './pair.ts';
import { ANSWER_MS_MAX, APP_POLICY, type Entrance } from './traffic.ts';

export type Agent = {
  /** Its clients send no token. */
  entrance(): Entrance;
  /** Returns the accessor of its current token. Another login changes it. */
  accessor(): Promise<string>;
};

const NODE_HEADER = 'x-served-by';

export async function startAgent(world: World, pair: Pair): Promise<Agent> {
  const folder = world.folder('agent');
  const file = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text, { mode: 0o600 });
    return join(folder, name);
  };
  const [front, address] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  const sites = [pair.primary, pair.secondary];
  const authorities = file('sites.pem', caBundleOf(sites.flatMap(({ nodes }) => nodes)));
  const balancer = new Daemon(world, [
    'haproxy',
    '-db',
    '-f',
    file('haproxy.cfg', balancerConfig(pair, front, authorities)),
  ]);
  // HAProxy counts a server as up until its first check.
  await balancer.start(async () => (await fetch(`http://${front}/up`)).headers.get('up') === '1');

  const { roleId, secretId } = await createRole(pair);
  const { caFile, certFile, keyFile } = await writeTlsFiles(folder);
  const config = `vault {
  address = "http://${front}"
  # A retry would hide a failed request.
  retry { num_retries = -1 }
}
auto_auth {
  method "approle" {
    config = {
      role_id_file_path   = "${file('role-id', roleId)}"
      secret_id_file_path = "${file('secret-id', secretId)}"
    }
  }
}
api_proxy { use_auto_auth_token = "force" }
listener "tcp" {
  address       = "${address}"
  tls_cert_file = "${certFile}"
  tls_key_file  = "${keyFile}"
}`;
  const agent = new Daemon(world, [
    'env',
    `HOME=${folder}`,
    'VAULT_MAX_RETRIES=0',
    needVault(),
    'agent',
    '-config',
    file('agent.hcl', config),
  ]);
  await agent.start(async () => agent.output.includes('renewed auth token'));
  const connect = () =>
    new Wire({ address, caFile, timeoutMs: ANSWER_MS_MAX, socketsMax: Number.POSITIVE_INFINITY });
  return {
    entrance() {
      // A request that reached no server counts against the site that should have served it.
      const { primary } = pair;
      const siteOf: Entrance['siteOf'] = (answer) =>
        (sites.find(({ hosts }) => hosts.includes(`${answer?.headers[NODE_HEADER]}`)) ?? primary).name;
      return { wires: [connect()], token: '', siteOf };
    },
    async accessor() {
      const wire = connect();
      const { status, text, json } = await wire
        .call('GET', 'auth/token/lookup-self', '')
        .finally(() => wire.close());
      assert.equal(status, 200, text);
      return json.data.accessor;
    },
  };
}

/** The token's period is short enough for a long run to depend on its renewals. */
async function createRole(pair: Pair) {
  const role = 'auth/approle/role/app';
  await pair.ask('PUT', 'sys/policies/acl/app', { policy: APP_POLICY });
  await pair.ask('POST', 'sys/auth/approle', { type: 'approle' });
  await pair.ask('POST', role, { token_policies: 'app', token_period: '5m' });
  return {
    roleId: (await pair.ask('GET', `${role}/role-id`)).data.role_id,
    secretId: (await pair.ask('POST', `${role}/secret-id`, {})).data.secret_id,
  };
}

function balancerConfig({ primary, secondary }: Pair, front: string, caFile: string): string {
  const manual = readFileSync(join(ROOT, 'docs/operating.md'), 'utf8');
  const [, backend, options] =
    /^(backend holdfast\n[^`]*?) {2}server \S+ \S+ (.*) ca-file /m.exec(manual) ?? [];
  assert.ok(backend !== undefined, 'docs/operating.md has no HAProxy backend');
  const servers = [...primary.nodes, ...secondary.nodes].map(
    ({ node }) => `  server ${node.name} ${node.host}:${node.apiPort} ${options} ca-file ${caFile}\n`,
  );
  return `defaults
  mode http
  timeout connect 5s
  timeout client 50s
  timeout server 50s

frontend clients
  bind ${front}
  http-request return status 200 hdr up %[nbsrv(holdfast)] if { path /up }
  http-response set-header ${NODE_HEADER} %s
  default_backend holdfast

${backend}${servers.join('')}`;
}
