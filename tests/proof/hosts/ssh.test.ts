/** The SSH engine with OpenSSH's own programs and PAM, and TOTP with a reader of QR codes and oathtool. */
import assert from 'node:assert/strict';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { startSite } from '../../../tools/cluster/builder.ts';
import { runCli } from '../../../tools/cluster/cli.ts';
import { ROOT } from '../../../tools/layers.ts';
import { must, needPrograms } from '../../../tools/need.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { startSshd } from './sshd.ts';

needPrograms('ssh', 'sshpass', 'oathtool', 'ZXingReader');
const folder = scratchFolder({ after }, 'holdfast-sshd-');
const at = (name: string) => join(folder, name);
const site = await startSite({ after }, 'ssh');
const write = async (path: string, body: object) => (await site.must('POST', path, body))?.data;

function keygen(name: string, ...options: readonly string[]) {
  must('ssh-keygen', ['-q', '-N', '', '-f', at(name), ...options]);
  return { private_key: readFileSync(at(name), 'utf8'), public_key: readFileSync(at(`${name}.pub`), 'utf8') };
}

const USERS = {
  key_type: 'ca',
  allow_user_certificates: true,
  allowed_users: 'alice,bob',
  default_user: 'alice',
};
await write('sys/mounts/ssh', { type: 'ssh' });
const authority = (await write('ssh/config/ca', { key_type: 'ed25519' })).public_key;
writeFileSync(at('trusted'), authority);
writeFileSync(at('known'), `@cert-authority * ${authority}`);
await write('ssh/roles/users', USERS);
await write('ssh/roles/hosts', { key_type: 'ca', allow_host_certificates: true, allowed_domains: '*' });
const { public_key: hostKey } = keygen('host', '-t', 'ed25519');
writeFileSync(
  at('host-cert.pub'),
  (await write('ssh/sign/hosts', { public_key: hostKey, cert_type: 'host', valid_principals: '127.0.0.1' }))
    .signed_key,
);
const HELPER = [
  'ssh-helper',
  `-address=${site.node.clientEnv()['VAULT_ADDR']}`,
  `-ca-cert=${site.node.tls.caFile}`,
  '-allowed-roles=otp',
];
const port = await startSshd(
  { after },
  folder,
  `/usr/bin/env PATH=/usr/bin:/bin ${join(ROOT, 'bin', 'holdfast')} ${HELPER.join(' ')}`,
);
const ALONE = ['-F', '/dev/null', '-o', 'IdentityAgent=none'];

test('sshd accepts issued keys of every type from CAs that ssh-keygen generated', async () => {
  const cases = [
    ['-t rsa -b 2048', { key_type: 'ed25519' }, 'default'],
    ['-t rsa -b 2048 -m PEM', { key_type: 'ec' }, 'rsa-sha2-512'],
    ['-t ecdsa -b 256 -m PKCS8', { key_type: 'ec', key_bits: 384 }, ''],
    ['-t ecdsa -b 384', { key_type: 'ecdsa-sha2-nistp521' }, ''],
    ['-t ecdsa -b 521', { key_type: 'ssh-ed25519' }, ''],
    ['-t ed25519', { key_bits: 2048 }, ''],
  ] as const;
  for (const [number, [options, wanted, algorithm_signer]] of cases.entries()) {
    const name = `ca${number}`;
    appendFileSync(
      at('trusted'),
      (await write(`ssh/issuers/import/${name}`, keygen(name, ...options.split(' ')))).public_key,
    );
    const default_critical_options = { 'source-address': '127.0.0.1/32', 'force-command': `echo ${name}` };
    await write(`ssh/roles/${name}`, {
      ...USERS,
      issuer_ref: name,
      algorithm_signer,
      default_critical_options,
      key_id_format: '{{role_name}}-{{token_display_name}}',
    });
    const issued = await write(`ssh/issue/${name}`, wanted);
    writeFileSync(at('id'), issued.private_key, { mode: 0o600 });
    writeFileSync(at('id-cert.pub'), issued.signed_key);
    assert.match(
      must('ssh-keygen', ['-L', '-f', at('id-cert.pub')]),
      new RegExp(`Key ID: "${name}-root"\\s+Serial: ${BigInt(`0x${issued.serial_number}`)}\n`),
    );
    const trust = ['-o', `UserKnownHostsFile=${at('known')}`, '-o', 'BatchMode=yes'];
    assert.equal(
      must('ssh', [...ALONE, ...trust, '-i', at('id'), `-p${port}`, 'alice@127.0.0.1', 'false']),
      `${name}\n`,
    );
  }
  const locked = await site.call(
    'POST',
    'ssh/issuers/import',
    keygen('locked', '-t', 'ed25519', '-a', '1', '-N', 'a passphrase'),
  );
  assert.match(locked.text, /passphrase protected/);
});

