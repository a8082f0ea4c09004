import assert from 'node:assert/strict';
import { renameSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Destination } from '@holdfast/core/backup/deps';
import { until } from '../../../../tools/cluster/node.ts';
import { DR, OPERATION_TOKEN, type Site, sites } from '../testing/sites.ts';

const restore = (site: Site, order: object) => site.call('POST', `${DR}/backup/restore`, order);
const secrets = async (site: Site) => (await site.call('LIST', 'secret')).keys;

/** A full backup and four incremental backups of one secret each. `times[n]` lies between secret n and its backup. */
async function chain(t: TestContext) {
  const world = sites(t);
  const a = await world.start('a');
  await a.configure({ increment_interval: '1h' });
  await a.task('run');
  const times = [];
  for (let n = 0; n < 4; n++) {
    await a.call('POST', `secret/s${n}`, { n });
    times.push(world.pass());
    await a.task('run');
  }
  const [full = '', ...increments] = world.files();
  assert.equal(increments.length, 4);
  const path = (name = '') => join(world.folder, name);
  /** A new server in place of the cluster. */
  const successor = async () => {
    await a.vault.close();
    const b = await world.start('b');
    const from = (order = {}) => restore(b, { path_prefix: world.folder, force: true, ...order });
    const list = () => b.call('POST', `${DR}/backup/files`, { path_prefix: world.folder });
    const opened = async () => {
      await b.call('POST', 'sys/unseal', Object.assign(b.keys, a.keys));
      return secrets(b);
    };
    return { b, from, list, opened };
  };
  return { world, a, times, full, increments, path, successor };
}

test('a restore refuses a missing incremental backup and names it; a time or file before the gap restores', async (t) => {
  const { times, increments, path, successor } = await chain(t);
  const { from, list, opened } = await successor();
  rmSync(path(increments[1]));
  const named = new RegExp(
    `400 .*gap: .* WAL entry \\d+ is missing between ${increments[0]} and ${increments[2]}`,
  );
  for (const order of [
    {},
    { dry_run: true },
    { time: times[1] },
    { time: times[3] },
    { file: increments[3] },
  ])
    await assert.rejects(from(order), named, JSON.stringify(order));
  assert.partialDeepStrictEqual((await list()).gaps, [
    { last_file: increments[0], next_file: increments[2] },
  ]);
  assert.equal((await from({ time: times[0], dry_run: true })).files, 2);
  await from({ file: increments[0] });
  assert.deepEqual(await opened(), ['s0']);
});

test('a restore names a file that is cut short or empty, and a missing full backup', async (t) => {
  const { full, increments, path, successor } = await chain(t);
  const { from } = await successor();
  truncateSync(path(increments[3]), 0);
  await assert.rejects(from(), new RegExp(`400 .*${increments[3]} is truncated.* the file ${increments[2]}`));
  truncateSync(path(increments[1]), 100);
  await assert.rejects(
    from({ file: increments[2] }),
    new RegExp(`400 ${increments[1]}: .* the file ${increments[0]}`),
  );
  rmSync(path(full));
  await assert.rejects(
    from(),
    new RegExp(`400 .*the full backup that ${increments[0]} depends on is missing`),
  );
});

test('an older history does not stand in for a newer one whose full backup is missing', async (t) => {
  const { world, a, times, path, successor } = await chain(t);
  await restore(a, { name: 'main', time: times[0] });
  world.pass();
  await a.task('run');
  await a.call('POST', 'secret/later', { n: 1 });
  world.pass();
  await a.task('run');
  const { from } = await successor();
  assert.equal(world.files('.snap').length, 2);
  rmSync(path(world.files('.snap')[1]));
  await assert.rejects(from(), /400 the backup has a gap/);
});

test('the files of another cluster in the folder cover no gap', async (t) => {
  const { world, a, increments, path } = await chain(t);
  const stranger = await world.start('stranger');
  await stranger.configure();
  await stranger.task('run');
  rmSync(path(increments[1]));
  await assert.rejects(restore(a, { name: 'main' }), /400 the backup has a gap/);
  const { windows, gaps } = await a.call('POST', `${DR}/backup/files`, { name: 'main' });
  assert.deepEqual([windows.length, gaps.length, gaps[0].lineage], [2, 1, windows[0].lineage]);
});

