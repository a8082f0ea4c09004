import assert from 'node:assert/strict';
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Throttle } from '@holdfast/core/base/budget';
import { damageRecord } from '@holdfast/core/storage/ledger/testing/world';
import { until } from '../../../../tools/cluster/node.ts';
import { DR, OPERATION_TOKEN, type Site, sites } from '../testing/sites.ts';

const DAY_MS = 86_400_000;

const put = (site: Site, value: unknown, name = 'app') => site.call('POST', `secret/${name}`, { value });
const get = async (site: Site) => (await site.call('GET', 'secret/app')).value;
const restore = (site: Site, order: object) => site.call('POST', `${DR}/backup/restore`, order);

test('a restore reaches every second across incremental and full backups, with the Merkle root of that second', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  await a.configure();
  await a.task('run');
  const seconds = [];
  for (let value = 0; value < 12; value++) {
    await put(a, value);
    await put(a, value, `only-${value}`);
    await a.call('DELETE', `secret/only-${value - 2}`);
    if (value === 5) await a.call('POST', 'sys/rotate');
    seconds.push({ value, root: a.ledger.head().root, time: world.pass() });
    if (value % 3 === 1) await a.task('run', { full: value === 4 });
  }
  assert.deepEqual([world.files('.snap').length, (await a.row()).windows.length], [2, 1]);
  for (const { value, root, time } of seconds) {
    assert.equal((await restore(a, { name: 'main', time })).root, root);
    assert.equal(await get(a), value);
  }
});

test('a new server restores when every cluster is gone, opens with the old keys and resumes its backups', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  await a.configure({ retain: 1 });
  await a.task('run');
  await put(a, 'good');
  const time = world.pass();
  await put(a, 'bad');
  const later = world.pass();
  await a.task('run');
  await a.vault.close();

  const b = await world.start('b');
  const order = { path_prefix: world.folder, time };
  await assert.rejects(
    restore(b, { ...order, force: true, dryrun: true }),
    /400 "dryrun" is an unrecognized parameter/,
  );
  await assert.rejects(
    b.call('POST', `${DR}/backup/restore?dry_run=true`, { ...order, force: true }),
    /400 a restore takes its parameters in the body/,
  );
  await assert.rejects(restore(b, order), /400 the backup has other unseal keys/);
  await assert.rejects(
    restore(b, { ...order, force: true, time: world.pass() }),
    /400 no backup covers .* The backups cover/,
  );
  const planned = await restore(b, { ...order, dry_run: true });
  assert.partialDeepStrictEqual(planned, { files: 2, dry_run: true });
  assert.match(planned.warnings.join(), /has different unseal keys.*refused without force/);
  assert.partialDeepStrictEqual(await restore(b, { ...order, force: true, replace_original: true }), {
    awaits_keys: true,
    sealed: true,
  });
  await b.call('POST', 'sys/unseal', Object.assign(b.keys, a.keys));
  assert.equal(await get(b), 'good');
  await until('a new full backup', async () => world.files('.snap').length === 2 && !(await b.row()).running);
  await restore(b, { name: 'main', time: later });
  assert.equal(await get(b), 'bad', 'retention leaves a second try');
});

/** Puts back from the only set, and returns the response with its results by path. */
async function putBack(site: Site, body: object) {
  const { sets } = await site.call('GET', `${DR}/put-back`);
  const path = `${DR}/put-back/${sets[0].id}`;
  const list = await site.call('GET', path);
  const done = await site.call('POST', path, body);
  const byPath = (rows: readonly Record<string, string>[], field: string) =>
    Object.fromEntries(rows.map((row) => [row['path'], row[field]]));
  return {
    list,
    done,
    states: byPath(list.writes, 'state'),
    cas: byPath(list.writes, 'cas'),
    results: byPath(done.results, 'result'),
  };
}

