import assert from 'node:assert/strict';
import { test } from 'node:test';
import { awsWorld, POLICY, ROLE_ARN, refused } from '../../../testing/backends/aws.ts';

const BOUNDARY = 'arn:aws:iam::123456789012:policy/boundary';
const ASSUMED = { credential_type: 'assumed_role', role_arns: ROLE_ARN };

test('an IAM user has all that its role names, is renewed, and is deleted with its lease', async () => {
  const { aws, a, works, pass } = await awsWorld();
  aws.groups.set('staff', { inline: {}, attached: [] });
  await a.write('aws/roles/reader', {
    ...{ policy_arns: 'arn:one', iam_groups: 'staff', iam_tags: ['team=pay'] },
    ...{ user_path: '/apps/', permissions_boundary_arn: BOUNDARY },
  });
  const made = await a.read('aws/creds/reader');
  assert.partialDeepStrictEqual(made.json, {
    lease_duration: 100,
    renewable: true,
    data: { session_token: null },
  });
  const user = [...aws.users.values()].at(-1);
  assert.match(user?.name ?? '', /^vault-root-reader-\d+-\w{20}$/);
  assert.deepEqual(
    [
      user?.path,
      user?.boundary,
      ...[user?.inline, user?.tags, user?.attached, user?.groups].map((all) => [...(all ?? [])]),
    ],
    ['/apps/', BOUNDARY, [['reader', POLICY]], [['team', 'pay']], ['arn:one'], ['staff']],
  );
  await a.write('sys/leases/renew', { lease_id: made.text('lease_id'), increment: 500 });
  await pass(499);
  assert.ok(works(made));
  await pass(2);
  assert.deepEqual([...aws.users.keys()], ['engine', 'app']);
  assert.equal((await a.write('aws/creds/reader', { ttl: 30 })).at('lease_duration'), 30);
  assert.equal((await a.write('aws/creds/reader', { ttl: 300 })).at('lease_duration'), 100);
});

test("a failure at any call leaves no user, and never deletes another owner's user", async () => {
  const { aws, a, pass } = await awsWorld();
  for (const action of ['CreateUser', 'PutUserPolicy', 'CreateAccessKey']) {
    for (const kind of ['refused', 'unreached', 'lost'] as const) {
      aws.intercept = (call) => (call.action === action ? kind : undefined);
      await refused(a.read('aws/creds/reader'), /^Error /, kind === 'refused' ? 400 : 500);
    }
  }
  aws.intercept = () => undefined;
  const fixed = await a.write('aws/config/root', { username_template: 'app' });
  assert.match(fixed.text('warnings'), /cannot find such users/);
  await refused(a.read('aws/creds/reader'), /EntityAlreadyExists/);
  aws.intercept = ({ action }) => (action === 'CreateUser' ? 'unreached' : undefined);
  await refused(a.read('aws/creds/reader'), /unreached/, 500);
  await pass(62);
  assert.deepEqual([...aws.users.keys()], ['engine', 'app']);
});

test('an assumed role is limited by the policies of the role and of its groups', async () => {
  const { aws, a, sent, ownerOf } = await awsWorld();
  const deny = { Effect: 'Deny', Action: 's3:Delete*', Resource: '100%' };
  aws.groups.set('staff', { inline: { no: JSON.stringify({ Statement: [deny] }) }, attached: ['arn:two'] });
  aws.groups.set('empty', { inline: {}, attached: [] });
  await a.write('aws/roles/deploy', {
    ...{ ...ASSUMED, policy_document: POLICY, policy_arns: 'arn:one', iam_groups: 'staff' },
    ...{ session_tags: { team: 'pay' }, external_id: 'ours', max_sts_ttl: 2000 },
  });
  const made = await a.write('aws/sts/deploy', { ttl: 5000, role_session_name: 'build 7' });
  assert.deepEqual(sent('AssumeRole'), {
    ...{ RoleArn: ROLE_ARN, RoleSessionName: 'build_7', ExternalId: 'ours', DurationSeconds: 2000 },
    ...{ Tags: [{ Key: 'team', Value: 'pay' }], PolicyArns: [{ arn: 'arn:one' }, { arn: 'arn:two' }] },
    Policy: JSON.stringify({ Version: '2012-10-17', Statement: [deny, JSON.parse(POLICY).Statement] }),
  });
  assert.partialDeepStrictEqual(made.json, {
    lease_duration: 2000,
    renewable: false,
    data: { arn: ownerOf(made) },
  });
  await refused(a.send('update', 'aws/sts/deploy', { role_arn: `${ROLE_ARN}2` }), /not in allowed role arns/);
  await refused(a.send('update', 'aws/sts/deploy', { ttl: 60 }), /at least 900/);
  await a.write('aws/roles/open', { ...ASSUMED, iam_groups: 'empty' });
  await refused(a.read('aws/sts/open'), /have no policies/);
});

