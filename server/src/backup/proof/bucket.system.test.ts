/** The responses of AWS that MinIO does not give, from a small S3, STS and metadata service on loopback. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { DEFAULTS, mergeSettings } from '@holdfast/core/backup/settings';
import { ownCredentials } from '../../outside/aws/credentials.ts';
import { httpProxy, listening, withVariables } from '../../outside/testing/proxies.ts';
import { Bucket } from '../s3/bucket.ts';
import { DR, sites } from '../testing/sites.ts';

for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];
Object.assign(process.env, {
  AWS_EC2_METADATA_DISABLED: 'true',
  AWS_CONFIG_FILE: '/dev/null',
  AWS_SHARED_CREDENTIALS_FILE: '/dev/null',
});

const never = new AbortController().signal;
const NO_KEYS = { aws_access_key_id: '', aws_secret_access_key: '' };
const ONE = { length: 1, bytes: [Uint8Array.of(1)] };

/** A bucket with Object Lock. The next requests get the responses in `faults`. */
async function smallS3(t: TestContext) {
  const objects = new Map<string, Buffer>();
  const faults: (readonly [number, string] | 'cut')[] = [];
  const state = { mayDelete: true, signer: '' };
  const server = createServer(async (request, response) => {
    const { method, headers } = request;
    const url = new URL(request.url ?? '', 'http://s3.test');
    const key = url.pathname.replace('/backups/', '');
    const body = await buffer(request);
    const refuse = (status: number, code: string) =>
      response.writeHead(status).end(`<Error><Code>${code}</Code><Message>No.</Message></Error>`);
    state.signer = /Credential=([^/]+)/.exec(headers.authorization ?? '')?.[1] ?? '';
    const fault = faults.shift();
    if (fault === 'cut')
      return response.writeHead(200, { 'content-length': 9 }).write('x', () => response.destroy());
    if (fault !== undefined)
      return fault[1] === '' ? response.writeHead(fault[0]).end('<html>secret') : refuse(...fault);
    if (headers['x-amz-content-sha256'] !== hash('sha256', body))
      return refuse(400, 'XAmzContentSHA256Mismatch');
    if (method === 'PUT' && headers['content-md5'] !== hash('md5', body, 'base64'))
      return refuse(400, 'InvalidRequest');
    if (method === 'DELETE' && !state.mayDelete) return refuse(403, 'AccessDenied');
    if (method === 'PUT') objects.set(key, body);
    if (method === 'DELETE') objects.delete(key);
    if (key !== '') return response.end(method === 'GET' ? objects.get(key) : '');
    const listed = [...objects]
      .filter(([name]) => name.startsWith(url.searchParams.get('prefix') ?? ''))
      .map(([name, { length }]) => `<Contents><Key>${name}</Key><Size>${length}</Size></Contents>`);
    return response.end(`<ListBucketResult>${listed.join('')}</ListBucketResult>`);
  });
  const port = await listening(t, server);
  const given = {
    path_prefix: '',
    aws_s3_bucket: 'backups',
    aws_s3_endpoint: `http://127.0.0.1:${port}`,
    aws_access_key_id: 'stored',
    aws_secret_access_key: 'secret',
  };
  const bucket = (more = {}) => new Bucket(mergeSettings(DEFAULTS, { ...given, ...more }), never);
  return { objects, faults, state, port, given, bucket };
}

test('RequestTimeout, SlowDown and a truncated response are retried', async (t) => {
  const { faults, bucket } = await smallS3(t);
  faults.push([503, 'SlowDown'], [400, 'RequestTimeout'], [500, 'InternalError'], [400, 'RequestTimeout']);
  await bucket().put('file', ONE);
  faults.push('cut');
  assert.deepEqual([await buffer(bucket().get({ name: 'file', bytes: 1 })), faults], [Buffer.of(1), []]);
});

test("a refusal has S3's message, and another server's page is not an empty bucket", async (t) => {
  const { faults, bucket } = await smallS3(t);
  faults.push([403, 'AccessDenied'], [200, ''], [404, '']);
  await assert.rejects(bucket().list('', ''), { message: 'S3 answers AccessDenied: No.' });
  for (const status of [200, 404])
    await assert.rejects(bucket().list('', ''), {
      message: `the endpoint returned status ${status} with a response that is not from S3`,
    });
});

