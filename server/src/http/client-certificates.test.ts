import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecentChains } from './client-certificates.ts';

test('cached chains are bounded in bytes, and the least recently used is evicted first', () => {
  const chains = new RecentChains();
  const issuer = new Uint8Array(1024 * 1024);
  for (let client = 1; client <= 20; client++) {
    chains.remember([Uint8Array.of(client), issuer]);
    chains.remember([Uint8Array.of(0), issuer]);
  }
  assert.equal(chains.all().length, 15);
  assert.deepEqual(
    [0, 1, 20].map((client) => chains.find(Uint8Array.of(client))?.length),
    [2, undefined, 2],
  );
});
