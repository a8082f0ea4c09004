import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { probeWitness } from '@holdfast/core/replication/dr/witness/probe';
import { MemoryWitness } from '@holdfast/core/replication/dr/witness/testing/memory-witness';
import { parseConfig } from '../config/load.ts';
import { Faults } from '../outside/testing/faults.ts';
import { listening } from '../outside/testing/proxies.ts';
import { systemEntropy } from '../process/system-env.ts';
import { bucketStanza, WitnessBucket } from './testing/bucket.ts';
import { testContract, testServer, witnessOf } from './testing/contract.ts';
import { Witness } from './witness.ts';

const { signal } = new AbortController();
const memory = new MemoryWitness();
const shared = await WitnessBucket.start();
const bare = await WitnessBucket.start();
const matchesBare = (header: string, etag: string) => `"${header}"` === etag;
bare.matches = matchesBare;
after(() => shared[Symbol.dispose]());
after(() => bare[Symbol.dispose]());

testContract('memory', async () => memory.client());
testServer('s3', shared.port, (port) => bucketStanza(`http://127.0.0.1:${port}`));

testContract('s3 with bare ETags', (t) => witnessOf(t, bare.stanza));

test('the form of the ETag is remembered, and follows an upgrade of the store', async (t) => {
  using bucket = await WitnessBucket.start();
  const store = await witnessOf(t, bucket.stanza);
  let version = await store.swap('set', undefined, 'first', signal);
  for (const matches of [matchesBare, bucket.matches]) {
    const compared = t.mock.fn(matches);
    bucket.matches = compared;
    version = await store.swap('set', version, `after ${version}`, signal);
    compared.mock.resetCalls();
    version = await store.swap('set', version, `after ${version}`, signal);
    assert.ok(version);
    assert.equal(compared.mock.callCount(), 1);
  }
});

for (const acceptsBare of [true, false]) {
  test(`a bucket that refuses quoted ETags and accepts ${acceptsBare ? 'any' : 'no'} bare one changes no record`, async (t) => {
    using bucket = await WitnessBucket.start();
    bucket.matches = (header) => acceptsBare && !header.startsWith('"');
    const store = await witnessOf(t, bucket.stanza);
    const version = await store.swap('set', undefined, 'first', signal);
    assert.equal(await store.swap('set', version, 'claim', signal), undefined);
    assert.equal((await store.read('set', signal))?.value, 'first');
    assert.match((await probeWitness(store, systemEntropy(), signal)) ?? '', /does not work/);
  });
}

for (const condition of ['if-match', 'if-none-match'] as const) {
  test(`a bucket that ignores ${condition} is refused`, async (t) => {
    using bucket = await WitnessBucket.start();
    bucket.ignores = condition;
    const store = await witnessOf(t, bucket.stanza);
    assert.match((await probeWitness(store, systemEntropy(), signal)) ?? '', new RegExp(condition, 'i'));
    assert.equal(await store.swap('missing', '"etag"', 'claim', signal), undefined);
  });
}

test('of the errors of S3, only a failed condition and a missing object are conflicts, and none is retried', async (t) => {
  using bucket = await WitnessBucket.start();
  const store = await witnessOf(t, bucket.stanza);
  const version = await store.swap('set', undefined, 'first', signal);
  await store.swap('set', version, 'second', signal);
  for (const [status, code, isConflict] of [
    [412, 'PreconditionFailed', true],
    [404, 'NoSuchKey', true],
    [404, 'NoSuchBucket', false],
    [409, 'ConditionalRequestConflict', false],
    [500, 'InternalError', false],
    [503, 'SlowDown', false],
  ] as const) {
    bucket.faults.plan(['pass', { status, body: `<Error><Code>${code}</Code></Error>` }]);
    const swap = store.swap('set', version, code, signal);
    if (isConflict) assert.equal(await swap, undefined);
    else await assert.rejects(swap, new RegExp(code));
    assert.equal(bucket.faults.seen, 2);
  }
  bucket.faults.plan([{ status: 404, body: '<html>no route</html>' }]);
  await assert.rejects(store.read('set', signal), /404/);
});

test('a witness that never responds is opened, and each call ends by itself', async (t) => {
  const faults = new Faults();
  faults.plan([], 'hang');
  const address = `127.0.0.1:${await listening(t, faults.tcp(shared.port))}`;
  for (const stanza of [
    `witness "etcd" { address = "http://${address}" }`,
    `witness "postgresql" { connection_url = "postgres://u:p@${address}/db" }`,
    bucketStanza(`http://${address}`),
  ]) {
    const store = await witnessOf(t, stanza, 50);
    await assert.rejects(store.swap('set', undefined, 'first', signal), /within|in time/);
  }
});

test('an error names no user, key ID or ARN', async () => {
  const postgresql = 'witness "postgresql" { connection_url = "postgres://a.b@127.0.0.1:1/db" }';
  const s3 = shared.stanza.replace(/aws_access_key_id *= *"[^"]*"/, 'aws_access_key_id = "own"');
  for (const [stanza, message] of [
    [postgresql, 'Passwort-Authentifizierung für Benutzer »<a.b>« fehlgeschlagen'],
    [postgresql, 'role "<pooled>" is not permitted to log in'],
    [s3, 'User: <arn:aws:sts::123456789012:assumed-role/a/b> is not authorized to perform: s3:PutObject'],
    [s3, 'unknown: <own>, <ASIAIOSFODNN7EXAMPLE>, <vault@project.example.com>'],
  ] as const) {
    const text = `${stanza}\nstorage "inmem" {}\nlistener "tcp" { tls_disable = true }`;
    const config = parseConfig([{ file: 'c.hcl', text }], {}).witness ?? assert.fail('no witness');
    const fail = () => Promise.reject(new Error(message.replace(/[<>]/g, '')));
    const store = new Witness(config, () => ({
      read: fail,
      swap: fail,
      remove: fail,
      close: () => undefined,
    }));
    await assert.rejects(store.read('set', signal), { message: message.replace(/<.*?>/g, '[redacted]') });
  }
});
