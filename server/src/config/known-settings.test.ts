import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BACKENDS } from '@holdfast/core/backends/backends';
import { SAFETY_DEFAULTS } from '@holdfast/core/replication/dr/safety/settings';
import { withGivenNames, withHoldfastVariables } from './assemble.ts';
import { parseConfig } from './load.ts';
import { RAFT_DEFAULTS } from './raft-stanza.ts';
import type { ServerConfig } from './server-config.ts';

const BASE = 'storage "inmem" {}\nlistener "tcp" {\n  tls_disable = true\n}\n';

function read(text: string, environment: Readonly<Record<string, string>> = {}): ServerConfig {
  return parseConfig([{ file: 'c.hcl', text }], environment);
}

/** The configuration with `line` added at the top. */
function withLine(line: string, environment: Readonly<Record<string, string>> = {}): ServerConfig {
  return read(`${line}\n${BASE}`, environment);
}

function listenerWith(lines: string): ServerConfig['listeners'][number] {
  const [listener] = read(
    `storage "inmem" {}\nlistener "tcp" {\n  tls_disable = true\n${lines}\n}\n`,
  ).listeners;
  assert.ok(listener);
  return listener;
}

const HOUR = 3_600_000;

test('every setting without a value has its default', () => {
  const { sanitized: _, listeners: __, ...config } = read(BASE);
  assert.deepEqual(config, {
    sources: ['c.hcl'],
    storage: { kind: 'memory', type: 'inmem' },
    seals: { seals: [], multiseal: false, rewrapSafety: true, strictRecovery: false },
    apiAddr: '',
    clusterAddr: '',
    clusterName: undefined,
    ui: false,
    defaultLeaseTtlMs: 768 * HOUR,
    maxLeaseTtlMs: 768 * HOUR,
    defaultMaxRequestMs: 90_000,
    log: {
      level: 'info',
      format: 'standard',
      file: undefined,
      rotateBytes: 0,
      rotateMs: 24 * HOUR,
      maxFiles: 0,
    },
    pidFile: undefined,
    disableClustering: false,
    rawStorageEndpoint: false,
    strictParsing: undefined,
    sharesCredentials: false,
    performanceStandby: false,
    responseHeaderHostname: false,
    responseHeaderRaftNodeId: false,
    unauthenticatedAccess: ['generate-operation-token'],
    telemetry: {
      ...{ prometheusRetentionMs: 24 * HOUR, prefix: 'vault', disableHostname: false },
      ...{ hostnameLabel: false, filter: undefined, collectors: [] },
    },
    replication: {
      logRetainedBytesMax: undefined,
      syncBytesPerSecond: 0,
      walWaitMs: undefined,
      safety: SAFETY_DEFAULTS,
    },
    userLockout: { stanzas: {}, disabled: undefined },
    warnings: [],
  });
});

