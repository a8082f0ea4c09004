import assert from 'node:assert/strict';
import { signedLogin } from '@holdfast/api/aws-login';
import { DIGESTS, DocumentSigner } from '@holdfast/core/backends/auth/aws/testing/signer';
import type { OutboundRequest } from '@holdfast/core/base/outside';
import {
  arnOf,
  DOCUMENT,
  INSTANCE_ID,
  identityXml,
  sessionReply,
  xmlReply,
} from '@holdfast/core/testing/backends/aws-auth';
import { serveOutside } from '../../../acceptance/outside.ts';
import type { Area } from '../area.ts';
import { absentFromOpenBao, authMount, each, oldTokenFields, TOKEN_FIELDS } from '../auth-mount.ts';

const [ANN, ROLE, PROFILE] = [arnOf('user/staff/ann'), arnOf('role/apps/web'), arnOf('instance-profile/web')];
const OF_ENTERPRISE = [
  ...[
    'rotation_period',
    'rotation_schedule',
    'rotation_window',
    'rotation_policy',
    'disable_automated_rotation',
  ],
  ...['identity_token_audience', 'identity_token_ttl', 'role_arn'],
];

function xml(fields: object): string {
  return Object.entries(fields)
    .map(([name, value]) => `<${name}>${typeof value === 'string' ? value : xml(value)}</${name}>`)
    .join('');
}

/** The access key WEB is a session of the instance's role, and every other one is Ann's. moto takes too long to start. */
function awsAccount(url: string) {
  const instance = {
    instanceId: INSTANCE_ID,
    imageId: 'ami-1',
    vpcId: 'vpc-1',
    privateDnsName: 'web.internal',
    launchTime: DOCUMENT.pendingTime,
    subnetId: 'subnet-1',
    instanceState: { name: 'running' },
    iamInstanceProfile: { arn: PROFILE },
    tagSet: { item: { key: 'Role', value: '' } },
  };
  const role = { Arn: ROLE, RoleId: 'AROAWEB' };
  const results: Readonly<Record<string, object>> = {
    GetUser: { GetUserResult: { User: { Arn: ANN, UserId: 'AIDAANN' } } },
    GetRole: { GetRoleResult: { Role: role } },
    GetInstanceProfile: {
      GetInstanceProfileResult: { InstanceProfile: { Arn: PROFILE, Roles: { member: role } } },
    },
    DescribeInstances: {
      reservationSet: { item: { ownerId: DOCUMENT.accountId, instancesSet: { item: instance } } },
    },
  };
  const asked: string[] = [];
  async function answer({ body, headers }: OutboundRequest) {
    const action = new URLSearchParams(body).get('Action') ?? '';
    asked.push(action);
    if (action !== 'GetCallerIdentity') return xmlReply(xml({ [`${action}Response`]: results[action] }));
    return headers?.['authorization']?.includes('=WEB/')
      ? sessionReply()
      : xmlReply(identityXml(ANN, 'AIDAANN'));
  }
  return { url, instance, asked, answer };
}

