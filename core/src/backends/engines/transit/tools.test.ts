import assert from 'node:assert/strict';
import { test } from 'node:test';
import { base64, transitWorld } from '../../../testing/backends/transit.ts';

test('random bytes and hashes are those of sys/tools', async () => {
  const { write, refusal } = await transitWorld();
  const hex = async (path: string) => (await write(path, { format: 'hex' }))['random_bytes'];
  assert.match(String(await hex('random')), /^[0-9a-f]{64}$/);
  assert.match(String(await hex('random/4')), /^[0-9a-f]{8}$/);
  assert.match(String(await hex('random/platform/2')), /^[0-9a-f]{4}$/);
  const input = base64('abc');
  // The examples "abc" of FIPS 180-4 and FIPS 202.
  const sha256 = 'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad';
  const sha3 = '3a985da74fe225b2045c172d6bd390bd855f086e3e9d525b46bfe24511431532';
  assert.deepEqual(await write('hash', { input }), { sum: sha256 });
  assert.deepEqual(await write('hash/sha3-256', { input }), { sum: sha3 });
  assert.deepEqual(await refusal('hash'), [400, 'input missing']);
});