test('every top-level setting is accepted', () => {
  const rows: readonly (readonly [string, (config: ServerConfig) => unknown, unknown])[] = [
    ['api_addr = "https://vault.example.com:8200"', (c) => c.apiAddr, 'https://vault.example.com:8200'],
    ['api_addr = "https://vault.example.com:8200/"', (c) => c.apiAddr, 'https://vault.example.com:8200'],
    ['api_addr = "https://lb.example.com/vault"', (c) => c.apiAddr, 'https://lb.example.com/vault'],
    ['api_addr = "https://vault.example.com:8200"', (c) => c.clusterAddr, 'https://vault.example.com:8201'],
    ['api_addr = "http://vault.example.com"', (c) => c.clusterAddr, 'https://vault.example.com:81'],
    ['api_addr = "https://[2001:db8::1]:8200"', (c) => c.clusterAddr, 'https://[2001:db8::1]:8201'],
    ['cluster_addr = "https://10.0.0.1:8201"', (c) => c.clusterAddr, 'https://10.0.0.1:8201'],
    ['cluster_addr = "http://10.0.0.1:8201"', (c) => c.clusterAddr, 'https://10.0.0.1:8201'],
    ['cluster_addr = "https://10.0.0.1:8201"', (c) => c.apiAddr, 'http://10.0.0.1:8200'],
    ['cluster_name = "east"', (c) => c.clusterName, 'east'],
    ['ui = true', (c) => c.ui, true],
    ['ui = "1"', (c) => c.ui, true],
    ['ui = 1', (c) => c.ui, true],
    ['ui = "f"', (c) => c.ui, false],
    ['default_lease_ttl = "1h"', (c) => c.defaultLeaseTtlMs, HOUR],
    ['default_lease_ttl = 3600', (c) => c.defaultLeaseTtlMs, HOUR],
    ['max_lease_ttl = "8760h"', (c) => c.maxLeaseTtlMs, 8760 * HOUR],
    ['max_lease_ttl = "365d"', (c) => c.maxLeaseTtlMs, 8760 * HOUR],
    ['default_max_request_duration = "30s"', (c) => c.defaultMaxRequestMs, 30_000],
    ['log_level = "debug"', (c) => c.log.level, 'debug'],
    ['log_level = "WARNING"', (c) => c.log.level, 'warn'],
    ['log_level = "err"', (c) => c.log.level, 'error'],
    ['log_format = "json"', (c) => c.log.format, 'json'],
    ['log_file = "/var/log/holdfast/"', (c) => c.log.file, '/var/log/holdfast/'],
    ['log_rotate_bytes = 1048576', (c) => c.log.rotateBytes, 1_048_576],
    ['log_rotate_duration = "1h"', (c) => c.log.rotateMs, HOUR],
    ['log_rotate_max_files = -1', (c) => c.log.maxFiles, -1],
    ['pid_file = "/run/holdfast.pid"', (c) => c.pidFile, '/run/holdfast.pid'],
    ['disable_clustering = true', (c) => c.disableClustering, true],
    ['request_workers = "4"', (c) => [c.requestWorkers, c.sanitized['request_workers']], [4, 4]],
    ['vault_api_level = "1.18.3"', (c) => [c.apiLevel, c.sanitized['vault_api_level']], ['1.18.3', '1.18.3']],
    ['vault_api_level = "2.0.1+ent"', (c) => c.apiLevel, '2.0.1+ent'],
    ['request_workers = 0', (c) => c.requestWorkers, undefined],
    ['allow_server_credentials_in_namespaces = true', (c) => c.sharesCredentials, true],
    ['strict_parsing = true', (c) => c.strictParsing, true],
    ['strict_parsing = false', (c) => c.strictParsing, false],
    ['disable_performance_standby = false', (c) => c.sanitized['disable_performance_standby'], false],
    ['disable_performance_standby = false\ndisable_standby_reads = true', (c) => c.performanceStandby, false],
    ['replication { allow_forwarding_via_header = true }', (c) => c.replication.forwardsViaHeader, true],
    ['raw_storage_endpoint = true', (c) => c.rawStorageEndpoint, true],
    ['enable_response_header_hostname = true', (c) => c.responseHeaderHostname, true],
    ['enable_response_header_raft_node_id = true', (c) => c.responseHeaderRaftNodeId, true],
    ['enable_unauthenticated_access = []', (c) => c.unauthenticatedAccess, []],
    ['enable_unauthenticated_access = ["rekey"]', (c) => c.unauthenticatedAccess, ['rekey']],
    [
      'enable_unauthenticated_access = "rekey, generate-root"',
      (c) => c.unauthenticatedAccess,
      ['rekey', 'generate-root'],
    ],
    ['disable_mlock = true', (c) => c.warnings, []],
    ['seal "shamir" {}', (c) => c.warnings, []],
    ['telemetry { prometheus_retention_time = "0s" }', (c) => c.telemetry.prometheusRetentionMs, 0],
    ['telemetry { metrics_prefix = "hf" }', (c) => c.telemetry.prefix, 'hf'],
    ['telemetry { disable_hostname = true }', (c) => c.telemetry.disableHostname, true],
    ['replication { logshipper_buffer_size = "64mb" }', (c) => c.replication.logRetainedBytesMax, 64_000_000],
    ['replication { logshipper_buffer_size = "" }', (c) => c.replication.logRetainedBytesMax, undefined],
    [
      'user_lockout "All" { lockout_threshold = "25" }\nuser_lockout "approle" { disable_lockout = "true" }',
      (c) => c.userLockout.stanzas,
      { all: { threshold: 25 }, approle: { disabled: true } },
    ],
    [
      'user_lockout "userpass" { lockout_duration = "5m"\nlockout_counter_reset = 60 }',
      (c) => c.userLockout.stanzas,
      { userpass: { durationMs: 300_000, counterResetMs: 60_000 } },
    ],
    ['replication { durability = " Remote:2" }', (c) => c.replication.safety.durability, 2],
    ['replication { durability = "local" }', (c) => c.replication.safety.durability, 0],
    ['replication { durability = "Semi-Sync" }', (c) => c.replication.safety.durability, 'semi-sync'],
    ['replication { durability_timeout = "750ms" }', (c) => c.replication.safety.durabilityTimeoutMs, 750],
    ['replication { suspend_on_promotion = false }', (c) => c.replication.safety.suspendOnPromotion, false],
    ['replication { lease_grace = 0 }', (c) => c.replication.safety.leaseGraceMs, 0],
    ['replication { token_grace = true }', (c) => c.replication.safety.tokenGrace, true],
    ['replication { fence { } }', (c) => c.replication.safety.writeLease, { secondaries: 1, ttlMs: 10_000 }],
    [
      'fence { require_secondaries = 2, ttl = "30s" }',
      (c) => c.replication.safety.writeLease,
      { secondaries: 2, ttlMs: 30_000 },
    ],
    ['fence { stop_reads = true }', (c) => c.replication.safety.writeLease?.stopsReads, true],
    [
      'fence { stop_reads = true }\nreplication { fence { ttl = "4s" } }',
      (c) => c.replication.safety.writeLease,
      { secondaries: 1, ttlMs: 4000, stopsReads: true },
    ],
    ['replication { switchover_overlap = "12s" }', (c) => c.replication.safety.overlapMs, 12_000],
    ['replication { switchover_forwarding = 0 }', (c) => c.replication.safety.forwardingMs, 0],
    ['fence { require_secondaries = 0 }', (c) => c.replication.safety.writeLease, undefined],
    ['replication { best_effort_wal_wait_duration = "5s" }', (c) => c.replication.walWaitMs, 5000],
    ['replication { sync_bytes_per_second = "1MiB" }', (c) => c.replication.syncBytesPerSecond, 1_048_576],
  ];
  for (const [line, get, wanted] of rows) assert.deepEqual(get(withLine(line)), wanted, line);
});

