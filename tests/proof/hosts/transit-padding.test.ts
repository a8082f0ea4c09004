/** RSA ciphertexts of each padding pass between the transit engine and `openssl pkeyutl`, in both directions. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { startSite } from '../../../tools/cluster/builder.ts';
import { needPrograms } from '../../../tools/need.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';

const OPTIONS = {
  oaep: ['rsa_padding_mode:oaep', 'rsa_oaep_md:sha256'],
  pkcs1v15: ['rsa_padding_mode:pkcs1'],
};

test('OpenSSL decrypts what transit encrypts, and transit decrypts what OpenSSL encrypts', async (t) => {
  needPrograms('openssl');
  const site = await startSite(t, 'padding');
  const folder = scratchFolder(t, 'holdfast-padding-');
  const post = async (path: string, body: object) => (await site.must('POST', `transit/${path}`, body)).data;
  await site.must('POST', 'sys/mounts/transit', { type: 'transit' });
  await post('keys/r', { type: 'rsa-2048', exportable: true });
  const key = join(folder, 'key.pem');
  writeFileSync(key, (await site.read('transit/export/encryption-key/r')).keys['1']);
  const plaintext = Buffer.from('card 4711').toString('base64');

  for (const [padding_scheme, options] of Object.entries(OPTIONS)) {
    const pkeyutl = (act: string, base64: string) =>
      execFileSync(
        'openssl',
        ['pkeyutl', act, '-inkey', key, ...options.flatMap((one) => ['-pkeyopt', one])],
        {
          input: Buffer.from(base64, 'base64'),
        },
      ).toString('base64');
    const opened = (ciphertext: string) => pkeyutl('-decrypt', ciphertext.slice('vault:v1:'.length));

    assert.equal(opened((await post('encrypt/r', { plaintext, padding_scheme })).ciphertext), plaintext);
    const made = await post('datakey/plaintext/r', { padding_scheme });
    assert.equal(opened(made.ciphertext), made.plaintext);

    const ciphertext = `vault:v1:${pkeyutl('-encrypt', plaintext)}`;
    assert.deepEqual(await post('decrypt/r', { ciphertext, padding_scheme }), { plaintext });
    const both = { decrypt_padding_scheme: padding_scheme, encrypt_padding_scheme: padding_scheme };
    assert.equal(opened((await post('rewrap/r', { ciphertext, ...both })).ciphertext), plaintext);
  }
});
