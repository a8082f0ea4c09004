import assert from 'node:assert/strict';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { BackupEdge } from '@holdfast/core/backup/deps';
import { until } from '../../../../tools/cluster/node.ts';
import { DR, OPERATION_TOKEN, type Site, sites } from '../testing/sites.ts';

type World = ReturnType<typeof sites>;

const windowOf = async (site: Site) => (await site.row()).recovery_window ?? assert.fail();
const causes = async (site: Site) => (await windowOf(site)).lost.map(({ cause }) => cause);
const checkOf = async (site: Site) =>
  (await site.vault.core.replication.readiness()).checks.find(({ name }) => name === 'backup');
const load = (site: Site, order: object) => site.call('POST', `${DR}/backup/load`, order);

async function restart(site: Site): Promise<void> {
  await site.call('POST', 'sys/seal');
  await site.call('POST', 'sys/unseal', site.keys);
}

/** Writes a secret and backs it up. Gives a time between the two. */
async function backUp(world: World, site: Site, order = {}): Promise<string> {
  await site.call('POST', 'secret/app', { value: 1 });
  const time = world.pass();
  assert.equal((await site.task('run', order)).last_error, '');
  return time;
}

async function backedUp(t: TestContext, settings = {}) {
  const world = sites(t);
  const a = await world.start('a');
  await a.configure({ increment_interval: '1h', ...settings });
  await a.task('run');
  return { world, a, time: await backUp(world, a) };
}

async function rekey(site: Site): Promise<string> {
  const { nonce } = await site.call('POST', 'sys/rekey/init', { secret_shares: 1, secret_threshold: 1 });
  const { keys, warnings } = await site.call('POST', 'sys/rekey/update', { key: site.keys.key, nonce });
  site.keys.key = keys[0];
  return (warnings ?? []).join();
}

for (const settings of [{}, { retain: 1 }, { increment_interval: 0 }, { increment_interval: 0, retain: 1 }]) {
  test(`deleted files warn after a new full backup and a restart, until accepted: ${JSON.stringify(settings)}`, async (t) => {
    const { world, a } = await backedUp(t, settings);
    const { from } = await windowOf(a);
    for (const name of world.files()) rmSync(join(world.folder, name));
    await restart(a);
    await backUp(world, a);
    await restart(a);
    assert.partialDeepStrictEqual((await windowOf(a)).lost, [{ from, cause: 'missing-files' }]);
    assert.equal(world.metrics.value('holdfast.backup.window_shrunk'), 1);
    assert.equal((await checkOf(a))?.state, 'warn');
    await backUp(world, a, { accept_window: true });
    await restart(a);
    assert.deepEqual([await causes(a), (await checkOf(a))?.state], [[], 'go']);
  });
}

test('retention, changed settings and restores are not losses', async (t) => {
  const { world, a } = await backedUp(t, { retain: 3 });
  const changes = [
    {},
    {},
    { retain: 2 },
    { increment_interval: 0 },
    { retain: 4 },
    { increment_interval: '1h' },
  ];
  for (const change of changes) {
    await a.configure(change);
    await backUp(world, a, { full: true });
    assert.deepEqual(await causes(a), [], JSON.stringify(change));
  }
  const time = await backUp(world, a);
  for (let round = 0; round < 2; round++) {
    await a.call('POST', `${DR}/backup/restore`, { name: 'main', time });
    await backUp(world, a);
    assert.deepEqual(await causes(a), []);
  }
  const events = await a.vault.core.replication.history.events();
  assert.ok(events.every(({ kind }) => kind !== 'backup-window-shrunk'));
});

test('incremental backups and status requests write nothing to the WAL', async (t) => {
  const { world, a } = await backedUp(t);
  const { index } = a.ledger.head();
  world.pass();
  await a.task('run');
  assert.equal(a.ledger.head().index, index);
});

