import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UNPACED } from '../base/pace.ts';
import { testEnv } from '../base/testing/env.ts';
import { pageOf } from '../testing/backup-edge.ts';
import { Catalog } from './catalog.ts';
import type { Destination } from './deps.ts';
import { type Branch, type FileNameInfo, fileName, firstBranch, type Level } from './file-name.ts';
import { Listing } from './listing.ts';
import { nextMerge } from './merge-plan.ts';

const [MINUTE, DAY] = [60_000, 1440];
const lineage = 'aaaaaaaa';
const OWN = firstBranch(lineage);

/** A destination in which minute `n` has written the WAL entry `n`, up to now. */
function destinationOf(minutes: number) {
  const env = testEnv();
  const timeOf = (minute: number) => env.clock.now() - (minutes - minute) * MINUTE;
  const sizes = new Map<string, number>();
  const point = (index: number) => `${index}.${index.toString(16).padStart(12, '0')}`;
  const store = (info: Omit<FileNameInfo, 'lineage'>, bytes = 900) => {
    const name = fileName('holdfast', { ...info, lineage });
    sizes.set(name, bytes);
    return name;
  };
  const counted = { requests: 0, roundTrips: 0 };
  const unused = () => assert.fail('a listing reads no file');
  const destination: Destination = {
    parallel: 1,
    async list(prefix, after) {
      counted.requests += 1;
      const earlier = counted.roundTrips;
      await Promise.resolve();
      counted.roundTrips = Math.max(counted.roundTrips, earlier + 1);
      return pageOf(sizes, prefix, after);
    },
    put: unused,
    get: unused,
    delete: unused,
  };
  const listing = new Listing(env, 'holdfast');
  return {
    sizes,
    timeOf,
    full: (at: number) => store({ branch: OWN, time: timeOf(at), from: undefined, to: point(at) }),
    incremental: (from: number, to: number, level: Level | undefined, branch: Branch = OWN, bytes?: number) =>
      store({ branch, time: timeOf(to), from: point(from), to: point(to), level }, bytes),
    async read() {
      Object.assign(counted, { requests: 0, roundTrips: 0 });
      const { files, redundant } = await listing.read(destination);
      const catalog = await Catalog.of(files, UNPACED);
      const merge = nextMerge(catalog, files, OWN, env.clock.now());
      const due =
        merge && [merge.files[0]?.from, merge.files.at(-1)?.to].map((at) => Number.parseInt(at ?? '', 10));
      return { files, redundant, catalog, due, ...counted };
    },
  };
}

test('a month in a bucket that denies deletes is listed in three requests', async () => {
  const { full, incremental, read, timeOf } = destinationOf(30 * DAY + 5);
  for (let at = 0; at < 30 * DAY + 5; at++) incremental(at, at + 1, 0);
  for (let at = 0; at < 30 * DAY; at += 60) incremental(at, at + 60, 1);
  for (let at = 0; at < 30 * DAY; at += DAY) incremental(at, at + DAY, 2);
  for (let at = 0; at <= 30 * DAY; at += DAY) full(at);
  const { files, catalog, requests, due } = await read();
  assert.deepEqual([requests, files.length, catalog.gaps(), due], [3, 31 + 30 + 5, [], undefined]);
  assert.equal(catalog.planFor(timeOf(7 * DAY - 1)).incrementals.length, 1);
});

test('the files of an earlier release are listed once, and a deleted one is noticed in its turn', async () => {
  const { sizes, full, incremental, read } = destinationOf(8 * DAY);
  full(0);
  const names = Array.from({ length: 8 * DAY - 1 }, (_, at) => incremental(at, at + 1, undefined));
  const first = await read();
  assert.deepEqual(
    [first.files.map(({ name }) => name).sort(), first.due],
    [[...sizes.keys()].sort(), undefined],
  );
  assert.deepEqual([first.requests, first.roundTrips], [13, 2]);
  sizes.delete(names[9000] ?? '');
  const newest = incremental(8 * DAY - 1, 8 * DAY, undefined);
  const gaps: number[] = [];
  for (let turn = 0; turn < 12; turn++) {
    const { files, catalog, requests } = await read();
    assert.deepEqual([requests, files.at(-1)?.name], [3, newest]);
    gaps.push(catalog.gaps().length);
  }
  assert.deepEqual([gaps[0], gaps.at(-1)], [0, 1]);
});