test('federation tokens need a policy, session tokens the MFA code, and a legacy role follows its path', async () => {
  const { a, sent, ownerOf } = await awsWorld();
  await a.write('aws/roles/bare', { credential_type: 'federation_token' });
  await refused(a.read('aws/sts/bare'), /must specify at least one/);
  await a.write('aws/roles/own', { credential_type: 'session_token', mfa_serial_number: 'device' });
  await refused(a.read('aws/sts/own'), /requires an mfa_code/);
  assert.match(ownerOf(await a.write('aws/sts/own', { mfa_code: '012345' })) ?? '', /user\/engine$/);
  assert.partialDeepStrictEqual(sent('GetSessionToken'), { SerialNumber: 'device', TokenCode: '012345' });
  assert.match((await a.write('aws/roles/old', { policy: POLICY })).text('warnings'), /legacy/);
  assert.match(ownerOf(await a.read('aws/creds/old')) ?? '', /:user\/vault-root-old-/);
  assert.match(ownerOf(await a.read('aws/sts/old')) ?? '', /:federated-user\/vault-[\w-]{26}$/);
  assert.match(
    (await a.write('aws/roles/reader', { mfa_serial_number: 'device' })).text('warnings'),
    /no MFA/,
  );
  await refused(a.read('aws/creds/reader'), /no MFA/);
});

test('STS falls back to the next endpoint when one is down, and not when it refuses', async () => {
  const { aws, a } = await awsWorld();
  await a.write('aws/config/root', { sts_fallback_endpoints: 'two.test', sts_fallback_regions: 'eu-west-1' });
  await a.write('aws/roles/deploy', ASSUMED);
  aws.intercept = ({ endpoint }) => (endpoint === '' ? 'unreached' : undefined);
  await a.write('aws/sts/deploy');
  assert.partialDeepStrictEqual(aws.calls.at(-1), { endpoint: 'two.test', region: 'eu-west-1' });
  aws.intercept = ({ endpoint }) => (endpoint === '' ? 'refused' : undefined);
  await refused(a.read('aws/sts/deploy'), /Error assuming role/);
});

test('a mistaken write is refused and changes nothing', async () => {
  const { a } = await awsWorld();
  const shown = () =>
    Promise.all(
      ['config/root', 'config/lease', 'roles/reader'].map(async (path) =>
        (await a.read(`aws/${path}`)).at('data'),
      ),
    );
  const before = await shown();
  for (const [path, body, reason] of [
    ['config/root', { iam_endpoint: 'unix:///run/iam' }, /iam_endpoint must be a URL/],
    ['config/root', { sts_endpoint: 'https://me:secret@host' }, /without a user, password or query$/],
    ['config/root', { region: 'other.test/' }, /must be an AWS region/],
    ['config/root', { sts_fallback_regions: 'eu-west-1' }, /the same length/],
    ['config/root', { username_template: '{{.Nobody}}' }, /invalid username template/],
    ['config/root', { role_arn: ROLE_ARN }, /not supported/],
    ['config/root', { rotation_policy: 'p' }, /not supported/],
    ['config/root', { access_key: '', rotation_period: 60 }, /needs an access_key/],
    ['config/root', { access_key: 'a\u00e9' }, /no access key ID has/],
    ['config/lease', { lease: '1h' }, /'lease_max' is a required/],
    ['config/lease', { lease: 'soon', lease_max: '1h' }, /Invalid lease/],
    ['roles/reader', { credential_type: 'session_token' }, /cannot supply a policy/],
    ['roles/reader', { role_arns: ROLE_ARN, max_sts_ttl: 900 }, /2 errors occurred/],
    ['roles/reader', { permissions_boundary_arn: ROLE_ARN }, /resource type of policy/],
    ['roles/reader', { max_sts_ttl: -1 }, /"max_sts_ttl": cannot provide negative value '-1'$/],
    ['roles/reader', { user_path: 'apps' }, /user_path is invalid/],
    ['roles/reader', { policy_document: '[]' }, /cannot parse policy document/],
    ['roles/reader', { policy_document: ' '.repeat(200_000) }, /longer than/],
    ['roles/reader', { arn: ROLE_ARN, policy_arns: 'a' }, /deprecated/],
    ['roles/a b', { credential_type: 'iam_user' }, /a role name/],
    ['creds/reader', { ttl: -1 }, /"ttl": cannot provide negative value '-1'$/],
  ] as const)
    await refused(a.send('update', `aws/${path}`, body), reason);
  assert.deepEqual(await shown(), before);
});

