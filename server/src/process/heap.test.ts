import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { HARDENING_FLAGS } from './hardening.ts';
import { HEAP_FLAGS } from './heap.ts';

test('the launcher passes the flags under which the build compiles', () => {
  const words = readFileSync(new URL('../../../bin/holdfast', import.meta.url), 'utf8').split(/\s+/);
  for (const flag of [...HARDENING_FLAGS, ...HEAP_FLAGS]) assert.ok(words.includes(flag), flag);
});
