import assert from 'node:assert/strict';
import { test } from 'node:test';
import { allowedIn, FreeCores } from './free-cores.ts';

/** A host on which this process keeps one core busy. */
function host(cores: number) {
  const times = { cores, now: 0, ofCores: 0, ofProcess: 0 };
  const free = new FreeCores(() => ({ ...times }));
  const pass = (ms: number, takenCores: number) => {
    times.now += ms;
    times.ofProcess += ms;
    times.ofCores += ms * (1 + takenCores);
  };
  /** The results of `ticks` ticks of demand. */
  const demand = (ticks: number, takenCores: number) =>
    Array.from({ length: ticks }, () => {
      pass(500, takenCores);
      return free.tick() ?? [];
    }).flat();
  return { free, pass, demand };
}

test('a core is free when other processes take less than a tenth of it', () => {
  const after = (cores: number, taken: number) => host(cores).demand(5, taken);
  assert.deepEqual([after(2, 0.03), after(2, 0.2), after(8, 5.5)], [[2], [1], [2]]);
});

test('the idle time between two bursts does not count', () => {
  const { free, pass, demand } = host(2);
  assert.deepEqual(demand(7, 0.8), [1]);
  free.reset();
  pass(60_000, 0);
  assert.deepEqual([demand(4, 0.8), demand(1, 0.8)], [[], [1]]);
});

test('a core that becomes free is noticed within about a minute, however long it was taken', () => {
  const { demand } = host(2);
  assert.ok(demand(1200, 1).every((cores) => cores === 1));
  assert.equal(demand(128, 0).at(-1), 2);
});

test('only the cores of the CPU affinity count', () => {
  const cores = [0, 1, 2, 3, 4, 5, 6, 7];
  assert.deepEqual(allowedIn(cores, 'Cpus_allowed:\t46\nCpus_allowed_list:\t1-2,6\n'), [1, 2, 6]);
  assert.deepEqual(allowedIn(cores, ''), cores);
});