test("only a mount of the root namespace without any key uses the server's credentials", async () => {
  const { aws, a, own } = await awsWorld();
  aws.ambient = { region: () => undefined, keys: async () => own, forget: () => undefined };
  await a.write('aws/config/root', { access_key: '' });
  await a.write('aws/creds/reader');
  assert.deepEqual(aws.calls.at(-1)?.keys, own);
  await a.write('sys/namespaces/team');
  await a.write('team/sys/mounts/aws', { type: 'aws' });
  await a.write('team/aws/roles/own', { credential_type: 'session_token' });
  await refused(a.read('team/aws/creds/own'), /may not use the server's own/);
  await refused(a.send('update', 'aws/config/rotate-root'), /Cannot call config\/rotate-root/);
  assert.match((await a.write('aws/config/root', { access_key: 'AKIA' })).text('warnings'), /until both/);
  await refused(a.read('aws/creds/reader'), /needs both/);
});

test('a denial of a role holds at creds/ and sts/, and a denial of a whole path only there', async () => {
  const { a } = await awsWorld();
  const statuses = async (denied: string) => {
    const policy = `path "aws/*" { capabilities = ["read"] }\npath "aws/${denied}" { capabilities = ["deny"] }`;
    await a.write('sys/policies/acl/p', { policy });
    const token = (await a.write('auth/token/create', { policies: 'p' })).text('auth.client_token');
    return Promise.all(
      ['creds', 'sts'].map(async (path) => (await a.send('read', `aws/${path}/reader`, {}, token)).status),
    );
  };
  assert.deepEqual(await statuses('creds/reader'), [403, 403]);
  assert.deepEqual(await statuses('sts/read*'), [403, 403]);
  assert.deepEqual(await statuses('creds/*'), [403, 200]);
});

test('a revocation that fails in a deleted namespace is logged with its cause, and its lease can be looked up', async () => {
  const { sites, aws, a, pass } = await awsWorld();
  const { accessKeyId: access_key, secretAccessKey: secret_key } = aws.addUser('team');
  await a.write('sys/namespaces/team');
  await a.write('team/sys/mounts/aws', { type: 'aws' });
  await a.write('team/aws/config/root', { access_key, secret_key, max_retries: 0 });
  await a.write('team/aws/roles/reader', { credential_type: 'iam_user' });
  await a.read('team/aws/creds/reader');
  aws.intercept = () => 'unreached';
  await sites.settle(a.send('delete', 'sys/namespaces/team'));
  await pass(6);
  const { lines } = sites.env.log;
  const { lease_id, error } = lines.find(({ message }) => message === 'failed to revoke lease')?.fields ?? {};
  assert.equal(error, 'the call was unreached');
  assert.equal((await a.send('list', 'sys/leases/lookup/team/')).text('data.keys'), 'aws/');
  assert.match((await a.write('sys/leases/lookup', { lease_id })).text('data.revoke_error'), /unreached/);
  assert.equal(JSON.stringify(lines).includes(secret_key), false);
});
