import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { emptyCluster, exported, roundTrip } from '../../../testing/convert/exported.ts';

const USERS = { key_type: 'ca', allow_user_certificates: true, allowed_users: 'ops' };

async function withSsh(t: TestContext) {
  const cluster = await emptyCluster(t);
  await cluster.site.write('sys/mounts/ssh', { type: 'ssh' });
  const write = (path: string, body = {}) => cluster.site.write(`ssh/${path}`, body);
  await write('config/ca', { key_type: 'ed25519' });
  return { cluster, site: cluster.site, write };
}

test('issuers and roles return from OpenBao', async (t) => {
  const { cluster, site, write } = await withSsh(t);
  await write('issuers/import/second', { key_type: 'ec' });
  await write('roles/ca', {
    ...USERS,
    issuer_ref: 'second',
    ttl: '90m',
    not_before_duration: 45,
    allowed_user_key_lengths: { rsa: [4096] },
    allow_commas_in_identity_templates: true,
  });
  await write('roles/otp', { key_type: 'otp', default_user: 'ops', cidr_list: '10.0.0.0/8', port: 2222 });
  await write('config/zeroaddress', { roles: 'otp' });
  const { back, losses } = await roundTrip(t, cluster, { product: 'openbao' });
  assert.deepEqual(losses, []);
  for (const path of [
    'config/ca',
    'config/issuers',
    'issuer/second',
    'roles/ca',
    'roles/otp',
    'config/zeroaddress',
  ])
    assert.deepEqual(
      (await back.site.read(`ssh/${path}`)).at('data'),
      (await site.read(`ssh/${path}`)).at('data') ?? assert.fail(path),
    );
});

test('lists and flags are normalized, and never become wider', async (t) => {
  const { cluster, write } = await withSsh(t);
  await write('roles/otp', {
    key_type: 'otp',
    default_user: 'ops',
    exclude_cidr_list: '::ffff:10.9.0.0/16, 10.08.0.1, fe80::1%eth0',
  });
  await write('roles/ca', {
    ...USERS,
    allowed_extensions: ' *',
    allowed_critical_options: 'a, b',
    default_extensions: { 'permit-pty': true, 'permit-user-rc': false },
  });
  const { back } = await roundTrip(t, cluster);
  assert.equal(
    (await back.site.read('ssh/roles/otp')).at('data.exclude_cidr_list'),
    '10.9.0.0/16,10.8.0.1/32,fe80::1/128',
  );
  const role = await back.site.read('ssh/roles/ca');
  assert.deepEqual(
    ['allowed_extensions', 'allowed_critical_options', 'default_extensions'].map((name) =>
      role.at(`data.${name}`),
    ),
    [' *', 'a,b', { 'permit-pty': '' }],
  );
});

test('a role that would grant more on Vault is left out, also from the zero address', async (t) => {
  const { cluster, write } = await withSsh(t);
  await write('issuers/import/second', { key_type: 'ed25519' });
  const templated = (allowed_users: string) => ({ ...USERS, allowed_users, allowed_users_template: true });
  await write('roles/other', { ...USERS, issuer_ref: 'second' });
  await write('roles/flag', { ...USERS, default_extensions: { 'permit-pty': 'never' } });
  await write('roles/by-name', templated('{{identity.entity.metadata.id}}'));
  await write('roles/by-id', templated('{{identity.entity.id}}'));
  await write('config/zeroaddress', { roles: 'other,by-id' });
  const { back, losses, target } = await roundTrip(t, cluster);
  for (const reason of [
    /issuer\/.*one CA/,
    /roles\/other: .*issuer_ref/,
    /roles\/flag: .*flag/,
    /roles\/by-name: .*comma/,
  ])
    assert.match(losses.join('\n'), reason);
  assert.deepEqual((await back.call('list', 'ssh/roles/')).at('data.keys'), ['by-id']);
  const entry = [...target.scan('logical/')].find(({ key }) => key.endsWith('/zeroaddress'));
  assert.equal(new TextDecoder().decode(entry?.value()), '{"roles":["by-id"]}');
});

test('an unused one-time password is named, and its lease returns without it', async (t) => {
  const { cluster, site, write } = await withSsh(t);
  await write('roles/otp', { key_type: 'otp', default_user: 'ops', cidr_list: '10.0.0.0/8' });
  const created = await write('creds/otp', { ip: '10.1.2.3' });
  const otp = created.at('data.key');
  const { back, logins, losses } = await roundTrip(t, cluster, { tokenTexts: [site.keys.root] });
  assert.deepEqual(losses, []);
  assert.match(logins.join(), /ssh\/creds\/otp: its unused one-time passwords/);
  await back.site.write('sys/leases/lookup', { lease_id: created.at('lease_id') });
  assert.equal((await back.call('update', 'ssh/verify', { otp })).status, 400);
  await write('verify', { otp });
  assert.doesNotMatch((await exported(site)).logins.join(), /one-time/);
});
