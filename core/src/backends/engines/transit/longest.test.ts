import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JSON_FREE_FORM_STRING_MAX } from '../../../base/limits.ts';
import { base64, transitWorld } from '../../../testing/backends/transit.ts';

test('transit encrypts 3 MiB, and nothing whose ciphertext no request could carry', async () => {
  const { write, refusal } = await transitWorld();
  const plaintext = base64('x'.repeat(3 * 1024 * 1024));
  const { ciphertext } = await write('encrypt/k', { plaintext });
  assert.ok(String(ciphertext).length <= JSON_FREE_FORM_STRING_MAX);
  assert.ok((await write('decrypt/k', { ciphertext }))['plaintext'] === plaintext);
  assert.deepEqual(await refusal('encrypt/k', { plaintext: 'A'.repeat(JSON_FREE_FORM_STRING_MAX) }), [
    400,
    'plaintext is too long: decrypt would refuse its ciphertext; the limit is 3 MiB',
  ]);
});
