import assert from 'node:assert/strict';
import { test } from 'node:test';
import { transitWorld } from '../../../testing/backends/transit.ts';

test('key_version beside a batch is the default of its items', async () => {
  const { write } = await transitWorld();
  await write('keys/k', {});
  await write('keys/k/rotate');
  await write('keys/k/rotate');
  const ciphertexts = async (path: string, item: Record<string, unknown>) => {
    const response = await write(path, { key_version: 1, batch_input: [item, { ...item, key_version: 2 }] });
    const found = JSON.stringify(response).match(/vault:v[^"]+/g) ?? [];
    assert.deepEqual(
      found.map((text) => text.split(':')[1]),
      ['v1', 'v2'],
    );
    return found;
  };
  const [, ciphertext] = await ciphertexts('encrypt/k', { plaintext: 'YQ==' });
  await ciphertexts('rewrap/k', { ciphertext });
});
