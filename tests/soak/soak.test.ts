import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from '../../tools/layers.ts';
import { SCENARIOS } from '../chaos/scenarios.ts';
import { RECORDER_NAMES } from '../proof/crash/recordings.ts';
import { GATES, type Gate } from './gates.ts';
import {
  keepProgress,
  nextGate,
  type Progress,
  readProgress,
  share,
  withChunk,
  withCutOff,
} from './progress.ts';
import { renderReport } from './report.ts';
import { slopePerHour } from './slope.ts';

const gate = (name: string, target = 100): Gate => ({
  name,
  unit: 'things',
  target,
  perChunk: 10,
  command: (chunk) => ['x.ts', String(chunk)],
});

const held = (seconds: number) => ({ held: true, seconds, lastLine: 'well' });

test('every gate runs a program of this repository, with another seed for each chunk', () => {
  const scenarios = SCENARIOS.map(({ name }) => name);
  for (const { name, command } of GATES) {
    const [program = '', ...args] = command(0);
    assert.ok(existsSync(join(ROOT, program)), `${name}: ${program}`);
    assert.notDeepEqual(command(0), command(1), name);
    const scenario = args[args.indexOf('--scenario') + 1];
    if (args.includes('--scenario')) assert.ok(scenarios.includes(scenario ?? ''), `${name}: ${scenario}`);
    const run = args[args.indexOf('--run') + 1];
    if (args.includes('--run'))
      assert.ok(
        RECORDER_NAMES.some((each) => each === run),
        `${name}: ${run}`,
      );
  }
});

test('the gate with the least time runs next, and a finished one does not run again', () => {
  const gates = [gate('one'), gate('two', 10)];
  let progress: Progress = {};
  assert.equal(nextGate(progress, gates)?.name, 'one');
  progress = withChunk(progress, gates[0] as Gate, held(5));
  assert.equal(nextGate(progress, gates)?.name, 'two');
  progress = withChunk(progress, gates[1] as Gate, held(1));
  assert.equal(nextGate(progress, gates)?.name, 'one');
  for (let i = 0; i < 9; i++) progress = withChunk(progress, gates[0] as Gate, held(5));
  assert.equal(share(progress, gates[0] as Gate), 1);
  assert.equal(nextGate(progress, gates), undefined);
});

test('a gate whose chunk was cut off has done nothing, and lets the others go first', () => {
  const gates = [gate('long'), gate('short')];
  const progress = withCutOff({}, gates[0] as Gate, 60);
  assert.equal(share(progress, gates[0] as Gate), 0);
  assert.equal(nextGate(progress, gates)?.name, 'short');
});

test('a soak resumes where it was interrupted', () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-soak-'));
  try {
    assert.deepEqual(readProgress(folder), {});
    const progress = withChunk({}, gate('one'), held(5));
    keepProgress(folder, progress);
    assert.deepEqual(readProgress(folder), progress);
    writeFileSync(join(folder, 'progress.json'), '{');
    assert.throws(() => readProgress(folder), SyntaxError);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
});

test('the report says what failed and how to reproduce it', () => {
  const gates = [gate('one'), gate('two')];
  let progress = withChunk({}, gates[0] as Gate, held(5));
  progress = withChunk(progress, gates[0] as Gate, { held: false, seconds: 5, lastLine: 'lost one' });
  const report = renderReport(progress, gates, { commit: 'abc', date: '2026-01-02', node: 'v24' });
  assert.match(report, /\| one \| 20 \| 100 things \| 20\.0 % \| 1 \| 2\.00\/s \| 0\.2 \|/);
  assert.match(report, /- one, chunk 1: `node x\.ts 1`/);
  assert.match(report, /- one: lost one/);
  const clean = renderReport({}, gates, { commit: 'abc', date: '2026-01-02', node: 'v24' });
  assert.match(clean, /## What failed\n\nNothing\./);
});

test('memory that grows by a byte a second grows by 3600 an hour', () => {
  const sample = (seconds: number) => ({ seconds, bytes: 1000 + seconds, files: 1 });
  assert.equal(Math.round(slopePerHour([sample(0), sample(5), sample(11)])), 3600);
  assert.equal(slopePerHour([sample(3)]), 0);
});
