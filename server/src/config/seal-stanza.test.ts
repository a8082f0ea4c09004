import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { SEAL_TYPES } from '../seal/seal-types.ts';
import { configWith, stanza } from '../seal/testing/open-seal.ts';
import type { Environment } from './assemble.ts';
import { parseConfig } from './load.ts';
import { sealFacts } from './seal-stanza.ts';

const aws = (settings = {}) => stanza('awskms', { kms_key_id: 'file', ...settings });
const transit = (settings = {}) =>
  stanza('transit', { mount_path: 'transit/', key_name: 'file', ...settings });
const hsm = (settings = {}) =>
  stanza('pkcs11', { lib: 'l.so', slot: '0', pin: 'hush', key_label: 'k', ...settings });
const azure = (settings = {}) => stanza('azurekeyvault', { vault_name: 'v', key_name: 'k', ...settings });
const gcp = (settings = {}) =>
  stanza('gcpckms', { project: 'p', region: 'r', key_ring: 'g', crypto_key: 'k', ...settings });
const MULTI = 'enable_multiseal = true\n';

function facts(text: string, environment: Environment = {}): Readonly<Record<string, string>> {
  return Object.fromEntries(sealFacts(configWith(text, environment).seals));
}

function summary(text: string, environment: Environment = {}): readonly string[] {
  return configWith(text, environment).seals.seals.map((seal) => `${seal.name} ${seal.priority}`);
}

test("variables override the stanza, except for transit's address, token and TLS settings", () => {
  const environment = {
    VAULT_ADDR: 'https://env:8200',
    VAULT_TRANSIT_SEAL_KEY_NAME: 'env',
    VAULT_CACERT: '/none',
  };
  assert.deepEqual(facts(transit({ address: 'https://file:8200/', tls_server_name: 'n' }), environment), {
    'Seal Type': 'transit',
    'Transit Address': 'https://file:8200',
    'Transit Mount Path': 'transit/',
    'Transit Key Name': 'env',
  });
  assert.deepEqual(configWith(transit({ tls_server_name: 'n' }), environment).warnings, []);
  assert.match(configWith(transit(), environment).warnings.join(), /"tls_ca_cert" \(from VAULT_CACERT\)/);
  assert.equal(facts(transit(), environment)['Transit Address'], 'https://env:8200');
});

test('VAULT_SEAL_TYPE needs no stanza, and replaces one of another type', () => {
  const environment = {
    VAULT_SEAL_TYPE: 'awskms',
    VAULT_AWSKMS_SEAL_KEY_ID: 'alias/a\r\n',
    AWS_KMS_ENDPOINT: 'kms:1',
  };
  const expected = { 'Seal Type': 'awskms', 'AWS KMS KeyID': 'alias/a', 'AWS KMS Endpoint': 'https://kms:1' };
  assert.deepEqual(facts('', environment), expected);
  assert.deepEqual(facts(transit(), environment), expected);
  assert.match(configWith(transit(), environment).warnings.join(), /seal "transit" has no effect/);
  assert.deepEqual(summary(transit({ disabled: 'true' }), environment), ['awskms 1', 'transit-disabled 2']);
});

test('two seals of one type take the variables with their names, and keep their own settings', () => {
  const text =
    MULTI + aws({ name: 'west', priority: '2' }) + aws({ name: 'east', priority: '1', region: 'us-east-1' });
  const shown = facts(text, { AWS_REGION: 'us-west-2', VAULT_AWSKMS_SEAL_KEY_ID_east: 'named' });
  assert.deepEqual(summary(text), ['east 1', 'west 2']);
  assert.deepEqual(
    ['Region for east', 'KeyID for east', 'Region for west', 'KeyID for west'].map(
      (line) => shown[`AWS KMS ${line}`],
    ),
    ['us-east-1', 'named', 'us-west-2', 'file'],
  );
  const migration = facts(aws({ disabled: 'true' }) + aws(), { VAULT_AWSKMS_SEAL_KEY_ID: 'new' });
  assert.deepEqual([migration['Old AWS KMS KeyID'], migration['AWS KMS KeyID']], ['file', 'new']);
});

test('seals are read from JSON, from old block names and from several files', () => {
  const { seals } = parseConfig(
    [
      {
        file: 'a.json',
        text: '{"enable_multiseal":"true","seal":[{"awskms":{"kms_key_id":"k","priority":3}}]}',
      },
      { file: 'b.hcl', text: hsm({ priority: '1', recovery_strict: 'true' }).replace('seal', 'hsm') },
      { file: 'c.hcl', text: transit({ priority: '2' }).replace('seal', 'kms') },
      { file: 'd.hcl', text: 'storage "inmem" {}\nlistener "tcp" { tls_disable = true }' },
    ],
    { VAULT_SEAL_REWRAP_SAFETY: 'disable' },
  );
  assert.deepEqual(
    { ...seals, seals: seals.seals.map(({ type }) => type) },
    { seals: ['pkcs11', 'transit', 'awskms'], multiseal: true, rewrapSafety: false, strictRecovery: true },
  );
});

