import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GROUPS } from './catalogue.ts';
import { planOf } from './plan.ts';

const planned = (line: string) => planOf(line.split(' '), '/here');

test('a list of sizes repeats the measurements that have this size, and no other', () => {
  assert.deepEqual(planned('start catch-up start --secrets 200k,1m --rounds 5').steps, [
    { name: 'start', sizes: { rounds: 5, secrets: 200_000 } },
    { name: 'start', sizes: { rounds: 5, secrets: 1_000_000 } },
    { name: 'catch-up', sizes: { rounds: 5, records: 100_000 } },
  ]);
});

test('the group "manual" has sizes of its own, which a flag overrides', () => {
  const sizesOf = (line: string) => planned(line).steps.find(({ name }) => name === 'recover')?.sizes;
  assert.deepEqual(sizesOf('manual'), { ...sizesOf('recover'), secrets: 200_000 });
  assert.equal(sizesOf('manual --secrets 5k')?.secrets, 5000);
});

test('without a name the targets are measured, and paths are relative to the caller', () => {
  const { steps, json } = planned('--data sets');
  assert.deepEqual(
    steps.map(({ name }) => name),
    GROUPS.get('targets'),
  );
  assert.equal(json, '/here/sets/results.json');
});

test('a mistake in the arguments is reported before anything runs', () => {
  for (const [line, told] of [
    ['strat', /strat is no measurement.*start/],
    ['start --secrets 0', /--secrets takes a count/],
    ['start --secrets 1k,', /--secrets takes a count/],
    ['lag --mounts 5', /--mounts is no size of lag/],
    ['--show --prepare', /exclude each other/],
    ['--fast', /Unknown option/],
  ] as const) {
    assert.throws(() => planned(line), told);
  }
});
