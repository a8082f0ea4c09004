/**
 * Generates many secrets or certificates from one model, through the ledger's initial sync path: a new generation gets values in
 * key order, then its index in hash order, and no WAL. LevelDB only appends, so the cost of a secret does not depend on their
 * number. A second thread encrypts.
 */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { assert } from '@holdfast/core/base/assert';
import type { Bytes } from '@holdfast/core/base/bytes';
import { type BarrierControl, KEYRING_KEY } from '@holdfast/core/storage/barrier/barrier';
import { openKeyring } from '@holdfast/core/storage/barrier/keyring';
import type { Entry } from '@holdfast/core/storage/engine/engine';
import { copyInKeyOrder, readAhead } from '@holdfast/core/storage/ledger/copy/by-rows';
import { env } from './env.ts';
import type { Plain, Sealed } from './sealer-main.ts';

/** Entries in a commit. A new cluster has far fewer altogether. */
const BATCH = 4096;
const BATCHES_AHEAD = 3;

export type Model = {
  /** The name that appears in the key of each entry to copy. */
  readonly name: string;
  /** The names of the copies, in key order. */
  nameOf(n: number): string;
  /** The value of a copy; undefined leaves it out. */
  copyOf(entry: Entry, n: number): Bytes | undefined;
};

/**
 * Replaces a model in a new cluster with `count` copies, each under its own nonces. Returns the bytes of their keys and
 * ciphertext.
 */
export async function multiply(
  barrier: BarrierControl,
  count: number,
  model: Model,
  progress: (text: string) => void,
): Promise<number> {
  const { ledger } = barrier;
  const stored = (keyClass: string) =>
    ledger.begin().range({ from: `${keyClass}/`, to: `${keyClass}0`, limit: BATCH });
  await using sealer = await sealerOf(barrier);
  const staged = await ledger.stage();
  await staged.beginRepair();
  const filling = staged.bulkLoad();
  assert(filling !== undefined, 'a staged ledger can be filled');
  let bytes = 0;
  for (const entry of [...(await stored('local')), ...(await stored('shared'))]) {
    const [before = '', after] = entry.key.split(model.name);
    const plain = after === undefined ? undefined : await barrier.read((tx) => tx.get(entry.key));
    if (plain === undefined) {
      await filling.add([entry]);
      continue;
    }
    const keyOf = (n: number) => before + model.nameOf(n) + after;
    const batches = copiesOf(sealer, count, keyOf, (n) => model.copyOf({ key: entry.key, value: plain }, n));
    const copied = await copyInKeyOrder({
      source: readAhead(batches, BATCHES_AHEAD),
      target: (copies) => filling.add(copies),
      progress: ({ rows }) => progress(`${before.split('/').at(-2)}: ${rows} of ${count}`),
    });
    bytes += copied.bytes;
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

async function sealerOf(barrier: BarrierControl): Promise<Worker> {
  const stored = await barrier.ledger.begin().get(KEYRING_KEY);
  const keyring = stored && openKeyring(stored, barrier.rootKey(), env.crypto);
  assert(keyring !== undefined, 'the root key opens the keyring');
  return new Worker(new URL('sealer-main.ts', import.meta.url), { workerData: keyring });
}

async function* copiesOf(
  sealer: Worker,
  count: number,
  keyOf: (n: number) => string,
  plainOf: (n: number) => Bytes | undefined,
): AsyncGenerator<readonly Entry[]> {
  for (let first = 0; first < count; first += BATCH) {
    const [keys, values]: [string[], Bytes[]] = [[], []];
    for (let n = first; n < Math.min(count, first + BATCH); n++) {
      const value = plainOf(n);
      if (value === undefined) continue;
      keys.push(keyOf(n));
      values.push(value);
    }
    sealer.postMessage({ keys, values } satisfies Plain);
    const { bytes, lengths }: Sealed = (await once(sealer, 'message'))[0];
    let end = 0;
    yield lengths.map((length, n) => {
      end += length;
      return { key: keys[n] ?? '', value: bytes.subarray(end - length, end) };
    });
  }
}
