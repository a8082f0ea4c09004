/** Backups into a real S3 server over TLS that checks signatures, and drills, as operators run them. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { CreateBucketCommand, PutObjectLockConfigurationCommand } from '@aws-sdk/client-s3';
import { listAll } from '@holdfast/core/backup/listing';
import { DEFAULTS, mergeSettings } from '@holdfast/core/backup/settings';
import { Bucket } from '@holdfast/server/backup/s3/bucket';
import { s3Client } from '@holdfast/server/backup/s3/client';
import { PART_BYTES } from '@holdfast/server/outside/aws/transport';
import { withVariables } from '@holdfast/server/outside/testing/proxies';
import { type Site, startPair, startSite } from '../../../tools/cluster/builder.ts';
import { writeTlsFiles } from '../../../tools/cluster/certificates.ts';
import { expectExit } from '../../../tools/cluster/cli.ts';
import { Daemon } from '../../../tools/cluster/daemon.ts';
import { until } from '../../../tools/cluster/node.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { Workspace } from '../../../tools/cluster/workspace.ts';
import { ROOT } from '../../../tools/layers.ts';
import { needMinio, needPrograms } from '../../../tools/need.ts';

process.env['AWS_EC2_METADATA_DISABLED'] = 'true';

const workspace = new Workspace({ after }, 'bucket');
const { folder } = workspace;
const address = `127.0.0.1:${await freePort()}`;
const tls = await writeTlsFiles(folder);
const AUTHORITY = `aws_s3_ca_certificate=@${tls.caFile}`;
const settings = mergeSettings(DEFAULTS, {
  aws_s3_endpoint: `https://${address}`,
  aws_s3_ca_certificate: readFileSync(tls.caFile, 'utf8'),
  aws_s3_bucket: 'backups',
  aws_access_key_id: 'holdfast',
  aws_secret_access_key: randomBytes(24).toString('base64'),
});
const AWS = {
  AWS_ENDPOINT_URL_S3: settings.aws_s3_endpoint,
  AWS_REGION: settings.aws_s3_region,
  AWS_ACCESS_KEY_ID: settings.aws_access_key_id,
  AWS_SECRET_ACCESS_KEY: settings.aws_secret_access_key,
  AWS_SESSION_TOKEN: '',
};
const { signal } = new AbortController();

before(async () => {
  mkdirSync(join(folder, 'data'));
  const certs = join(folder, 'certs');
  cpSync(tls.certFile, join(certs, 'public.crt'));
  cpSync(tls.keyFile, join(certs, 'private.key'));
  const flags = ['--quiet', '--certs-dir', certs, '--address', address];
  const env = {
    HOME: folder,
    MINIO_ROOT_USER: settings.aws_access_key_id,
    MINIO_ROOT_PASSWORD: settings.aws_secret_access_key,
    MINIO_BROWSER: 'off',
    MINIO_UPDATE: 'off',
  };
  const minio = new Daemon(workspace, [needMinio(), 'server', ...flags, join(folder, 'data')], { env });
  await minio.start(() => s3Client(settings).send(new CreateBucketCommand({ Bucket: 'backups' })));
});

/** The output of `operator dr`, which must end with `code`. */
async function dr(site: Site, args: readonly string[], code = 0): Promise<string> {
  const done = expectExit(await site.cli(['operator', 'dr', ...args], { env: AWS }), code);
  return code === 0 ? done.stdout : done.stdout + done.stderr;
}

test('a bucket takes a file in parts and lists in pages, below any prefix', async () => {
  const bucket = new Bucket({ ...settings, path_prefix: "Zürich & co/it's 100%+(1)" }, signal);
  const large = randomBytes(2 * PART_BYTES + 5);
  await bucket.put('large', { length: large.length, bytes: [large.subarray(0, 7), large.subarray(7)] });
  const file = { name: 'large', bytes: large.length };
  assert.deepEqual(await listAll(bucket, 'l'), [file]);
  assert.ok((await buffer(bucket.get(file))).equals(large));
  await bucket.delete('large');
  for (let n = 0; n < 1010; n++) await bucket.put(`small-${n}`, { length: 1, bytes: [Uint8Array.of(1)] });
  assert.equal(new Set((await listAll(bucket, '')).map(({ name }) => name)).size, 1010);
});

