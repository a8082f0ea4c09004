import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig } from '../config/load.ts';
import { testCertificates } from '../http/testing/certificates.ts';
import { loadTls } from '../http/tls.ts';
import { nodeFacts } from './node-facts.ts';

function factsOf(more: string, listener = 'tls_disable = true') {
  const text = `storage "inmem" {}\napi_addr = "https://127.0.0.1:8200"\nlistener "tcp" {\n${listener}\n}\n${more}`;
  const config = parseConfig([{ file: 'node.hcl', text }], {});
  return nodeFacts(
    config,
    config.listeners.map((one) => ({ config: one, tls: one.tls && loadTls(one.tls, 0).options })),
  );
}

test('a changed setting changes its own value, and no other', () => {
  const usual = factsOf('').settings;
  for (const [name, text, listener] of [
    ['public_addr', 'public_addr = "https://vault.test"'],
    ['default_lease_ttl', 'default_lease_ttl = "1h"'],
    ['strict_parsing', 'strict_parsing = true'],
    ['enable_unauthenticated_access', 'enable_unauthenticated_access = []'],
    ['user_lockout', 'user_lockout "all" { lockout_threshold = "9" }'],
    ['fence', 'fence { ttl = "20s" }'],
    ['replication.token_grace', 'replication { token_grace = true }'],
    ['seal', `seal "static" {\ncurrent_key_id = "one"\ncurrent_key = "${'ab'.repeat(32)}"\n}`],
    ['listener.redact_*', '', 'tls_disable = true\nredact_version = true'],
  ] as const) {
    const changed = factsOf(text, listener).settings.filter(({ value }, at) => value !== usual[at]?.value);
    assert.deepEqual(
      changed.map((setting) => setting.name),
      [name],
    );
    assert.doesNotMatch(JSON.stringify(changed), /abab/);
  }
});

test('the URL and the key of a webhook are secret', () => {
  const { settings } = factsOf(
    'hook "http" {\nname = "dns"\nurl = "https://hooks.test/hidden"\nsecret = "hidden"\n}',
  );
  const secret = settings.filter(({ value }) => /hidden|68696464656e/.test(value));
  assert.deepEqual(
    secret.map(({ isSecret }) => isSecret),
    [true, true],
  );
});

test('a certificate is checked for the name of the node and for the public name', async () => {
  using files = await testCertificates();
  const { names, certificates } = factsOf(
    'public_addr = "https://vault.test"',
    `tls_cert_file = "${files.certFile}"\ntls_key_file = "${files.keyFile}"`,
  );
  assert.deepEqual(names, [
    { setting: 'api_addr', host: '127.0.0.1', isCovered: true },
    { setting: 'public_addr', host: 'vault.test', isCovered: false },
  ]);
  assert.equal(certificates.length, 1);
});
