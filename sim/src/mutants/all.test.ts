import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { MUTANTS } from './all.ts';
import { knownKills } from './kill.ts';
import { sourceOf } from './mutant.ts';

test('every mutant has a name of its own, a place in core, and a world that notices it', () => {
  const kills = knownKills();
  assert.ok(MUTANTS.length >= 40);
  assert.equal(new Set(MUTANTS.map(({ name }) => name)).size, MUTANTS.length);
  assert.deepEqual(Object.keys(kills).sort(), MUTANTS.map(({ name }) => name).sort());
  for (const mutant of MUTANTS) {
    for (const edit of [mutant, ...(mutant.also ?? [])]) {
      const source = readFileSync(new URL(`../../../${sourceOf(edit)}`, import.meta.url), 'utf8');
      assert.equal(source.split(edit.find).length, 2, `${mutant.name} in ${edit.file}`);
    }
  }
});