const awsAuth: Area = async (source, context) => {
  const { t, name } = context;
  if (name === 'openbao') return absentFromOpenBao(source, context, 'aws');
  const { server: aws } = await serveOutside(t, awsAccount, 'http');
  const signer = new DocumentSigner('rsa');
  const [mount, full] = [
    await authMount(source, 'aws', 'aws-auth-area'),
    await authMount(source, 'aws', 'aws-auth-full'),
  ];
  const endpoints = {
    endpoint: aws.url,
    iam_endpoint: aws.url,
    sts_endpoint: aws.url,
    sts_region: 'us-east-1',
  };
  const client = {
    ...endpoints,
    access_key: 'SERVER',
    secret_key: 'secret',
    iam_server_id_header_value: 'prod',
  };
  // No login uses this mount, because the region of a client would replace the endpoint.
  await full.writeAll(
    'config/client',
    { ...client, allowed_sts_header_values: 'X-Trace', max_retries: 2, use_sts_region_from_client: true },
    OF_ENTERPRISE,
  );
  await full.writeAll('config/identity', {
    iam_alias: 'full_arn',
    iam_metadata: [],
    ec2_alias: 'image_id',
    ec2_metadata: 'ami_id,region',
  });
  await full.writeAll('config/sts/210987654321', { sts_role: ROLE, external_id: 'e' }, ['account_id']);
  for (const list of ['identity-accesslist', 'roletag-denylist']) {
    await full.writeAll(`config/tidy/${list}`, { safety_buffer: list.length, disable_periodic_tidy: true });
    await mount.write(`config/tidy/${list}`, {});
  }
  await full.write('role/once', { auth_type: 'ec2', bound_ami_id: 'ami-1', disallow_reauthentication: true });

  await mount.write('config/client', client);
  await mount.write('config/identity', { ec2_alias: 'instance_id' });
  await mount.writeAll(
    'config/certificate/Test',
    { aws_public_cert: btoa(signer.certificate), type: 'identity' },
    ['cert_name'],
  );
  const inferred = {
    bound_iam_principal_arn: arnOf('role/apps/*'),
    inferred_entity_type: 'ec2_instance',
    inferred_aws_region: DOCUMENT.region,
  };
  await mount.writeAll(
    'role/Hosts',
    {
      ...TOKEN_FIELDS,
      auth_type: 'ec2',
      bound_account_id: DOCUMENT.accountId,
      bound_region: DOCUMENT.region,
      bound_ami_id: 'ami-1,ami-2',
      bound_iam_instance_profile_arn: PROFILE,
      bound_iam_role_arn: ROLE,
      bound_ec2_instance_id: INSTANCE_ID,
      bound_vpc_id: 'vpc-1',
      bound_subnet_id: 'subnet-1',
      role_tag: 'Role',
      allow_instance_migration: true,
      resolve_aws_unique_ids: false,
    },
    [...Object.keys(inferred), 'disallow_reauthentication'],
  );
  await mount.write('role/web', inferred);
  await mount.write('role/ann', { bound_iam_principal_arn: ANN });
  await mount.write('role/staff', {
    ...oldTokenFields('policies', 'ttl', 'max_ttl', 'period'),
    bound_iam_principal_arn: arnOf('user/staff/*'),
  });
  const newTag = async (): Promise<string> =>
    (await source.must('POST', mount.at('role/hosts/tag'), { policies: 'a', max_ttl: 3600 })).data.tag_value;
  const denied = await newTag();
  await source.must('POST', mount.at(`roletag-denylist/${btoa(denied)}`), {});
  aws.instance.tagSet.item.value = await newTag();

  const ec2 = { role: 'hosts', nonce: 'first', ...signer.identity(DOCUMENT) };
  async function iam(role: string, accessKeyId: string) {
    const keys = { accessKeyId, secretAccessKey: 'secret', sessionToken: '' };
    return mount.login({
      role,
      ...(await signedLogin({ ...keys, region: 'us-east-1', serverId: 'prod', time: Date.now() }, DIGESTS)),
    });
  }
  const [host, web, ann, staff] = [
    await mount.login(ec2),
    await iam('web', 'WEB'),
    await iam('ann', 'ANN'),
    await iam('staff', 'ANN'),
  ];
  aws.asked.length = 0;
  return {
    'the restore does not call AWS': async () => assert.deepEqual(aws.asked, []),
    'settings, roles and lists read the same': each(
      await full.sameReads(),
      await mount.sameReads([`identity-accesslist/${INSTANCE_ID}`, 'roletag-denylist?list=true']),
    ),
    async 'the nonce of an instance holds'(target) {
      assert.match((await mount.tryLogin(target, { ...ec2, nonce: 'other' })).text, /client nonce mismatch/);
    },
    'instances and principals carry on': each(host.carriesOn, web.carriesOn, ann.carriesOn, staff.carriesOn),
    async 'a denied tag stays denied'(target) {
      aws.instance.tagSet.item.value = denied;
      assert.match((await mount.tryLogin(target, ec2)).text, /deny listed/);
    },
    async 'a renewal checks the instance and the principal'(target) {
      aws.instance.instanceState.name = 'stopped';
      for (const login of [host, web]) assert.match((await login.renew(target)).text, /running/);
      // Her ARN without its path would match.
      await target.must('POST', mount.at('role/staff'), { bound_iam_principal_arn: arnOf('user/a*') });
      assert.match(
        (await staff.renew(target)).text,
        context.exported ? /no longer bound to ARN/ : /does not belong/,
      );
    },
  };
};

export default awsAuth;