test('every setting of a tcp listener is accepted', () => {
  const rows: readonly (readonly [
    string,
    (listener: ServerConfig['listeners'][number]) => unknown,
    unknown,
  ])[] = [
    ['', (l) => l.address, '127.0.0.1:8200'],
    ['', (l) => l.clusterAddress, '127.0.0.1:8201'],
    ['address = "0.0.0.0:9000"', (l) => l.endpoint, { type: 'tcp', host: '0.0.0.0', port: 9000 }],
    ['address = "10.0.0.1"', (l) => l.address, '10.0.0.1:8200'],
    ['address = ":8200"', (l) => l.endpoint, { type: 'tcp', host: '::', port: 8200 }],
    ['address = "[::1]:8200"', (l) => l.endpoint, { type: 'tcp', host: '::1', port: 8200 }],
    ['address = "::1"', (l) => l.address, '[::1]:8200'],
    ['address = "vault.internal:443"', (l) => l.address, 'vault.internal:443'],
    ['address = "127.0.0.1:9000"', (l) => l.clusterAddress, '127.0.0.1:9001'],
    ['cluster_address = "10.0.0.1:9100"', (l) => l.clusterAddress, '10.0.0.1:9100'],
    ['cluster_address = "10.0.0.1"', (l) => l.clusterAddress, '10.0.0.1:8201'],
    ['max_request_size = 1024', (l) => l.requestBytesMax, 1024],
    ['max_request_size = "1MiB"', (l) => l.requestBytesMax, 1_048_576],
    ['max_request_size = -1', (l) => l.requestBytesMax, 0],
    ['max_request_size = 0', (l) => l.requestBytesMax, 33_554_432],
    ['', (l) => l.requestMsMax, undefined],
    ['max_request_duration = "10s"', (l) => l.requestMsMax, 10_000],
    ['', (l) => l.headerTimeoutMs, 5000],
    ['http_read_header_timeout = "2s"', (l) => l.headerTimeoutMs, 2000],
    ['http_read_timeout = "1s"', (l) => [l.headerTimeoutMs, l.readTimeoutMs], [1000, 1000]],
    ['http_read_timeout = "0"', (l) => [l.headerTimeoutMs, l.readTimeoutMs], [5000, 0]],
    ['http_write_timeout = "7s"', (l) => l.writeTimeoutMs, 7000],
    ['http_idle_timeout = "1m"', (l) => l.idleTimeoutMs, 60_000],
    ['require_request_header = true', (l) => l.requireRequestHeader, true],
    ['disable_replication_status_endpoints = true', (l) => l.statusEndpointsDisabled, true],
    ['telemetry { unauthenticated_metrics_access = "true" }', (l) => l.unauthenticatedMetrics, true],
    ['x_forwarded_for_authorized_addrs = "10.0.0.0/8"', (l) => l.forwardedFor?.hopSkips, 0],
    ['x_forwarded_for_authorized_addrs = "10.0.0.0/8"', (l) => l.forwardedFor?.rejectNotPresent, true],
    ['x_forwarded_for_authorized_addrs = []', (l) => l.forwardedFor, undefined],
    [
      'x_forwarded_for_authorized_addrs = "10.0.0.0/8"\nx_forwarded_for_client_cert_header = "Client-Cert"',
      (l) => l.forwardedFor?.certificateHeader,
      'client-cert',
    ],
    ['proxy_protocol_behavior = "use_always"', (l) => l.proxyProtocol?.others, 'direct'],
    ['proxy_protocol_behavior = ""', (l) => l.proxyProtocol, undefined],
    [
      'proxy_protocol_behavior = "deny_unauthorized"\nproxy_protocol_authorized_addrs = "10.0.0.0/8, 192.0.2.1"',
      (l) => l.proxyProtocol?.others,
      'refused',
    ],
    ['type = "tcp"', (l) => l.endpoint.type, 'tcp'],
    [
      'custom_response_headers {\n "default" = { "X-A" = ["1", "2"] }\n "4xx" = { "X-B" = ["3"] }\n}',
      (l) => [...l.responseHeaders].map(([status, headers]) => [status, ...headers].flat()),
      [
        ['default', 'x-a', '1; 2'],
        ['4xx', 'x-b', '3'],
      ],
    ],
    ['redact_version = false', (l) => l.redacted, []],
    ['redact_version = true', (l) => l.redacted, ['version', 'build_date']],
    ['redact_addresses = "1"', (l) => l.redacted, ['leader_address', 'leader_cluster_address']],
    ['redact_cluster_name = true', (l) => l.redacted, ['cluster_name']],
    ['profiling { unauthenticated_pprof_access = false }', (l) => l.tls, undefined],
  ];
  for (const [line, get, wanted] of rows) assert.deepEqual(get(listenerWith(line)), wanted, line);
});

