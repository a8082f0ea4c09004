import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { readCredentials } from '../hooks/webhook.ts';
import { serverHome } from '../testing/server-process.ts';
import { parseConfig } from './load.ts';

const BASE = 'storage "inmem" {}\nlistener "tcp" { tls_disable = true }\napi_addr = "http://127.0.0.1:1"';
const HOOK = 'hook "http" { url = "http://127.0.0.1:1/"';
const ETCD = '"etcd" { address = "http://127.0.0.1:1", username = "u", password = "?" }';
const DATABASE = 'postgres://u:hunter2@127.0.0.1:1/d';

const SETTINGS: readonly (readonly [stanza: string, value?: string])[] = [
  [`${HOOK}, secret = "s", headers = { Authorization = "?" } }`],
  ['hook "http" { secret = "s", url = "?" }', 'http://127.0.0.1:1/hunter2'],
  [`storage ${ETCD}`],
  [`witness ${ETCD}`],
  ['storage "postgresql" { connection_url = "?" }', DATABASE],
  ['witness "postgresql" { connection_url = "?" }', DATABASE],
  ['witness "s3" { aws_s3_bucket = "bucket", aws_access_key_id = "i", aws_secret_access_key = "?" }'],
  ['service_registration "consul" { token = "?" }'],
  [
    'storage "raft" { path = "d"\nretry_join { leader_api_addr = "https://127.0.0.1:1", leader_client_cert_file = "c", leader_client_key = "?" } }',
  ],
];

const read = (text: string, environment = {}) =>
  parseConfig(
    [
      { file: 'base.hcl', text: BASE },
      { file: 'c.hcl', text },
    ],
    environment,
  );

test('every secret setting reads a reference as its value', () => {
  using home = serverHome();
  for (const [stanza, value = 'hunter2'] of SETTINGS) {
    const file = home.write('secret', `${value}\n`);
    for (const reference of [`file://${file}`, 'env://SECRET', `string://${value}`]) {
      const { secretFiles, ...config } = read(stanza.replace('?', reference), { SECRET: value });
      assert.deepEqual(config, read(stanza.replace('?', value)), stanza);
      assert.deepEqual(secretFiles, reference.startsWith('file') ? [file] : undefined);
      assert.doesNotMatch(JSON.stringify(config.sanitized), /hunter2/);
    }
  }
});

test('a referenced file may be UTF-16 with a byte-order mark, and other encodings are not guessed', () => {
  using home = serverHome();
  const file = home.write('secret', '');
  const consulWith = (bytes: Buffer) => {
    writeFileSync(file, bytes);
    return read(`service_registration "consul" { token = "file://${file}" }`);
  };
  assert.deepEqual(consulWith(Buffer.from('\uFEFFZürich\r\n', 'utf16le')), consulWith(Buffer.from('Zürich')));
  for (const bytes of [Buffer.from('Zurich', 'utf16le'), Buffer.from('Zürich', 'latin1')])
    assert.match(String(consulWith(bytes).unobeyed), /neither UTF-8 nor UTF-16 with a byte-order mark/);
});

test('a dangling reference in auto_join stops only a new node', () => {
  const { unobeyed } = read('storage "raft" { path = "d"\nretry_join { auto_join = "env://NONE" } }');
  assert.match(String(unobeyed), /NONE, which is not set/);
});

test('a dangling reference stops a new node, and any node where the text itself is invalid', () => {
  using home = serverHome();
  const problem = /is not set|cannot be read|is empty/;
  for (const [stanza, url] of SETTINGS) {
    for (const reference of [
      'env://NONE',
      `file://${home.path}/none`,
      `file://${home.write('empty', '\n')}`,
    ]) {
      const text = stanza.replace('?', reference);
      if (url === undefined) assert.match(String(read(text).unobeyed), problem);
      else assert.throws(() => read(text), problem);
      if (url === undefined) assert.ok(!JSON.stringify(read(text)).includes(reference), stanza);
    }
  }
});

test('a hook signs with the referenced secret, and follows a change of its file', () => {
  using home = serverHome();
  const keyOf = (reference: string) => {
    const [hook] = read(`${HOOK}, secret = "${reference}" }`, { KEY: 'variable' }).hooks ?? [];
    assert.ok(hook?.type === 'http');
    home.write('key', 'rotated\n');
    return readCredentials(hook).key.toString();
  };
  assert.equal(keyOf(`file://${home.write('key', 'first')}`), 'rotated');
  assert.equal(keyOf('env://KEY'), 'variable');
  assert.match(keyOf('env://NONE'), /^unresolved-[\da-f-]{36}$/);
  assert.equal(keyOf(`file://${home.write('key', '')}`), 'rotated');
  assert.throws(() => keyOf(`file://${home.path}/none`));
});
