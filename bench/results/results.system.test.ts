import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { scratchFolder } from '../../tools/scratch-folder.ts';
import { alternate } from '../rig/turns.ts';
import { atLeast, atMost, type Figure, percentile } from './figure.ts';
import { addResult, type Result, readResults } from './file.ts';
import { pictureOf } from './picture.ts';
import { cellsOf, tableOf } from './table.ts';

const folder = scratchFolder({ after }, 'holdfast-results-');

const machine = {
  processor: 'P',
  cores: 2,
  memoryGb: 8,
  kernel: '6.1',
  fileSystem: 'ext4',
  node: '24',
  loadAverage: 0,
};
const figure = (name: string, ...samples: number[]): Figure => ({ name, unit: 's', samples });

function result(secrets: number, ...figures: Figure[]): Result {
  return { name: 'start', sizes: { secrets }, commit: 'c', at: '2026-01-01', tookS: 1, machine, figures };
}

test('sides take turns, and a ratio is the median of the ratios of the rounds', async () => {
  // In the order A B, B A, A B. The ratio of the medians would be 2.
  const values = [30, 10, 20, 80, 40, 40];
  const turn = async () => ({ rate: values.shift() ?? 0 });
  const figures: Figure[] = [];
  const tell = await alternate({ say() {}, report: (one) => figures.push(one) }, 3, turn, {
    name: 'B',
    turn,
  });
  tell('rate', 'read', '/s', atLeast(3, 'ratio'));
  assert.deepEqual(figures.map(cellsOf), [['read', '40 /s (30–80)', 'B: 20 /s', '3× (1–4)', '≥ 3×: met']]);
});

test('a target is judged by the median, and a ratio without its other side is not judged', () => {
  assert.equal(cellsOf({ ...figure('a', 0.9, 1.3), target: atMost(1) }).at(-1), '≤ 1 s: missed');
  assert.equal(cellsOf({ ...figure('a', 5), target: atLeast(2, 'ratio') }).at(-1), '');
});

test('the lines below the table name each missed target', () => {
  const beside = { name: 'Holdfast 0.4.0', samples: [100] };
  const cpu = (name: string, us: number) => ({ ...figure(name, us), beside, target: atMost(1.1, 'ratio') });
  const lines = tableOf([result(1, cpu('read', 90), cpu('write', 125))]).split('\n');
  assert.deepEqual(
    lines.filter((line) => line.startsWith('Missed')),
    ['Missed: start › write: 1.25× Holdfast 0.4.0, not ≤ 1.1×.'],
  );
});

test('a percentile is one of the values', () => {
  const values = Array.from({ length: 200 }, (_, n) => 200 - n);
  assert.deepEqual(
    [0.5, 0.99, 1].map((share) => percentile(values, share)),
    [100, 198, 200],
  );
});

test('a run replaces only the figures that it measured again, and a failure loses none', () => {
  const file = join(folder, 'added.json');
  addResult(file, result(1, figure('a', 1), figure('b', 2)));
  addResult(file, result(2, figure('a', 3)));
  addResult(file, { ...result(1, figure('c', 5)), failure: 'no room' });
  assert.match(tableOf(readResults(file)), /\| a \| 1 s .*FAILED: no room/s);
  addResult(file, result(1, figure('a', 4)));
  assert.deepEqual(readResults(file), [
    result(1, figure('b', 2)),
    result(1, figure('c', 5)),
    result(1, figure('a', 4)),
    result(2, figure('a', 3)),
  ]);
});

test('a file in another format is left alone', () => {
  const file = join(folder, 'other.json');
  writeFileSync(file, '{"name":"mine"}');
  assert.throws(() => addResult(file, result(1)), /is no file of results/);
  assert.equal(readFileSync(file, 'utf8'), '{"name":"mine"}');
});

test('a bar points to the right when its figure is better than the target, whether more or less is better', () => {
  const figures = [
    { ...figure('a < b', 2), target: atLeast(1) },
    { ...figure('slow', 2), target: atMost(1) },
    { ...figure('none', 0), target: atMost(1) },
    figure('without a target', 1),
  ];
  const picture = pictureOf([result(1, ...figures)]);
  const bars = [...picture.matchAll(/M(\d+) -4H(\d+)" stroke-width="14"/g)];
  assert.deepEqual(
    bars.map(([, from, to]) => Math.sign(Number(to) - Number(from))),
    [1, -1, 1],
  );
  assert.match(picture, />a &lt; b</);
});
