import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseWorker, movesOf, workersFor } from './balance.ts';
import { planWorkers } from './plan.ts';

const MIB = 1024 * 1024;
const LARGE = { cores: 32, memoryBytes: 65_536 * MIB, descriptors: 65_536 };
const TWO_CORES = planWorkers(undefined, { ...LARGE, cores: 2 });
const FOUR_CORES = planWorkers(undefined, { ...LARGE, cores: 4 });
const SET_TO_TWO = planWorkers(2, LARGE);

test('the default follows cores, memory and descriptors, and a setting overrides them', () => {
  const workers = (machine: object, setting?: number) =>
    planWorkers(setting, { ...LARGE, ...machine }).workersMax;
  assert.deepEqual(
    [1, 2, 3, 4, 32].map((cores) => workers({ cores })),
    [0, 1, 3, 4, 8],
  );
  assert.deepEqual(
    [128, 512, 768, 1024, 2048].map((mib) => workers({ memoryBytes: mib * MIB })),
    [0, 0, 1, 3, 7],
  );
  assert.equal(workers({ descriptors: 256 }), 0);
  assert.deepEqual(
    [1, 2, 12].map((setting) => workers({ cores: 1 }, setting)),
    [0, 2, 12],
  );
});

test('no more threads serve than cores are free, and writes need three', () => {
  const among = (writeShare: number) =>
    [1, 2, 3, 8].map((free) => workersFor(FOUR_CORES, { main: 32, workers: [], writeShare }, free));
  assert.deepEqual(among(0), [0, 2, 3, 4]);
  assert.deepEqual(among(1), [0, 0, 3, 4]);
});

test('a new connection goes to the thread with the least load', () => {
  assert.equal(chooseWorker(SET_TO_TWO, { main: 0, workers: [1, 0] }), 1);
  assert.equal(chooseWorker(FOUR_CORES, { main: 0, workers: [9, 8, 7, 8] }), 2);
  assert.equal(chooseWorker(TWO_CORES, { main: 5, workers: [4] }), 0);
  assert.equal(chooseWorker(TWO_CORES, { main: 4, workers: [5] }), undefined);
  assert.equal(chooseWorker(SET_TO_TWO, { main: 0, workers: [] }), undefined);
});

test('by default a few connections stay on the main thread, and start no worker', () => {
  assert.equal(chooseWorker(FOUR_CORES, { main: 3, workers: [0, 0] }), undefined);
  assert.deepEqual(movesOf(FOUR_CORES, { main: 7, workers: [0, 0] }), { main: 0, workers: [0, 0] });
  assert.deepEqual(
    [7, 8, 12, 99].map((main) => workersFor(FOUR_CORES, { main, workers: [] })),
    [0, 2, 3, 4],
  );
});

test('connections move only when the load is clearly uneven', () => {
  assert.deepEqual(movesOf(TWO_CORES, { main: 32, workers: [0] }), { main: 16, workers: [0] });
  assert.deepEqual(movesOf(TWO_CORES, { main: 14, workers: [18] }), { main: 0, workers: [0] });
  assert.deepEqual(movesOf(FOUR_CORES, { main: 4, workers: [14, 14, 0, 0] }), {
    main: 4,
    workers: [6, 6, 0, 0],
  });
  assert.deepEqual(movesOf(SET_TO_TWO, { main: 0, workers: [1, 0] }), { main: 0, workers: [0, 0] });
});

test('on two cores the worker gives its connections up as the share of writes grows', () => {
  const moved = (writeShare: number) =>
    movesOf(TWO_CORES, { main: 16, workers: [16], writeShare }).workers[0];
  assert.deepEqual([0, 0.1, 0.5, 0.97, 1].map(moved), [0, 0, 9, 16, 16]);
  assert.equal(chooseWorker(TWO_CORES, { main: 30, workers: [0], writeShare: 1 }), undefined);
  assert.equal(workersFor(TWO_CORES, { main: 32, workers: [], writeShare: 1 }), 0);
  assert.equal(workersFor(TWO_CORES, { main: 32, workers: [], writeShare: 0.2 }), 1);
});

test('with more cores the workers also serve the writes', () => {
  assert.equal(chooseWorker(FOUR_CORES, { main: 0, workers: [9, 8], writeShare: 1 }), 1);
  assert.equal(workersFor(FOUR_CORES, { main: 32, workers: [], writeShare: 1 }), 4);
});

test('on two cores the worker takes most connections when reads miss its cache', () => {
  const moved = (fetches: number, writeShare = 0) =>
    movesOf(TWO_CORES, { main: 16, workers: [16], fetches, writeShare }).main;
  assert.deepEqual([moved(0.05), moved(1), moved(9), moved(2, 0.1)], [0, 12, 12, 0]);
  assert.deepEqual(movesOf(TWO_CORES, { main: 4, workers: [28], fetches: 0 }).workers, [12]);
  assert.equal(workersFor(TWO_CORES, { main: 4, workers: [], fetches: 2 }), 0);
});
