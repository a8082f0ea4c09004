/** A node with an AWS auth method, and an AWS account in memory. */
import assert from 'node:assert/strict';
import { signedLogin } from '@holdfast/api/aws-login';
import { DIGESTS } from '../../backends/auth/aws/testing/signer.ts';
import { utf8 } from '../../base/bytes.ts';
import type { HttpReply, OutboundRequest } from '../../base/outside.ts';
import { createScope } from '../../base/scope.ts';
import { ACCOUNT_ID, FakeAws } from '../../base/testing/aws.ts';
import { testMounts } from '../../requests/kernel/testing/mounts.ts';
import { flatClientOf, systemNode } from '../../requests/system/testing/system-node.ts';
import type { Answer } from './jwt.ts';

export const INSTANCE_ID = 'i-0123456789abcdef0';
export const DOCUMENT = {
  instanceId: INSTANCE_ID,
  imageId: 'ami-1',
  accountId: ACCOUNT_ID,
  region: 'eu-west-1',
  pendingTime: '2024-01-01T00:00:00Z',
};

export const arnOf = (resource: string, account = ACCOUNT_ID) => `arn:aws:iam::${account}:${resource}`;

export function xmlReply(xml: string, status = 200): HttpReply {
  return { status, headers: { 'content-type': 'text/xml' }, body: utf8(xml) };
}

export function identityXml(arn: string, userId: string, account = arn.split(':')[4]): string {
  return `<GetCallerIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">
  <GetCallerIdentityResult>
    <Arn>${arn}</Arn>
    <UserId>${userId}</UserId>
    <Account>${account}</Account>
  </GetCallerIdentityResult>
  <ResponseMetadata><RequestId>0-1</RequestId></ResponseMetadata>
</GetCallerIdentityResponse>\n`;
}

/** The response of STS for a session of the IAM role `web`. */
export function sessionReply(session = INSTANCE_ID, roleId = 'AROAWEB', account = ACCOUNT_ID): HttpReply {
  return xmlReply(identityXml(`arn:aws:sts::${account}:assumed-role/web/${session}`, `${roleId}:${session}`));
}

export function signedFields(changes: { region?: string; serverId?: string } = {}) {
  const keys = { accessKeyId: 'ASIA1', secretAccessKey: 'secret', sessionToken: 'session' };
  return signedLogin({ ...keys, region: 'us-east-1', serverId: '', time: 0, ...changes }, DIGESTS);
}

/** Gives `aws` the role `web`, and a running instance with it. The result changes that instance. */
export function addInstance(aws: FakeAws) {
  const role = { Arn: arnOf('role/apps/web'), RoleId: 'AROAWEB' };
  const profile = { Arn: arnOf('instance-profile/web'), InstanceProfileId: 'AIPA', Roles: { member: role } };
  aws.roles.set('web', role);
  aws.instanceProfiles.set('web', profile);
  const change = (changes: object) =>
    aws.instances.set(INSTANCE_ID, { ...aws.instances.get(INSTANCE_ID), ...changes });
  change({ instanceId: INSTANCE_ID, imageId: 'ami-1', vpcId: 'vpc-1', subnetId: 'subnet-1' });
  change({ instanceState: { name: 'running' }, iamInstanceProfile: { arn: profile.Arn } });
  return change;
}

export async function awsWorld() {
  const node = await systemNode();
  const { env, barrier } = node;
  const { rootToken } = await node.open();
  const aws = new FakeAws(env.clock);
  const sts = { asked: [] as OutboundRequest[], reply: sessionReply() };
  const http = async (question: OutboundRequest) => {
    sts.asked.push(question);
    return sts.reply;
  };
  const outside = { aws, http, podFiles: async () => ({ caPem: undefined, token: undefined }) };
  const mounts = testMounts({ env, store: barrier, outside, role: createScope().signal });
  Object.assign(node.core, { mounts });

  const ask = flatClientOf<Answer>(node, rootToken);
  const write = (path: string, body: object = {}) => ask('update', `auth/aws/${path}`, { body: { ...body } });
  const must = async (path: string, body: object = {}) => {
    const answer = await write(path, body);
    assert.ok(answer.status < 300, `${path}: ${answer.errors}`);
    return answer;
  };
  const read = (path: string) => ask('read', `auth/aws/${path}`);
  const remove = (path: string) => ask('delete', `auth/aws/${path}`);
  const login = (body: object) => ask('update', 'auth/aws/login', { token: '', body: { ...body } });
  const renew = ({ auth }: Answer) =>
    ask('update', 'auth/token/renew-self', { token: String(auth['client_token']) });

  await ask('update', 'sys/auth/aws', { body: { type: 'aws' } });
  const keys = aws.addUser('holdfast');
  await must('config/client', {
    access_key: keys.accessKeyId,
    secret_key: keys.secretAccessKey,
    max_retries: 0,
  });
  return {
    ...node,
    aws,
    sts,
    changeInstance: addInstance(aws),
    ask,
    write,
    must,
    read,
    remove,
    login,
    renew,
  };
}

export function assertRefused({ status, errors }: Answer, reason: RegExp, expected = 400): void {
  assert.equal(status, expected, String(reason));
  assert.match(String(errors), reason);
}
