import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { testRequest } from '@holdfast/core/model/logical/testing/request';
import { until } from '../../../../tools/cluster/node.ts';
import { sites } from '../testing/sites.ts';

test('subscribers learn of a backup, its restore test and its failure', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  const request = testRequest({
    operation: 'read',
    path: 'sys/events/subscribe/backup/*',
    token: a.keys.token,
  });
  const seen = new Set<string>();
  const { subscription } = await a.vault.handle(request);
  subscription?.open({ take: ({ type, metadata }) => seen.add(`${type} ${metadata['name']}`), end() {} });
  await a.configure();
  await a.task('run');
  await a.task('verify');
  for (const name of world.files('.snap')) writeFileSync(join(world.folder, name), 'damaged');
  await a.task('verify');
  await until('the failure is sent', async () => seen.size >= 4);
  assert.deepEqual([...seen].slice(0, 2), ['backup/completed main', 'backup/verified main']);
  // Their order depends on whether a listing or the restore test finds the damage first.
  assert.deepEqual([...seen].slice(2).sort(), ['backup/failed main', 'backup/window-shrunk main']);
});
