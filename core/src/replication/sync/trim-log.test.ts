import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LOG_RETAINED_BYTES_MAX } from '../../base/limits.ts';
import { type TestEnv, testEnv } from '../../base/testing/env.ts';
import { MemoryDisk, memoryEngine } from '../../storage/engine/memory.ts';
import { VolumeDisk } from '../../storage/engine/testing/memory-volume.ts';
import { openFolderEngine } from '../../storage/ledger/folder/testing/store.ts';
import { RowKeys } from '../../storage/ledger/layout/rows.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import { openLedger } from '../../storage/ledger/open.ts';
import { open, tamper, wrapped, write } from '../../storage/ledger/testing/world.ts';
import { COUNT_BYTES_MAX } from '../../storage/ledger/wal/log-sizes.ts';
import { trimLog } from './trim-log.ts';

const GAUGE = 'vault.logshipper.buffer.size';
const ABSENT = [{ needs: 1, silentMs: 1000 }];

/** For each layout, a function that opens the same storage again and again. */
const STORAGES: Record<string, (env: TestEnv) => () => Promise<Ledger>> = {
  rows(env) {
    const disk = new MemoryDisk();
    return async () => (await open(disk, undefined, env)).ledger;
  },
  'the embedded store'(env) {
    const disk = new VolumeDisk();
    return async () => {
      const engine = await openFolderEngine(disk, env);
      const ledger = await openLedger(engine, await engine.acquire(), env);
      return { ...ledger, close: () => ledger.close().then(() => engine.close()) };
    };
  },
};

async function writeSizes(ledger: Ledger, count: number, bytes: number): Promise<void> {
  for (let n = 0; n < count; n++) await write(ledger, { [`shared/${n % 7}`]: `${n}`.padEnd(bytes, 'x') });
}

/** The sizes of the WAL entries from `index` on, as a secondary would receive them. */
async function sizesFrom(ledger: Ledger, index: number): Promise<readonly number[]> {
  const page = await ledger.read(index, 1e9);
  if (page.length === 0) return [];
  return [...page.map(({ bytes }) => bytes.length), ...(await sizesFrom(ledger, index + page.length))];
}

const sum = (sizes: readonly number[]) => sizes.reduce((total, size) => total + size, 0);

for (const [name, storageOf] of Object.entries(STORAGES)) {
  describe(`the WAL on ${name}`, () => {
    it('stays whole below its limit, also if one of its last entries is large', async () => {
      const env = testEnv();
      const ledger = await storageOf(env)();
      await writeSizes(ledger, 1300, 10);
      await writeSizes(ledger, 1, 900_000);
      await writeSizes(ledger, 100, 10);
      await trimLog(env, ledger, ABSENT, LOG_RETAINED_BYTES_MAX);
      assert.equal(ledger.oldest(), 1);
      assert.equal(env.metrics.value(GAUGE), sum(await sizesFrom(ledger, 1)));
    });

    it('keeps exactly the newest entries that fit, whichever process wrote them', async () => {
      const env = testEnv();
      const start = storageOf(env);
      let ledger = await start();
      await writeSizes(ledger, 20, 50_000);
      await writeSizes(ledger, 150, 10);
      await ledger.close();
      ledger = await start();
      await writeSizes(ledger, 3, 20_000);
      await writeSizes(ledger, 150, 10);
      const sizes = await sizesFrom(ledger, 1);
      // Within the entries of the earlier process, at its end, and within those of this one.
      for (const oldest of [1, 2, 15, 170, 171, 173, 323]) {
        const limit = sum(sizes.slice(oldest - 1));
        await trimLog(env, ledger, ABSENT, limit);
        assert.deepEqual([ledger.oldest(), env.metrics.value(GAUGE)], [oldest, limit]);
      }
    });

    it('is counted anew when other data has replaced it', async () => {
      const env = testEnv();
      const ledger = await storageOf(env)();
      const staged = await ledger.stage();
      await writeSizes(ledger, 5, 50_000);
      await writeSizes(staged, 5, 10);
      await trimLog(env, ledger, ABSENT, 1e6);
      await ledger.adopt(staged);
      await trimLog(env, ledger, ABSENT, 100_000);
      assert.deepEqual([ledger.oldest(), env.metrics.value(GAUGE)], [1, sum(await sizesFrom(ledger, 1))]);
    });
  });
}

it('a lost WAL entry takes no space, and those after it are counted', async () => {
  const { ledger: first, disk } = await open();
  await writeSizes(first, 5, 1000);
  const sizes = await sizesFrom(first, 1);
  await tamper(
    disk,
    [3, 5].map((index) => ({ key: new RowKeys(1).logRow(index), value: undefined })),
  );
  const { ledger, env } = await open(disk);
  await trimLog(env, ledger, ABSENT, 1e6);
  assert.equal(env.metrics.value(GAUGE), sum(sizes.filter((_, at) => at !== 2 && at !== 4)));
});

it('a large WAL is read in several rounds, and is neither truncated nor reported before it is counted', async () => {
  const { ledger: first, disk } = await open();
  await writeSizes(first, 3, 10);
  const large = new Uint8Array(COUNT_BYTES_MAX / 2 + 32);
  const engine = memoryEngine('inmem', disk);
  const range: typeof engine.range = async (query) => {
    const page = await engine.range(query);
    if (query.keysOnly || !query.from.includes('/log/')) return page;
    return page.slice(0, 1).map(({ key }) => ({ key, value: large }));
  };
  const { ledger, env } = await open(disk, () => wrapped(engine, { range }));
  await trimLog(env, ledger, ABSENT, COUNT_BYTES_MAX);
  assert.deepEqual([ledger.oldest(), env.metrics.value(GAUGE)], [1, undefined]);
  await trimLog(env, ledger, ABSENT, COUNT_BYTES_MAX);
  assert.deepEqual([ledger.oldest(), env.metrics.value(GAUGE)], [2, COUNT_BYTES_MAX]);
});