test('the command logs in by a certificate, checks that of the host, and ends as the remote command does', async () => {
  keygen('mine', '-t', 'ed25519');
  const login = (...flags: readonly string[]) =>
    site.cli([
      'ssh',
      '-mode=ca',
      '-role=users',
      `-private-key-path=${at('mine')}`,
      '-host-key-mount-point=ssh',
      ...flags,
      'alice@127.0.0.1',
      ...ALONE,
      '-oBatchMode=yes',
      '-p',
      String(port),
      '--',
      'echo',
      '-h',
      '$USER; exit 7',
    ]);
  assert.deepEqual(await login(), { status: 7, stdout: '-h alice\n', stderr: '' });
  assert.match((await login('-valid-principals=bob')).stderr, /Permission denied/);
});

test('PAM takes a one-time password once, for its own user, host and role', async () => {
  const role = { key_type: 'otp', default_user: 'alice', allowed_users: 'bob', cidr_list: '0.0.0.0/0', port };
  await write('ssh/roles/otp', role);
  const login = (...flags: readonly string[]) =>
    site.cli([
      'ssh',
      ...flags,
      `-user-known-hosts-file=${at('known')}`,
      'alice@127.0.0.1',
      ...ALONE,
      '-oPubkeyAuthentication=no',
      'id -un',
    ]);
  assert.deepEqual(await login(), { status: 0, stdout: 'alice\n', stderr: '' });
  await write('ssh/roles/other', role);
  const refused = await login('-role=other');
  assert.deepEqual([refused.status === 0, refused.stdout], [false, '']);

  const password = async (asked: object) => (await write('ssh/creds/otp', { ip: '127.0.0.1', ...asked })).key;
  const helper = (typed: string, ...flags: readonly string[]) =>
    runCli([...HELPER, ...flags], { env: { PAM_USER: 'alice' }, stdin: `${typed}\0` });
  assert.match((await helper(await password({ username: 'bob' }))).stderr, /another user/);
  assert.match((await helper(await password({ ip: '203.0.113.7' }))).stderr, /another host/);
  const behindNat = await password({ ip: '203.0.113.7' });
  for (const status of [0, 2])
    assert.equal((await helper(behindNat, '-allowed-cidr-list=203.0.113.0/24')).status, status);
  assert.equal((await helper('', '-verify-only')).status, 1);
  await site.command(...HELPER, '-verify-only');
});

test('a scanner reads the QR code, and the server takes the code that oathtool computes from it', async () => {
  await write('sys/mounts/totp', { type: 'totp' });
  for (const key_size of [20, 128]) {
    const { barcode, url } = await write('totp/keys/alice', {
      generate: true,
      issuer: 'My Shop',
      account_name: 'alice@example.com',
      key_size,
    });
    writeFileSync(at('code.png'), barcode, 'base64');
    assert.ok(must('ZXingReader', [at('code.png')]).includes(url));
    const code = must('oathtool', ['--totp', '--base32', '-'], new URL(url).searchParams.get('secret') ?? '');
    assert.deepEqual(await write('totp/code/alice', { code }), { valid: true });
  }
});
