/** SSH roles that the target would read otherwise, CAs of every type, and used TOTP codes. */
import assert from 'node:assert/strict';
import type { Site } from '../../../../tools/cluster/builder.ts';
import { type ExportArea, findingAt } from '../area.ts';
import { mountEngine } from '../engine.ts';

const USERS = {
  key_type: 'ca',
  allow_user_certificates: true,
  allowed_users: 'ops, dev',
  default_user: 'ops',
};
const ADDRESSES = [
  '10.1.2.3',
  '10.9.0.1',
  '10.8.0.1',
  '10.7.0.1',
  '192.0.2.1',
  '192.0.2.2',
  'fd00::1',
  'fd00::2',
];
const ASKED = [
  {},
  { valid_principals: 'dev' },
  { valid_principals: 'root' },
  { cert_type: 'host', valid_principals: 'ops' },
  { ttl: '3h' },
  { key_id: 'mine' },
  { key_type: 'ec' },
  { extensions: { 'permit-user-rc': '' } },
  { extensions: { 'permit-X11-forwarding': '' } },
  { critical_options: { 'source-address': '10.0.0.0/8' } },
  { critical_options: { other: 'a' } },
];

const ownSshAndTotp: ExportArea = async (source, { name, exported }) => {
  const ssh = await mountEngine(source, 'own-ssh', 'ssh');
  const totp = await mountEngine(source, 'own-totp', 'totp');
  const loss = (path: string) => findingAt(exported.report().losses, `own-ssh/${path}`);
  await ssh.write(source, 'config/ca', { key_type: 'rsa', key_bits: 2048, issuer_name: 'first' });
  const second = await ssh.write(source, 'issuers/import/second', { key_type: 'ec', key_bits: 384 });
  await ssh.fill({
    'roles/second': { ...USERS, issuer_ref: second.issuer_id.toUpperCase() },
    'roles/templated': { ...USERS, allowed_users: '{{identity.entity.name}}', allowed_users_template: true },
    'roles/lenient': {
      ...USERS,
      issuer_ref: 'first',
      max_ttl: '2h',
      allowed_user_key_lengths: { ed25519: 0 },
      allowed_extensions: 'permit-pty, permit-user-rc',
      allowed_critical_options: 'force-command, source-address',
      default_extensions: { 'permit-pty': true, 'permit-port-forwarding': false },
    },
    'roles/blank': { ...USERS, allowed_extensions: ' *', allowed_critical_options: ' ' },
    'roles/ranges': {
      key_type: 'otp',
      default_user: 'ops',
      cidr_list: '10.0.0.0/8, 192.0.2.1, fd00::1',
      exclude_cidr_list: '::ffff:10.9.0.0/16, 10.08.0.0/16',
    },
  });
  const requests = [
    ...ADDRESSES.map((ip) => ['creds/ranges', { ip }] as const),
    ...['lenient', 'blank'].flatMap((role) =>
      ASKED.map((body) => [`issue/${role}`, { key_type: 'ed25519', ...body }] as const),
    ),
  ];
  const decisions = async (site: Site) => {
    const found: string[] = [];
    for (const [path, body] of requests)
      found.push(
        `${path} ${JSON.stringify(body)} ${(await site.call('POST', `own-ssh/${path}`, body)).status}`,
      );
    return found;
  };
  const before = await decisions(source);
  const certificate = async (site: Site, role: string) =>
    atob((await ssh.write(site, `issue/${role}`, { key_type: 'ed25519' })).signed_key.trim().split(' ')[1]);
  await totp.write(source, 'keys/used', { key: 'mfrgg', period: 3600 });
  await totp.write(source, 'code/used', await totp.read(source, 'code/used'));

  return {
    async 'requests get the same decisions'(target) {
      assert.deepEqual(await decisions(target), before);
    },
    async 'a flag that is false stays out of the certificate'(target) {
      assert.deepEqual((await certificate(target, 'lenient')).match(/permit-[a-z-]+/g), ['permit-pty']);
    },
    async 'no role signs with another issuer, or lets a template add principals'(target) {
      if (name === 'openbao') {
        assert.ok(
          (await certificate(target, 'second')).includes(atob(second.public_key.trim().split(' ')[1])),
        );
        return assert.equal(
          (await ssh.read(target, 'roles/templated')).allow_commas_in_identity_templates,
          false,
        );
      }
      assert.match(loss(`issuer/${second.issuer_id}`), /one CA/);
      assert.match(loss('roles/second'), /issuer_ref/);
      assert.match(loss('roles/templated'), /comma/);
      assert.deepEqual((await ssh.read(target, 'roles?list=true')).keys, ['blank', 'lenient', 'ranges']);
    },
    async 'a used code that is still valid is named'(target) {
      assert.match(findingAt(exported.report().warnings, 'own-totp/keys/used'), /valid once more/);
      const { code } = await totp.read(target, 'code/used');
      assert.ok((await totp.write(target, 'code/used', { code })).valid);
    },
  };
};

export default ownSshAndTotp;
