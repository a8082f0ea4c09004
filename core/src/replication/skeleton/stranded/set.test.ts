import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { utf8 } from '../../../base/bytes.ts';
import { damageRecord } from '../../../storage/ledger/testing/world.ts';
import { saveStrandedEntries } from '../../dr/stranded/own-writes.ts';
import { alone } from '../../testing/pair.ts';
import { exportStranded, readStranded } from './export.ts';
import { ownStrandedRows, replacedIn, setsIn, walEntriesIn } from './rows.ts';
import { saveReplaced } from './save.ts';
import { dropStranded, listStranded, STRANDED_PREFIX } from './set.ts';

async function tenRecords() {
  const { world, a } = await alone();
  const first = a.ledger.head().index + 1;
  for (let i = 0; i < 10; i++) await a.write(`k/${i}`, `v${i}`);
  let now = 0;
  const keep = (fork: number | undefined, assumed?: number) =>
    saveStrandedEntries(a.barrier, { setId: 's', fork, assumed, now: ++now });
  const indexes = async (id: string) =>
    (await a.barrier.read((tx) => readStranded(tx, id, 0, 1000)))?.map(({ index }) => index);
  return { world, a, first, last: a.ledger.head().index, keep, indexes };
}

const range = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, i) => from + i);

test('a set that was kept for one primary is adjusted for another, which lacks more of it or less', async () => {
  const { a, first, last, keep, indexes } = await tenRecords();
  const { set } = await keep(first + 3);
  assert.deepEqual(await indexes(set.id), range(first + 4, last));
  const wider = await keep(first);
  assert.equal(wider.before?.from, first + 4);
  assert.equal(wider.set.records, 9);
  assert.deepEqual([set.kept, wider.set.kept], [1, 1], 'it is as old as its first part');
  assert.deepEqual(await indexes(set.id), range(first + 1, last));
  const narrower = (await keep(first + 6)).set;
  assert.deepEqual(
    { from: narrower.from, records: narrower.records, operations: narrower.operations },
    { from: first + 7, records: 3, operations: 3 },
  );
  assert.deepEqual(await indexes(set.id), range(first + 7, last));
  const same = await keep(first + 6);
  assert.equal(same.set, same.before);
  assert.equal((await a.barrier.read(listStranded)).length, 1);
});

test('a set whose fork is unknown is not complete', async () => {
  const { a, first, keep } = await tenRecords();
  await a.ledger.truncateBefore(first + 5);
  assert.equal((await keep(undefined, first + 6)).set.complete, false);
  assert.equal((await keep(first + 6)).set.complete, true);
  const part = (await keep(first)).set;
  assert.deepEqual({ from: part.from, complete: part.complete }, { from: first + 5, complete: false });
});

test('a set has the entries on both sides of a damaged one, and is not complete', async () => {
  const { a, first, last, keep, indexes } = await tenRecords();
  damageRecord(a.disk, first + 2);
  await a.halt();
  await a.restart();
  for (const { set } of [await keep(first), await keep(first)]) {
    assert.equal(set.complete, false);
    assert.deepEqual(await indexes(set.id), [first + 1, ...range(first + 3, last)]);
  }
});

test('the pages of a set follow each other without a gap', async () => {
  const { a, first, last, keep } = await tenRecords();
  const { set } = await keep(first - 1);
  for (const limit of [1, 3, 10, 11]) {
    const seen: (number | undefined)[] = [];
    for (let from: number | undefined = 0; from !== undefined;) {
      const page = await exportStranded(a.barrier, set.id, { from, limit }, () => true);
      seen.push(...(page.records ?? []).map(({ index }) => index));
      from = page.next;
    }
    assert.deepEqual(seen, range(first, last));
  }
});

