import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addressesOf } from '../storage/etcd/endpoints.ts';
import { parseConfig } from './load.ts';

function read(lines: string, environment: Readonly<Record<string, string>> = {}) {
  const text = `storage "etcd" {\n${lines}\n}\nlistener "tcp" { tls_disable = true }`;
  const { storage } = parseConfig([{ file: 'c.hcl', text }], environment);
  assert.ok(storage.kind === 'etcd');
  return storage;
}

test("Vault's settings are read, and its variables come first", async () => {
  const lines =
    'address = "http://a:1, https://[::1]:443/,https://c"\npath = "x/y/"\nha_enabled = "true"\netcd_api = "v3"';
  const storage = read(lines);
  assert.deepEqual([storage.path, storage.haEnabled, storage.maintenance], ['/x/y/', true, false]);
  assert.deepEqual(await addressesOf(storage), [
    { kind: 'tcp', host: 'a', port: 1, tls: false },
    { kind: 'tcp', host: '::1', port: 443, tls: true },
    { kind: 'tcp', host: 'c', port: 2379, tls: true },
  ]);
  const other = read(lines, {
    ETCD_ADDR: 'unix:///run/e',
    ETCD_HA_ENABLED: '0',
    ETCD_USERNAME: 'u',
    ETCD_PASSWORD: 'p\n',
  });
  assert.deepEqual(await addressesOf(other), [{ kind: 'unix', path: '/run/e' }]);
  assert.deepEqual([other.haEnabled, other.login], [false, { username: 'u', password: 'p' }]);
});

test('settings that cannot be obeyed are refused', () => {
  for (const [lines, message] of [
    ['etcd_api = "v2"', /"etcd_api" must be "v3"/],
    ['address = "a:2379"', /must be URLs/],
    ['address = "http://a"\ndiscovery_srv = "example.com"', /either "address" or "discovery_srv"/],
    ['address = "http://a"\ntls_ca_file = "ca.pem"', /must begin with "https:\/\/"/],
    ['username = "u"', /must be given together/],
    ['address = "https://a"\ntls_key_file = "k"', /must be given together/],
  ] as const) {
    assert.throws(() => read(lines), message);
  }
});

test('SRV discovery with TLS files finds only members that use TLS', async () => {
  const resolver = { resolveSrv: async (name: string) => [{ name, port: 1, priority: 0, weight: 0 }] };
  const hosts = async (lines: string) =>
    (await addressesOf(read(`discovery_srv = "example.com"\n${lines}`), resolver)).map(
      (each) => each.kind === 'tcp' && each.host,
    );
  assert.deepEqual(await hosts(''), ['_etcd-client-ssl._tcp.example.com', '_etcd-client._tcp.example.com']);
  assert.deepEqual(await hosts('tls_ca_file = "ca"\ndiscovery_srv_name = "x"'), [
    '_etcd-client-ssl-x._tcp.example.com',
  ]);
});
