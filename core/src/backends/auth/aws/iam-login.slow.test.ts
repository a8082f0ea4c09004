import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ACCOUNT_ID } from '../../../base/testing/aws.ts';
import {
  arnOf,
  assertRefused,
  awsWorld,
  INSTANCE_ID,
  identityXml,
  sessionReply,
  signedFields,
  xmlReply,
} from '../../../testing/backends/aws-auth.ts';

const SIGNED = await signedFields();
const HEADERS: Record<string, string> = JSON.parse(atob(SIGNED['iam_request_headers'] ?? ''));
const OTHER_ACCOUNT = '999999999999';
const WEB = { bound_iam_principal_arn: arnOf('role/apps/web') };

async function webWorld(role: object = WEB) {
  const world = await awsWorld();
  await world.must('role/web', role);
  return world;
}

const withHeaders = (headers: object) => ({ ...SIGNED, iam_request_headers: { ...HEADERS, ...headers } });
const signing = (name: string, value: string) =>
  withHeaders({ [name]: value, authorization: HEADERS['authorization']?.replace('host;', `host;${name};`) });
const withUrl = (url: string) => ({ ...SIGNED, iam_request_url: btoa(url) });
const withBody = (body: string) => ({ ...SIGNED, iam_request_body: btoa(body) });
const QUERY = `Action=GetCallerIdentity&Version=2011-06-15&X-Amz-Credential=A%2F20240101%2Fus-east-1%2Fsts%2Faws4_request&X-Amz-SignedHeaders=host&X-Amz-Signature=00`;
const presigned = (query = QUERY) => ({
  iam_http_request_method: 'GET',
  iam_request_url: btoa(`https://sts.amazonaws.com/?${query}`),
});

test('a session logs in with the role of its name, and only STS is asked', async () => {
  const { login, sts, aws, read, ask, renew } = await webWorld({ ...WEB, policies: 'app', ttl: '20m' });
  aws.calls.length = 0;
  const answer = await login(SIGNED);
  const { auth } = answer;
  const metadata = {
    account_id: ACCOUNT_ID,
    auth_type: 'iam',
    role_id: (await read('role/web')).data['role_id'],
  };
  assert.deepEqual(
    [auth['policies'], auth['lease_duration'], auth['metadata']],
    [['app', 'default'], 1200, metadata],
  );
  const { data } = await ask('read', 'auth/token/lookup-self', { token: String(auth['client_token']) });
  assert.equal(data['display_name'], `aws-web/${INSTANCE_ID}`);
  assert.equal((await renew(answer)).status, 200);
  const [{ url, followsNoRedirect, headers } = assert.fail()] = sts.asked;
  assert.deepEqual(
    [url, followsNoRedirect, headers],
    ['https://sts.amazonaws.com/', true, { ...HEADERS, accept: 'text/xml' }],
  );
  assert.deepEqual([sts.asked.length, aws.calls], [1, []]);
});

