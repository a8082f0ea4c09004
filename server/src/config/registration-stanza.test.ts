import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Environment } from './assemble.ts';
import { parseConfig } from './load.ts';

const BASE =
  'storage "inmem" {}\nlistener "tcp" { tls_disable = true }\napi_addr = "https://vault-1.example.com"';
const IN_A_POD = { KUBERNETES_SERVICE_HOST: 'fd00::1', KUBERNETES_SERVICE_PORT: '6443' };

function read(stanza: string, environment: Environment = {}, base = BASE) {
  return parseConfig([{ file: 'c.hcl', text: `service_registration ${stanza}\n${base}` }], environment);
}

function consul(lines: string, environment: Environment = {}) {
  const { registration, warnings } = read(`"consul" {\n${lines}\n}`, environment);
  assert.deepEqual(warnings, []);
  assert.ok(registration?.type === 'consul');
  return registration;
}

test('the variables of a pod override its stanza', () => {
  const stanza = '"kubernetes" { namespace = "a", pod_name = "b" }';
  const pod = { type: 'kubernetes', server: 'https://[fd00::1]:6443', namespace: 'a', podName: 'b' };
  assert.deepEqual(read(stanza, IN_A_POD).registration, pod);
  const variables = { ...IN_A_POD, VAULT_K8S_NAMESPACE: 'c', VAULT_K8S_POD_NAME: 'd' };
  assert.deepEqual(read(stanza, variables).registration, { ...pod, namespace: 'c', podName: 'd' });
});

test('the number of pods comes from a variable, and anything but a number is refused', () => {
  const stanza = '"kubernetes" { namespace = "a", pod_name = "b" }';
  const withReplicas = (VAULT_K8S_REPLICAS: string) => read(stanza, { ...IN_A_POD, VAULT_K8S_REPLICAS });
  assert.partialDeepStrictEqual(withReplicas('3').registration, { replicas: 3 });
  for (const text of ['0', 'three']) assert.match(String(withReplicas(text).unobeyed), /VAULT_K8S_REPLICAS/);
});

test('the Consul service is that of api_addr, with the defaults of Vault', () => {
  const { agent, ...service } = consul('');
  assert.equal(agent.url, 'http://127.0.0.1:8500');
  assert.deepEqual(service, {
    ...{ type: 'consul', id: 'vault:vault-1.example.com:443', name: 'vault' },
    ...{ address: 'vault-1.example.com', port: 443, tags: [], meta: {}, checkTtlMs: 5000 },
  });
});

test('tags and meta may be strings or structures, and an empty service_address is kept', () => {
  for (const lines of [
    'service_tags = "b, A,b"\nservice_meta = "{\\"zone\\": \\"1\\"}"',
    'service_tags = ["b", "A"]\nservice_meta = { zone = 1 }',
  ]) {
    const { tags, meta, address } = consul(`${lines}\nservice_address = ""`);
    assert.deepEqual({ tags, meta, address }, { tags: ['A', 'b'], meta: { zone: '1' }, address: '' }, lines);
  }
});

test('the agent is reached over TLS when any setting says so', () => {
  for (const [lines, environment, url] of [
    ['address = "https://consul:8501"', {}, 'https://consul:8501'],
    ['address = "https://proxy/consul/"', {}, 'https://proxy/consul'],
    ['address = "consul:8501"\nscheme = "https"', {}, 'https://consul:8501'],
    ['', { CONSUL_HTTP_ADDR: 'agent:8501', CONSUL_HTTP_SSL: 'true' }, 'https://agent:8501'],
    ['address = "consul:8500"\nscheme = "http"', { CONSUL_HTTP_SSL: 'true' }, 'http://consul:8500'],
  ] as const) {
    assert.equal(consul(lines, environment).agent.url, url, lines);
  }
  assert.equal(consul('address = "unix:///run/consul.sock"').agent.socketPath, '/run/consul.sock');
});

test("the stanza's token overrides the variables, and is not shown", () => {
  const variables = { CONSUL_HTTP_TOKEN: 'other', CONSUL_HTTP_TOKEN_FILE: '/t' };
  const { token, tokenFile } = consul('token = "hunter2\\n"', variables).agent;
  assert.deepEqual([token, tokenFile], ['hunter2', '']);
  const { sanitized } = read('"consul" { token = "hunter2" }');
  assert.deepEqual(sanitized['service_registration'], { type: 'consul' });
  assert.doesNotMatch(JSON.stringify(sanitized), /hunter2/);
});

test('disable_registration registers nothing, without a warning', () => {
  const { registration, warnings } = read('"consul" { disable_registration = "true" }');
  assert.deepEqual([registration, warnings], [undefined, []]);
});

test('a registration outside of its pod stops a new node', () => {
  for (const [stanza, message, environment] of [
    ['"kubernetes" {}', /needs "namespace" or VAULT_K8S_NAMESPACE/, IN_A_POD],
    ['"kubernetes" { namespace = "a" }', /needs "pod_name" or VAULT_K8S_POD_NAME/, IN_A_POD],
    ['"kubernetes" { namespace = "a", pod_name = "b" }', /works only in a pod: KUBERNETES_SERVICE_HOST/],
  ] as readonly (readonly [string, RegExp, Environment?])[]) {
    const { registration, unobeyed } = read(stanza, environment);
    assert.equal(registration, undefined, stanza);
    assert.match(unobeyed?.join() ?? '', message, stanza);
  }
});

test('a registration that cannot work stops the start', () => {
  for (const [stanza, message, base] of [
    ['"kubernets" {}', /did you mean "kubernetes"/],
    ['"consul" {}', /needs "api_addr"/, BASE.replace(/api_addr.*/, '')],
    ['"consul" { address = "ftp://consul" }', /needs an "address"/],
    ['"consul" { service = "my vault" }', /needs a "service"/],
    ['"consul" { service_meta = "zone" }', /needs a "service_meta"/],
    ['"consul" { check_timeout = "50ms" }', /at least 200ms/],
    ['"consul" { scheme = "htps" }', /"scheme" .* must be one of/],
    ['"consul" { shceme = "https" }', /did you mean "scheme"/],
    ['"consul" { check_timeout = "soon" }', /must be a duration/],
    ['{ address = "consul" }', /service_registration/],
    ['"consul" { address = "https://me:hunter2@consul" }', /needs an "address"/],
    ['"consul" { tls_cert_file = "c" }', /both "tls_cert_file" and "tls_key_file"/],
  ] as readonly (readonly [string, RegExp, string?])[])
    assert.throws(() => read(stanza, {}, base), message, stanza);
});
