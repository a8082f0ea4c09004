/** The SSH and TOTP secrets engines. */
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import type { Site } from '../../../../tools/cluster/builder.ts';
import { type Area, findingAt } from '../area.ts';
import { mountEngine, revoke } from '../engine.ts';

const CA_ROLE = {
  key_type: 'ca',
  allow_user_certificates: true,
  allow_host_certificates: true,
  default_user: 'ops',
  allowed_users: 'ops,dev',
  ttl: '90m',
  max_ttl: '3h',
  not_before_duration: 45,
  allowed_domains: 'example.com',
  allow_bare_domains: true,
  allow_subdomains: true,
  allow_empty_principals: true,
  default_extensions: { 'permit-pty': '' },
  allowed_extensions: 'permit-pty',
  default_critical_options: { 'force-command': 'true' },
  allowed_critical_options: 'force-command',
  default_user_template: true,
  allowed_users_template: true,
  allowed_domains_template: true,
  default_extensions_template: true,
  allow_commas_in_identity_templates: true,
  allow_user_key_ids: true,
  key_id_format: '{{role_name}}',
  allowed_user_key_lengths: { rsa: [3072, 4096], ed25519: 0 },
  algorithm_signer: 'rsa-sha2-512',
};
const TOTP_SECRET = { text: '12345678901234567890', base32: 'GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ' };

const sshAndTotp: Area = async (source, { name, exported }) => {
  const ssh = await mountEngine(source, 'ssh', 'ssh');
  const totp = await mountEngine(source, 'totp', 'totp');
  const { public_key } = await ssh.write(source, 'config/ca', { key_type: 'ed25519' });
  const issuerPaths = name === 'openbao' ? ['issuer/second', 'config/issuers', 'issuers?list=true'] : [];
  if (name === 'openbao') await ssh.write(source, 'issuers/import/second', { key_type: 'ec' });
  await ssh.write(source, 'roles/plain', {
    key_type: 'ca',
    allow_user_certificates: true,
    allowed_users: 'ops',
  });
  const sshPaths = await ssh.fill({
    'roles/full': { ...CA_ROLE, ...(name === 'openbao' && { issuer_ref: 'second' }) },
    'roles/anywhere': { key_type: 'otp', default_user: 'ops' },
    'roles/otp': {
      key_type: 'otp',
      default_user: 'ops',
      allowed_users: 'dev',
      cidr_list: '10.0.0.0/8',
      exclude_cidr_list: '10.9.0.0/16',
      port: 2222,
    },
    'config/zeroaddress': { roles: 'anywhere' },
  });
  const password = (site = source) => site.must('POST', 'ssh/creds/otp', { ip: '10.1.2.3', username: 'dev' });
  const [unused, spent, leased] = [await password(), await password(), await password()];
  await ssh.write(source, 'verify', { otp: spent.data.key });
  await source.putPolicy('ssh', 'path "ssh/issue/*" { capabilities = ["update"] }');
  await source.must('POST', 'auth/token/roles/ssh', {
    allowed_entity_aliases: 'ssh',
    allowed_policies: 'ssh',
  });
  const { auth } = await source.must('POST', 'auth/token/create/ssh', { entity_alias: 'ssh' });
  await source.must('POST', `identity/entity/id/${auth.entity_id}`, { metadata: { logins: 'ops,dev' } });
  await ssh.write(source, 'roles/listed', {
    key_type: 'ca',
    allow_user_certificates: true,
    allowed_users_template: true,
    allowed_users: '{{identity.entity.metadata.logins}}',
  });
  const signsFromList = async (site: Site) =>
    (
      await site.call(
        'POST',
        'ssh/issue/listed',
        { key_type: 'ed25519', valid_principals: 'dev' },
        { token: auth.client_token },
      )
    ).status === 200;
  const signedFromList = await signsFromList(source);
  const totpPaths = await totp.fill({
    'keys/plain': { generate: true, issuer: 'example', account_name: 'ann', qr_size: 0 },
    'keys/strict': { key: 'mfrgg', algorithm: 'SHA256', skew: 0 },
    'keys/ann@example.com': { key: TOTP_SECRET.base32, algorithm: 'SHA512', digits: 8, period: 600 },
  });

  return {
    'SSH roles and CAs read the same': await ssh.sameReads(
      [...sshPaths, ...issuerPaths],
      name === 'openbao' ? [] : ['allow_commas_in_identity_templates'],
    ),
    // Holdfast does not show an issuer_ref of "default".
    'an SSH role with defaults reads the same': await ssh.sameReads(['roles/plain'], ['issuer_ref']),
    'TOTP keys read the same': await totp.sameReads(totpPaths),
    async 'the same CA signs'(target) {
      assert.equal((await ssh.read(target, 'config/ca')).public_key, public_key);
      const { signed_key } = await ssh.write(target, 'issue/plain', {
        key_type: 'ed25519',
        valid_principals: 'ops',
      });
      assert.ok(atob(signed_key.trim().split(' ')[1]).includes(atob(public_key.trim().split(' ')[1])));
    },
    async 'a template may stand for a list where the source allowed that'(target) {
      assert.equal(await signsFromList(target), signedFromList);
    },
    async 'a one-time password works once, and ends with its lease'(target) {
      // Holdfast has only the hash of a password, so an export cannot carry it.
      if (exported) assert.match(findingAt(exported.report().logins, 'ssh/creds/otp'), /one-time passwords/);
      const otp = (exported ? await password(target) : unused).data.key;
      assert.deepEqual(await ssh.write(target, 'verify', { otp }), {
        ip: '10.1.2.3',
        role_name: 'otp',
        username: 'dev',
      });
      await ssh.refuses(target, 'verify', { otp }, /OTP not found/);
      await revoke(target, leased);
      for (const { data } of [unused, spent, leased])
        await ssh.refuses(target, 'verify', { otp: data.key }, /OTP not found/);
    },
    async 'the code of an authenticator is valid'(target) {
      const period = Buffer.alloc(8);
      period.writeUInt32BE(Math.floor(Date.now() / 600_000), 4);
      const mac = createHmac('sha512', TOTP_SECRET.text).update(period).digest();
      const code = String((mac.readUInt32BE(mac.readUInt8(63) & 15) & 0x7fffffff) % 1e8).padStart(8, '0');
      assert.ok((await totp.write(target, 'code/ann@example.com', { code })).valid);
    },
  };
};
export default sshAndTotp;
