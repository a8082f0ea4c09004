/** A thread that encrypts batches of entries as the barrier does at a commit, each entry under its own nonce. */
import { parentPort, workerData } from 'node:worker_threads';
import { assert } from '@holdfast/core/base/assert';
import type { Bytes } from '@holdfast/core/base/bytes';
import { slabUtf8 } from '@holdfast/core/base/slab';
import { sealEnvelope, USE_ENTRY } from '@holdfast/core/storage/barrier/envelope';
import { handlesOf } from '@holdfast/core/storage/barrier/keyring';
import { env } from './env.ts';

/** Flat arrays: many small objects take long to pass between threads. */
export type Plain = { readonly keys: readonly string[]; readonly values: readonly Bytes[] };
export type Sealed = { readonly bytes: Bytes; readonly lengths: readonly number[] };

const { id, active, handles } = handlesOf(workerData, env.crypto);
const handle = handles.get(active);
assert(handle !== undefined, 'the active key is in the keyring');

parentPort?.on('message', ({ keys, values }: Plain) => {
  const envelopes = values.map((value, n) => {
    const place = { use: USE_ENTRY, barrierId: id, name: slabUtf8(keys[n] ?? '') } as const;
    return sealEnvelope(handle, active, place, value, env.entropy);
  });
  const sealed: Sealed = { bytes: Buffer.concat(envelopes), lengths: envelopes.map(({ length }) => length) };
  parentPort?.postMessage(sealed);
});
