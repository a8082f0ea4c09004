/** The AWS secrets engine on real servers, against moto with its checks of signatures and permissions turned on. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import { activatePerformance, type Site, startPair, startSite } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { ALLOW_ALL, startMoto } from '../moto.ts';

const ONLY_LOOKS = ALLOW_ALL.replace('"*"', '"iam:List*"');
const TRUST = JSON.stringify({
  Version: '2012-10-17',
  Statement: [{ Effect: 'Allow', Action: 'sts:AssumeRole', Principal: { AWS: '*' } }],
});

test('the AWS secrets engine against moto', async (t) => {
  const [moto, { a, b }] = await Promise.all([startMoto(t), startPair(t)]);
  const { endpoint } = moto;
  await moto.checkKeys();
  const iam = (action: string, parameters = {}, { access_key, secret_key, session_token }: AnyJson = {}) => {
    const keys = access_key && {
      accessKeyId: access_key,
      secretAccessKey: secret_key,
      sessionToken: session_token ?? undefined,
    };
    return moto.call('iam', action, parameters, keys);
  };
  const members = (list: AnyJson): AnyJson[] => [list.member ?? []].flat();
  const dynamicUsers = async () =>
    members((await iam('ListUsers')).Users).filter(({ UserName }) => UserName.startsWith('vault-'));
  const keysOf = async (UserName: string) =>
    members((await iam('ListAccessKeys', { UserName })).AccessKeyMetadata).map(
      ({ AccessKeyId }) => AccessKeyId,
    );
  const read = (site: Site, path: string) => site.read(`aws/${path}`);
  async function mount(site: Site, user: string): Promise<void> {
    const { accessKeyId: access_key, secretAccessKey: secret_key } = await moto.addUser(user);
    await site.must('POST', 'sys/mounts/aws', { type: 'aws' });
    await site.must('POST', 'aws/config/root', {
      access_key,
      secret_key,
      iam_endpoint: endpoint,
      sts_endpoint: endpoint,
    });
    await site.must('POST', 'aws/roles/reader', { credential_type: 'iam_user', policy_document: ONLY_LOOKS });
  }
  await mount(a, 'engine');

  await t.test('an IAM user has the permissions of its role until its lease is revoked', async () => {
    const policy = (await iam('CreatePolicy', { PolicyName: 'looks', PolicyDocument: ONLY_LOOKS })).Policy
      .Arn;
    await iam('CreateGroup', { GroupName: 'staff' });
    const role = [
      `policy_arns=${policy}`,
      `permissions_boundary_arn=${policy}`,
      'iam_groups=staff',
      'iam_tags=a=b c',
    ];
    await a.command('write', 'aws/roles/full', 'credential_type=iam_user', 'user_path=/apps/', ...role);
    const { data, lease_id } = await a.must('GET', 'aws/creds/full');
    const [{ UserName, Path }] = (await dynamicUsers()) as [AnyJson];
    assert.deepEqual(
      [Path, members((await iam('ListUserTags', { UserName }, data)).Tags)],
      ['/apps/', [{ Key: 'a', Value: 'b c' }]],
    );
    await assert.rejects(iam('CreateUser', { UserName: 'more' }, data), { code: 'AccessDenied' });
    await a.must('PUT', 'sys/leases/revoke', { lease_id, sync: true });
    assert.deepEqual(await dynamicUsers(), []);
    await assert.rejects(iam('ListUsers', {}, data), { kind: 'denied' });
  });

  await t.test('STS gives assumed roles, federation tokens and session tokens', async () => {
    const { Arn } = (await iam('CreateRole', { RoleName: 'deploy', AssumeRolePolicyDocument: TRUST })).Role;
    await iam('PutRolePolicy', { RoleName: 'deploy', PolicyName: 'looks', PolicyDocument: ONLY_LOOKS });
    await iam('PutGroupPolicy', { GroupName: 'staff', PolicyName: 'looks', PolicyDocument: ONLY_LOOKS });
    for (const [credential_type, more] of Object.entries({
      assumed_role: { role_arns: Arn, iam_groups: 'staff', session_tags: { team: 'pay' } },
      federation_token: { policy_document: ONLY_LOOKS },
      session_token: {},
    })) {
      await a.must('POST', `aws/roles/${credential_type}`, { credential_type, ...more });
      const { data, renewable } = await a.must('POST', `aws/sts/${credential_type}`, { ttl: '20m' });
      assert.ok(data.session_token && data.ttl <= 1200 && !renewable, credential_type);
    }
    await iam('ListUsers', {}, await read(a, 'creds/assumed_role'));
  });

  await t.test(
    'a promoted secondary has keys that work, and deletes the user that it never learned of',
    async () => {
      await moto.addUser('app');
      await a.must('POST', 'aws/static-roles/app', { username: 'app', rotation_period: '1h' });
      const { access_key } = (await a.must('POST', 'aws/config/rotate-root')).data;
      await until('the previous key is deleted', async () => String(await keysOf('engine')) === access_key);
      await a.must('POST', 'aws/config/lease', { lease: '1h', lease_max: '1h' });
      await settled(a, b);
      await b.node.stop('SIGKILL');
      const lost = await read(a, 'creds/reader');
      assert.match(String((await a.must('POST', 'aws/config/rotate-root')).warnings), /is still valid/);
      await a.node.stop('SIGKILL');
      await b.resume();
      await b.promote();
      await until(
        'the user has a lease',
        async () => (await b.call('LIST', 'sys/leases/lookup/aws/creds/reader')).status === 200,
      );
      for (const keys of [lost, await read(b, 'static-creds/app'), await read(b, 'creds/reader')])
        await iam('ListUsers', {}, keys);
      await b.must('PUT', 'sys/leases/revoke-prefix/aws/creds/reader', { sync: true });
      assert.deepEqual(await dynamicUsers(), []);
    },
  );

  await t.test(
    'a performance secondary forwards a rotation, and creates users while its primary is down',
    async (t) => {
      const [primary, secondary] = await Promise.all([startSite(t, 'eu'), startSite(t, 'us')]);
      await mount(primary, 'regional');
      await primary.putPolicy('aws', 'path "*" { capabilities = ["read", "update", "sudo"] }');
      await primary.must('POST', 'sys/auth/userpass', { type: 'userpass' });
      await primary.must('POST', 'auth/userpass/users/ann', { password: 'p', policies: 'aws' });
      await activatePerformance(primary, secondary);
      secondary.rootToken = await until('a login works', async () => {
        const { json } = await secondary.tryLogin('auth/userpass/login/ann', { password: 'p' });
        return json?.auth?.client_token;
      });
      const { access_key } = (await secondary.must('POST', 'aws/config/rotate-root')).data;
      assert.deepEqual(
        [await keysOf('regional'), (await read(secondary, 'config/root')).access_key],
        [[access_key], access_key],
      );
      await primary.node.stop('SIGKILL');
      const { data, lease_id } = await secondary.must('GET', 'aws/creds/reader');
      await iam('ListUsers', {}, data);
      await secondary.must('PUT', 'sys/leases/revoke', { lease_id, sync: true });
      assert.deepEqual(await dynamicUsers(), []);
    },
  );
});
