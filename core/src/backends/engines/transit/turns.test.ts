/** Tests the fair queueing of key generation: a mount that generates many keys delays only itself. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Requester } from '../../../base/crypto.ts';
import { addMount } from '../../../model/mounts/lifecycle.ts';
import { runJobs } from '../../../requests/kernel/testing/mounts.ts';
import { base64, transitWorld } from '../../../testing/backends/transit.ts';
import { transitBackend } from './backend.ts';

const HOUR_MS = 3_600_000;

test('each mount has its own queue for key generation, and scheduled rotation has another', async () => {
  const { ask, deps, env, store } = await transitWorld();
  await store.transact((tx) => addMount(tx, deps, { table: 'mounts', path: 'other', type: 'transit' }));
  const { keys } = env.crypto;
  const turns: string[] = [];
  const generate = (_: string, { queueKey }: Requester) => {
    turns.push(queueKey);
    return keys.generate('rsa-2048', { queueKey });
  };
  Object.assign(env.crypto, { keys: { ...keys, generate } });
  const write = async (path: string, body = {}) =>
    assert.equal((await ask('update', path, { body })).status, 200, path);
  const type = 'rsa-2048';
  await write('transit/keys/a', { type, auto_rotate_period: '1h' });
  await write('transit/keys/a/rotate');
  await write('transit/encrypt/b', { type, plaintext: base64('x') });
  assert.equal((await ask('read', 'transit/wrapping_key')).status, 200);
  await write('other/keys/a', { type });
  await env.clock.advance(HOUR_MS);
  await runJobs(transitBackend, { env, store });
  assert.deepEqual(
    turns.map((queueKey) => turns.indexOf(queueKey)),
    [0, 0, 0, 0, 4, 5],
  );
});

test('work on many versions or derived keys yields to other requests after each', async () => {
  const { env, read, write } = await transitWorld();
  const count = 20;
  await write('keys/k', { type: 'ed25519', derived: true, exportable: true, allow_plaintext_backup: true });
  for (let version = 1; version < count; version++) await write('keys/k/rotate');
  const { backup } = await read('backup/k');
  const item = { input: base64('x'), context: base64('c') };
  const { signature } = await write('sign/k', item);
  const batch_input = Array.from({ length: count }, () => ({ ...item, signature }));
  // Each step uses up a whole time slice of this clock.
  let ms = 0;
  let turns = 0;
  Object.assign(env.clock, { monotonic: () => (ms += 10) });
  Object.assign(env.timers, { sleep: async () => void turns++ });
  for (const request of [
    () => read('keys/k', { context: item.context }),
    () => read('export/signing-key/k'),
    () => read('backup/k'),
    () => write('restore/copy', { backup }),
    () => write('sign/k', { batch_input }),
    () => write('verify/k', { batch_input }),
  ]) {
    turns = 0;
    await request();
    assert.ok(turns >= count, `${request}: ${turns} turns`);
  }
});

test('a batch is read once, whatever its size', async () => {
  const { write } = await transitWorld();
  await write('keys/signing', { type: 'ed25519' });
  const item = { input: base64('x'), plaintext: base64('x') };
  const { ciphertext } = await write('encrypt/k', item);
  async function readings(path: string, length: number): Promise<number> {
    let count = 0;
    const batch_input = Array.from({ length }, () => ({ ...item, ciphertext }));
    Object.defineProperty(batch_input[0], 'reference', { get: () => String(++count) });
    await write(path, { batch_input });
    return count;
  }
  for (const path of ['encrypt/k', 'decrypt/k', 'rewrap/k', 'hmac/k', 'sign/signing'])
    assert.deepEqual([await readings(path, 1), await readings(path, 129)], [1, 1], path);
});
