/** A performance secondary keeps its last whole copy through a Merkle sync (R57). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Fault } from '../../../base/refusal.ts';
import { STAGED_WRITES_PREFIX } from '../../../storage/barrier/set-keys.ts';
import { FILTER, isOnDisk, mounted, withFilter } from '../../../testing/performance/filters.ts';
import { performanceStatus, Regions } from '../../../testing/regions.ts';
import { PERFORMANCE, type Site } from '../../../testing/sites.ts';

const NAMES = Array.from({ length: 12 }, (_, n) => `secret-${n}`);
/** Together they take several batches. */
const VALUE_BYTES = 300_000;

const putAll = async (site: Site, value: string) => {
  for (const name of NAMES)
    await site.write(`kv/data/${name}`, { data: { value, pad: ''.padEnd(VALUE_BYTES) } });
};
const valuesOn = async (site: Site) => {
  const values = new Set<unknown>();
  for (const name of NAMES) values.add((await site.read(`kv/data/${name}`)).at('data.data.value'));
  return [...values];
};
const stagedRows = (site: Site) => site.vault.core.barrier.read((tx) => tx.scan(STAGED_WRITES_PREFIX, 1000));

/** The link is cut, and the secondary has missed writes and a key rotation that have left the primary's WAL. */
async function behind() {
  const { regions, a, b } = await Regions.joined((primary) => putAll(primary, 'old'));
  regions.network.cut(a.address, b.address);
  await a.write('sys/rotate');
  await putAll(a, 'new');
  await a.write('kv/data/short-lived', { data: { pad: ''.padEnd(VALUE_BYTES) } });
  const truncate = () =>
    a.vault.core.barrier.ledger.truncateBefore(a.vault.core.barrier.ledger.head().index + 1);
  await truncate();
  const heal = () => regions.network.heal(a.address, b.address);
  const cut = () => regions.network.cut(a.address, b.address);
  /** Restores the link, and cuts it permanently before the sync is committed. */
  const interrupt = async () => {
    const { applier } = b.vault.core.replication.performance.roles.secondary() ?? assert.fail();
    const { commitStaged } = applier;
    let isCut = false;
    applier.commitStaged = async () => {
      applier.commitStaged = commitStaged;
      isCut = true;
      cut();
      throw new Fault('interrupted');
    };
    heal();
    await regions.until('the sync is interrupted', async () => isCut);
  };
  return { regions, a, b, heal, cut, truncate, interrupt };
}

test('a secondary that loses its primary during a Merkle sync serves its old data, and is promoted without force', async () => {
  const { regions, a, b, interrupt } = await behind();
  await interrupt();
  assert.notDeepEqual(await stagedRows(b), []);
  assert.deepEqual([await valuesOn(b), (await performanceStatus(b))('partial')], [['old'], false]);
  await b.restart();
  await regions.settle(b.write('sys/unseal', { key: a.keys.unseal }));
  await regions.settle(b.write(`${PERFORMANCE}/secondary/promote`));
  assert.deepEqual([await valuesOn(b), await stagedRows(b)], [['old'], []]);
});

test('an interrupted sync sends nothing twice, and drops a staged entry that the primary has deleted since', async () => {
  const { regions, a, b, heal, truncate, interrupt } = await behind();
  await interrupt();
  await a.send('delete', 'kv/metadata/short-lived');
  await truncate();
  const before = regions.network.bytesBetween(a.address, b.address);
  heal();
  await regions.inStep(a, b);
  assert.ok(regions.network.bytesBetween(a.address, b.address) - before < VALUE_BYTES);
  assert.deepEqual([await valuesOn(b), await stagedRows(b)], [['new'], []]);
  assert.equal((await b.send('read', 'kv/data/short-lived')).status, 404);
});

