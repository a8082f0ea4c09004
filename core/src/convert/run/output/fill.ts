/**
 * Writes the output of a conversion into a staged ledger, with a new keyring and a first epoch, so that it can replace the
 * cluster's data. The entries are written as a repair, the ledger's mode for writes without WAL entries, and `settle` ends that
 * at a given head.
 */

import { assert } from '../../../base/assert.ts';
import { toHex } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import { createBarrier } from '../../../storage/barrier/aes-gcm-barrier.ts';
import { KEYRING_KEY } from '../../../storage/barrier/barrier.ts';
import { EPOCHS_KEY, encodeEpochs, nextEpoch } from '../../../storage/ledger/epochs.ts';
import type { Ledger } from '../../../storage/ledger/ledger.ts';
import type { FillOptions } from '../conversion.ts';
import type { Output } from './output.ts';
import type { OutputKeys } from './output-keys.ts';

const HASH_BYTES = 32;

export async function fill(
  env: Env,
  output: Output,
  keys: OutputKeys,
  staged: Ledger,
  options: FillOptions,
): Promise<void> {
  const { rootKey, clusterId = uuid(env.entropy), extra } = options;
  await staged.beginRepair();
  await copyEntries(output, staged, options);
  const epoch = nextEpoch([], staged.head(), clusterId, { entropy: env.entropy, now: env.clock.now() });
  await staged.patch([
    { key: EPOCHS_KEY, value: encodeEpochs([epoch]) },
    { key: KEYRING_KEY, value: keys.storedKeyring(rootKey) },
  ]);
  // The data represents the epoch's first WAL entry, which is not kept. So no secondary can begin by streaming.
  await staged.settle({
    ...staged.head(),
    epoch: { counter: epoch.counter, id: epoch.id },
    index: epoch.fromIndex,
    hash: toHex(env.entropy.bytes(HASH_BYTES)),
    time: epoch.time,
  });
  const barrier = createBarrier(staged, env);
  try {
    await barrier.unseal(rootKey);
    await barrier.transact(async (tx) => {
      // Encryptions under the output's key are not counted, so it is retired.
      await barrier.rotate(tx);
      await extra(tx);
    });
  } finally {
    barrier.seal();
  }
}

async function copyEntries(output: Output, staged: Ledger, { signal, progress }: FillOptions): Promise<void> {
  const filling = staged.bulkLoad();
  assert(filling !== undefined, 'the staged ledger is not empty');
  let entries = 0;
  const step = () => {
    if (signal.aborted) throw signal.reason;
    progress?.(entries);
  };
  for await (const page of output.entries()) {
    await filling.add(page);
    entries += page.length;
    step();
  }
  await filling.finish(step);
}