test("the promoted cluster's files do not stand in for those of the old primary after a gap", async (t) => {
  const world = sites(t);
  const { a, b, inSync } = await world.pair();
  await a.configure({ increment_interval: '1h' });
  await a.task('run');
  await inSync();
  world.network.cut('a.test:8201', 'b.test:8201');
  let time = '';
  for (const name of ['lost-1', 'lost-2']) {
    await a.call('POST', `secret/${name}`, { n: 1 });
    time = world.pass();
    await a.task('run');
  }
  await a.vault.close();
  await b.call('POST', `${DR}/secondary/promote`, { force: true }, OPERATION_TOKEN);
  world.pass();
  await b.task('run');
  rmSync(join(world.folder, world.files('.inc')[0] ?? ''));
  await assert.rejects(restore(b, { name: 'main', time }), /400 the backup has a gap/);
});

test('the cluster knows of a missing last file, and closes a gap from its WAL', async (t) => {
  const { world, a, times, increments, path } = await chain(t);
  rmSync(path(increments[3]));
  await assert.rejects(restore(a, { name: 'main' }), /400 the backup has a gap at its end/);
  truncateSync(path(increments[1]), statSync(path(increments[1])).size - 1);
  const row = await a.row();
  assert.partialDeepStrictEqual(row, {
    destination_state: 'incomplete',
    gaps: [{ next_file: increments[1] }],
  });
  assert.match(row.last_error, /is truncated or damaged/);
  assert.ok(Date.parse(row.last_backup) < Date.parse(times[1] ?? ''));
  await until('the gap is closed', async () => (await a.row()).last_error === '');
  assert.deepEqual([(await a.row()).gaps, world.files('.snap').length], [[], 1]);
  await restore(a, { name: 'main', time: times[2] });
  assert.deepEqual(await secrets(a), ['s0', 's1', 's2']);
});

test('status, metrics and readiness report what the destination holds, and a full backup follows its loss', async (t) => {
  const { world, a, path } = await chain(t);
  const readiness = async () =>
    (await a.vault.core.replication.readiness()).checks.find(({ name }) => name === 'backup')?.state;
  await a.task('verify');
  assert.equal(await readiness(), 'go');
  const empty = () => {
    for (const name of world.files()) rmSync(path(name));
  };
  empty();
  const nothing = { files: 0, last_backup: '', last_full: '' };
  assert.partialDeepStrictEqual(await a.row(), {
    ...nothing,
    destination_state: 'incomplete',
    last_verified: '',
  });
  assert.deepEqual([world.metrics.value('holdfast.backup.failing'), await readiness()], [1, 'warn']);
  await until('a full backup', async () => (await a.row()).destination_state === 'ok');
  await a.task('run');

  empty();
  world.pass(60_000);
  await until('a full backup, though nobody asks', async () => world.files('.snap').length === 1);
  await a.task('run');

  renameSync(world.folder, `${world.folder}.away`);
  writeFileSync(world.folder, '');
  const unknown = await a.row();
  const gauge = world.metrics.value('holdfast.backup.destination_unknown');
  const state = await readiness();
  rmSync(world.folder);
  renameSync(`${world.folder}.away`, world.folder);
  assert.partialDeepStrictEqual(unknown, { ...nothing, destination_state: 'unknown' });
  assert.deepEqual([unknown.windows, gauge, state], [[], 1, 'warn']);
  assert.match(unknown.last_error, /cannot read the destination: ENOTDIR/);
  assert.partialDeepStrictEqual(await a.row(), { destination_state: 'ok', last_error: '' });
});

for (const [full, ending] of [
  [true, '.snap'],
  [false, '.inc'],
] as const) {
  test(`a requested ${ending} file shows as failed until it is stored`, async (t) => {
    const world = sites(t);
    let isBusy = false;
    const destination: typeof world.edge.destination = async (settings, signal) => {
      const folder = await world.edge.destination(settings, signal);
      const put: Destination['put'] = (name, content) =>
        isBusy ? Promise.reject(new Error('SlowDown')) : folder.put(name, content);
      return { ...folder, put };
    };
    const a = await world.start('a', { backupEdge: { ...world.edge, destination } });
    await a.configure({ increment_interval: '1h' });
    await a.task('run');
    const before = world.files(ending).length;
    isBusy = true;
    assert.equal((await a.task('run', { full })).last_error, 'SlowDown');
    if (full) {
      await a.call('POST', 'sys/seal');
      await a.call('POST', 'sys/unseal', a.keys);
      await until('the next attempt fails', async () => (await a.row()).last_error === 'SlowDown');
    }
    isBusy = false;
    world.pass(20_000);
    await until('the error is gone', async () => (await a.row()).last_error === '');
    assert.equal(world.files(ending).length, before + 1);
  });
}