test('the TLS settings of a listener are accepted', () => {
  const tls = (lines: string) => {
    const text = `storage "inmem" {}\nlistener "tcp" {\n  tls_cert_file = "c"\n  tls_key_file = "k"\n${lines}\n}`;
    const found = read(text).listeners[0]?.tls;
    if (found === undefined) return undefined;
    const { places, ...settings } = found;
    assert.deepEqual(places?.tls_key_file?.line, 4);
    return settings;
  };
  const plain = {
    certFile: 'c',
    keyFile: 'k',
    minVersion: 'TLSv1.2',
    maxVersion: 'TLSv1.3',
    ciphers: undefined,
    asksClients: true,
    clientCaFile: undefined,
  };
  assert.deepEqual(tls(''), plain);
  assert.deepEqual(tls('tls_disable = "false"'), plain);
  assert.equal(tls('tls_disable = 1'), undefined);
  assert.deepEqual(tls('tls_min_version = "tls13"'), { ...plain, minVersion: 'TLSv1.3' });
  assert.deepEqual(tls('tls_max_version = "tls12"'), { ...plain, maxVersion: 'TLSv1.2' });
  assert.equal(
    tls(
      'tls_cipher_suites = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_AES_128_GCM_SHA256,TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305"',
    )?.ciphers,
    'ECDHE-RSA-AES128-GCM-SHA256:ECDHE-ECDSA-CHACHA20-POLY1305',
  );
  assert.equal(
    tls('tls_require_and_verify_client_cert = true\n tls_client_ca_file = "ca"')?.clientCaFile,
    'ca',
  );
  assert.equal(tls('tls_client_ca_file = "ca"')?.clientCaFile, undefined);
  assert.deepEqual(tls('tls_disable_client_certs = true'), { ...plain, asksClients: false });
});

test('a unix listener has a path and permissions', () => {
  const [listener] = read(
    'storage "inmem" {}\nlistener "unix" {\n address = "/run/h.sock"\n socket_mode = "660"\n socket_user = "1000"\n socket_group = 1001\n tls_disable = true\n}',
  ).listeners;
  assert.deepEqual(listener?.endpoint, {
    type: 'unix',
    path: '/run/h.sock',
    mode: 0o660,
    uid: 1000,
    gid: 1001,
  });
});

test('every storage type of ours is accepted, under both names of the stanza', () => {
  const storage = (text: string, environment: Readonly<Record<string, string>> = {}) =>
    read(`${text}\nlistener "tcp" {\n  tls_disable = true\n}\n`, environment).storage;
  for (const type of ['inmem', 'inmem_ha', 'inmem_transactional', 'inmem_transactional_ha']) {
    assert.deepEqual(storage(`storage "${type}" {}`), { kind: 'memory', type });
    assert.deepEqual(storage(`backend "${type}" {}`), { kind: 'memory', type });
  }
  assert.deepEqual(storage('storage "file" { path = "/d" }'), { kind: 'embedded', type: 'file', path: '/d' });
  const raft = 'storage "raft" {\n path = "/d"\n node_id = "n1"\n}';
  assert.deepEqual(storage(raft), {
    kind: 'embedded',
    type: 'raft',
    path: '/d',
    nodeId: 'n1',
    raft: RAFT_DEFAULTS,
  });
  assert.deepEqual(storage(raft, { VAULT_RAFT_PATH: '/e', VAULT_RAFT_NODE_ID: 'n2' }), {
    kind: 'embedded',
    type: 'raft',
    path: '/e',
    nodeId: 'n2',
    raft: RAFT_DEFAULTS,
  });
  assert.deepEqual(storage('storage "raft" {}', { VAULT_RAFT_PATH: '/e' }), {
    kind: 'embedded',
    type: 'raft',
    path: '/e',
    nodeId: '',
    raft: RAFT_DEFAULTS,
  });
});

test("every setting of a database is accepted, in Vault's and OpenBao's forms", () => {
  const database = (lines: string, environment: Readonly<Record<string, string>> = {}) => {
    const text = `storage "postgresql" {\n${lines}\n}\nlistener "tcp" {\n  tls_disable = true\n}\n`;
    const config = read(text, environment);
    assert.ok(config.storage.kind === 'postgresql');
    assert.ok(!JSON.stringify(config.sanitized).includes('secret'));
    return config.storage;
  };
  const url = 'connection_url = "postgres://user123:secret123!@localhost:5432/vault"';
  const { address, ...plain } = database(url);
  assert.deepEqual([address.user, address.password, address.database], ['user123', 'secret123!', 'vault']);
  assert.equal(address.applicationName, 'holdfast vault_kv_store');
  assert.deepEqual(plain, {
    ...{ kind: 'postgresql', type: 'postgresql', table: 'vault_kv_store', haTable: undefined },
    ...{ createTables: true, connections: 128, connectRetriesMax: 0 },
  });
  const rows: readonly (readonly [string, keyof typeof plain, unknown])[] = [
    ['table = "t"', 'table', 't'],
    ['ha_enabled = "true"', 'haTable', 'vault_ha_locks'],
    ['ha_enabled = true\nha_table = "h"', 'haTable', 'h'],
    ['ha_table = "h"', 'haTable', undefined],
    ['skip_create_table = "true"', 'createTables', false],
    ['max_parallel = "2"', 'connections', 2],
    ['max_idle_connections = 3', 'connections', 3],
    ['max_connect_retries = 7', 'connectRetriesMax', 7],
  ];
  for (const [line, name, value] of rows) assert.deepEqual(database(`${url}\n${line}`)[name], value, line);
  const variable = { VAULT_PG_CONNECTION_URL: 'host=db dbname=other' };
  assert.equal(database(url, variable).address.database, 'other');
  assert.deepEqual(database('', { PGHOST: '/run/pg' }).address.hosts, [{ host: '/run/pg', port: 5432 }]);
});

