import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from '../layers.ts';
import { ELSEWHERE, TUTORIALS } from './exceptions.ts';

test('the tests that the exceptions name run those commands', () => {
  for (const file of Object.values(TUTORIALS)) assert.ok(existsSync(join(ROOT, file)), file);
  for (const [file, text] of ELSEWHERE.flatMap(({ runBy }) => (runBy ? [runBy] : [])))
    assert.ok(readFileSync(join(ROOT, file), 'utf8').includes(text), `${file} lacks ${text}`);
});
