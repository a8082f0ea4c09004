/** Checks with a third-party linearizability checker the responses that clients got while nodes and their store failed. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { SEED, sized } from '../../tools/campaign.ts';
import { scratchFolder } from '../../tools/scratch-folder.ts';
import { buildChecker, checkLinearizable, type Operation } from './linearizable.ts';
import type { Run } from './nodes/in-memory-main.ts';

const RUNS = sized({ gate: 2, proof: 6 });

function checkerFor(t: { after(end: () => void): void }): string {
  const folder = scratchFolder(t, 'holdfast-checker-');
  return buildChecker(folder);
}

function simulate(seeds: readonly number[]): readonly Run[] {
  const args = [join(import.meta.dirname, 'nodes/in-memory-main.ts'), ...seeds.map(String)];
  // That process has only memory and the simulated clock, as a slow test does.
  const env = { ...process.env, HOLDFAST_TEST_TIER: 'slow' };
  return JSON.parse(execFileSync(process.execPath, args, { env, encoding: 'utf8', maxBuffer: Infinity }));
}

/** One operation, from `call` to `end`. */
type Told = readonly [kind: 'read' | 'write', value: string, version: number, call: number, end: number];

function history(...told: readonly Told[]): readonly Operation[] {
  return told.map(([kind, value, version, call, end], client) => ({
    ...{ client, key: 'x', kind, value, version, call, end, fate: 'done' },
  }));
}

test('the checker tells histories apart', async (t) => {
  const checker = checkerFor(t);
  const written: Told = ['write', 'a', 1, 0, 10];
  const unknown: Operation = {
    ...{ client: 9, key: 'x', kind: 'write', value: 'b', version: 0, fate: 'unknown', call: 12, end: 13 },
  };
  const cas = (asked: number, fate: 'done' | 'mismatch', version: number): Operation => ({
    ...{ client: 8, key: 'x', kind: 'write', value: 'c', cas: asked, fate, version, call: 20, end: 30 },
  });
  const right: Readonly<Record<string, readonly Operation[]>> = {
    'a read beside the write finds nothing': history(written, ['read', '', 0, 5, 15]),
    'an unknown write shows late': [...history(written, ['read', 'b', 2, 90, 99]), unknown],
    'an unknown write never shows': [...history(written, ['read', 'a', 1, 90, 99]), unknown],
    'a check-and-set fits': [...history(written), cas(1, 'done', 2)],
    'a check-and-set is late': [...history(written), cas(0, 'mismatch', 0)],
  };
  const wrong: Readonly<Record<string, readonly Operation[]>> = {
    'a read after the write finds nothing': history(written, ['read', '', 0, 11, 15]),
    'a later read is older': history(written, ['read', 'a', 1, 2, 3], ['read', '', 0, 4, 5]),
    'a write happened twice': history(written, ['read', 'a', 2, 11, 15]),
    'a value that nobody wrote': history(written, ['read', 'z', 2, 11, 15]),
    'a check-and-set passes with an old version': [...history(written), cas(0, 'done', 2)],
    'a check-and-set that fits is refused': [...history(written), cas(1, 'mismatch', 0)],
  };
  for (const [name, some] of Object.entries(right))
    assert.equal(await checkLinearizable(checker, some), 'linearizable', name);
  for (const [name, some] of Object.entries(wrong)) {
    assert.equal(await checkLinearizable(checker, some), 'not linearizable', name);
  }
});

test('whatever happens to the nodes and their store, clients see one history', async (t) => {
  const checker = checkerFor(t);
  for (const { seed, history, faults } of simulate(Array.from({ length: RUNS }, (_, at) => SEED + at))) {
    const told = `seed ${seed}: ${faults.join(', ')}`;
    assert.equal(await checkLinearizable(checker, history), 'linearizable', told);
    t.diagnostic(`${told}: ${history.length} operations`);
  }
});