test('addresses may be written in the storage stanza, as they once were', () => {
  const config = read(
    'storage "inmem" {\n redirect_addr = "http://a:8200"\n cluster_addr = "https://b:8201"\n disable_clustering = "true"\n}\nlistener "tcp" {\n  tls_disable = true\n}\n',
  );
  assert.deepEqual(
    [config.apiAddr, config.clusterAddr, config.disableClustering],
    ['http://a:8200', 'https://b:8201', true],
  );
});

test('the environment overrides the file', () => {
  const file =
    'api_addr = "http://file:8200"\ncluster_addr = "https://file:8201"\nlog_level = "error"\nlog_format = "standard"\nui = true';
  const config = withLine(file, {
    VAULT_API_ADDR: 'https://env:8200',
    VAULT_CLUSTER_ADDR: 'https://env:8201',
    VAULT_LOG_LEVEL: 'trace',
    VAULT_LOG_FORMAT: 'json',
    VAULT_LOG_FILE: '/l',
    VAULT_UI: 'false',
  });
  assert.deepEqual(
    [config.apiAddr, config.clusterAddr, config.log.level, config.log.format, config.log.file, config.ui],
    ['https://env:8200', 'https://env:8201', 'trace', 'json', '/l', false],
  );
  assert.equal(withLine('', { VAULT_REDIRECT_ADDR: 'http://old:1' }).apiAddr, 'http://old:1');
  assert.equal(withLine(file, { VAULT_API_ADDR: '' }).apiAddr, 'http://file:8200');
});

test('site_addr is a host with an optional port, and keeps the port 443', () => {
  const siteAddr = (text: string, environment = {}) =>
    withLine(`site_addr = "${text}"`, environment).siteAddr;
  assert.equal(siteAddr('dublin.example.com'), 'https://dublin.example.com:8201');
  assert.equal(siteAddr('https://dublin.example.com:443/'), 'https://dublin.example.com:443');
  assert.equal(siteAddr('file:1', { VAULT_SITE_ADDR: '[::1]:2' }), 'https://[::1]:2');
  assert.equal(withLine('').siteAddr, undefined);
  for (const text of ['https://dublin.example.com/v1', 'a:b@dublin', 'dublin:0'])
    assert.throws(() => siteAddr(text), /"site_addr" must be an address such as/);
});

test('HOLDFAST_ variables override VAULT_ variables', () => {
  const environment = withHoldfastVariables({
    VAULT_API_ADDR: 'http://a:1',
    HOLDFAST_API_ADDR: 'http://b:1',
    VAULT_UI: 'true',
  });
  assert.deepEqual([environment['VAULT_API_ADDR'], environment['VAULT_UI']], ['http://b:1', 'true']);
});

test("OpenBao's variables count where no other spelling is set, and errors name them", () => {
  const environment = withHoldfastVariables({
    BAO_API_ADDR: 'http://a:1',
    BAO_UI: 'false',
    VAULT_UI: 'true',
  });
  assert.deepEqual([environment['VAULT_API_ADDR'], environment['VAULT_UI']], ['http://a:1', 'true']);
  assert.equal(
    withGivenNames('VAULT_API_ADDR VAULT_UI VAULT_TOKEN', environment),
    'BAO_API_ADDR VAULT_UI VAULT_TOKEN',
  );
});

test("the restrictions of Vault's later releases stop the start, and its reload interval is obeyed", () => {
  assert.throws(() => withLine('deny_slash_in_templated_paths = true'), /each policy decides/);
  assert.equal(withLine('deny_slash_in_templated_paths = false').warnings.length, 1);
  assert.throws(() => listenerWith('operator_namespace_path = "ops"'), /chroot_namespace/);
  const tls = 'tls_cert_file = "c"\ntls_key_file = "k"\ntls_reload_interval = "45s"';
  assert.equal(read(`storage "inmem" {}\nlistener "tcp" {\n${tls}\n}`).listeners[0]?.tls?.reloadMs, 45_000);
});

test('JSON gives the same configuration as HCL', () => {
  const hcl = `
    ui = true
    default_lease_ttl = "1h"
    storage "raft" { path = "/d" node_id = "n" }
    listener "tcp" { address = "127.0.0.1:8200" tls_disable = true telemetry { unauthenticated_metrics_access = true } }
    listener "tcp" { address = "127.0.0.2:8200" tls_disable = true custom_response_headers { "200" = { "X-A" = ["1"] } } }
    telemetry { disable_hostname = true }
  `;
  const json = JSON.stringify({
    ui: true,
    default_lease_ttl: '1h',
    storage: { raft: { path: '/d', node_id: 'n' } },
    listener: [
      {
        tcp: {
          address: '127.0.0.1:8200',
          tls_disable: true,
          telemetry: { unauthenticated_metrics_access: true },
        },
      },
      {
        tcp: {
          address: '127.0.0.2:8200',
          tls_disable: true,
          custom_response_headers: { '200': { 'X-A': ['1'] } },
        },
      },
    ],
    telemetry: { disable_hostname: true },
  });
  const shown = (text: string) => {
    const { sanitized: _, listeners, ...config } = read(text);
    return { ...config, listeners: listeners.map(({ place: __, raw: ___, ...listener }) => listener) };
  };
  assert.deepEqual(shown(json), shown(hcl));
});

