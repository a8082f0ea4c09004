/** AWS logins on real servers, with moto as AWS, and with Vault as a client and as the source of an import. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { DocumentSigner } from '@holdfast/core/backends/auth/aws/testing/signer';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import {
  joinPerformanceSet,
  rejoin,
  type Site,
  startPair,
  startSite,
} from '../../../tools/cluster/builder.ts';
import { expectExit, runCli, sourceEnv } from '../../../tools/cluster/cli.ts';
import { Daemon } from '../../../tools/cluster/daemon.ts';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { needVault } from '../../../tools/need.ts';
import { type Moto, startMoto } from '../moto.ts';
import { vaultServer } from './openbao/beside.ts';

type Server = { must(method: string, path: string, body?: object): Promise<AnyJson> };

const ACCOUNT = '123456789012';
const SIGNER = new DocumentSigner('rsa');
const NO_METADATA = { AWS_EC2_METADATA_DISABLED: 'true' };

async function awsAccount(moto: Moto) {
  const ann = await moto.addUser('ann');
  // moto loads EC2 at the first call, which can outlast the deadline of that call.
  await until('EC2 answers', () => moto.call('ec2', 'DescribeInstances').then(Boolean, () => false));
  const started = await moto.call('ec2', 'RunInstances', { ImageId: 'ami-1', MinCount: 2, MaxCount: 2 });
  const instances: string[] = started.instancesSet.item.map(({ instanceId }: AnyJson) => instanceId);
  await moto.checkKeys();
  let users = 0;
  const tag = async (server: Server, instance: number): Promise<string> => {
    const { data } = await server.must('POST', 'auth/aws/role/hosts/tag', { policies: 'a' });
    await moto.call('ec2', 'CreateTags', {
      ResourceId: [instances[instance] ?? ''],
      Tag: [{ Key: 'Role', Value: data.tag_value }],
    });
    return data.tag_value;
  };
  return {
    ann,
    instances,
    tag,
    /** Sets up the mount, and returns the name of its IAM user. */
    async setUp(server: Server): Promise<string> {
      const user = `server-${++users}`;
      const { accessKeyId: access_key, secretAccessKey: secret_key } = await moto.addUser(user);
      const { endpoint } = moto;
      const endpoints = { endpoint, iam_endpoint: endpoint, sts_endpoint: endpoint, sts_region: 'us-east-1' };
      await server.must('POST', 'sys/auth/aws', { type: 'aws' });
      for (const [path, body] of Object.entries({
        'config/client': { access_key, secret_key, ...endpoints, iam_server_id_header_value: 'prod' },
        'config/certificate/test': { aws_public_cert: SIGNER.certificate, type: 'identity' },
        'role/ann': { bound_iam_principal_arn: `arn:aws:iam::${ACCOUNT}:user/ann`, token_policies: 'people' },
        'role/hosts': { auth_type: 'ec2', bound_ami_id: 'ami-1', role_tag: 'Role', token_policies: 'a,b' },
      }))
        await server.must('POST', `auth/aws/${path}`, body);
      await tag(server, 0);
      return user;
    },
    ec2Login(instance: number, nonce: string) {
      const place = { instanceId: instances[instance], accountId: ACCOUNT, region: 'us-east-1' };
      const document = { ...place, imageId: 'ami-1', pendingTime: '2024-01-01T00:00:00Z' };
      return ['POST', 'auth/aws/login', { role: 'hosts', nonce, ...SIGNER.identity(document) }] as const;
    },
    cliLogin(site: Site, secret = ann.secretAccessKey) {
      const keys = { AWS_ACCESS_KEY_ID: ann.accessKeyId, AWS_SECRET_ACCESS_KEY: secret, ...NO_METADATA };
      const args = ['login', '-method=aws', '-no-store', '-format=json', 'header_value=prod'];
      return runCli(args, { env: { ...site.node.clientEnv(''), ...keys } });
    },
  };
}

const renew = (site: Site, token: string) => site.must('POST', 'auth/token/renew-self', {}, { token });

