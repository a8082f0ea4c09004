/** Hands one atomic, synced batch to LevelDB. Each row costs the main thread some 3 µs, so a large batch goes in steps. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Write } from '@holdfast/core/storage/engine';
import type { Database } from './level-files.ts';

const AT_ONCE_MAX = 2560;
const STEP_WRITES = 512;

/** Only a full collection frees a batch that was built in steps. Bulk work would pile them up, so it gets this many. */
const UNCOLLECTED_MAX = 8;

let uncollected = 0;
const collected = new FinalizationRegistry<undefined>(() => {
  uncollected -= 1;
});

export async function write(database: Database, writes: readonly Write[]): Promise<void> {
  if (writes.length > AT_ONCE_MAX && uncollected < UNCOLLECTED_MAX) return writeInSteps(database, writes);
  await database.batch(
    writes.map(({ key, value }) =>
      value === undefined ? { type: 'del', key } : { type: 'put', key, value },
    ),
    { sync: true },
  );
}

async function writeInSteps(database: Database, writes: readonly Write[]): Promise<void> {
  const batch = database.batch();
  uncollected += 1;
  collected.register(batch, undefined);
  for (const { key, value } of writes) {
    if (batch.length % STEP_WRITES === 0) await nextTurn();
    if (value === undefined) batch.del(key);
    else batch.put(key, value);
  }
  await batch.write({ sync: true });
}