test('settings of Vault that mean nothing here are accepted with a warning that names their place', () => {
  for (const [line, warning] of [
    ['cache_size = 1000', 'c.hcl:1:1: "cache_size" has no effect: the storage engine keeps its own cache'],
    [
      'disable_cache = true',
      'c.hcl:1:1: "disable_cache" has no effect: the storage engine keeps its own cache',
    ],
    ['plugin_directory = "/p"', 'c.hcl:1:1: "plugin_directory" /p does not exist: no plugin can run'],
    ['disable_mlock = false', 'c.hcl:1:1: memory cannot be locked: disable or encrypt swap'],
    [
      'replication { logshipper_buffer_length = 4 }',
      'c.hcl:1:15: "logshipper_buffer_length" in "replication" has no effect: the WAL kept for secondaries is bounded by bytes, see logshipper_buffer_size',
    ],
    [
      'telemetry { stackdriver_location = "a" }',
      'c.hcl:1:13: "stackdriver_location" in "telemetry" has no effect: metrics go to Prometheus, statsd, statsite and DogStatsD only',
    ],
  ] as const) {
    assert.deepEqual(withLine(line).warnings, [warning], line);
  }
  const raft = read(
    'storage "raft" {\n path = "/d"\n trailing_logs = 1\n snapshot_threshold = 8\n}\nlistener "tcp" { tls_disable = true }',
  );
  assert.equal(raft.warnings.length, 2);
});

test('the harmless settings of Vault Enterprise give one note in all, which holds no license', () => {
  const lines =
    'license_path = "/l"\nreporting { license { enabled = false } }\ndisable_sentinel_trace = true';
  const { note, warnings } = withLine(lines, { VAULT_LICENSE: '02MV4UU43', VAULT_LICENSE_PATH: '' });
  assert.deepEqual(warnings, []);
  assert.equal(
    note,
    'these settings of Vault Enterprise are not needed and have no effect: license_path, reporting, disable_sentinel_trace, VAULT_LICENSE',
  );
});

test('settings that public configurations often misplace are warned about, as in Vault', () => {
  const config = read(`cluster_address = "https://vault-1:8201"
    storage "raft" { path = "d", setNodeId = true, autopilot { min_quorum = 3 } }
    listener "tcp" { tls_disable = true, cluster_addr = "0.0.0.0:8201" }
    telemetry { prometheus = true, unauthenticated_metrics_access = true }`);
  assert.equal(config.warnings.filter((warning) => / has no effect: /.test(warning)).length, 6);
  assert.equal(config.unobeyed, undefined);
  // Meant to keep the cluster port off the other interfaces.
  assert.throws(() => withLine('cluster_address = "10.0.0.1:8201"'), /"cluster_address" has no effect/);
});

test('an unsupported storage type points to raft and to the import', () => {
  const way = /is not supported: .*use storage "raft", and restore the data .* "holdfast operator import"/;
  for (const type of ['consul', 'dynamodb', 'gcs']) {
    assert.throws(() => read(`storage "${type}" {}\nlistener "tcp" { tls_disable = true }`), way, type);
  }
  assert.throws(() => withLine('ha_storage "consul" {}'), way);
});

test('names are accepted in every spelling of Vault, and the last of two values wins', () => {
  for (const [line, get, wanted, warning] of [
    ['MaxLeaseTTL = "900h"', (c) => c.maxLeaseTtlMs / HOUR, 900, '"MaxLeaseTTL" is read as "max_lease_ttl"'],
    [
      'DefaultLeaseTTL = "1h"',
      (c) => c.defaultLeaseTtlMs / HOUR,
      1,
      '"DefaultLeaseTTL" is read as "default_lease_ttl"',
    ],
    ['UI = true', (c) => c.ui, true, '"UI" is read as "ui"'],
    ['API-Addr = "http://a:1"', (c) => c.apiAddr, 'http://a:1', '"API-Addr" is read as "api_addr"'],
    [
      'Telemetry { DisableHostname = true }',
      (c) => c.telemetry.disableHostname,
      true,
      '"Telemetry" is read as "telemetry"',
    ],
    ['ui = false ui = true', (c) => c.ui, true, '"ui" is set twice: this value is used'],
    ['ui = ""', (c) => c.ui, false, undefined],
  ] as readonly [string, (config: ServerConfig) => unknown, unknown, string | undefined][]) {
    const config = withLine(line);
    assert.deepEqual(get(config), wanted, line);
    assert.equal(
      config.warnings.some((text) => text.endsWith(warning ?? '')),
      warning !== undefined,
      line,
    );
  }
  const { listeners, storage, warnings } = read('Storage "INMEM" {}\nlistener "TCP" { TLS_Disable = 1 }');
  assert.deepEqual(
    [listeners[0]?.endpoint.type, listeners[0]?.tls, storage.type],
    ['tcp', undefined, 'inmem'],
  );
  assert.ok(warnings.includes('c.hcl:2:1: listener type "TCP" is read as "tcp"'));
  const named = read('storage "inmem" {}\nlistener "public" {\n type = "tcp"\n tls_disable = 1\n}');
  assert.equal(named.listeners[0]?.address, '127.0.0.1:8200');
});

