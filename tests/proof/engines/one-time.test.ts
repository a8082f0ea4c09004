/** The engines for SSH and TOTP across a promotion. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rejoin, startPair } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';

test('a promoted cluster signs with the same CA, and refuses the passwords and codes that were spent', async (t) => {
  const { a, b } = await startPair(t);
  for (const type of ['ssh', 'totp']) await a.must('POST', `sys/mounts/${type}`, { type });
  const { public_key } = (await a.must('POST', 'ssh/config/ca', { key_type: 'ed25519' })).data;
  await a.must('POST', 'ssh/roles/ca', {
    key_type: 'ca',
    allow_user_certificates: true,
    allowed_users: 'alice',
  });
  await a.must('POST', 'ssh/roles/otp', { key_type: 'otp', default_user: 'alice', cidr_list: '10.0.0.0/8' });
  const password = () => a.must('POST', 'ssh/creds/otp', { ip: '10.0.0.7' });
  const [spent, kept, revoked] = [await password(), await password(), await password()];
  const late = await password();
  await a.must('POST', 'ssh/verify', { otp: spent.data.key });
  const { url } = (
    await a.must('POST', 'totp/keys/used', { generate: true, issuer: 'i', account_name: 'a', period: '1h' })
  ).data;
  await a.must('POST', 'totp/keys/unused', { url });
  const code = await a.read('totp/code/used');
  await a.must('POST', 'totp/code/used', code);
  await settled(a, b);
  await b.node.stop('SIGKILL');
  await a.must('POST', 'ssh/verify', { otp: late.data.key });
  await a.node.stop('SIGKILL');
  await b.resume();
  await b.promote();

  assert.equal((await b.call('GET', 'ssh/public_key', undefined, { token: '' })).text, public_key);
  const { signed_key } = (await b.must('POST', 'ssh/issue/ca', { key_type: 'ec', valid_principals: 'alice' }))
    .data;
  const blob = (line: string) => Buffer.from(line.split(' ')[1] ?? '', 'base64');
  assert.ok(blob(signed_key).includes(blob(public_key)));
  await b.must('POST', 'sys/leases/revoke', { lease_id: revoked.lease_id });
  const statuses = [];
  for (const { data } of [spent, revoked, kept, kept])
    statuses.push((await b.call('POST', 'ssh/verify', { otp: data.key }, { token: '' })).status);
  assert.deepEqual(statuses, [400, 400, 200, 400]);
  assert.match((await b.call('POST', 'totp/code/used', code)).text, /already used/);
  assert.deepEqual((await b.must('POST', 'totp/code/unused', code)).data, { valid: true });

  // The failover lost one use, and the former primary reports it.
  await a.resume();
  await rejoin(a, b, 'back');
  await until(
    'the set is reviewed',
    async () => (await b.read('sys/replication/dr/put-back')).sets[0]?.unapplied_revocations?.length === 0,
  );
  assert.equal((await b.call('POST', 'ssh/verify', { otp: late.data.key })).status, 400);
});
