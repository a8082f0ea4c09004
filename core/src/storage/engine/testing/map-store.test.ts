/** The unit tests' store must behave like the real one, or no test above it could detect a wrong order. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../base/bytes.ts';
import { createBarrier } from '../../barrier/aes-gcm-barrier.ts';
import type { ReadTx, Store } from '../../barrier/store.ts';
import { open } from '../../ledger/testing/world.ts';
import { mapStore } from './map-store.ts';

/** UTF-8 bytes and UTF-16 units order the last three differently. */
const LETTERS = ['-', 'A', 'a', 'b', '~', 'é', 'e\u0301', 'ﬀ', '～', '😀'];

/** Keys of up to three levels, the same for every run. */
function names(): readonly string[] {
  const found: string[] = [];
  for (const [i, first] of LETTERS.entries()) {
    found.push(first, `${first}${LETTERS.at(-1 - i)}`);
    for (const second of LETTERS.slice(i % 3, i)) found.push(`${first}/${second}`, `${first}/${second}/x`);
  }
  return found;
}

/** Returns the results of every query about `prefix`, also in the middle of a transaction. */
async function told(store: Store): Promise<unknown> {
  const answers: unknown[] = [];
  const look = async (tx: ReadTx) => {
    for (const prefix of ['shared/x/', 'shared/x/a/', 'shared/x/～/']) {
      const all = await tx.list(prefix);
      answers.push(all, await tx.scan(prefix, 1000));
      for (const after of LETTERS) {
        answers.push(
          await tx.list(prefix, { after, limit: 3 }),
          await tx.scan(prefix, 4, `${prefix}${after}`),
        );
      }
    }
  };
  await store.transact(async (tx) => {
    for (const name of names()) if (name.length % 2 === 1) tx.put(`shared/x/${name}`, utf8(name));
  });
  await store.transact(async (tx) => {
    for (const [i, name] of names().entries()) {
      if (i % 4 === 0) tx.delete(`shared/x/${name}`);
      else if (i % 2 === 0) tx.put(`shared/x/${name}`, utf8('new'));
    }
    await look(tx);
  });
  await store.read(look);
  return answers;
}

test('lists, pages and scans of the map store are those of the barrier, beyond ASCII too', async () => {
  const { ledger, env } = await open();
  const barrier = createBarrier(ledger, env);
  await barrier.initialize(new Uint8Array(32), async () => undefined);
  assert.deepEqual(await told(mapStore()), await told(barrier));
});