test('entries that were replaced come after the WAL entries of their set, each on one page', async () => {
  const { a, first, last, keep } = await tenRecords();
  const { set } = await keep(undefined, first + 5);
  const keys = ['shared/a', 'shared/b', 'shared/c', 'shared/d', 'shared/e'];
  await saveReplaced(
    a.barrier,
    set.id,
    keys.map((key) => ({ key, value: utf8('sealed') })),
  );
  for (const limit of [1, 2, 3, 100]) {
    const seen: (string | number | undefined)[] = [];
    for (let from: number | undefined = 0; from !== undefined;) {
      const page = await exportStranded(a.barrier, set.id, { from, limit }, () => false);
      seen.push(...(page.records ?? []).map(({ index, key }) => index ?? key));
      from = page.next;
    }
    assert.deepEqual(seen, [...range(first + 6, last), ...keys], `${limit} on a page`);
  }
});

test('a large replaced entry is read whole when another key sorts between its chunks', async () => {
  const { a, first, keep } = await tenRecords();
  const { set } = await keep(undefined, first);
  const sizes = { 'shared/a': 600_000, 'shared/a/0000000000000000': 5, 'shared/b': 7 };
  const entries = Object.entries(sizes).map(([key, size]) => ({ key, value: new Uint8Array(size) }));
  await saveReplaced(a.barrier, set.id, entries);
  const read: Record<string, number> = {};
  for await (const { key, value } of replacedIn(ownStrandedRows(a.barrier), set)) read[key] = value.length;
  assert.deepEqual(read, sizes);
});

test('a performance primary is shown no row of a DR stranded set', async () => {
  const { a, first, keep } = await tenRecords();
  const { id } = (await keep(first)).set;
  for (const prefix of ['', `${id}/`, `${id}/keyring`, `${id}/record/`]) {
    assert.notDeepEqual(await ownStrandedRows(a.barrier, 'dr')(prefix, ''), []);
    assert.deepEqual(await ownStrandedRows(a.barrier, 'performance')(prefix, ''), []);
  }
});

test('a partly deleted set is not listed', async () => {
  const { a, first, keep } = await tenRecords();
  const { set } = await keep(first - 1);
  const transact = a.barrier.transact.bind(a.barrier);
  let calls = 0;
  mock.method(a.barrier, 'transact', async (work: Parameters<typeof transact>[0]) => {
    calls += 1;
    if (calls > 1) throw new Error('the power is off');
    return transact(work);
  });
  await assert.rejects(dropStranded(a.barrier, set.id), /power/);
  mock.restoreAll();
  assert.deepEqual(await a.barrier.read(listStranded), []);
});

const WRITTEN_BY_0_1_0 =
  '{"id":"2-eb6e1236416b098e","kept":1,"setId":"s","from":2,"to":2,"head":{"epoch":{"counter":1,"id":"7b7b5a1d12d0753155a4bcc589abc5ad"},"index":2,"hash":"eb6e1236416b098eca6378cfde31bd6629e2e68d6be8db526bea7808194a50b0"},"epoch":{"counter":1,"id":"7b7b5a1d12d0753155a4bcc589abc5ad","clusterId":"cluster-a","fromIndex":1,"fromHash":"0000000000000000000000000000000000000000000000000000000000000000","time":1704067200000},"records":1,"operations":1,"firstTime":1704067200000,"lastTime":1704067200000,"complete":true}';

test('a set of format 1 is read beside one of format 2, and a later format is refused', async () => {
  const { a, first } = await tenRecords();
  const old = `${STRANDED_PREFIX}${JSON.parse(WRITTEN_BY_0_1_0).id}/set`;
  await a.barrier.transact(async (tx) => tx.put(old, utf8(WRITTEN_BY_0_1_0)));
  const { set } = await saveStrandedEntries(a.barrier, {
    setId: 's',
    fork: first,
    assumed: undefined,
    now: 2,
    cause: 'restore',
  });
  const rows = ownStrandedRows(a.barrier);
  assert.deepEqual(
    (await setsIn(rows)).map(({ version, cause, records }) => [version, cause, records]),
    [
      [2, 'restore', 9],
      [undefined, undefined, 1],
    ],
  );
  const { version, cause, ...ofFormat1 } = set;
  assert.equal((await walEntriesIn(rows, ofFormat1).next()).value.index, first + 1);
  await assert.rejects(walEntriesIn(rows, { ...set, version: 3 }).next(), /format 3.*upgrade/);
});