test('a changed destination warns and explains a refusal, until the files are copied', async (t) => {
  const { world, a, time } = await backedUp(t);
  const [files, path_prefix] = [world.files(), join(world.folder, 'new')];
  await a.call('POST', 'secret/app', { value: 'in no file' });
  const last = world.pass();
  await a.configure({ path_prefix });
  await backUp(world, a);
  assert.deepEqual(await causes(a), ['destination-changed']);
  await assert.rejects(
    load(a, { time }),
    /400 no backup covers .* The backups cover .* destination was changed/,
  );
  for (const name of files) cpSync(join(world.folder, name), join(path_prefix, name));
  await until('the window is whole', async () => (await causes(a)).length === 0);
  await a.call('POST', `${DR}/backup/restore`, { name: 'main', time: last });
  assert.equal((await a.call('GET', 'secret/app')).value, 'in no file');
});

test('a period that the WAL no longer had warns, until retention would have deleted it', async (t) => {
  const { world, a } = await backedUp(t);
  for (const value of [1, 2]) await a.call('POST', 'secret/app', { value });
  await a.ledger.truncateBefore(a.ledger.head().index);
  await backUp(world, a);
  assert.deepEqual(await causes(a), ['missing-files']);
  world.pass(7 * 86_400_000);
  assert.deepEqual(await causes(a), []);
});

test('a corrupt file leaves the window until a restore test reads an intact copy', async (t) => {
  const { world, a, time } = await backedUp(t);
  await backUp(world, a, { full: true });
  const { from } = await windowOf(a);
  const path = join(world.folder, world.files('.snap')[0] ?? '');
  const bytes = readFileSync(path);
  writeFileSync(path, bytes.with(500, bytes.readUint8(500) ^ 1));
  await a.task('verify', { time });
  const { last_full } = await a.task('verify');
  await restart(a);
  assert.deepEqual([(await windowOf(a)).from, await causes(a)], [last_full, ['damage']]);
  writeFileSync(path, bytes);
  await a.task('verify', { time });
  assert.deepEqual([(await windowOf(a)).from, await causes(a)], [from, []]);

  writeFileSync(path, bytes.subarray(0, 100));
  await a.task('run');
  await restart(a);
  assert.deepEqual(await causes(a), ['damage']);
});

for (const isShared of [true, false]) {
  test(`a failover ${isShared ? 'keeps the window with' : 'warns before and after without'} shared files`, async (t) => {
    const world = sites(t);
    const destination: BackupEdge['destination'] = (settings, signal) =>
      world.edge.destination({ ...settings, path_prefix: join(world.folder, isShared ? '' : 'b') }, signal);
    const { a, b, inSync } = await world.pair({}, { backupEdge: { ...world.edge, destination } });
    await a.configure();
    await backUp(world, a);
    const { from } = await windowOf(a);
    await inSync();
    const { backups } = await b.call('GET', `${DR}/backup/status`, {}, OPERATION_TOKEN);
    assert.partialDeepStrictEqual(backups[0].recovery_window, {
      from: 'unknown',
      nodes: [{ access: isShared ? 'ok' : 'missing' }],
    });
    assert.equal((await checkOf(b))?.state, isShared ? 'go' : 'warn');
    await a.vault.close();
    await b.call('POST', `${DR}/secondary/promote`, { force: true }, OPERATION_TOKEN);
    await backUp(world, b);
    assert.deepEqual(await causes(b), isShared ? [] : ['failover']);
    assert.equal((await windowOf(b)).from === from, isShared);
  });
}

test('a node that may list the files but not read them warns', async (t) => {
  const world = sites(t);
  const destination: BackupEdge['destination'] = async (settings, signal) => ({
    ...(await world.edge.destination(settings, signal)),
    async *get() {
      yield await Promise.reject(new Error('permission denied'));
    },
  });
  const { a, b, inSync } = await world.pair({}, { backupEdge: { ...world.edge, destination } });
  await a.configure();
  await backUp(world, a);
  await inSync();
  const { backups } = await b.call('GET', `${DR}/backup/status`, {}, OPERATION_TOKEN);
  assert.equal(backups[0].recovery_window.nodes[0].access, 'unreadable');
  assert.equal((await checkOf(b))?.state, 'warn');
});

