/** Applications that encrypt and sign keep using the same keys on the promoted cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { failOver, startPair } from '../../tools/cluster/builder.ts';

const KEYS = [
  { name: 'plain', type: 'aes256-gcm96' },
  { name: 'equal', type: 'chacha20-poly1305', derived: true, convergent_encryption: true },
  { name: 'rsa', type: 'rsa-2048' },
  { name: 'signing', type: 'ecdsa-p256' },
];

test('what was encrypted and signed on the lost primary is read on the promoted cluster', async (t) => {
  const { a, b } = await startPair(t);
  await a.must('POST', 'sys/mounts/transit', { type: 'transit' });
  const input = Buffer.from('before the disaster').toString('base64');
  const context = Buffer.from('tenant').toString('base64');
  const uses: { readonly path: string; readonly body: object; readonly answer: object }[] = [];
  for (const { name, ...options } of KEYS) {
    await a.must('POST', `transit/keys/${name}`, options);
    for (let version = 1; version <= 2; version++) {
      if (version === 2) await a.must('POST', `transit/keys/${name}/rotate`);
      if (name === 'signing') {
        const { signature } = (await a.must('POST', `transit/sign/${name}`, { input })).data;
        uses.push({ path: `verify/${name}`, body: { input, signature }, answer: { valid: true } });
      } else {
        const { ciphertext } = (
          await a.must('POST', `transit/encrypt/${name}`, { plaintext: input, context })
        ).data;
        uses.push({ path: `decrypt/${name}`, body: { ciphertext, context }, answer: { plaintext: input } });
      }
    }
  }
  const before = await a.read('transit/keys/rsa');
  await failOver(a, b);

  for (const { path, body, answer } of uses) {
    assert.deepEqual((await b.must('POST', `transit/${path}`, body)).data, answer, path);
  }
  assert.deepEqual(await b.read('transit/keys/rsa'), before);
  const equal = { plaintext: input, context };
  const again = (await b.must('POST', 'transit/encrypt/equal', equal)).data.ciphertext;
  assert.ok(uses.some(({ body }) => 'ciphertext' in body && body.ciphertext === again));
  assert.equal((await b.must('POST', 'transit/keys/plain/rotate')).data.latest_version, 3);
});
