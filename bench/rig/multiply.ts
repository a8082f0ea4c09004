/**
 * Makes many secrets or certificates of one, on the ledger's path for a first copy: a new generation gets values in key order, then its index
 * in hash order, and no log. LevelDB only appends, so the cost of a secret does not depend on their number.
 */
import { type BarrierControl, KEYRING_KEY } from '@holdfast/core/barrier/barrier';
import { sealEnvelope, USE_ENTRY } from '@holdfast/core/barrier/envelope';
import { handlesOf, openKeyring } from '@holdfast/core/barrier/keyring';
import { assert } from '@holdfast/core/base/assert';
import { briefUtf8 } from '@holdfast/core/base/brief';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { Entry } from '@holdfast/core/storage/engine';
import { env } from './env.ts';

/** Entries in a commit. A new cluster has far fewer altogether. */
const BATCH = 4096;

export type Model = {
  /** It stands in the key of each entry that is multiplied. */
  readonly name: string;
  /** The names of the copies, in key order. */
  nameOf(n: number): string;
  /** The value of a copy; undefined leaves it out. */
  copyOf(entry: Entry, n: number): Bytes | undefined;
};

/** Puts `count` copies in the place of a model in a new cluster, each under its own nonces. Gives the bytes of their keys and ciphertext. */
export async function multiply(
  barrier: BarrierControl,
  count: number,
  model: Model,
  progress: (text: string) => void,
): Promise<number> {
  const { ledger } = barrier;
  const stored = (keyClass: string) =>
    ledger.begin().range({ from: `${keyClass}/`, to: `${keyClass}0`, limit: BATCH });
  const sealed = await sealerOf(barrier);
  const staged = await ledger.stage();
  await staged.beginRepair();
  const filling = staged.filling();
  assert(filling !== undefined, 'a staged ledger can be filled');
  let bytes = 0;
  for (const entry of [...(await stored('local')), ...(await stored('shared'))]) {
    const [before = '', after] = entry.key.split(model.name);
    const plain = after === undefined ? undefined : await barrier.read((tx) => tx.get(entry.key));
    if (plain === undefined) {
      await filling.add([entry]);
      continue;
    }
    for (let first = 0; first < count; first += BATCH) {
      const length = Math.min(BATCH, count - first);
      const copies = Array.from({ length }, (_, n) => first + n).flatMap((n) => {
        const value = model.copyOf({ key: entry.key, value: plain }, n);
        return value === undefined ? [] : [sealed(before + model.nameOf(n) + after, value)];
      });
      for (const { key, value } of copies) bytes += key.length + value.length;
      await filling.add(copies);
      progress(`${before.split('/').at(-2)}: ${first + length} of ${count}`);
    }
  }
  const { entries } = await filling.last();
  await filling.finish((indexed) => progress(`index: ${indexed} of ${entries}`));
  const { root, sharedRoot, localRoot } = staged.head();
  await staged.settle({ ...ledger.head(), root, sharedRoot, localRoot });
  const own = staged.begin();
  for (const { key, value } of await stored('own')) own.put(key, value);
  await staged.commit(own);
  await ledger.adopt(staged);
  return bytes;
}

/** Encrypts as the barrier does at a commit. */
async function sealerOf(barrier: BarrierControl): Promise<(key: string, plain: Bytes) => Entry> {
  const stored = await barrier.ledger.begin().get(KEYRING_KEY);
  const keyring = stored && openKeyring(stored, barrier.rootKey(), env.crypto);
  assert(keyring !== undefined, 'the root key opens the keyring');
  const { id, active, handles } = handlesOf(keyring, env.crypto);
  const handle = handles.get(active);
  assert(handle !== undefined, 'the active key is in the keyring');
  return (key, plain) => {
    const place = { use: USE_ENTRY, barrierId: id, name: briefUtf8(key) } as const;
    return { key, value: sealEnvelope(handle, active, place, plain, env.entropy) };
  };
}