test('put-back repeats a deletion that a restore undid only when it is named', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  await a.configure();
  await a.call('POST', 'sys/mounts/kv', { type: 'kv', options: { version: '2' } });
  await a.call('POST', 'sys/mounts/transit', { type: 'transit' });
  const write = (name: string, v: number) => a.call('POST', `kv/data/${name}`, { data: { v } });
  const read = async (name: string) => (await a.call('GET', `kv/data/${name}?version=1`)).data.v;
  const secrets = ['removed', 'deleted', 'remade', 'destroyed'];
  for (const name of [...secrets, 'changed']) await write(name, 1);
  await a.call('POST', 'transit/keys/app');
  await a.call('POST', 'sys/policies/acl/app', { policy: 'path "kv/*" { capabilities = ["read"] }' });
  await a.task('run');
  const time = world.pass();
  await write('changed', 2);
  for (const path of [
    'kv/metadata/removed',
    'kv/data/deleted',
    'kv/metadata/remade',
    'sys/policies/acl/app',
    'transit/keys/app/soft-delete',
  ])
    await a.call('DELETE', path);
  for (const name of ['remade', 'destroyed', 'after-policy']) await write(name, 2);
  await a.call('POST', 'kv/destroy/destroyed', { versions: [1] });
  assert.match(
    (await restore(a, { name: 'main', time, dry_run: true })).warnings.join(),
    /not checked the unseal keys/,
  );
  assert.deepEqual((await restore(a, { name: 'main', time })).warnings, []);

  const held = [...secrets.map((name) => `kv/data/${name}`), 'sys/policies/acl/app', 'transit/keys/app'];
  // The policy that the restore has brought back never governed this secret.
  held.push('kv/data/after-policy');
  const conflicts = Object.fromEntries(held.map((path) => [path, 'conflict']));
  const { states, results, done, cas } = await putBack(a, { all: true });
  assert.deepEqual(states, { ...conflicts, 'kv/data/changed': 'conflict' });
  assert.deepEqual(results, states);
  assert.equal((await putBack(a, { all: true, prefix: 'kv/' })).results['kv/data/changed'], 'put-back');
  assert.equal(done.complete, true);
  for (const name of secrets) assert.equal(await read(name), 1);
  await putBack(a, { paths: ['kv/data/removed'] });
  await putBack(a, { all: true, cas: { 'kv/data/deleted': cas['kv/data/deleted'] } });
  for (const name of ['removed', 'deleted']) await assert.rejects(read(name), /404/);
});

test('a restore to before the retained WAL keeps the values that it replaces, and says that the stranded set is incomplete', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  await a.configure();
  await a.call('POST', 'sys/mounts/transit', { type: 'transit' });
  await a.call('POST', 'transit/keys/app');
  await a.task('run');
  const time = world.pass();
  await a.call('POST', 'transit/keys/app/rotate');
  const { ciphertext } = await a.call('POST', 'transit/encrypt/app', { plaintext: 'aGk=' });
  await put(a, 'later');
  await a.task('run');
  await a.vault.close();
  const b = await world.start('b');
  await restore(b, { path_prefix: world.folder, force: true, replace_original: true });
  await b.call('POST', 'sys/unseal', Object.assign(b.keys, a.keys));
  await b.call('POST', 'transit/keys/app/rotate');

  assert.match((await restore(b, { name: 'main', time })).warnings.join(), /is incomplete.*later moment/);
  const { list, done, cas } = await putBack(b, { all: true });
  for (const { complete, reason } of [list, done])
    assert.deepEqual([complete, /is incomplete/.test(reason)], [false, true]);
  assert.equal((await b.call('POST', 'transit/decrypt/app', { ciphertext })).plaintext, 'aGk=');
  assert.match(JSON.stringify(list.writes), /the log had dropped this write/);
  await putBack(b, { paths: ['secret/app'], cas: { 'secret/app': cas['secret/app'] } });
  assert.equal(await get(b), 'later');
});

test('the schedule runs full backups, incremental backups and restore tests by itself', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  await a.configure({ verify_interval: '24h' });
  await until(
    'the first proof',
    async () => (await a.row()).last_verified !== '' && !(await a.row()).running,
  );
  const first = (await a.row()).last_verified;
  const before = world.files('.inc').length;
  await put(a, 1);
  world.pass(60_000);
  await until('an increment', async () => world.files('.inc').length > before);
  assert.equal(world.files('.snap').length, 1);
  world.pass(DAY_MS);
  await until('the next proof', async () => (await a.row()).last_verified !== first);
  assert.equal((await a.row()).proof?.files, before + 2, 'it reads the increment');
  await until('the next full backup', async () => world.files('.snap').length === 2);
});

test('retention deletes old full backups with their incremental backups, and no foreign file', async (t) => {
  const world = sites(t);
  const [a, stranger] = [await world.start('a'), await world.start('stranger')];
  await stranger.configure();
  await stranger.task('run');
  writeFileSync(join(world.folder, 'holdfast-by-hand.snap'), 'mine');
  const foreign = world.files();
  await a.configure({ retain: 2 });
  const times = [];
  for (let value = 0; value < 4; value++) {
    await put(a, value);
    times.push(world.pass());
    await a.task('run', { full: true });
  }
  assert.deepEqual([(await a.row()).files, world.files().length], [3, 3 + foreign.length]);
  await assert.rejects(restore(a, { name: 'main', time: times[2] }), /no backup covers/);
  await assert.rejects(restore(a, { name: 'main', force: true }), /choose the lineage/);
  await restore(a, { name: 'main', time: times[3] });
  assert.equal(await get(a), 3);
});

