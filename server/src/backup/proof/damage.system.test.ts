import assert from 'node:assert/strict';
import { test } from 'node:test';
import { storedEntry } from '@holdfast/core/testing/damage';
import { until } from '../../../../tools/cluster/node.ts';
import { DR, type Site, sites } from '../testing/sites.ts';

const isDamaged = async (site: Site) => (await site.call('GET', 'sys/health')).storage_damaged === true;

test('damaged entries are repaired from a full and an incremental backup, each under a retired root key', async (t) => {
  const a = await sites(t).start('a');
  await a.configure({ increment_interval: '1h' });
  for (const name of ['early', 'late']) {
    await a.call('POST', `secret/${name}`, { name });
    await a.task('run');
    await a.call('POST', 'sys/rotate/root');
  }
  (await storedEntry(a, '/early')).remove();
  (await storedEntry(a, '/late')).flip();
  assert.equal((await a.call('POST', 'sys/replication/merkle-check')).damaged_entries.length, 2);
  await until('it is repaired', async () => !(await isDamaged(a)));
  assert.deepEqual((await a.ledger.verify()).corrupted, []);
});

test('damaged data fails a full backup, and no good backup is pruned', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  await a.configure({ increment_interval: 0, retain: 5 });
  for (const name of ['first', 'second']) {
    await a.task('run', { full: true });
    await a.call('POST', `secret/${name}`, { name });
    world.pass();
  }
  const good = world.files();
  (await storedEntry(a, '/second')).flip();
  await a.configure({ retain: 1 });
  assert.match((await a.task('run', { full: true })).last_error, /damaged/);
  assert.equal(await isDamaged(a), true);
  await a.vault.core.backups.schedule('main').archiver.prune();
  assert.match((await a.row()).retention_warning, /damaged/);
  assert.deepEqual(world.files(), good);
});

test('after a forced reindex the next backup is a full one, and restores', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  await a.configure({ increment_interval: '1h' });
  await a.call('POST', 'secret/victim', { n: 1 });
  await a.task('run');
  (await storedEntry(a, '/victim')).remove();
  const { unpack } = world.edge;
  world.edge.unpack = () => assert.fail('the backup cannot be read now');
  await a.call('POST', 'sys/replication/reindex', { force: true });
  await until('it is adopted', async () => !(await isDamaged(a)));
  world.edge.unpack = unpack;
  await a.call('POST', 'secret/after', { n: 2 });
  await a.task('run');
  await a.call('POST', `${DR}/backup/restore`, { name: 'main' });
  assert.deepEqual((await a.call('LIST', 'secret')).keys, ['after']);
});
