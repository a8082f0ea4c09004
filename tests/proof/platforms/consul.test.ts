/** Service registration with a real Consul agent, which requires a client certificate and a token. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import { createSite } from '../../../tools/cluster/builder.ts';
import { writeTlsFiles } from '../../../tools/cluster/certificates.ts';
import { Daemon } from '../../../tools/cluster/daemon.ts';
import { until } from '../../../tools/cluster/node.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { Workspace } from '../../../tools/cluster/workspace.ts';
import { needConsul } from '../../../tools/need.ts';

const TOKEN = 'f6d1d0a4-1f6c-4b52-9a57-0c3b5c1f7e11';

async function startConsul(workspace: Workspace) {
  const tls = await writeTlsFiles(workspace.folder);
  const [http, https] = [await freePort(), await freePort()];
  const config = {
    ports: {
      http,
      https,
      server: await freePort(),
      serf_lan: await freePort(),
      serf_wan: -1,
      dns: -1,
      grpc: -1,
    },
    ...{ ca_file: tls.caFile, cert_file: tls.certFile, key_file: tls.keyFile, verify_incoming_https: true },
    ...{ bind_addr: '127.0.0.1', disable_update_check: true, primary_datacenter: 'dc1' },
    acl: { enabled: true, default_policy: 'deny', tokens: { master: TOKEN, agent: TOKEN } },
  };
  const file = workspace.write('consul.json', JSON.stringify(config));
  const daemon = new Daemon(workspace, [needConsul(), 'agent', '-dev', `-config-file=${file}`]);
  const read = async (path: string): Promise<AnyJson> =>
    (await fetch(`http://127.0.0.1:${http}/v1/${path}`, { headers: { 'x-consul-token': TOKEN } })).json();
  const start = () => daemon.start(async () => 'Config' in (await read('agent/self')));
  await start();
  return { tls, https, read, start, kill: () => daemon.kill() };
}

test('the service has the tags and the check of Vault, outlives a restart of Consul, and ends with the server', async (t) => {
  const workspace = new Workspace(t, 'consul');
  const consul = await startConsul(workspace);
  const extraConfig = `service_registration "consul" {
    address       = "https://127.0.0.1:${consul.https}"
    token         = "expired"
    service       = "secrets"
    service_tags  = "east"
    service_meta  = { rack = "7" }
    check_timeout = "3s"
    tls_ca_file   = "${consul.tls.caFile}"
    tls_cert_file = "${consul.tls.certFile}"
    tls_key_file  = "${consul.tls.keyFile}"
  }`;
  const site = await createSite(workspace, 'a', { extraConfig });
  const { node } = site;
  const id = `secrets:127.0.0.1:${node.apiPort}`;
  const shows = (wanted: string) =>
    until(`Consul shows ${wanted}`, async () => {
      const check = (await consul.read('agent/checks'))[`${id}:vault-sealed-check`];
      return `${check?.ServiceTags} ${check?.Status} ${check?.Output}` === wanted;
    });

  await node.start();
  await until('the refusal is logged', async () =>
    /Consul returned status 403/.test(readFileSync(node.logFile, 'utf8')),
  );
  const reload = (old: string, text: string) => {
    node.reconfigure(old, text);
    node.signal('SIGHUP');
  };
  reload('expired', TOKEN);
  await shows('east,standby critical Vault Sealed');
  const { Service, Address, Port, Meta } = (await consul.read('agent/services'))[id];
  assert.deepEqual(
    { Service, Address, Port, Meta },
    {
      Service: 'secrets',
      Address: '127.0.0.1',
      Port: node.apiPort,
      Meta: { rack: '7', 'external-source': 'vault' },
    },
  );

  const init = await site.must('PUT', 'sys/init', { secret_shares: 1, secret_threshold: 1 });
  Object.assign(site, { keys: init.keys, rootToken: init.root_token, threshold: 1 });
  await shows('east,standby,initialized critical Vault Sealed');
  await site.unseal();
  await shows('east,active,initialized passing Vault Unsealed');

  reload('"3s"', '"soon"');
  await until('the mistake is logged', async () =>
    /continuing with the old one.*must be a duration/s.test(readFileSync(node.logFile, 'utf8')),
  );
  await shows('east,active,initialized passing Vault Unsealed');
  reload('"soon"', '"3s"\ndisable_registration = true');
  await until('the service is gone', async () => !(id in (await consul.read('agent/services'))));
  reload('disable_registration = true', '');
  await shows('east,active,initialized passing Vault Unsealed');

  // A development agent keeps nothing.
  await consul.kill();
  await consul.start();
  await shows('east,active,initialized passing Vault Unsealed');
  await site.must('PUT', 'sys/seal');
  await shows('east,standby,initialized critical Vault Sealed');

  assert.equal(await node.stop(), 0);
  assert.deepEqual([await consul.read('agent/services'), await consul.read('agent/checks')], [{}, {}]);
  assert.ok(!readFileSync(node.logFile, 'utf8').includes(TOKEN));
});