test('a damaged or deleted merged file gives way to the files that it has replaced', async () => {
  const { sizes, full, incremental, read } = destinationOf(2400);
  full(0);
  for (let at = 0; at < 2400; at++) incremental(at, at + 1, 0);
  const hours = Array.from({ length: 40 }, (_, hour) => incremental(60 * hour, 60 * hour + 60, 1));
  sizes.delete(hours[20] ?? '');
  sizes.set(hours[30] ?? '', 0);
  const { catalog, due } = await read();
  assert.deepEqual([catalog.spans().length, catalog.gaps(), due], [1, [], [1200, 1260]]);
});

test('a merge waits for newer files, and stops where another file joins the chain', async () => {
  const dueWith = async (
    minutes: number,
    add: (files: ReturnType<typeof destinationOf>) => unknown = () => 0,
  ) => {
    const files = destinationOf(minutes);
    files.full(0);
    for (let at = 0; at < minutes; at++) files.incremental(at, at + 1, 0);
    add(files);
    return (await files.read()).due;
  };
  const rival = (start: number) => ({ history: lineage, id: 'bbbbbbbb', start });
  assert.equal(await dueWith(69), undefined);
  assert.deepEqual(await dueWith(70), [0, 60]);
  assert.deepEqual(await dueWith(70, ({ incremental }) => incremental(20, 22, 0)), [0, 20]);
  assert.deepEqual(await dueWith(70, ({ full }) => full(25)), [0, 25]);
  assert.deepEqual(await dueWith(70, (to) => to.incremental(30, 900, 0, rival(to.timeOf(69)))), [0, 30]);
  assert.deepEqual(await dueWith(70, (to) => to.incremental(65, 900, 0, rival(to.timeOf(40) + 1))), [0, 40]);
  assert.deepEqual(
    await dueWith(70, (to) => [1, 2, 3, 4, 5].map((at) => to.incremental(at - 1, at, 0, OWN, 15e6))),
    [0, 4],
  );
});

test('the files that a later branch builds on are not replaced', async () => {
  const { full, incremental, read, timeOf } = destinationOf(61);
  full(0);
  for (let at = 0; at < 60; at++) incremental(at, at + 1, 0);
  incremental(0, 60, 1);
  assert.equal((await read()).redundant.length, 60);
  incremental(45, 61, 0, { history: lineage, id: 'bbbbbbbb', start: timeOf(60) });
  const { files, redundant, catalog } = await read();
  assert.deepEqual([redundant.length, files.filter((file) => !catalog.isRestorable(file))], [15, []]);
});

test('a listing that jumps still has the files that a later branch builds on', async () => {
  const { full, incremental, read, timeOf } = destinationOf(2400);
  full(0);
  for (let at = 0; at < 2400; at++) incremental(at, at + 1, 0);
  for (let at = 0; at < 2400; at += 60) incremental(at, at + 60, 1);
  incremental(0, DAY, 2);
  incremental(1245, 2400, 0, { history: lineage, id: 'bbbbbbbb', start: timeOf(2399) });
  const { files, redundant, catalog } = await read();
  assert.deepEqual(
    files.filter((file) => !catalog.isRestorable(file)),
    [],
  );
  assert.equal(files.filter(({ level, branch }) => level === 0 && branch.id === OWN.id).length, 45);
  assert.ok(redundant.every(({ name }) => !files.some((file) => file.name === name)));
});