test('a secondary that joined after the last backup continues the window', async (t) => {
  const { world, a } = await backedUp(t);
  const b = await world.start('b', {
    unwrapAtPrimary: ({ token }) => a.call('POST', 'sys/wrapping/unwrap', {}, token),
  });
  await a.call('POST', `${DR}/primary/enable`);
  const { wrap_info } = await a.call('POST', `${DR}/primary/secondary-token`, { id: 'b' });
  await b.call('POST', `${DR}/secondary/enable`, { token: wrap_info.token });
  await until('an incremental backup', async () => world.files('.inc').length === 2);
  await until('the secondary has its WAL entries', async () => a.ledger.head().hash === b.ledger.head().hash);
  await b.vault.core.replication.storeOperationToken(OPERATION_TOKEN);
  Object.assign(b.keys, a.keys);
  await a.vault.close();
  await b.call('POST', `${DR}/secondary/promote`, { force: true }, OPERATION_TOKEN);
  await backUp(world, b);
  assert.deepEqual([(await b.row()).windows.length, await causes(b)], [1, []]);
});

test('after a rekey without a warning, the new shares open the backup on a new server', async (t) => {
  const { world, a, time } = await backedUp(t);
  assert.equal(await rekey(a), '');
  const { from, from_current_keys } = await windowOf(a);
  assert.ok(Date.parse(from) < Date.parse(time) && Date.parse(time) < Date.parse(from_current_keys));
  await a.vault.close();
  const b = await world.start('b');
  await b.call('POST', `${DR}/backup/restore`, { path_prefix: world.folder, force: true });
  assert.equal((await b.call('POST', 'sys/unseal', a.keys)).sealed, false);
});

test('new keys wait for their own incremental backup behind one that began before them', async (t) => {
  const world = sites(t);
  let beforePut: (() => Promise<void>) | undefined;
  const destination: BackupEdge['destination'] = async (settings, signal) => {
    const real = await world.edge.destination(settings, signal);
    return {
      ...real,
      async put(name, content) {
        await beforePut?.();
        await real.put(name, content);
      },
    };
  };
  const a = await world.start('a', { backupEdge: { ...world.edge, destination } });
  await a.configure({ increment_interval: '1h' });
  await a.task('run');
  const [reached, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  beforePut = () => {
    reached.resolve();
    return released.promise;
  };
  const schedule = a.vault.core.backups.schedule('main');
  await schedule.runNow(false);
  await reached.promise;
  await a.vault.core.seal.rotateRootKey();
  const isStored = schedule.storeNewKeys(false);
  released.resolve();
  assert.equal(await isStored, true);
});

for (const settings of [{ local_max_space: 1000 }, { increment_interval: 0 }]) {
  test(`a rekey or rotation that a backup lacks warns: ${JSON.stringify(settings)}`, async (t) => {
    const { world, a } = await backedUp(t);
    await a.configure(settings);
    const question = {
      method: 'POST',
      target: '/v1/sys/rotate/root',
      headers: { 'x-vault-token': a.keys.token },
      body: new Uint8Array(),
    };
    const { status, headers } = await a.vault.handle(await world.edge.readRequest(question, undefined));
    assert.equal(status, 204);
    assert.match(await rekey(a), /The backup "main" does not have this rekey/);
    await restart(a);
    assert.equal((await windowOf(a)).from_current_keys, '');
    assert.match((await checkOf(a))?.reason ?? '', /sys\/rekey/);
    await a.configure({ local_max_space: 0 });
    await a.task('run');
    assert.equal((await checkOf(a))?.state, 'go');
    assert.match(JSON.stringify(headers), /does not have this root key rotation/);
  });
}

test('a load without a name takes a backup that covers the time, or gives the reason of each', async (t) => {
  const { world, a, time } = await backedUp(t);
  await a.call('POST', `${DR}/backup/config/later`, { path_prefix: world.folder, file_prefix: 'later' });
  await until('a full backup', async () => world.files('.snap').length === 2);
  assert.equal((await load(a, { time })).auto_config_name, 'main');
  await assert.rejects(load(a, { time: '2020-01-01T00:00:00Z' }), /before the oldest.*"main".*"later"/);
  const recent = world.pass();
  for (const name of world.files()) if (name.startsWith('holdfast')) rmSync(join(world.folder, name));
  assert.equal((await load(a, { time: recent })).auto_config_name, 'later');
});