test('an outage of the bucket is a server error, and a refusal is a client error', async (t) => {
  const { faults, given } = await smallS3(t);
  withVariables(t, { AWS_MAX_ATTEMPTS: '1' });
  const a = await sites(t).start('a');
  for (const [fault, expected] of [
    [[503, 'SlowDown'], /500 cannot use .*SlowDown/],
    [[502, ''], /500 cannot use .*status 502/],
    ['cut', /500 cannot use .*truncated/],
    [[403, 'AccessDenied'], /400 cannot use .*AccessDenied/],
  ] as const) {
    faults.push(fault);
    await assert.rejects(a.configure(given), expected);
  }
});

test('keys that cannot delete still create backups, with a warning', async (t) => {
  const { objects, state, given } = await smallS3(t);
  state.mayDelete = false;
  const a = await sites(t).start('a');
  assert.match((await a.configure({ ...given, retain: 1 })).warnings[0], /denies deletes/);
  await a.task('run');
  const row = await a.task('run', { full: true });
  assert.deepEqual([row.last_error, row.destination_state], ['', 'ok']);
  assert.match(row.retention_warning, /AccessDenied.*lifecycle rule/);
  state.mayDelete = true;
  assert.equal((await a.task('run', { full: true })).retention_warning, '');
  assert.equal([...objects.keys()].filter((name) => name.endsWith('.snap')).length, 1);
  assert.equal((await a.call('POST', `${DR}/backup/restore`, { name: 'main' })).sealed, false);
});

test("a backup without keys takes the server's own from each link of the chain", async (t) => {
  const { state, bucket } = await smallS3(t);
  const { folder } = sites(t);
  const Expiration = new Date(Date.now() + 3_600_000).toISOString();
  const asked: string[] = [];
  const answerOf = ({ url = '' }: IncomingMessage) => {
    const keys = (AccessKeyId: string) =>
      JSON.stringify({ AccessKeyId, SecretAccessKey: 's', Token: 't', Expiration });
    asked.push(url);
    if (url === '/container') return keys('container');
    if (url.startsWith('/latest/')) return url.endsWith('/role') ? keys('instance') : 'role';
    const web = `<AccessKeyId>web</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>`;
    const result = `<Credentials>${web}<Expiration>${Expiration}</Expiration></Credentials>`;
    const name = 'AssumeRoleWithWebIdentity';
    return `<${name}Response><${name}Result>${result}</${name}Result></${name}Response>`;
  };
  const aws = `http://127.0.0.1:${await listening(
    t,
    createServer((request, response) => response.end(answerOf(request))),
  )}`;
  writeFileSync(join(folder, 'token'), 'jwt');
  writeFileSync(join(folder, 'profile'), '[default]\naws_access_key_id=profile\naws_secret_access_key=s\n');
  await assert.rejects(bucket(NO_KEYS).list('', ''), /the server has no AWS credentials of its own/);
  for (const [signer, variables] of Object.entries({
    environment: { AWS_ACCESS_KEY_ID: 'environment', AWS_SECRET_ACCESS_KEY: 's' },
    profile: { AWS_SHARED_CREDENTIALS_FILE: join(folder, 'profile') },
    web: {
      AWS_WEB_IDENTITY_TOKEN_FILE: join(folder, 'token'),
      AWS_ROLE_ARN: 'arn:aws:iam::123456789012:role/backup',
      AWS_ENDPOINT_URL_STS: aws,
    },
    container: { AWS_CONTAINER_CREDENTIALS_FULL_URI: `${aws}/container` },
    instance: { AWS_EC2_METADATA_SERVICE_ENDPOINT: aws, AWS_EC2_METADATA_DISABLED: 'false' },
  })) {
    await t.test(signer, async (t) => {
      withVariables(t, variables);
      ownCredentials.forget();
      asked.length = 0;
      await bucket().list('', '');
      assert.deepEqual([state.signer, asked], ['stored', []]);
      await bucket(NO_KEYS).list('', '');
      const once = [...asked];
      await bucket(NO_KEYS).list('', '');
      assert.deepEqual([state.signer, asked], [signer, once]);
    });
  }
});

test("a bucket is reached through the proxy, but not in the clear with the server's credentials", async (t) => {
  const { port, bucket } = await smallS3(t);
  const proxy = await httpProxy(t);
  withVariables(t, { HTTP_PROXY: proxy.address, NO_PROXY: 'other.test' });
  const aws_s3_endpoint = `http://s3.test:${port}`;
  await bucket({ aws_s3_endpoint }).put('file', ONE);
  assert.match(proxy.seen.join(), /^PUT http:\/\/s3.test:\d+\/backups\/file/);
  assert.throws(() => bucket({ ...NO_KEYS, aws_s3_endpoint }), /not used over plain http/);
});
