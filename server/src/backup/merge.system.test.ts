import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { until } from '../../../tools/cluster/node.ts';
import { DR, type Site, sites } from './testing/sites.ts';

type World = ReturnType<typeof sites>;

/** Writes and backs up once a minute, and returns for each write a time at which it was the last. */
async function minutes(world: World, site: Site, from: number, to: number): Promise<readonly string[]> {
  const { archiver } = site.vault.core.backups.schedule('main');
  const times: string[] = [];
  for (let value = from; value < to; value++) {
    await site.call('POST', 'secret/app', { value });
    times.push(world.pass(60_000));
    await archiver.incrementalBackup(false);
  }
  return times;
}

/** Takes a full backup, and waits until the incremental backups before it are `count` merged files. */
async function untilMerged(world: World, site: Site, count: number): Promise<void> {
  await site.task('run', { full: true });
  const full = world.files('.snap').at(-1) ?? '';
  world.pass(2 * 3_600_000);
  const before = () =>
    world
      .files()
      .slice(0, world.files().indexOf(full))
      .filter((name) => name.endsWith('.inc'));
  await until(
    () => `${count} merged files are left of ${before().join(' ')}`,
    async () =>
      (await site.row()) && before().length === count && before().every((name) => /\.m\d\./.test(name)),
    60_000,
  );
}

async function valueAt(site: Site, point: object): Promise<unknown> {
  const { snapshot_id: id } = await site.call('POST', `${DR}/backup/load`, { name: 'main', ...point });
  const path = `sys/storage/raft/snapshot-load/${id}`;
  await until('it is loaded', async () => (await site.call('GET', path)).status !== 'loading');
  const { value } = await site.call('GET', `secret/app?read_snapshot_id=${id}`);
  await site.call('DELETE', path);
  return value;
}

async function rekey(site: Site): Promise<void> {
  const { nonce } = await site.call('POST', 'sys/rekey/init', { secret_shares: 1, secret_threshold: 1 });
  [site.keys.key] = (await site.call('POST', 'sys/rekey/update', { key: site.keys.key, nonce })).keys;
}

test('a minute restores as before once its file is merged and deleted', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  await a.configure();
  await a.task('run');
  const early = await minutes(world, a, 0, 5);
  const named = world.files('.inc').at(-1);
  const times = [...early, ...(await minutes(world, a, 5, 130))];
  await untilMerged(world, a, 1);
  const row = await a.row();
  assert.deepEqual(
    [row.last_error, row.gaps, row.windows.length, row.recovery_window?.lost],
    ['', [], 1, []],
  );
  for (const value of [0, 1, 58, 59, 60, 61, 100, 119, 120, 121, 129])
    assert.equal(await valueAt(a, { time: times[value] }), value);
  assert.equal(await valueAt(a, { file: named }), 4);
  await a.call('POST', `${DR}/backup/restore`, { name: 'main', time: times[77] });
  assert.equal((await a.call('GET', 'secret/app')).value, 77);
});

test('a new server opens each time of the merged files with the key shares of that time', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  await a.configure();
  await a.task('run');
  const periods = [];
  for (const from of [0, 5, 10]) {
    periods.push({ from, key: a.keys.key, times: await minutes(world, a, from, from + 5) });
    await rekey(a);
  }
  await untilMerged(world, a, 4);
  await a.vault.close();
  for (const { from, key, times } of periods) {
    const fresh = await world.start(`new-${from}`);
    await fresh.call('POST', `${DR}/backup/restore`, {
      path_prefix: world.folder,
      force: true,
      time: times[4],
    });
    assert.equal((await fresh.call('POST', 'sys/unseal', { key })).sealed, false);
    assert.equal((await fresh.call('GET', 'secret/app', {}, a.keys.token)).value, from + 4);
    await fresh.vault.close();
  }
});

const overwrite = (world: World, name = '') =>
  writeFileSync(join(world.folder, name), randomBytes(statSync(join(world.folder, name)).size));

test('a merge reports an altered file, and a new full backup protects the later writes', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  await a.configure();
  await a.task('run');
  await minutes(world, a, 0, 5);
  overwrite(world, world.files('.inc').at(-1));
  await minutes(world, a, 5, 75);
  await until('a full backup follows', async () => (await a.row()) && world.files('.snap').length === 2);
  assert.deepEqual(
    (await a.row()).recovery_window?.lost.map(({ cause }) => cause),
    ['damage'],
  );
});

async function withAlteredHour(t: TestContext) {
  const world = sites(t);
  const a = await world.start('a');
  await a.configure();
  await a.task('run');
  const times = await minutes(world, a, 0, 75);
  await until('an hour is merged', async () => (await a.row()) && world.files('.m1.inc').length === 1);
  overwrite(world, world.files('.m1.inc')[0]);
  return { world, a, times };
}

test('an altered merged file is merged again before the files that it has replaced are deleted', async (t) => {
  const { world, a, times } = await withAlteredHour(t);
  const [first] = world.files('.inc');
  world.pass(2 * 3_600_000);
  await until('the hour is one file', async () => (await a.row()) && world.files('.inc')[0] !== first);
  assert.equal(await valueAt(a, { time: times[3] }), 3);
  assert.deepEqual([(await a.row()).recovery_window?.lost, world.files('.snap').length], [[], 1]);
});

test('a new server falls back from an altered merged file to the files that it has replaced', async (t) => {
  const { world, a } = await withAlteredHour(t);
  await a.vault.close();
  const fresh = await world.start('new');
  const restore = () =>
    fresh.call('POST', `${DR}/backup/restore`, { path_prefix: world.folder, force: true });
  await assert.rejects(restore(), /m1\.inc: .*another attempt reads those/);
  await restore();
  await fresh.call('POST', 'sys/unseal', Object.assign(fresh.keys, a.keys));
  assert.equal((await fresh.call('GET', 'secret/app')).value, 74);
});
