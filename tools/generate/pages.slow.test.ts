import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outdatedPages } from './pages.ts';

test('every generated page is current', async () => {
  const paths = (await outdatedPages()).map(({ path }) => path);
  assert.deepEqual(paths, [], `run "npm run generate" to rewrite ${paths.join(', ')}`);
});