test('a secondary that fails while it applies the staged writes finishes without its primary', async () => {
  for (const restarts of [true, false]) {
    const { regions, a, b, heal, cut } = await behind();
    const { barrier } = b.vault.core;
    const { replicate } = barrier;
    let batches = 0;
    barrier.replicate = (writes, ...rest) => {
      if (!writes.some(({ key }) => key.startsWith('shared/logical/')) || ++batches < 2)
        return replicate.call(barrier, writes, ...rest);
      cut();
      return Promise.reject(new Fault('no space left on device'));
    };
    heal();
    await regions.until('one batch is applied', async () => batches >= 2);
    await regions.env.clock.advance(5000);
    assert.equal((await regions.settle(b.send('read', 'kv/data/secret-0'))).status, 503);
    barrier.replicate = replicate;
    if (restarts) {
      await b.restart();
      await regions.settle(b.write('sys/unseal', { key: a.keys.unseal }));
    } else {
      await regions.until('it is whole', async () => (await performanceStatus(b))('partial') === false);
    }
    await regions.settle(b.write(`${PERFORMANCE}/secondary/promote`));
    assert.deepEqual([await valuesOn(b), await stagedRows(b)], [['new'], []]);
  }
});

test('a sync that does not fit the disk stages nothing', async () => {
  const { regions, a, b, heal } = await behind();
  const { ledger } = b.vault.core.barrier;
  const { hasFreeSpace } = ledger;
  ledger.hasFreeSpace = async (bytes = 0) => bytes < 2 * NAMES.length * VALUE_BYTES;
  heal();
  await regions.until('it says why', async () =>
    /the sync needs at least 1\d MiB more/.test(String((await performanceStatus(b))('problem'))),
  );
  assert.deepEqual([await valuesOn(b), await stagedRows(b)], [['old'], []]);
  ledger.hasFreeSpace = hasFreeSpace;
  await regions.inStep(a, b);
  assert.deepEqual(await valuesOn(b), ['new']);
});

test('a resumed sync is not committed on a disk that has filled meanwhile, so the old data is still served', async () => {
  const { regions, a, b, heal, interrupt } = await behind();
  await interrupt();
  await b.restart();
  await regions.settle(b.write('sys/unseal', { key: a.keys.unseal }));
  const { ledger } = b.vault.core.barrier;
  const { hasFreeSpace } = ledger;
  ledger.hasFreeSpace = async (bytes = 0) => bytes < NAMES.length * VALUE_BYTES;
  heal();
  await regions.until('it says why', async () =>
    /the sync needs at least/.test(String((await performanceStatus(b))('problem'))),
  );
  assert.deepEqual([await valuesOn(b), (await performanceStatus(b))('partial')], [['old'], false]);
  ledger.hasFreeSpace = hasFreeSpace;
  await regions.inStep(a, b);
  assert.deepEqual(await valuesOn(b), ['new']);
});

test('a sync resumes beside a busy primary, however long the staged writes take to read', async () => {
  const { regions, a, b, heal, interrupt } = await behind();
  await interrupt();
  const { staged } = b.vault.core.replication.performance.roles.secondary()?.applier ?? assert.fail();
  const { batches } = staged;
  let passes = 0;
  staged.batches = async function* (end) {
    if (++passes <= 2) await regions.env.timers.sleep(20_000);
    yield* batches.call(staged, end);
  };
  heal();
  for (let second = 0; second < 90 && passes < 3; second++) {
    await a.write('kv/data/busy', { data: { second } });
    await regions.env.clock.advance(1000);
  }
  await regions.inStep(a, b);
  // Two to compare, one for the key entries, and one to apply. A lost connection would add more.
  assert.deepEqual([await valuesOn(b), passes], [['new'], 4]);
});

test('a wider filter is measured too, and its mount stays absent while it does not fit the disk', async () => {
  const { regions, a, b } = await withFilter({ mode: 'deny', paths: 'eu' });
  for (const name of NAMES) await a.write(`eu/${name}`, { pad: ''.padEnd(VALUE_BYTES) });
  const { ledger } = b.vault.core.barrier;
  const { hasFreeSpace } = ledger;
  ledger.hasFreeSpace = async (bytes = 0) => bytes < NAMES.length * VALUE_BYTES;
  await regions.settle(a.send('delete', `${FILTER}/b`));
  await regions.until('it says why', async () =>
    /the sync needs at least/.test(String((await performanceStatus(b))('problem'))),
  );
  assert.deepEqual([await mounted(b), isOnDisk(b, 'secret-0')], [['kv/'], false]);
  ledger.hasFreeSpace = hasFreeSpace;
  await regions.until('the mount appears', async () => (await mounted(b)).includes('eu/'));
});