test('a restore test names a damaged file, a restore of it changes nothing, and a new full backup follows', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  await a.configure();
  await a.task('run');
  await put(a, 1);
  const { root } = a.ledger.head();
  const noted = t.mock.method(a.vault.core.env.budget, 'noteRequests');
  const good = await a.task('verify');
  const writes = noted.mock.calls.filter(({ arguments: [, , requestMs] }) => requestMs === undefined);
  assert.equal(writes.length, 0, 'replayed WAL entries are no client load');
  assert.partialDeepStrictEqual(good.proof, { passed: true, root, expected_root: root, files: 2 });
  const [name = ''] = world.files('.inc');
  const bytes = readFileSync(join(world.folder, name));
  writeFileSync(join(world.folder, name), bytes.with(500, bytes.readUint8(500) ^ 1));
  await put(a, 2);
  await assert.rejects(restore(a, { name: 'main' }), new RegExp(`400 ${name}`));
  assert.equal(await get(a), 2);
  const bad = await a.task('verify');
  assert.deepEqual(
    [bad.proof?.passed, bad.proof?.error.startsWith(name), bad.last_verified],
    [false, true, good.last_verified],
  );
  await until('a new full backup', async () => world.files('.snap').length === 2);
  const time = world.pass();
  await put(a, 3);
  await a.task('run');
  const older = await a.task('verify', { time });
  assert.deepEqual([older.proof?.passed, older.last_verified], [true, good.last_verified]);
  assert.notEqual((await a.task('verify')).last_verified, good.last_verified);
});

test('after an outage of the destination, or the loss of a file, the WAL closes the gap', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  const folder = join(world.folder, 'mounted');
  await a.configure({ path_prefix: folder });
  await a.task('run');
  // This backs up the record of the recovery window, which follows a full backup.
  await a.task('run');
  const needs = a.ledger.head().index + 1;
  renameSync(folder, `${folder}.away`);
  writeFileSync(folder, '');
  await put(a, 1);
  assert.match((await a.task('run')).last_error, /ENOTDIR/);
  assert.deepEqual(await a.vault.core.backups.logReaders(), [{ needs, silentMs: 0 }]);
  rmSync(folder);
  renameSync(`${folder}.away`, folder);
  assert.equal((await a.task('run')).last_error, '');
  await put(a, 2);
  await a.task('run');
  rmSync(join(folder, (await a.call('POST', `${DR}/backup/files`, { name: 'main' })).files[1].name));
  const { root } = a.ledger.head();
  assert.partialDeepStrictEqual((await a.task('verify')).proof, { passed: true, root, files: 2 });
});

test('a full backup follows when the log no longer reaches the last incremental backup', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  await a.configure();
  await a.task('run');
  await put(a, 1);
  const time = world.pass();
  await put(a, 2);
  await a.ledger.truncateBefore(a.ledger.head().index);
  assert.equal((await a.task('run')).windows.length, 2);
  await assert.rejects(restore(a, { name: 'main', time }), /no backup covers/);
});

test('a full backup follows when an incremental one meets a damaged WAL entry', async (t) => {
  const world = sites(t, ['rows']);
  const a = await world.start('a');
  await a.configure();
  await a.task('run');
  await put(a, 1);
  damageRecord(a.volume.root, a.ledger.head().index);
  // These push the damaged entry out of memory.
  for (const letter of 'ab') await put(a, letter.repeat(600_000));
  assert.equal((await a.task('run')).last_error, '');
  assert.equal(world.files('.snap').length, 2);
});

test('a promoted secondary continues the incremental backups, and the writes that it never got stay restorable', async (t) => {
  const world = sites(t);
  const { a, b, inSync } = await world.pair();
  await a.configure();
  await put(a, 'both');
  const { last_verified } = await a.task('verify');
  await inSync();
  assert.notEqual(last_verified, '');
  assert.equal(
    (await b.call('GET', `${DR}/backup/status`, {}, OPERATION_TOKEN)).last_verified,
    last_verified,
  );
  world.network.cut('a.test:8201', 'b.test:8201');
  await put(a, 'lost');
  const before = world.pass();
  await a.task('run');
  await a.vault.close();
  await b.call('POST', `${DR}/secondary/promote`, { force: true }, OPERATION_TOKEN);
  await put(b, 'after');
  const after = world.pass(60_000);
  await until('an increment', async () => Date.parse((await b.row()).last_backup) > Date.parse(after));
  assert.deepEqual([world.files('.snap').length, (await b.row()).windows.length], [1, 1]);
  await restore(b, { name: 'main', time: before });
  assert.equal(await get(b), 'lost');
  await restore(b, { name: 'main', time: after });
  assert.equal(await get(b), 'after');
});

