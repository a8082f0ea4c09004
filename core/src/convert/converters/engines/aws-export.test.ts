import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ROOT_KEY, type RootKey } from '../../../backends/accounts/aws-root-key.ts';
import { setUserState } from '../../../backends/accounts/serials.ts';
import { RETIRED } from '../../../backends/engines/aws/static-role.ts';
import { FakeAws } from '../../../base/testing/aws.ts';
import { mountPrefix } from '../../../model/mounts/mount.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import { POLICY, ROLE_ARN } from '../../../testing/backends/aws.ts';
import { engineSource } from '../../../testing/convert/engine.ts';
import { exported, roundTrip } from '../../../testing/convert/exported.ts';

async function awsCluster(t: TestContext) {
  const { env, convert } = engineSource(t, 'aws');
  const aws = new FakeAws(env.clock);
  const keys = aws.addUser('engine');
  aws.addUser('app');
  const cluster = await convert({ aws });
  const { site } = cluster;
  await site.write('aws/config/root', { access_key: keys.accessKeyId, secret_key: keys.secretAccessKey });
  await site.write('aws/config/lease', { lease: '1h', lease_max: '5h' });
  await site.write('aws/roles/user', {
    credential_type: 'iam_user',
    policy_document: POLICY,
    user_path: '/apps/',
  });
  await site.write('aws/static-roles/app', { username: 'app', rotation_period: '24h' });
  const uuid = String((await site.read('sys/mounts/aws')).at('data.uuid'));
  const prefix = mountPrefix({ table: 'mounts', uuid, local: false });
  const store = (work: (view: Tx) => void) =>
    site.vault.core.store.transact(async (tx) => work(viewOf(tx, prefix)));
  return { cluster, site, keys, store };
}

test('the account, roles, static keys and leases return', async (t) => {
  const { cluster, site } = await awsCluster(t);
  await site.read('aws/creds/user');
  const { back, losses } = await roundTrip(t, cluster);
  assert.deepEqual(losses, []);
  for (const path of ['config/root', 'config/lease', 'roles/user', 'static-roles/app', 'static-creds/app'])
    assert.deepEqual(
      (await back.site.read(`aws/${path}`)).at('data'),
      (await site.read(`aws/${path}`)).at('data'),
    );
  const leases = async (at: typeof site) =>
    (await at.send('list', 'sys/leases/lookup/aws/creds/user/')).at('data.keys');
  assert.deepEqual(await leases(back.site), await leases(site));
});

test('an MFA device, retired keys and a user without a lease are losses', async (t) => {
  const { site, store } = await awsCluster(t);
  await site.write('aws/roles/guarded', {
    credential_type: 'assumed_role',
    role_arns: ROLE_ARN,
    mfa_serial_number: 'device',
  });
  await store((view) => {
    putJson(view, `${RETIRED}AKIAOLD`, { role: { username: 'former' }, keyIds: ['AKIAOLD'] });
    setUserState(view, { connection: 'iam', epoch: 'first', serial: 7 }, 'intended');
  });
  const losses = (await exported(site)).losses.join('\n');
  for (const loss of [
    /roles\/guarded: not exported: .*mfa_serial_number/,
    /the IAM user former/,
    /it has no lease/,
  ])
    assert.match(losses, loss);
  assert.doesNotMatch(losses, /AKIAOLD/);
});

test('the mount stays behind while AWS may accept only the previous root key', async (t) => {
  const { site, store, keys } = await awsCluster(t);
  const root: RootKey = {
    keys: { ...keys, accessKeyId: 'AKIANEW' },
    time: 0,
    previous: { keys, user: 'engine' },
  };
  await store((view) => putJson(view, ROOT_KEY, root));
  assert.match(
    (await exported(site)).losses.join(),
    /^aws\/: the mount is not exported: .*let the rotation finish/,
  );
});
