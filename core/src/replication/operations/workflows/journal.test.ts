import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import { pairInSync, promote } from '../../testing/pair.ts';
import { loadRuns } from './journal.ts';

test('the journal stores the workflow under the name that released versions read', async () => {
  const { a, b } = await pairInSync();
  await a.crash();
  await promote(b);
  const stored = await b.barrier.read((tx) =>
    getJson<readonly Record<string, unknown>[]>(tx, 'own/replication/dr/journal'),
  );
  assert.deepEqual([stored?.[0]?.['verb'], stored?.[0]?.['workflow']], ['failover', undefined]);
  assert.equal((await b.barrier.read(loadRuns))[0]?.workflow, 'failover');
});
