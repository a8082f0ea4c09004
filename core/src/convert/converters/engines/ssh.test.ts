import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { test } from 'node:test';
import { readPrivateKey } from '../../../backends/engines/ssh/openssh/private-key.ts';
import { publicKeyLine } from '../../../backends/engines/ssh/openssh/public-key.ts';
import { engineSource, sha256Hex } from '../../../testing/convert/engine.ts';

test('an old role keeps its key lengths and its signature algorithm', async (t) => {
  const { put, convert } = engineSource(t, 'ssh');
  put('public_key', 'ssh-rsa AAAA');
  put('roles/old', {
    key_type: 'ca',
    allow_user_certificates: true,
    ttl: '',
    key_bits: 0,
    allowed_user_key_lengths: { rsa: 4096 },
  });
  assert.partialDeepStrictEqual((await (await convert()).site.read('ssh/roles/old')).at('data'), {
    algorithm_signer: 'ssh-rsa',
    allowed_user_key_lengths: { rsa: [4096] },
    not_before_duration: 30,
    allow_empty_principals: false,
  });
});

test('a CA that OpenBao has migrated and then deleted stays deleted', async (t) => {
  const { env, put, convert } = engineSource(t, 'ssh');
  const pair = generateKeyPairSync('ed25519');
  const secret = String(pair.privateKey.export({ type: 'pkcs8', format: 'pem' }));
  const line = publicKeyLine(readPrivateKey(env.crypto.keys, secret).publicKey);
  put('public_key', line);
  put('config/ca_bundle', secret);
  assert.equal((await (await convert()).site.read('ssh/config/ca')).at('data.public_key'), line);
  put('config/migrationLog', { hash: sha256Hex(line + secret) });
  assert.equal((await (await convert()).site.read('ssh/config/ca')).status, 400);
});

test('the one-time password of a dead token is refused', async (t) => {
  const { put, lease, convert } = engineSource(t, 'ssh');
  const passwords = { holder: 'a'.repeat(36), revoked: 'b'.repeat(36) };
  put('salt', 'pepper');
  for (const [token, otp] of Object.entries(passwords)) {
    put(`otp/${sha256Hex(`pepper${otp}`)}`, { ip: '10.0.0.1', username: 'ops', role_name: token });
    lease(`creds/${token}`, { secret_type: 'secret_otp_type', otp }, token);
  }
  const { call } = await convert();
  assert.equal((await call('update', 'ssh/verify', { otp: passwords.holder })).status, 200);
  assert.equal((await call('update', 'ssh/verify', { otp: passwords.revoked })).status, 400);
});