test("a bucket with Object Lock takes files, with stored keys and with the server's own", async (t) => {
  const client = s3Client(settings);
  await client.send(new CreateBucketCommand({ Bucket: 'locked', ObjectLockEnabledForBucket: true }));
  const Rule = { DefaultRetention: { Mode: 'COMPLIANCE', Days: 1 } } as const;
  const ObjectLockConfiguration = { ObjectLockEnabled: 'Enabled', Rule } as const;
  await client.send(new PutObjectLockConfigurationCommand({ Bucket: 'locked', ObjectLockConfiguration }));
  withVariables(t, AWS);
  // Without an endpoint in the settings the SDK sends its CRC32, as it does to AWS.
  const own = { aws_s3_endpoint: '', aws_access_key_id: '', aws_secret_access_key: '' };
  for (const more of [{}, own]) {
    const bucket = new Bucket({ ...settings, aws_s3_bucket: 'locked', ...more }, signal);
    for (const content of [randomBytes(5), randomBytes(PART_BYTES + 5)]) {
      await bucket.put('file', { length: content.length, bytes: [content] });
      assert.ok((await buffer(bucket.get({ name: 'file', bytes: content.length }))).equals(content));
    }
    await bucket.delete('file');
    assert.deepEqual(await listAll(bucket, ''), []);
  }
});

test('a pair runs a drill, fails over and is lost; the bucket restores a chosen second', async (t) => {
  needPrograms('curl');
  const { a, b } = await startPair(t);
  const configure = ['backup', 'configure', '-to=s3://backups/prod', 'offsite', 'increment_interval=1s'];
  assert.match(await dr(a, configure, 2), /certificate/);
  configure.push(AUTHORITY);
  assert.match(await dr(a, [...configure, 'aws_secret_access_key=wrong'], 2), /SignatureDoesNotMatch/);
  assert.match(await dr(a, [...configure, 'aws_s3_bucket=absent'], 2), /NoSuchBucket/);
  assert.ok(!(await dr(a, configure)).includes(AWS.AWS_SECRET_ACCESS_KEY));
  await a.put('app', 'first');
  assert.match(await dr(a, ['backup', 'verify']), /the checksum matches/);
  await settled(a, b);

  const token = await b.operationToken();
  const drill = ['drill', `-dr-token=${token}`];
  const file = join(folder, 'drill.json');
  const programs = [
    `-exec='${ROOT}/bin/holdfast' kv put secret/app value=drill`,
    '-exec=curl -sf -X LIST -H "X-Vault-Token: $VAULT_TOKEN" $VAULT_ADDR/v1/secret/metadata | grep app',
  ];
  assert.match(await dr(b, ['drill'], 2), /needs -dr-token/);
  assert.match(
    await dr(b, [...drill, '-read=secret/data/app', ...programs, `-record=${file}`]),
    /The drill passed/,
  );
  assert.match(await dr(b, [...drill, '-timeout=1s', '-exec=sleep 600'], 2), /FAILED +timed out/);
  assert.equal(await a.get('app'), 'first');
  assert.match(await dr(a, ['drill', 'verify', file]), /signature is valid/);
  const [, key] = /Public key: (\S+)/.exec(await dr(b, ['drill', 'list', `-dr-token=${token}`])) ?? [];
  writeFileSync(file, readFileSync(file, 'utf8').replace('"copy_ms": ', '"copy_ms": 1'));
  assert.match(await dr(a, ['drill', 'verify', `-public-key=${key}`, file], 2), /NOT valid/);
  assert.deepEqual(
    readdirSync(b.node.folder, { recursive: true }).filter((path) => path.includes('holdfast-scratch')),
    [],
  );

  await a.node.stop('SIGKILL');
  await b.promote(token);
  await b.put('app', 'second');
  const time = new Date().toISOString();
  assert.match(await dr(b, ['backup', 'status']), /Last restore test +\d{4}/);
  await b.put('app', 'mistake');
  const id = (await b.must('POST', 'sys/replication/dr/backup/load', { time })).data.snapshot_id;
  await until(
    'it is loaded',
    async () => (await b.read(`sys/storage/raft/snapshot-load/${id}`)).status !== 'loading',
  );
  assert.equal(await b.get(`app?read_snapshot_id=${id}`), 'second');
  await dr(b, ['backup', 'run']);
  await b.node.stop('SIGKILL');

  const c = await startSite(t, 'c');
  const from = '-from=s3://backups/prod';
  assert.match(await dr(c, ['backup', 'list', from, AUTHORITY]), /Recovery window: \S+ to /);
  const restored = JSON.parse(
    await dr(c, [
      'backup',
      'restore',
      '-yes',
      '-format=json',
      '-force',
      '-replace-original',
      from,
      `-time=${time}`,
      AUTHORITY,
    ]),
  );
  assert.deepEqual([restored.sealed, restored.awaits_keys], [true, true]);
  await c.unseal(a.keys);
  c.rootToken = a.rootToken;
  assert.equal(await c.get('app'), 'second');
  assert.equal(JSON.parse(await dr(c, ['backup', 'verify', '-format=json'])).passed, true);
  await dr(c, ['backup', 'delete', 'offsite']);
});