test('a mistake is named, without the value of a secret', () => {
  const named = (name: string) => aws({ name, priority: '1' });
  const rows: readonly (readonly [string, RegExp])[] = [
    ['seal "ocikms" {}', /seal type "ocikms" is not supported: use one of awskms, /],
    ['seal "alicloudkms" {}', /"alicloudkms" is not supported/],
    ['seal "awskms" {}', /"kms_key_id" is required \(or set VAULT_AWSKMS_SEAL_KEY_ID\)/],
    [aws({ kms_keyid_: 'x', regoin: 'x' }), /did you mean "region"/],
    [aws({ secret_key: 'hush' }), /"access_key" is required/],
    [aws({ endpoint: 'https://u:hush@kms' }), /"endpoint" must be a URL/],
    [aws({ web_identity_token_file: '/t' }), /"role_arn" is required/],
    [aws({ name: 'a b' }), /"name" of a seal may only have/],
    [aws() + transit(), /set enable_multiseal = true/],
    [MULTI + aws() + transit(), /needs "priority"/],
    [MULTI + named('a') + named('a'), /two seals are named "a"/],
    [MULTI + ['a', 'b', 'c', 'd'].map(named).join(''), /at most 3 seals/],
    [`seal "shamir" {}\n${aws()}`, /"shamir" cannot be combined/],
    [transit({ token: 'env://NONE' }), /refers to the variable NONE, which is not set/],
    [transit({ token: 'hush\u00e4' }), /"token" has non-printable characters/],
    [transit({ tls_skip_verify: 'perhaps' }), /must be true or false/],
    [transit({ tls_client_cert: '-----BEGIN', tls_client_key: '-----BEGIN hush' }), /must be the key of/],
    [hsm({ slot: '' }), /"slot" or "token_label" is required/],
    [hsm({ mechanism: '0x1082' }), /"hmac_key_label" is required with CKM_AES_CBC/],
    [hsm({ mechanism: '0x1081' }), /"mechanism" must be one of/],
    [hsm({ key_id: 'xyz' }), /"key_id" must be bytes in hex/],
    [azure({ environment: 'Moon' }), /must be one of AzurePublicCloud/],
    [azure({ client_secret: 'hush' }), /"tenant_id" is required/],
    [azure({ vault_name: 'https://v.vault.azure.net' }), /not its URL/],
    [gcp({ key_ring: 'projects/p/keyRings/g' }), /must be a name/],
    [gcp({ credentials: '{"private_key": hush}' }), /is not a Google credential file/],
    [gcp({ credentials: 'hush'.repeat(500) }), /is not a file path/],
    [stanza('static', { current_key_id: '1', current_key: 'hush' }), /must be 32 bytes/],
  ];
  for (const [text, expected] of rows) {
    assert.throws(() => configWith(text), expected);
    assert.throws(
      () => configWith(text),
      (error: Error) => !error.message.includes('hush'),
    );
  }
});

test('a disabled seal never stops the start, and a missing file stops only a new node', () => {
  assert.equal(
    configWith('seal "awskms" { disabled = true }\nseal "ocikms" { disabled = true }').warnings.length,
    2,
  );
  const lost = configWith(stanza('static', { current_key_id: '1', current_key: 'file:///none/key' }));
  assert.match(lost.unobeyed?.join() ?? '', /"current_key" names a file that cannot be read: ENOENT/);
});

test('a key in base64 where a path belongs is not repeated as the name of a missing file', () => {
  const { unobeyed = [] } = configWith(gcp({ credentials: 'hush/'.repeat(30) }));
  assert.match(unobeyed.join(), /"credentials" names a file that cannot be read: ENOENT$/);
});

test('a configuration holds no credential that could be printed', () => {
  const config = configWith(transit({ token: 'hush', disabled: 'true' }) + hsm());
  assert.doesNotMatch(inspect(config, { depth: null }), /hush/);
  assert.deepEqual(config.sanitized['seals'], [
    { disabled: false, name: 'pkcs11', priority: 1, type: 'pkcs11' },
    { disabled: true, name: 'transit-disabled', priority: 2, type: 'transit' },
  ]);
});

test('the manual has every setting and variable', () => {
  const page = readFileSync(new URL('../../../docs/seal-types.md', import.meta.url), 'utf8');
  const names = [...SEAL_TYPES.values()].flatMap(({ settings, ignored = {} }) => [
    ...Object.entries(settings).flatMap(([name, { variables }]) => [name, ...variables]),
    ...Object.keys(ignored),
  ]);
  assert.deepEqual(
    names.filter((name) => !page.includes(`\`${name}\``)),
    [],
  );
});
