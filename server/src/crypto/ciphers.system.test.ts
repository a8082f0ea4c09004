import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toHex, utf8 } from '@holdfast/core/base/bytes';
import type { CipherTask } from '@holdfast/core/base/ciphers';
import { aeadBatches, isUniform } from './aead-batches.ts';
import { directCiphers, threadCiphers } from './ciphers.ts';
import { nodeLibrary } from './node-library.ts';

const counting = (first: number, length: number) => Uint8Array.from({ length }, (_, i) => first + i);

test('XChaCha20-Poly1305 gives the tag of the example in its specification, in place and on threads', async () => {
  const task = {
    kind: 'seal',
    cipher: 'xchacha20-poly1305',
    key: counting(0x80, 32),
    nonce: counting(0x40, 24),
    aad: Uint8Array.of(...counting(0x50, 4), ...counting(0xc0, 8)),
    message: utf8(
      "Ladies and Gentlemen of the class of '99: If I could offer you only one tip for the future, sunscreen would be it.",
    ),
  } as const;
  const { run } = threadCiphers();
  for (const length of [1, 200]) {
    const [message] = await run(Array.from({ length }, () => task));
    assert.ok(message);
    assert.equal(toHex(message.slice(-16)), 'c0875924c1c7987947deafd8780acf49');
    assert.deepEqual(await run([{ ...task, kind: 'open', message }]), [task.message]);
  }
});

for (const [cipher, keyBytes] of [
  ['aes-128-gcm', 16],
  ['aes-256-gcm', 32],
  ['chacha20-poly1305', 32],
] as const) {
  test(`${cipher}: a batch in one context gives the results of node:crypto, also behind a forged message`, async () => {
    const batch = aeadBatches(nodeLibrary(import.meta.url));
    async function run(tasks: readonly CipherTask[]) {
      assert.ok(isUniform(tasks));
      const results = batch(tasks);
      assert.deepEqual(results, await directCiphers().run(tasks));
      return results;
    }
    const [one, other] = [counting(1, keyBytes), counting(2, keyBytes)];
    const tasks = [0, 1, 15, 16, 17, 0, 63, 64, 65, 1000, 0].flatMap((length, i) =>
      [0, 1, 16, 70].map((aadBytes) => ({
        kind: 'seal' as const,
        cipher,
        key: i % 3 === 0 ? one : other,
        nonce: counting(i + aadBytes, 12),
        aad: counting(7, aadBytes),
        message: counting(i, length + 3).subarray(3),
      })),
    );
    const sealed = await run(tasks);
    const flipped = (bytes: Uint8Array, at: number) => bytes.with(at, (bytes.at(at) ?? 0) ^ 1);
    for (const [i, task] of tasks.entries()) {
      const good = { ...task, kind: 'open' as const, message: sealed[i] ?? assert.fail() };
      const forgeries = [
        { message: flipped(good.message, 0) },
        { message: flipped(good.message, -1) },
        { message: good.message.subarray(0, -1) },
        { message: new Uint8Array(0) },
        { nonce: flipped(good.nonce, -1) },
        { key: flipped(good.key, -1) },
        { aad: counting(8, 1) },
      ];
      const opened = await run(forgeries.flatMap((forgery) => [{ ...good, ...forgery }, good]));
      assert.deepEqual(
        opened,
        forgeries.flatMap(() => [undefined, task.message]),
      );
    }
    const [first = assert.fail()] = tasks;
    for (const odd of [
      { key: counting(0, 15) },
      { nonce: counting(0, 11) },
      { kind: 'open' },
      { cipher: 'xchacha20-poly1305' },
    ] as const)
      assert.equal(isUniform([first, { ...first, ...odd }]), false);
  });
}
