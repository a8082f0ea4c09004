/** Runs a Raft member's workload on a new store in the given folder. It prints each durable commit with the time. */
import { CountingStore } from '../../../core/src/storage/ledger/folder/testing/counting-store.ts';
import { openEmbeddedStore } from '../../../server/src/storage/embedded.ts';
import { systemEnv } from '../../../server/src/testing/system-env.ts';

const env = systemEnv();
const engine = await openEmbeddedStore(process.argv[2] ?? '', { type: 'raft', log: env.log });
// The clock rounds down.
await (await CountingStore.open(engine, env)).exercise((count) =>
  process.stdout.write(`${count} ${Date.now() + 1}\n`),
);
