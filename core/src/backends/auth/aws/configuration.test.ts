import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runJobs } from '../../../requests/kernel/testing/mounts.ts';
import { arnOf, assertRefused, awsWorld, DOCUMENT, INSTANCE_ID } from '../../../testing/backends/aws-auth.ts';
import { awsAuthBackend } from './backend.ts';
import { DocumentSigner } from './testing/signer.ts';

const SIGNER = new DocumentSigner('rsa');
const EC2 = { auth_type: 'ec2', bound_ami_id: 'ami-1' };
const IAM = { bound_iam_principal_arn: arnOf('role/apps/web') };
const HOUR_MS = 3_600_000;

test('a role refuses each constraint that its logins would not check', async () => {
  const { write, read, must } = await awsWorld();
  const inferred = { inferred_entity_type: 'ec2_instance', inferred_aws_region: 'eu-west-1' };
  for (const [role, reason] of [
    [{}, /at least one bound parameter/],
    [{ ...inferred, bound_ami_id: [''] }, /at least one bound parameter/],
    [{ auth_type: 'x' }, /unrecognized auth_type/],
    [{ ...IAM, bound_vpc_id: 'vpc-1' }, /specified bound_vpc_id but not specifying ec2/],
    [{ ...inferred, bound_region: 'eu-west-1' }, /specified bound_region/],
    [{ ...IAM, role_tag: 'Role' }, /tried to enable role_tag/],
    [{ ...IAM, disallow_reauthentication: true }, /when not using ec2/],
    [{ ...IAM, inferred_entity_type: 'ec2_instance' }, /but not inferred_aws_region/],
    [{ ...IAM, ...inferred, inferred_aws_region: 'x.test/' }, /name of a region/],
    [{ ...EC2, ...IAM }, /not specifying iam auth_type/],
    [{ ...EC2, ...inferred }, /didn't allow iam auth_type/],
    [{ ...EC2, allow_instance_migration: true, disallow_reauthentication: true }, /cannot specify both/],
    [{ bound_iam_principal_arn: arnOf('role/none') }, /unable to resolve ARN .*NoSuchEntity/],
    [{ bound_iam_principal_arn: arnOf('root') }, /fewer than 2 slash-separated parts/],
    [{ bound_iam_principal_arn: arnOf('role/web', '999999999999') }, /no STS configuration/],
  ] as const)
    assertRefused(await write('role/r', role), reason);
  assert.equal((await read('role/r')).status, 404);
  await must('role/R', IAM);
  assertRefused(await write('role/r', { auth_type: 'ec2' }), /changing auth_type/);
  assertRefused(await write('role/r', { resolve_aws_unique_ids: false }), /from true to false/);
  assert.match(
    String((await must('role/r', { bound_iam_principal_arn: 'arn:aws:iam::*:role/*' })).warnings),
    /matches nothing/,
  );
  assert.deepEqual((await read('role/r')).data['bound_iam_principal_id'], []);
});

test('a role is written while AWS is down, unless a principal has to be resolved', async () => {
  const { write, must, aws } = await awsWorld();
  await must('role/web', IAM);
  aws.intercept = () => 'unreached';
  await must('role/web', { token_ttl: 60 });
  await must('role/hosts', EC2);
  assertRefused(await write('role/web', IAM), /unable to resolve ARN/, 500);
});

test('a configuration is updated in parts, hides its secret and refuses invalid values', async () => {
  const { write, read, must } = await awsWorld();
  await must('config/client', { allowed_sts_header_values: 'x-one,X-TWO' });
  const { data } = await read('config/client');
  assert.deepEqual([data['allowed_sts_header_values'], data['max_retries']], [['X-One', 'X-Two'], 0]);
  assert.doesNotMatch(JSON.stringify(data), /secret/);
  for (const [path, body, reason] of [
    [
      'client',
      { sts_endpoint: 'https://user:password@sts.test' },
      /^sts_endpoint must be a URL like https:\/\/host,/,
    ],
    ['client', { endpoint: 'unix:///run/x' }, /must be a URL/],
    ['client', { sts_region: 'x.test/' }, /name of a region/],
    ['client', { identity_token_audience: 'x' }, /is not supported/],
    ['identity', { iam_alias: 'image_id' }, /not in set of allowed values/],
    ['identity', { ec2_metadata: 'client_arn' }, /contains an unavailable field/],
    ['identity', { ec2_metadata: 'default,region' }, /can't be used in combination/],
    ['sts/1', {}, /missing sts role/],
    ['certificate/c', { aws_public_cert: SIGNER.certificate.repeat(2) }, /one PEM block only/],
    ['certificate/c', { aws_public_cert: SIGNER.certificate, type: 'x' }, /invalid certificate type/],
  ] as const)
    assertRefused(await write(`config/${path}`, body), reason);
  assert.deepEqual((await read('config/client')).data, data);
  // Terraform empties the list with null.
  await must('config/client', { allowed_sts_header_values: null });
  assert.deepEqual((await read('config/client')).data['allowed_sts_header_values'], []);
});

test('a tidy removes entries only after their safety buffer, and the job heeds its settings', async () => {
  const { must, read, login, env, barrier, ask } = await awsWorld();
  await ask('update', 'sys/auth/aws/tune', { body: { default_lease_ttl: '1h', max_lease_ttl: '1h' } });
  await must('config/certificate/c', { aws_public_cert: SIGNER.certificate });
  await must('role/ami-1', EC2);
  await must('role/tagged', { ...EC2, role_tag: 'Role' });
  await login(SIGNER.pkcs7(DOCUMENT));
  const tag = `roletag-denylist/${btoa(String((await must('role/tagged/tag')).data['tag_value']))}`;
  await must(tag);
  const left = async () => [
    (await read(`identity-whitelist/${INSTANCE_ID}`)).status,
    (await read(tag)).status,
  ];
  const afterJob = () => runJobs(awsAuthBackend, { env, store: barrier }).then(left);
  await env.clock.advance(72 * HOUR_MS);
  assert.equal((await must('tidy/identity-accesslist')).status, 202);
  assert.deepEqual(await afterJob(), [200, 200]);
  await must('config/tidy/identity-whitelist', { disable_periodic_tidy: true });
  await env.clock.advance(2 * HOUR_MS);
  assert.deepEqual(await afterJob(), [200, 200]);
  await must('config/tidy/identity-accesslist', { disable_periodic_tidy: false });
  assert.deepEqual(await afterJob(), [404, 200]);
  await must('tidy/roletag-blacklist');
  assert.deepEqual(await left(), [404, 404]);
});

test('a denial of a list holds under its old name too', async () => {
  const { ask } = await awsWorld();
  const policy = `path "auth/aws/*" { capabilities = ["delete"] }
    path "auth/aws/identity-accesslist/*" { capabilities = ["deny"] }`;
  await ask('update', 'sys/policies/acl/p', { body: { policy } });
  const token = String(
    (await ask('update', 'auth/token/create', { body: { policies: ['p'] } })).auth['client_token'],
  );
  const deleted = async (path: string) => (await ask('delete', `auth/aws/${path}`, { token })).status;
  assert.deepEqual(
    [await deleted('identity-whitelist/i-1'), await deleted('roletag-blacklist/x')],
    [403, 204],
  );
});

test('a rotation keeps the old key while no secondary is known to have the new one', async () => {
  const { must, read, remove, write, aws } = await awsWorld();
  const { data, warnings } = await must('config/rotate-root');
  assert.equal((await read('config/client')).data['access_key'], data['access_key']);
  assert.match(String(warnings), /is still valid/);
  aws.intercept = ({ keys }) => (keys.accessKeyId === data['access_key'] ? 'denied' : undefined);
  await must('role/web', IAM);
  assert.match(String((await remove('config/client')).warnings), /Delete the access key/);
  assertRefused(await write('config/rotate-root'), /access_key or secret_key is empty/);
});
