import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig } from './load.ts';

const ETCD = 'witness "etcd" {\naddress = "https://a:1,https://b"\nusername = "u"\npassword = "hunter2"\n}';
const POSTGRESQL = 'witness "postgresql" {\nconnection_url = "postgres://u:hunter2@a,b:1/db"\n}';
const S3 =
  'witness "s3" {\naws_s3_bucket = "b"\npath_prefix = "/p"\naws_access_key_id = "u"\naws_secret_access_key = "hunter2"\n}';

function read(witness: string, environment = {}, storage = 'storage "inmem" {}') {
  const text = `${witness}\n${storage}\nlistener "tcp" { tls_disable = true }`;
  return parseConfig([{ file: 'c.hcl', text }], environment);
}

const plus = (stanza: string, line: string) => stanza.replace(/}$/, `${line}\n}`);

test('a witness is shown by its location, without credentials', () => {
  assert.deepEqual(
    [ETCD, POSTGRESQL, S3, ''].map((stanza) => read(stanza).sanitized['witness']),
    [
      { type: 'etcd', location: 'a:1,b:2379/vault/' },
      { type: 'postgresql', location: 'a:5432,b:1/db/holdfast_witness' },
      { type: 's3', location: 's3://b/p/' },
      undefined,
    ],
  );
});

test('the variables of the storage do not reach the witness', () => {
  const environment = {
    ...{ ETCD_ADDR: 'http://own', ETCD_USERNAME: 'own', ETCD_PASSWORD: 'own' },
    ...{ VAULT_PG_CONNECTION_URL: 'postgres://own', PGHOSTADDR: '127.0.0.1,127.0.0.1', PGSSLMODE: 'disable' },
  };
  for (const stanza of [ETCD, POSTGRESQL])
    assert.deepEqual(read(stanza, environment).witness, read(stanza).witness);
});

test('a mistake stops the start, and its message has no secret', () => {
  for (const [stanza, message] of [
    ['witness "postgres" {}', /must be "etcd", "postgresql" or "s3"/],
    ['witness "etcd" {}', /"address" or "discovery_srv" is required/],
    ['witness "postgresql" {}', /"connection_url" is required/],
    ['witness "s3" {}', /aws_s3_bucket must be/],
    [`${ETCD}\n${S3}`, /only one witness/],
    [plus(S3, 'zebra = "hunter2"'), /unknown setting "zebra"/],
    [ETCD.replace('//a', '//u:hunter2@a'), /must be URLs/],
    [POSTGRESQL.replace('/db', '/db?sslmode=yes'), /"sslmode" must be/],
    [plus(S3, 'aws_s3_endpoint = "https://u:hunter2@s3"'), /without user or path/],
  ] as const) {
    assert.throws(() => read(stanza), message);
    assert.throws(
      () => read(stanza),
      (error) => !String(error).includes('hunter2'),
    );
  }
});

test("a witness on the storage's server is warned of, and one in its table is refused", () => {
  const storageOf = (stanza: string) => stanza.replace('witness', 'storage');
  for (const stanza of [ETCD, POSTGRESQL])
    assert.match(read(stanza, {}, storageOf(stanza)).warnings.join(), /also the storage/);
  assert.doesNotMatch(
    read(ETCD, { ETCD_ADDR: 'https://c' }, storageOf(ETCD)).warnings.join(),
    /also the storage/,
  );
  assert.throws(
    () => read(plus(POSTGRESQL, 'table = "vault_kv_store"'), {}, storageOf(POSTGRESQL)),
    /also the storage/,
  );
});

test('a database that is named after the user is not shown', () => {
  assert.equal(read(POSTGRESQL.replace('/db', '')).witness?.location, 'a:5432,b:1/holdfast_witness');
});

test('copied settings without effect only warn', () => {
  for (const [stanza, warning] of [
    [plus(ETCD, 'ha_enabled = true'), /"ha_enabled".*does not apply/],
    [plus(POSTGRESQL, 'max_parallel = 4'), /"max_parallel".*does not apply/],
    [plus(S3, 'storage_type = "aws-s3"\nretain = 7'), /"retain".*does not apply/],
    [plus(ETCD, 'request_timeout = "5s"'), /fails after 3 s/],
  ] as const)
    assert.match(read(stanza).warnings.join(), warning);
  for (const stanza of [ETCD, plus(ETCD, 'request_timeout = "3s"')])
    assert.doesNotMatch(read(stanza).warnings.join(), /witness/);
});
