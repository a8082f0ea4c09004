/** What the layers below a request cost, on the embedded store beside the engine in memory: the difference is the disk's. */
import { join } from 'node:path';
import { utf8 } from '@holdfast/core/base/bytes';
import { SHIP_BYTES_MAX } from '@holdfast/core/base/limits';
import { createBarrier } from '@holdfast/core/storage/barrier/aes-gcm-barrier';
import type { StorageEngine } from '@holdfast/core/storage/engine/engine';
import { memoryEngine } from '@holdfast/core/storage/engine/memory';
import { RowKeys } from '@holdfast/core/storage/ledger/layout/rows';
import type { Ledger } from '@holdfast/core/storage/ledger/ledger';
import { openLedger } from '@holdfast/core/storage/ledger/open';
import { openEmbeddedStore } from '@holdfast/server/storage/embedded';
import { measurement } from '../measurement.ts';
import { env } from '../rig/env.ts';
import { repeat } from '../rig/in-process.ts';
import { VALUE } from '../rig/secrets.ts';
import { alternate, secondsOf } from '../rig/turns.ts';

const KEYS = 100_000;
const KEYS_READ = 1000;

/** In this order: reads find what was written before them. */
const CASES = [
  ['engine commit', [1, 64]],
  ['engine get', [16]],
  ['ledger commit', [1, 16, 64, 256]],
  ['barrier read and write', [64]],
  ['barrier read', [32]],
  ['barrier read from its cache', [32]],
] as const;

export const ledger = measurement({
  about: 'storage engine, ledger and barrier without a server, on the embedded store beside memory',
  sizes: { seconds: 1, rounds: 1 },
  async measure(run, { seconds, rounds }) {
    let folders = 0;
    const disk = await layersOver(() =>
      openEmbeddedStore(join(run.scratch, `${folders++}`), { type: 'file', log: env.log }),
    );
    const memory = await layersOver(async () => memoryEngine());
    for (const [name, sides] of CASES) {
      for (const { barrier } of [disk, memory]) barrier.setCaching(name === 'barrier read from its cache');
      for (const atOnce of sides) {
        const on = (layers: typeof disk) => () => repeat(atOnce, seconds, layers.work[name]);
        const tell = await alternate(run, rounds, on(disk), { name: 'memory', turn: on(memory) });
        tell('perSecond', `${name}, ${atOnce} at once`, '/s');
        tell('cpuUs', `${name}, ${atOnce} at once: CPU`, 'µs');
      }
    }
    const tell = await alternate(run, rounds, disk.follow, { name: 'memory', turn: memory.follow });
    tell('applied', 'records that a follower applies', '/s');
    tell('verified', 'entries verified', '/s');
    tell('opened', 'entries opened', '/s');
  },
});

async function ledgerOver(engine: StorageEngine): Promise<Ledger> {
  return openLedger(engine, await engine.acquire(), env);
}

async function layersOver(newEngine: () => Promise<StorageEngine>) {
  const engine = await newEngine();
  const fence = await engine.acquire();
  const source = await ledgerOver(await newEngine());
  const barrier = createBarrier(await ledgerOver(await newEngine()), env);
  await barrier.initialize(env.entropy.bytes(32), async () => undefined);
  const rows = new RowKeys(1);
  const value = utf8(VALUE);
  const key = (n: number): string => `shared/k/${n % KEYS}`;
  const read = (n: number) => barrier.read((tx) => tx.get(key(n % KEYS_READ)));
  const work: Record<(typeof CASES)[number][0], (n: number) => unknown> = {
    'engine commit': (n) => engine.commit([{ key: rows.dataRow(key(n)), value }], fence),
    'engine get': (n) => engine.get(rows.dataRow(key(n % KEYS_READ))),
    'ledger commit': (n) => {
      const tx = source.begin();
      tx.put(key(n), env.entropy.bytes(value.length));
      return source.commit(tx);
    },
    'barrier read and write': (n) =>
      barrier.transact((tx) => tx.get(key(n)).then(() => tx.put(key(n), value))),
    'barrier read': read,
    'barrier read from its cache': read,
  };
  return { barrier, work, follow: async () => follow(source, await newEngine()) };
}

async function follow(source: Ledger, engine: StorageEngine) {
  let follower = await ledgerOver(engine);
  const records = source.head().index;
  const applyS = await secondsOf(async () => {
    while (follower.head().index < records)
      await follower.apply(await source.read(follower.head().index + 1, SHIP_BYTES_MAX));
  });
  const verifyS = await secondsOf(() => follower.verify());
  const entries = follower.node('shared', '')?.count ?? 0;
  await follower.close();
  const openS = await secondsOf(async () => {
    follower = await ledgerOver(engine);
  });
  await follower.close();
  await engine.close();
  return { applied: records / applyS, verified: entries / verifyS, opened: entries / openS };
}