test('settings that only a newer Vault or another program knows are warned about', () => {
  for (const line of [
    'frobnicate = 1',
    '__proto__ = 1',
    'constructor = 1',
    'administrative_namespace_path = "a/"',
  ]) {
    const { warnings } = withLine(line);
    assert.equal(warnings.length, 1, line);
    assert.match(warnings[0] ?? '', /^c\.hcl:1:1: .* has no effect/, line);
  }
});

test('weak TLS settings are warned about and left out', () => {
  const tls = (lines: string) =>
    read(`storage "inmem" {}\nlistener "tcp" {\n tls_cert_file = "c"\n tls_key_file = "k"\n${lines}\n}`);
  const old = tls('tls_min_version = "tls10"');
  assert.deepEqual([old.listeners[0]?.tls?.minVersion, old.warnings.length], ['TLSv1.2', 1]);
  const mixed = tls(
    'tls_cipher_suites = "TLS_RSA_WITH_AES_128_CBC_SHA,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"',
  );
  assert.deepEqual(
    [mixed.listeners[0]?.tls?.ciphers, mixed.warnings.length],
    ['ECDHE-RSA-AES128-GCM-SHA256', 1],
  );
  for (const [given, ms] of [
    ['"5m"', 60_000],
    ['0', 60_000],
    ['"60s"', 60_000],
  ] as const) {
    assert.equal(
      listenerWith(`http_read_timeout = 0\nhttp_read_header_timeout = ${given}`).headerTimeoutMs,
      ms,
      given,
    );
  }
});

test('headers that belong to the server are left out of the custom ones', () => {
  const { listeners, warnings } = read(
    'storage "inmem" {}\nlistener "tcp" {\n tls_disable = 1\n custom_response_headers { "default" = { "X-Vault-Token" = ["1"] "Content-Length" = ["1"] "X-A" = ["2"] } }\n}',
  );
  assert.deepEqual([...(listeners[0]?.responseHeaders.get('default') ?? [])], [['x-a', '2']]);
  assert.equal(warnings.length, 2);
});

test('a listener serves metrics beside the API, alone or not at all', () => {
  for (const [lines, metrics] of [
    ['', 'served'],
    ['telemetry { disallow_metrics = true }', 'hidden'],
    ['telemetry { metrics_only = "true" }', 'alone'],
    ['role = "metrics_only"', 'alone'],
    ['role = "default"', 'served'],
  ] as const) {
    assert.equal(listenerWith(lines).metrics, metrics, lines);
  }
});

test('a plaintext listener is warned about unless it is on loopback', () => {
  for (const [address, warned] of [
    ['127.0.0.1:8200', false],
    ['127.9.9.9:8200', false],
    ['localhost:8200', false],
    ['[::1]:8200', false],
    ['0.0.0.0:8200', true],
    ['[::]:8200', true],
    ['10.0.0.1:8200', true],
    ['vault:8200', true],
  ] as const) {
    const { warnings } = read(
      `storage "inmem" {}\nlistener "tcp" {\n tls_disable = 1\n address = "${address}"\n}`,
    );
    assert.equal(
      warnings.some((warning) => warning.includes('has TLS off')),
      warned,
      address,
    );
  }
});

test("the sanitized configuration has no key material, and has Vault's field names", () => {
  const { sanitized } = read(
    'storage "file" { path = "/d" }\nlistener "tcp" {\n tls_cert_file = "/c"\n tls_key_file = "/k"\n}\ndefault_lease_ttl = "1h"\n',
  );
  assert.equal(sanitized['default_lease_ttl'], 3600);
  assert.deepEqual(sanitized['listeners'], [
    { type: 'tcp', config: { tls_cert_file: '/c', tls_key_file: '/k' } },
  ]);
  assert.deepEqual(sanitized['storage'], {
    cluster_addr: '',
    disable_clustering: false,
    redirect_addr: '',
    type: 'file',
  });
});

test('each auth method that locks users out has a user_lockout stanza', () => {
  for (const { name } of BACKENDS.filter(({ userOf }) => userOf !== undefined)) {
    assert.deepEqual(withLine(`user_lockout "${name}" {}`).userLockout.stanzas, { [name]: {} });
  }
});

test('a unix socket speaks TLS only when the listener asks for it', () => {
  const tlsOf = (lines: string) =>
    read(`storage "inmem" {}\nlistener "unix" {\n address = "/run/h.sock"\n${lines}\n}`).listeners[0]?.tls;
  assert.equal(tlsOf(''), undefined);
  assert.equal(tlsOf('tls_cert_file = "c"\ntls_key_file = "k"')?.certFile, 'c');
  for (const line of [
    'tls_cert_file = "c"',
    'tls_disable = false',
    'tls_require_and_verify_client_cert = true',
  ]) {
    assert.throws(() => tlsOf(line), /"tls_key_file" is required/, line);
  }
});

