/** The AWS secrets engine, with moto. OpenBao lacks it. */
import assert from 'node:assert/strict';
import type { AnyJson } from '../../../../tools/cluster/api.ts';
import { until } from '../../../../tools/cluster/node.ts';
import { ALLOW_ALL, startMoto } from '../../moto.ts';
import type { Area } from '../area.ts';
import { lackingEngine, mountEngine, renew, revoke } from '../engine.ts';

const IAM = 'arn:aws:iam::123456789012';

const awsEngine: Area = async (source, { name, t, exported }) => {
  if (name === 'openbao')
    return exported?.origin === 'holdfast' ? lackingEngine(source, 'aws-engine', 'aws', exported) : {};
  const moto = await startMoto(t);
  const { endpoint } = moto;
  const { write, read, fill, sameReads, refuses } = await mountEngine(source, 'aws-engine', 'aws');
  const { accessKeyId: access_key, secretAccessKey: secret_key } = await moto.addUser('engine');
  await moto.addUser('app');
  const paths = await fill({
    'config/root': {
      access_key,
      secret_key,
      region: 'us-east-1',
      iam_endpoint: endpoint,
      sts_endpoint: endpoint,
      sts_region: 'us-east-1',
      sts_fallback_endpoints: endpoint,
      sts_fallback_regions: 'us-west-1',
      max_retries: 2,
      username_template: 'v-{{.PolicyName}}-{{random 20}}',
    },
    'config/lease': { lease: '1h', lease_max: '5h' },
    'roles/plain': { credential_type: 'iam_user', policy_document: ALLOW_ALL },
    'roles/legacy': { policy: ALLOW_ALL },
    'roles/cut': {
      credential_type: 'iam_user',
      policy_arns: `${IAM}:policy/missing`,
      iam_groups: 'staff',
      iam_tags: { team: 'pay' },
      user_path: '/apps/',
      permissions_boundary_arn: `${IAM}:policy/boundary`,
    },
    'roles/assumed': {
      credential_type: 'assumed_role',
      role_arns: `${IAM}:role/deploy`,
      session_tags: { team: 'pay' },
      external_id: 'shop',
      default_sts_ttl: '20m',
      max_sts_ttl: '2h',
    },
    'roles/session': { credential_type: 'session_token', mfa_serial_number: `${IAM}:mfa/ann` },
    'static-roles/app': { username: 'app', rotation_period: '24h' },
  });
  await write(source, 'config/rotate-root');
  const [user, session] = [
    await source.must('GET', 'aws-engine/creds/plain'),
    await source.must('GET', 'aws-engine/sts/assumed'),
  ];
  await refuses(source, 'creds/cut', {}, /attaching user policy/);
  const hasCutUser = async () => JSON.stringify(await moto.call('iam', 'ListUsers')).includes('v-cut-');
  // Holdfast deletes such a user at once.
  assert.equal(await hasCutUser(), exported?.origin !== 'holdfast');
  const app = await read(source, 'static-creds/app');
  const use = (data: AnyJson) =>
    moto.call('iam', 'ListUsers', {}, { accessKeyId: data.access_key, secretAccessKey: data.secret_key });
  await moto.checkKeys();

  return {
    'settings, roles and keys read the same': await sameReads([...paths, 'static-creds/app']),
    async 'the rotated root key and the key of a static role work'(target) {
      await use(await read(target, 'creds/plain'));
      await use(app);
    },
    async 'leases are renewed and revoked'(target) {
      assert.equal(await renew(target, user, 7200), 7200);
      await use(user.data);
      for (const held of [user, session]) await revoke(target, held);
      await assert.rejects(use(user.data), { kind: 'denied' });
    },
    async 'a user whose creation was cut off has a lease'(target) {
      await target.must('PUT', 'sys/leases/revoke-prefix/aws-engine/creds', {});
      await until('the user is deleted', async () => !(await hasCutUser()));
    },
  };
};
export default awsEngine;
