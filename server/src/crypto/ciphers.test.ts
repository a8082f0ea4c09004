import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toHex, utf8 } from '@holdfast/core/base/bytes';
import { threadCiphers } from './ciphers.ts';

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