test('empty strings that templates leave in a listener count as unset', () => {
  const names = ['address', 'cluster_address', 'role', 'chroot_namespace', 'x_forwarded_for_hop_skips'];
  const { address, clusterAddress, metrics } = listenerWith(names.map((name) => `${name} = ""`).join('\n'));
  assert.deepEqual([address, clusterAddress, metrics], ['127.0.0.1:8200', '127.0.0.1:8201', 'served']);
  assert.equal(withLine('log_rotate_max_files = ""').log.maxFiles, 0);
});

test('a proxy may be written with its port or in brackets, and a port alone matches no proxy', () => {
  const proxies = (list: string) => listenerWith(`x_forwarded_for_authorized_addrs = "${list}"`).forwardedFor;
  assert.deepEqual(proxies('10.0.0.1:8200, [::1], [fd00::2]:443')?.authorized.rules.toSorted(), [
    'Subnet: IPv4 10.0.0.1/32',
    'Subnet: IPv6 ::1/128',
    'Subnet: IPv6 fd00::2/128',
  ]);
  for (const wrong of [':8200', 'proxy:8200']) assert.throws(() => proxies(wrong), /neither an IP address/);
});

test('cluster_addr needs no scheme', () => {
  for (const address of ['10.0.0.1:8201', 'vault-0:8201', '[fd00::1]:8201']) {
    assert.equal(withLine(`cluster_addr = "${address}"`).clusterAddr, `https://${address}`);
  }
});

test('tls_ca_file, which Vault ignores, gets a warning', () => {
  const lines = 'tls_cert_file = "c"\ntls_key_file = "k"\ntls_ca_file = "ca"';
  const { warnings } = read(`storage "inmem" {}\nlistener "tcp" {\n${lines}\n}`);
  assert.match(
    warnings.join('\n'),
    /^c.hcl:5:1: "tls_ca_file" in listener "tcp" has no effect: put the chain/,
  );
});

test('max_entry_size lowers the limit, or raises it up to 8 MiB', () => {
  for (const [size, bytes, warnings] of [
    ['4096', 4096, 0],
    ['"2097152"', 2_097_152, 0],
    ['""', undefined, 0],
    ['"100MiB"', 8_388_608, 1],
  ] as const) {
    const config = read(
      `storage "raft" { path = "d", max_entry_size = ${size} }\nlistener "tcp" { tls_disable = 1 }`,
    );
    assert.deepEqual([config.entryBytesMax, config.warnings.length], [bytes, warnings], size);
  }
});

test('an unenforceable restriction is distinguished from a setting that restricts nothing', () => {
  assert.throws(() => withLine('unsafe_allow_api_audit_creation = false'), /has no effect/);
  assert.equal(withLine('unsafe_allow_api_audit_creation = true').unobeyed, undefined);
  assert.throws(() => read(BASE, { VAULT_SEAL_TYPE: 'ocikms' }), /VAULT_SEAL_TYPE/);
  assert.throws(
    () => read(BASE, { VAULT_DISABLE_PUBLIC_ACME: 'true' }),
    /VAULT_DISABLE_PUBLIC_ACME has no effect/,
  );
  assert.equal(
    read(BASE, { VAULT_SEAL_TYPE: 'shamir', VAULT_DISABLE_PUBLIC_ACME: 'false' }).unobeyed,
    undefined,
  );
});

test('plugin_environment passes on or sets variables, and refuses what it cannot obey', () => {
  const read = (list: string) =>
    withLine(`plugin_directory = "/p"\nplugin_environment = ${list}`, { HTTPS_PROXY: 'http://proxy' });
  const { plugins, warnings } = read('["HTTPS_PROXY", "A=b=c,d", "EMPTY=", "UNSET"]');
  assert.deepEqual(plugins?.variables, { HTTPS_PROXY: 'http://proxy', A: 'b=c,d', EMPTY: '' });
  assert.deepEqual(plugins?.proxies, ['HTTPS_PROXY']);
  assert.match(warnings.join(), /names UNSET, which the server's environment lacks/);
  assert.throws(
    () => read('["A", "not a name=hidden"]'),
    /entry 2 of "plugin_environment" must be NAME or NAME=value$/,
  );
  assert.throws(() => read('["PLUGIN_CLIENT_CERT=x"]'), /belongs to the plugin protocol/);
});

test('a wrong plugin setting disables plugins, and does not stop the start', () => {
  const plugins = (line: string) => withLine(`plugin_directory = "/p"\n${line}`).plugins;
  for (const mode of ['0750', '750', '"0750"'])
    assert.equal(plugins(`plugin_file_permissions = ${mode}`)?.mode, 0o750);
  assert.partialDeepStrictEqual(plugins('plugin_file_uid = 0\nplugin_tmpdir = "/t"'), {
    uid: 0,
    tmpdir: '/t',
  });
  assert.throws(() => plugins('plugin_file_uid = "vault"'), /must be a numeric user ID/);
  assert.throws(() => plugins('plugin_file_permissions = "rwx"'), /must be an octal mode/);
  assert.equal(plugins('plugin_directory = ""'), undefined);
});
