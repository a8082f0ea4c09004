import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkSources, select } from './campaign.ts';
import { deferredBy, ROTATIONS } from './rotations.ts';

const FILES = ROTATIONS.flatMap(({ files }) => [...files]);
const SEEDS = Array.from({ length: 12 }, (_, seed) => seed);

test('every file of a rotation exists, and names sources that exist', () => {
  for (const [file, sources] of FILES) {
    assert.ok(sources.length > 0, file);
    checkSources([file, ...sources]);
  }
  assert.throws(() => checkSources(['core/src/back/']), /no path starts with/);
});

test('without changes, each file is in exactly one share', () => {
  for (const { files, shares } of ROTATIONS) {
    const turns = SEEDS.slice(0, shares).map((seed) => {
      const deferred = deferredBy({ seed, changes: [] });
      return [...files.keys()].filter((file) => !deferred.includes(file));
    });
    assert.equal(turns.filter((due) => due.length > 0).length, Math.min(shares, files.size));
    assert.deepEqual(turns.flat().sort(), [...files.keys()].sort());
  }
});

test('a changed engine runs its tests, and a changed test runs itself, whatever the seed', () => {
  const changes = ['core/src/backends/engines/pki/backend.ts', 'web/e2e/pki.test.ts'];
  for (const seed of SEEDS) {
    assert.deepEqual(
      deferredBy({ seed, changes }).filter((file) => /pki|acme/.test(file)),
      [],
    );
  }
});

test('an unknown base runs every file', () => {
  assert.deepEqual(deferredBy({ seed: 1, changes: 'unknown' }), []);
});

test('changed cases count towards the share, and every other case still gets a turn', () => {
  const cases = [...'abcdef'];
  const chosen = (seed: number, changed: string) =>
    select({ seed, changes: [...changed] }, cases, 3, (one) => [one]);
  const runs = SEEDS.map((seed) => chosen(seed, 'a'));
  assert.ok(runs.every((run) => run.length === 2 && run.includes('a')));
  assert.deepEqual(new Set(runs.flat()), new Set(cases));
  assert.deepEqual(chosen(0, 'bcef'), [...'bcef']);
});
