/** Only the engine can decrypt what `transit import` sends, and it yields the original key. */
import assert from 'node:assert/strict';
import { constants, createDecipheriv, generateKeyPairSync, privateDecrypt } from 'node:crypto';
import { test } from 'node:test';
import { run } from '../../run.ts';
import { fakeServer } from '../../testing/fake-server.ts';
import { pretendedHost } from '../../testing/pretended-host.ts';

test('keys in base64 and in PEM arrive wrapped, with the settings beside them', async () => {
  await using server = await fakeServer();
  const engine = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const publicKey = engine.publicKey.export({ type: 'spki', format: 'pem' });
  server.answer('GET /v1/team/transit/wrapping_key', {
    status: 200,
    body: JSON.stringify({ data: { public_key: publicKey } }),
  });
  const { privateKey } = generateKeyPairSync('ed25519');
  const der = privateKey.export({ type: 'pkcs8', format: 'der' });
  const pem = String(privateKey.export({ type: 'pkcs8', format: 'pem' }));
  for (const [command, path, material, wanted] of [
    ['import', 'import', pem, der],
    ['import-version', 'import_version', `${der.toString('base64')}\n`, der],
    ['import', 'import', Buffer.alloc(32, 7).toString('base64'), Buffer.alloc(32, 7)],
  ] as const) {
    server.answer(`PUT /v1/team/transit/keys/mine/${path}`, { status: 204, body: '' });
    const host = pretendedHost({ env: { VAULT_ADDR: server.address, VAULT_TOKEN: 'x' }, stdin: material });
    const args = ['transit', command, 'team/transit/keys/mine', '-', 'type=ed25519'];
    assert.equal(await run(host, 'vault', args), 0, host.err());
    assert.match(host.out(), /Submitting wrapped key\.\nSuccess!\n$/);
    const sent = JSON.parse(server.takeAsked().at(-1)?.body ?? '{}');
    assert.equal(sent.type, 'ed25519');
    const all = Buffer.from(sent.ciphertext, 'base64');
    const padding = constants.RSA_PKCS1_OAEP_PADDING;
    const ephemeral = privateDecrypt(
      { key: engine.privateKey, padding, oaepHash: 'sha256' },
      all.subarray(0, 256),
    );
    const decipher = createDecipheriv('id-aes256-wrap-pad', ephemeral, Buffer.from('a65959a6', 'hex'));
    assert.deepEqual(Buffer.concat([decipher.update(all.subarray(256)), decipher.final()]), wanted);
  }
});