test('wrong settings are refused with the cause, and store nothing', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  writeFileSync(join(world.folder, 'file'), '');
  for (const [settings, cause] of [
    [{ path_prefix: '' }, /400 path_prefix is required/],
    [{ path_prefix: join(world.folder, 'file', 'below') }, /400 cannot use file:.*(ENOTDIR|EEXIST)/],
    [{ file_prefix: 'a/b' }, /400 file_prefix/],
    [{ retain: 0 }, /400 retain/],
    [{ increment_interval: '10ms' }, /400 increment_interval/],
    [{ storage_type: 'azure-blob' }, /400 storage_type/],
  ] as const) {
    await assert.rejects(a.configure(settings), cause);
  }
  await assert.rejects(a.call('LIST', `${DR}/backup/config`), /404/);
  await a.configure({ local_max_space: 100 });
  assert.match((await a.task('run')).last_error, /raise local_max_space/);
  await assert.rejects(
    a.call('POST', `${DR}/backup/config/twin`, { path_prefix: `${world.folder}/` }),
    /"main" uses these files/,
  );
  await a.call('DELETE', `${DR}/backup/config/main`);
  await assert.rejects(a.task('run'), /404 no backup has this name/);
});

test('a load of a time that a failing backup has not reached names the failure', async (t) => {
  const a = await sites(t).start('a');
  await a.configure({});
  await a.task('run');
  await a.configure({ local_max_space: 100 });
  await put(a, 1);
  const load = a.call('POST', `${DR}/backup/load`, { time: new Date().toISOString() });
  await assert.rejects(load, /no backup covers .* The backup is failing.*raise local_max_space/);
});

test("Vault's automated snapshots are backups with Vault's defaults", async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  const settings = { storage_type: 'local', path_prefix: world.folder, local_max_space: 10_000_000 };
  const config = 'sys/storage/raft/snapshot-auto/config/main';
  await assert.rejects(a.call('POST', config, settings), /400 interval is required/);
  await a.call('POST', config, { ...settings, interval: '24h' });
  assert.partialDeepStrictEqual(await a.call('GET', config), {
    ...settings,
    interval: 86_400,
    retain: 1,
    file_prefix: 'vault-snapshot',
  });
  assert.deepEqual(await a.call('LIST', 'sys/storage/raft/snapshot-auto/config'), { keys: ['main'] });
  await a.task('run');
  await put(a, 1);
  await a.task('run');
  assert.partialDeepStrictEqual(await a.call('GET', 'sys/storage/raft/snapshot-auto/status/main'), {
    last_snapshot_url: `file://${world.folder}/${world.files().join()}`,
    last_snapshot_error: '',
  });
});

test('a rate quota fails no restore test, and one is overdue after two intervals', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  await a.call('POST', 'sys/quotas/rate-limit/few', { path: 'cubbyhole/', rate: 1, interval: '1h' });
  await a.configure({ verify_interval: '1h' });
  assert.partialDeepStrictEqual((await a.task('verify')).proof, { passed: true, error: '' });
  const overdue = (value: number) =>
    until(
      `the gauge is ${value}`,
      async () => world.metrics.value('holdfast.backup.proof_overdue') === value,
    );
  world.pass(DAY_MS / 8);
  await overdue(1);
  await overdue(0);
});

test('a slow host is charged more for the same full backup', async (t) => {
  const a = await sites(t).start('a');
  await a.configure();
  await put(a, 'x'.repeat(200_000));
  await a.task('run');
  const factor = t.mock.property(a.vault.core.env.budget, 'cpuFactor', 1);
  const paused = t.mock.method(Throttle.prototype, 'pause');
  const chargedMs = async () => {
    paused.mock.resetCalls();
    await a.task('run', { full: true });
    return paused.mock.calls.reduce((sum, { arguments: [workMs = 0] }) => sum + workMs, 0);
  };
  const usual = await chargedMs();
  factor.mock.mockImplementation(3);
  assert.equal(Math.round((await chargedMs()) / usual), 3);
});
