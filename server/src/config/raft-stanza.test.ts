import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig } from './load.ts';
import type { ServerConfig } from './server-config.ts';

const LISTENER = 'listener "tcp" { tls_disable = true }';
const NO_TLS = {
  ...{ serverName: '', caCert: '', clientCert: '', clientKey: '' },
  ...{ caCertFile: '', clientCertFile: '', clientKeyFile: '' },
};

function read(lines: string, environment: Readonly<Record<string, string>> = {}): ServerConfig {
  const text = `storage "raft" {\npath = "/d"\n${lines}\n}\n${LISTENER}`;
  return parseConfig([{ file: 'c.hcl', text }], environment);
}

function raftOf({ storage }: ServerConfig) {
  assert.ok(storage.type === 'raft');
  return storage.raft;
}

test('retry_join means the same as blocks, as a list, as a JSON string and in a JSON file', () => {
  const list = [{ leader_api_addr: 'https://a:8200/' }, { leader_api_addr: 'http://b:8200' }];
  const json = JSON.stringify({
    storage: { raft: { path: '/d', retry_join: list } },
    listener: { tcp: { tls_disable: true } },
  });
  for (const config of [
    read(
      'retry_join { leader_api_addr = "https://a:8200" }\nretry_join { leader_api_addr = "http://b:8200" }',
    ),
    read('retry_join = [{ leader_api_addr = "https://a:8200" }, { leader_api_addr = "http://b:8200" }]'),
    read(`retry_join = ${JSON.stringify(JSON.stringify(list))}`),
    parseConfig([{ file: 'c.json', text: json }], {}),
  ]) {
    assert.deepEqual(raftOf(config).retryJoin, [
      { kind: 'address', address: 'https://a:8200', tls: NO_TLS },
      { kind: 'address', address: 'http://b:8200', tls: NO_TLS },
    ]);
    assert.deepEqual(config.warnings, []);
  }
});

test('auto_join has a scheme, a port and TLS settings', () => {
  const query = 'provider=k8s namespace=vault';
  const { retryJoin } = raftOf(
    read(`retry_join { auto_join = "${query}" }
      retry_join {
        auto_join = "${query}"
        auto_join_scheme = "http"
        auto_join_port = "8300"
        leader_tls_servername = "vault"
        leader_ca_cert_file = "/ca"
        leader_client_cert_file = "/crt"
        leader_client_key_file = "/key"
      }`),
  );
  const files = { serverName: 'vault', caCertFile: '/ca', clientCertFile: '/crt', clientKeyFile: '/key' };
  assert.deepEqual(retryJoin, [
    { kind: 'discovery', query, scheme: 'https', port: 8200, tls: NO_TLS },
    { kind: 'discovery', query, scheme: 'http', port: 8300, tls: { ...NO_TLS, ...files } },
  ]);
});

test('the settings of autopilot and of a non-voter are read', () => {
  const lines = `performance_multiplier = 2
    autopilot_reconcile_interval = "5s"
    autopilot_update_interval = "1s"
    autopilot_upgrade_version = "1.2.3"
    autopilot_redundancy_zone = "a"`;
  assert.deepEqual(raftOf(read(lines, { VAULT_RAFT_RETRY_JOIN_AS_NON_VOTER: '1' })), {
    ...{ retryJoin: [], nonVoter: true, performanceMultiplier: 2 },
    ...{ reconcileIntervalMs: 5000, updateIntervalMs: 1000, upgradeVersion: '1.2.3', zone: 'a' },
  });
  assert.equal(raftOf(read('retry_join_as_non_voter = true')).nonVoter, true);
});

test('a retry_join that cannot work stops the start', () => {
  for (const [block, message] of [
    ['', /exactly one of/],
    ['leader_api_addr = "http://a"\nauto_join = "provider=k8s"', /exactly one of/],
    ['leader_api_addr = "vault-1:8200"', /must be a URL/],
    ['leader_api_addr = "https://a"\nleader_ca_cert = "/ca.pem"', /for a path use "leader_ca_cert_file"/],
    ['leader_api_addr = "https://a"\nleader_client_cert_file = "/crt"', /and its key/],
  ] as const) {
    assert.throws(() => read(`retry_join {\n${block}\n}`), message);
  }
});

test('a mistake in a setting of the cluster stops the start', () => {
  for (const [line, message] of [
    ['retry_join = "vault-1"', /must be blocks, or a JSON array/],
    ['retry_join { leader_api_adr = "http://a" }', /did you mean "leader_api_addr"/],
    ['retry_join { auto_join_port = "api" }', /"auto_join_port" .* must be a whole number/],
    ['performance_multiplier = 20', /c\.hcl:3:\d+: "performance_multiplier" .* from 0 to 10/],
    ['retry_join_as_non_voter = "maybe"', /"retry_join_as_non_voter"/],
    ['autopilot_update_interval = "often"', /must be a duration/],
  ] as const) {
    assert.throws(() => read(line), message);
  }
});
