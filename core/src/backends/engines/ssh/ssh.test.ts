import assert from 'node:assert/strict';
import { test } from 'node:test';
import { engineWorld } from '../../../testing/backends/engine.ts';
import { publicKeyLine, readPublicKey } from './openssh/public-key.ts';

const ANYBODY = { key_type: 'ca', allow_user_certificates: true, allowed_users: '*', default_user: 'alice' };

async function authority() {
  const world = await engineWorld('ssh');
  const line = String((await world.write('config/ca', { key_type: 'ed25519' }))['public_key']);
  await world.write('roles/any', ANYBODY);
  return { ...world, line };
}

test('a public key is accepted as users save and paste it, and refused when truncated', async () => {
  const { line, refusal } = await authority();
  const digits = line.trim().split(' ')[1] ?? '';
  const putty = `---- BEGIN SSH2 PUBLIC KEY ----\r\nComment: "mine"\r\n${digits.slice(0, 64)}\r\n${digits.slice(64)}\r\n---- END SSH2 PUBLIC KEY ----`;
  for (const form of [digits, `\uFEFF ${line.trim()} me@home\r\n`, `no-pty ssh-ed25519\t${digits}`, putty]) {
    assert.equal(publicKeyLine(readPublicKey(form)), line);
  }
  for (let length = 1; length < digits.length; length += 3) {
    assert.match(await refusal('sign/any', { public_key: digits.slice(0, length) }), /^failed to parse/);
  }
});

test('a CA is replaced only after its deletion, and only by a matching key pair', async () => {
  const { line, write, refusal, ask } = await authority();
  const { private_key } = await write('issue/any', { key_type: 'ed25519' });
  assert.match(await refusal('config/ca'), /already configured/);
  await ask('delete', 'ssh/config/ca');
  assert.match(await refusal('config/ca', { private_key, public_key: line }), /does not match private_key/);
  assert.deepEqual((await ask('read', 'ssh/config/ca')).errors, ["keys haven't been configured yet"]);
});

test('a role signs with its own issuer, or with the default one', async () => {
  const { line, write } = await authority();
  await write('issuers/import/next', { key_type: 'ec' });
  await write('roles/early', { ...ANYBODY, issuer_ref: 'next' });
  const isByNext = async (role: string) => {
    const { signed_key } = await write(`sign/${role}`, { public_key: line });
    return Buffer.from(String(signed_key).split(' ')[1] ?? '', 'base64').includes('nistp256');
  };
  assert.deepEqual([await isByNext('any'), await isByNext('early')], [false, true]);
  await write('config/issuers', { default: 'next' });
  assert.ok(await isByNext('any'));
});

test('a one-time password expires at first use, or at its TTL even if its lease is not yet revoked', async () => {
  const { write, refusal, env } = await engineWorld('ssh');
  await write('roles/otp', { key_type: 'otp', default_user: 'alice', cidr_list: '10.0.0.0/8, fd00::/8' });
  const used = String((await write('creds/otp', { ip: 'FD00::1' }))['key']);
  const late = (await write('creds/otp', { ip: '10.0.0.1' }))['key'];
  assert.deepEqual(await write('verify', { otp: `${used.toUpperCase()}\n` }), {
    ip: 'fd00::1',
    role_name: 'otp',
    username: 'alice',
  });
  assert.equal(await refusal('verify', { otp: used }), 'OTP not found');
  await env.clock.advance(768 * 3_600_000);
  assert.equal(await refusal('verify', { otp: late }), 'OTP not found');
});

test('a role refuses whatever it does not allow', async () => {
  const { line: public_key, write, refusal } = await authority();
  const hosts = { ...ANYBODY, allow_host_certificates: true, allowed_domains: 'example.com' };
  const otp = { key_type: 'otp', default_user: 'alice', cidr_list: '10.0.0.0/8' };
  for (const [role, path, body, why] of [
    [ANYBODY, 'sign', { key_id: 'root' }, /key_id is not allowed/],
    [ANYBODY, 'sign', { cert_type: 'host' }, /'host' is not allowed/],
    [ANYBODY, 'sign', { extensions: { 'permit-pty': '' } }, /not on allowed list/],
    [
      { ...ANYBODY, allowed_critical_options: 'a' },
      'sign',
      { critical_options: { b: '' } },
      /not on allowed/,
    ],
    [{ ...ANYBODY, max_ttl: 60 }, 'sign', { ttl: 61 }, /larger than maximum/],
    [{ ...ANYBODY, allowed_users: '' }, 'sign', {}, /not configured to allow any/],
    [{ ...ANYBODY, allowed_user_key_lengths: { rsa: 2048 } }, 'sign', {}, /type ed25519 is not allowed/],
    [{ ...ANYBODY, allowed_user_key_lengths: { ec: 384 } }, 'issue', { key_type: 'ec' }, /invalid size/],
    [hosts, 'sign', { cert_type: 'host', valid_principals: 'a.example.com' }, /not a valid value/],
    [otp, 'sign', {}, /issues one-time passwords/],
    [otp, 'creds', { ip: '192.0.2.1' }, /does not belong to role/],
    [ANYBODY, 'creds', { ip: '10.0.0.1' }, /issues certificates/],
  ] as const) {
    await write('roles/r', role);
    assert.match(await refusal(`${path}/r`, { public_key, ...body }), why);
  }
});
