/** The tutorial of docs/performance-replication.md, which has the steps of HashiCorp's Mount Filter guide, with real processes. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { needPrograms } from '../../tools/need.ts';
import { afterSetUp, followGuide } from './docs-guide.ts';

needPrograms('curl', 'openssl');

/** Storage keys are in clear, and a store this small has them in its uncompressed journal or in the first entry of a table. */
function stores(folder: string, name: string): boolean {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .some((file) => readFileSync(join(file.parentPath, file.name)).includes(name));
}

for (const way of ['command line', 'cURL'] as const) {
  test(`a filtered mount and a local mount stay in their regions, by ${way}`, async (t) => {
    const folder = await followGuide(t, way, afterSetUp('docs/performance-replication.md'));
    const found = (name: string) => ['a', 'b'].filter((site) => stores(join(folder, `data-${site}`), name));
    assert.deepEqual(found('customer-in-paris'), ['a']);
    assert.deepEqual(found('customer-in-boston'), ['b']);
  });
}