test('anything but a plain GetCallerIdentity is refused before it is sent', async () => {
  const { login, sts } = await webWorld();
  const action = 'Action=GetCallerIdentity';
  for (const [fields, reason] of [
    [{}, /didn't supply required/],
    [{ ...SIGNED, pkcs7: 'eA==' }, /both ec2 and iam/],
    [{ ...SIGNED, iam_http_request_method: 'PUT' }, /invalid iam_http_request_method/],
    [{ ...SIGNED, iam_request_url: '!' }, /failed to base64 decode iam_request_url/],
    [withBody('Action=AssumeRoleWithWebIdentity'), /body is invalid/],
    [withBody(`${action}&Action=GetSessionToken`), /body is invalid/],
    [withBody(`${action}&%41ction=GetSessionToken`), /body is invalid/],
    [withBody(`${action}&Version=1;Action=GetSessionToken`), /body is invalid/],
    [withBody(`${action}&RoleArn=x`), /body is invalid/],
    [withBody('Version=2011-06-15'), /body is invalid/],
    [withUrl('https://sts.amazonaws.com/?Action=GetSessionToken'), /has no query/],
    [withUrl('https://sts.amazonaws.com/other'), /must be a URL like/],
    [withUrl('https://sts.amazonaws.com@other.test/'), /must be a URL like/],
    [withUrl('https://other.test/'), /neither an STS endpoint/],
    [withUrl('https://sts.s3-us-west-2.amazonaws.com/'), /neither an STS endpoint/],
    [withUrl('https://sts.eu-west-1.amazonaws.com.other.test/'), /neither an STS endpoint/],
    [withHeaders({ 'X-Amz-Target': 'x' }), /invalid request header: X-Amz-Target/],
    [withHeaders({ 'content-type': 'application/x-amz-json-1.0' }), /invalid request header: Content-Type/],
    [signing('accept', 'application/json'), /invalid request header: Accept/],
    [signing('x-other', '1'), /invalid request header: X-Other/],
    [signing('transfer-encoding', 'chunked'), /invalid request header/],
    [withHeaders({ Authorization: 'second' }), /must appear once/],
    [withHeaders({ 'x-amz-date': ['1', '2'] }), /must appear once/],
    [withHeaders({ 'user-agent': 'a\r\nb: c' }), /must appear once/],
    [withHeaders({ authorization: `${HEADERS['authorization']}, SignedHeaders=x` }), /not signed for STS/],
    [{ ...SIGNED, iam_request_headers: btoa('[1]') }, /must be a JSON object/],
    [presigned(QUERY.replace('GetCallerIdentity', 'GetSessionToken')), /unexpected action/],
    [presigned(`${QUERY}&action=GetSessionToken`), /repeats a parameter/],
    [presigned(`${QUERY}&WebIdentityToken=x`), /invalid request parameter/],
    [{ ...presigned(), iam_request_headers: HEADERS }, /two signatures/],
  ] as const)
    assertRefused(await login(fields), reason);
  assert.deepEqual(sts.asked, []);
});

test('presigned URLs and allowed headers pass, and other unsigned headers are dropped', async () => {
  const { login, sts, must } = await webWorld();
  await must('config/client', { allowed_sts_header_values: 'X-Other' });
  for (const fields of [
    presigned(),
    signing('x-other', '1'),
    withHeaders({ Accept: ['application/json'], Via: 'x' }),
  ])
    assert.equal((await login(fields)).status, 200);
  const [get, allowed, dropped] = sts.asked;
  assert.deepEqual(
    [get?.method, get?.url, get?.body],
    ['GET', `https://sts.amazonaws.com/?${QUERY}`, undefined],
  );
  assert.equal(allowed?.headers?.['x-other'], '1');
  assert.deepEqual(dropped?.headers, { ...HEADERS, accept: 'text/xml' });
});

test('the server ID must be there, equal and signed', async () => {
  const { login, must } = await webWorld();
  await must('config/client', { iam_server_id_header_value: 'prod' });
  const unsigned = { 'X-Vault-AWS-IAM-Server-ID': 'prod' };
  assertRefused(await login(SIGNED), /missing header/);
  assertRefused(await login(await signedFields({ serverId: 'dev' })), /expected "prod" but got "dev"/);
  assertRefused(await login(withHeaders(unsigned)), /wasn't signed/);
  assertRefused(await login({ ...presigned(), iam_request_headers: unsigned }), /wasn't signed/);
  assert.equal((await login(await signedFields({ serverId: 'prod' }))).status, 200);
});

test('the configuration chooses the endpoint, and a client at most its region', async () => {
  const { login, must, sts } = await webWorld();
  await must('config/client', { sts_endpoint: 'https://sts.internal.test/' });
  await login(await signedFields({ region: 'eu-west-1' }));
  await must('config/client', { use_sts_region_from_client: true });
  for (const region of ['eu-west-1', 'cn-north-1']) await login(await signedFields({ region }));
  const bucket = withHeaders({
    authorization: HEADERS['authorization']?.replace('us-east-1', 's3-us-west-2'),
  });
  assertRefused(await login(bucket), /not an AWS region/);
  assert.deepEqual(
    sts.asked.map(({ url }) => url),
    [
      'https://sts.internal.test/',
      'https://sts.eu-west-1.amazonaws.com/',
      'https://sts.cn-north-1.amazonaws.com.cn/',
    ],
  );
});

test('only a response that is one complete GetCallerIdentityResponse is accepted', async () => {
  const { login, sts } = await webWorld();
  const arn = `arn:aws:sts::${ACCOUNT_ID}:assumed-role/web/s`;
  const xml = identityXml(arn, 'AROAWEB:s');
  const error =
    '<ErrorResponse><Code>SignatureDoesNotMatch</Code><Message>Wrong.\nsession</Message></ErrorResponse>';
  for (const [reply, reason] of [
    [xmlReply(`{"Subject": "${xml}"}`), /is invalid$/],
    [xmlReply(`<Other>${xml}</Other>`), /is invalid$/],
    [xmlReply(xml + xml), /is invalid$/],
    [xmlReply(xml.replace('<Arn>', `<Arn>${arn}</Arn><Arn>`)), /is invalid$/],
    [xmlReply(identityXml(arn, 'AROAWEB:s', OTHER_ACCOUNT)), /is invalid$/],
    [{ ...xmlReply(xml), headers: { 'content-type': 'application/json' } }, /is invalid$/],
    [
      xmlReply(identityXml(`arn:aws:sts::${ACCOUNT_ID}:federated-user/web`, 'AROAWEB')),
      /unrecognized principal type/,
    ],
    [xmlReply(xml, 302), /error code 302 from STS$/],
    [xmlReply(error, 403), /403 from STS: SignatureDoesNotMatch: Wrong.$/],
  ] as const) {
    sts.reply = reply;
    assertRefused(await login(SIGNED), reason);
  }
});

test('a recreated principal logs in only after the role names it again', async () => {
  const { login, sts, aws, must, renew } = await webWorld();
  const before = await login(SIGNED);
  aws.roles.set('web', { Arn: arnOf('role/apps/web'), RoleId: 'AROANEW' });
  sts.reply = sessionReply('s', 'AROANEW');
  await must('role/web', { policies: 'other' });
  assertRefused(await login(SIGNED), /does not belong to the role "web"/);
  await must('role/web', WEB);
  assert.equal((await login(SIGNED)).status, 200);
  assertRefused(await renew(before), /failed to renew entry: IAM Principal/);
});

test('without unique IDs a role is bound by its ARN without the path, and AWS is not asked', async () => {
  const { login, aws, must } = await webWorld({ ...WEB, resolve_aws_unique_ids: false });
  assertRefused(await login(SIGNED), /does not belong/);
  await must('role/web', { bound_iam_principal_arn: arnOf('role/web') });
  assert.deepEqual([(await login(SIGNED)).status, aws.calls], [200, []]);
});

test('a wildcard matches the ARN with its path, and never a namesake in another account', async () => {
  const { login, sts, must } = await awsWorld();
  for (const [pattern, own] of [
    [arnOf('role/apps/*'), 200],
    [arnOf('role/web*'), 400],
    [arnOf('user/*'), 400],
    [arnOf('*'), 200],
    ['arn:aws:iam::*', 200],
    ['*', 200],
  ] as const) {
    await must('role/web', { bound_iam_principal_arn: pattern });
    sts.reply = sessionReply();
    assert.equal((await login(SIGNED)).status, own, pattern);
    sts.reply = sessionReply('s', 'AROAOTHER', OTHER_ACCOUNT);
    assert.equal((await login(SIGNED)).status, 400, pattern);
  }
  assertRefused(await login(SIGNED), /no STS configuration found for account ID "999999999999"/);
  await must(`config/sts/${OTHER_ACCOUNT}`, { sts_role: arnOf('role/lookup') });
  assertRefused(await login(SIGNED), /is in another account/);
  await must(`config/sts/${OTHER_ACCOUNT}`, { sts_role: arnOf('role/lookup', OTHER_ACCOUNT) });
  assertRefused(await login(SIGNED), /not in account 999999999999/);
});

test('another account is looked up with its STS role and external ID', async () => {
  const { aws, must, read } = await awsWorld();
  const [arn, lookup] = [arnOf('role/job', OTHER_ACCOUNT), arnOf('role/lookup', OTHER_ACCOUNT)];
  aws.roles.set('job', { Arn: arn, RoleId: 'AROAJOB' });
  await must(`config/sts/${OTHER_ACCOUNT}`, { sts_role: lookup, external_id: 'e' });
  await must('role/job', { bound_iam_principal_arn: arn });
  assert.deepEqual((await read('role/job')).data['bound_iam_principal_id'], ['AROAJOB']);
  const [assume, get] = aws.calls;
  assert.deepEqual([assume?.parameters['RoleArn'], assume?.parameters['ExternalId']], [lookup, 'e']);
  assert.match(aws.ownerOf(get?.keys ?? assert.fail()) ?? '', /999999999999:assumed-role\/lookup/);
});

test('an inferred instance must run and satisfy the role, at the login and at each renewal', async () => {
  const inferred = { inferred_entity_type: 'ec2_instance', inferred_aws_region: 'eu-west-1' };
  const { login, sts, must, renew, changeInstance, ask } = await webWorld({
    ...inferred,
    bound_vpc_id: 'vpc-1',
  });
  await must('config/identity', { iam_alias: 'canonical_arn', iam_metadata: 'inferred_entity_id' });
  const answer = await login(SIGNED);
  const { data } = await ask('read', `identity/entity/id/${answer.auth['entity_id']}`);
  const [{ name, metadata } = assert.fail()] = data['aliases'] as { name: string; metadata: object }[];
  assert.deepEqual([name, metadata], [arnOf('role/web'), { inferred_entity_id: INSTANCE_ID }]);
  assert.equal((await renew(answer)).status, 200);
  changeInstance({ vpcId: 'vpc-2' });
  assertRefused(await login(SIGNED), /VPC ID "vpc-2" does not satisfy/);
  changeInstance({ instanceState: { name: 'stopped' } });
  assertRefused(await renew(answer), /not in 'running' state/);
  sts.reply = sessionReply('someone');
  assertRefused(await login(SIGNED), /not an instance ID/);
});

test('a login heeds the auth type and the address ranges of its role', async () => {
  const { login, must } = await webWorld({ ...WEB, token_bound_cidrs: '203.0.113.0/24' });
  assert.equal((await login(SIGNED)).status, 403);
  await must('role/hosts', { auth_type: 'ec2', bound_ami_id: 'ami-1' });
  assertRefused(await login({ ...SIGNED, role: 'hosts' }), /auth method iam not allowed/);
  assertRefused(await login({ ...SIGNED, role: '../web' }), /not found/);
});