test('AWS logins', async (suite) => {
  const moto = await startMoto(suite);
  const { ann, instances, setUp, tag, ec2Login, cliLogin } = await awsAccount(moto);

  await suite.test(
    'a failover keeps nonces and a rotated key, and the rejoin applies the lost ones',
    async (t) => {
      const { a, b } = await startPair(t);
      const UserName = await setUp(a);
      assert.match((await cliLogin(a, 'wrong')).stderr, /SignatureDoesNotMatch/);
      const person = JSON.parse((await cliLogin(a)).stdout).auth;
      const host = (await a.must(...ec2Login(0, 'first'))).auth;
      const { access_key } = (await a.must('POST', 'auth/aws/config/rotate-root', {})).data;
      await until('the old key is deleted', async () => {
        const { AccessKeyMetadata } = await moto.call('iam', 'ListAccessKeys', { UserName });
        return AccessKeyMetadata.member.AccessKeyId === access_key;
      });
      const denied = await tag(a, 1);
      await settled(a, b);
      await b.node.stop('SIGKILL');
      await a.must(...ec2Login(1, 'lost'));
      await a.must('POST', `auth/aws/roletag-denylist/${btoa(denied)}`);
      await renew(a, host.client_token);
      await a.node.stop('SIGKILL');
      await b.resume();
      await b.promote();
      for (const { client_token } of [person, host]) await renew(b, client_token);
      assert.match((await b.call(...ec2Login(0, 'other'))).text, /client nonce mismatch/);
      await b.must(...ec2Login(0, 'first'));

      await a.resume();
      await rejoin(a, b, 'back');
      await until(
        'the set is known',
        async () => (await b.read('sys/replication/dr/put-back')).sets.length > 0,
      );
      assert.match((await b.call(...ec2Login(1, 'lost'))).text, /deny listed/);
      await tag(b, 1);
      assert.match((await b.call(...ec2Login(1, 'other'))).text, /client nonce mismatch/);
    },
  );

  await suite.test('a performance secondary has its own access list, and shares the deny list', async (t) => {
    const [eu, us] = await Promise.all([startSite(t, 'eu'), startSite(t, 'us')]);
    await setUp(eu);
    const policy = 'path "auth/aws/*" { capabilities = ["create", "update", "delete"] }';
    await eu.putPolicy('people', policy);
    await eu.must(...ec2Login(0, 'eu'));
    await joinPerformanceSet(eu, us);
    await renew(us, (await us.must(...ec2Login(0, 'us'))).auth.client_token);
    assert.match((await us.call(...ec2Login(0, 'eu'))).text, /client nonce mismatch/);
    const token: string = JSON.parse((await cliLogin(us)).stdout).auth.client_token;
    await us.must('DELETE', `auth/aws/identity-accesslist/${instances[0]}`, undefined, { token });
    await us.must('POST', 'auth/aws/tidy/identity-accesslist', {}, { token });
    await us.must(...ec2Login(0, 'new'));
    assert.match((await eu.call(...ec2Login(0, 'new'))).text, /client nonce mismatch/);
    await us.must('POST', 'auth/aws/config/rotate-root', {}, { token });
    const denied = await tag({ must: (method, path, body) => us.must(method, path, body, { token }) }, 0);
    await us.must('POST', `auth/aws/roletag-denylist/${btoa(denied)}`, {}, { token });
    for (const site of [eu, us]) assert.match((await site.call(...ec2Login(0, 'eu'))).text, /deny listed/);
  });

  await suite.test(
    "an import from Vault keeps entities, nonces and tags, and Vault's agent logs in",
    async (t) => {
      const [vault, site] = await Promise.all([vaultServer(t), startSite(t, 'import')]);
      await setUp(vault);
      const before = (await vault.must(...ec2Login(0, 'first'))).auth;
      await vault.must('POST', `auth/aws/roletag-denylist/${btoa(await tag(vault, 1))}`, {});
      expectExit(await site.cli(['operator', 'import', '-source-raw'], { env: sourceEnv(vault) }));
      assert.match((await site.call(...ec2Login(0, 'other'))).text, /client nonce mismatch/);
      assert.match((await site.call(...ec2Login(1, 'first'))).text, /deny listed/);
      const { auth } = await site.must(...ec2Login(0, 'first'));
      assert.deepEqual([auth.entity_id, auth.policies], [before.entity_id, ['a', 'default']]);

      const [config, sink] = [join(site.node.folder, 'agent.json'), join(site.node.folder, 'sink')];
      const keys = { access_key: ann.accessKeyId, secret_key: ann.secretAccessKey };
      const method = { type: 'aws', config: { type: 'iam', role: 'ann', header_value: 'prod', ...keys } };
      const auto_auth = { method: [method], sinks: [{ sink: { type: 'file', config: { path: sink } } }] };
      writeFileSync(
        config,
        JSON.stringify({ vault: { address: site.node.address, ca_cert: site.node.tls.caFile }, auto_auth }),
      );
      const agent = new Daemon(t, [
        'env',
        'AWS_EC2_METADATA_DISABLED=true',
        `HOME=${site.node.folder}`,
        needVault(),
        'agent',
        `-config=${config}`,
      ]);
      await agent.start(async () => existsSync(sink) && agent.output.includes('renewed auth token'));
      assert.deepEqual((await renew(site, readFileSync(sink, 'utf8'))).auth.policies, ['default', 'people']);
    },
  );
});
