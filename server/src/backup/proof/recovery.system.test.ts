import assert from 'node:assert/strict';
import { rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { Deletion } from '@holdfast/api/recovery';
import { testRequest } from '@holdfast/core/model/logical/testing/request';
import { mountToRemove, unmount } from '@holdfast/core/model/mounts/lifecycle';
import { recordDeletion } from '@holdfast/core/model/mounts/recently-deleted';
import { fileOf, snapshotOf } from '@holdfast/core/replication/testing/snapshot';
import { mountDeps } from '@holdfast/core/requests/kernel/mounts/deps';
import { restoreFrom } from '@holdfast/core/requests/system/storage/raft/restore-from';
import { until } from '../../../../tools/cluster/node.ts';
import { DR, OPERATION_TOKEN, type Site, sites } from '../testing/sites.ts';

async function load({ call }: Site, order: object) {
  const { snapshot_id } = await call('POST', `${DR}/backup/load`, order);
  const status = () => call('GET', `sys/storage/raft/snapshot-load/${snapshot_id}`);
  await until('it is loaded', async () => (await status()).status !== 'loading');
  return status();
}

/** `from` is a time, or the fields of a load. */
async function recover(site: Site, from: string | object, path: string) {
  const { call } = site;
  const { snapshot_id } = await load(site, typeof from === 'string' ? { time: from } : from);
  const run = async (more: object) => {
    const { id } = await call('POST', 'sys/recovery/recover', { snapshot_id, path, ...more });
    const status = () => call('GET', `sys/recovery/status/${id}`);
    await until('it has ended', async () => (await status()).state !== 'running');
    return status();
  };
  const result = await run({ plan_id: (await run({ dry_run: true })).id });
  await site.vault.core.backups.loaded.unloadAll();
  return result;
}

async function withBackup(site: Site): Promise<Site> {
  await site.configure();
  await site.task('run');
  return site;
}

async function deletionOf({ call }: Site, path: string): Promise<Deletion> {
  return (await call('GET', 'sys/recovery/deleted')).deleted.find((one: Deletion) => one.path === path);
}

/** Sends a DELETE to `path` while 16 clients write to `folder`, and returns the names that were acknowledged. */
async function deleteUnderWrites({ call }: Site, path: string, folder: string): Promise<readonly string[]> {
  const names: string[] = [];
  let deleting: Promise<unknown> | undefined;
  const write = async (client: number) => {
    for (let n = 0; n < 1000; n++) {
      await call('POST', `${folder}${client}-${n}`, { token_ttl: 60 });
      if (names.push(`${client}-${n}`) === 24) deleting = call('DELETE', path);
      // Calls in memory would never let the event loop turn.
      await setImmediate();
    }
  };
  await Promise.all(Array.from({ length: 16 }, (_, client) => assert.rejects(write(client), /404/)));
  await (deleting ?? assert.fail('the writes failed before the deletion'));
  return names.sort();
}

test('a recovery learns of later revocations from incremental backups, across a new root key, and fails closed at a gap', async (t) => {
  const { start, pass, files, folder } = sites(t);
  const a = await start('a');
  const role = 'auth/approle/role/r';
  await a.call('POST', 'sys/auth/approle', { type: 'approle' });
  await a.call('POST', role, { role_id: 'r' });
  for (const secret_id of ['kept', 'destroyed'])
    await a.call('POST', `${role}/custom-secret-id`, { secret_id });
  const login = (secret_id: string) => a.call('POST', 'auth/approle/login', { role_id: 'r', secret_id }, '');
  const store = async () => {
    await a.call('POST', 'secret/x', { time: pass() });
    await a.vault.core.backups.schedule('main').archiver.incrementalBackup(true);
  };
  await a.configure();
  await a.task('run');
  const time = pass();
  await store();
  const earlier = files();
  await a.call('POST', `${role}/secret-id/destroy`, { secret_id: 'destroyed' });
  await store();
  const withRevocation = files().filter((name) => !earlier.includes(name));
  await a.call('POST', 'sys/rotate/root');
  await a.task('run');
  await a.call('DELETE', 'sys/auth/approle');
  // The mount's data is purged in the background, so the WAL may grow past the next backup.
  const deletedAt = a.ledger.head().index;
  await store();
  await a.ledger.truncateBefore(deletedAt + 1);
  assert.deepEqual((await recover(a, time, 'auth/approle/')).notes, []);
  await login('kept');
  await assert.rejects(login('destroyed'), /400/);

  await a.call('DELETE', 'sys/auth/approle');
  for (const name of withRevocation) rmSync(join(folder, name));
  assert.match((await recover(a, time, 'auth/approle/')).notes.join(), /secret IDs are left out/);
  await assert.rejects(login('kept'), /400/);
});

test('a mount returns as of just before its deletion while the system time is behind that of the server', async (t) => {
  const { start, pass, setBack } = sites(t);
  const a = await start('a');
  await a.configure();
  await a.task('run');
  pass();
  await a.call('POST', 'secret/x', { v: 'first' });
  setBack(a, 5000);
  await a.call('POST', 'secret/x', { v: 'last' });
  setBack(a, 0);
  await a.call('DELETE', 'sys/mounts/secret');
  const { deleted } = await a.call('GET', 'sys/recovery/deleted');
  await recover(a, deleted[0].existed_at, 'secret/');
  assert.deepEqual(await a.call('GET', 'secret/x'), { v: 'last' });
});

test('a mount, an auth method and a namespace return with every acknowledged write, also after a failover', async (t) => {
  const { a, b, inSync } = await sites(t).pair();
  await withBackup(a);
  await a.call('POST', 'sys/auth/approle', { type: 'approle' });
  await a.call('POST', 'sys/namespaces/team');
  await a.call('POST', 'team/sys/mounts/kv', { type: 'kv' });
  const cases = [];
  for (const [path, deleted, folder] of [
    ['secret/', 'sys/mounts/secret', 'secret/'],
    ['auth/approle/', 'sys/auth/approle', 'auth/approle/role/'],
    ['team/', 'sys/namespaces/team', 'team/kv/'],
  ] as const) {
    // This full backup has the earlier deletions in it. The last deletion is backed up only by the new primary.
    await a.task('run', { full: true });
    cases.push({ path, folder, names: await deleteUnderWrites(a, deleted, folder) });
  }
  await inSync();
  await a.call('POST', 'sys/seal');
  await b.call('POST', `${DR}/secondary/promote`, { dr_operation_token: OPERATION_TOKEN });
  await until('b serves', async () => b.call('GET', 'sys/mounts').then(Boolean, () => false));
  for (const { path, folder, names } of cases) {
    const { id, existed_at } = await deletionOf(b, path);
    const [byId, byTime] = [await load(b, { before_deletion: id }), await load(b, { time: existed_at })];
    assert.deepEqual([byTime.index, byTime.before_deletion, byId.time], [byId.index, id, existed_at]);
    await recover(b, existed_at, path);
    assert.deepEqual((await b.call('LIST', folder)).keys, names, path);
  }
});

test('a deletion is found among many files although the clock was a day ahead', async (t) => {
  const { start, pass, setBack } = sites(t);
  const a = await withBackup(await start('a'));
  pass(86_400_000);
  const names = await deleteUnderWrites(a, 'sys/mounts/secret', 'secret/');
  setBack(a, 86_400_000);
  for (let n = 0; n < 18; n++) {
    await a.call('POST', 'cubbyhole/x', { time: pass() });
    await a.vault.core.backups.schedule('main').archiver.incrementalBackup(true);
  }
  await recover(a, (await deletionOf(a, 'secret/')).existed_at, 'secret/');
  assert.deepEqual((await a.call('LIST', 'secret/')).keys, names);
});

test('deletions as 0.3.0 records them are found, and their IDs tell those of one millisecond apart', async (t) => {
  const { start, pass } = sites(t);
  const a = await withBackup(await start('a'));
  const { core } = a.vault;
  await a.call('POST', 'sys/mounts/other', { type: 'kv' });
  const time = Date.parse(pass());
  for (const path of ['secret/', 'other/']) {
    await a.call('POST', `${path}x`, { path });
    await core.backups.schedule('main').archiver.incrementalBackup(true);
    await core.store.transact(async (tx) => {
      await unmount(tx, mountDeps(core), (await mountToRemove(tx, 'mounts', path)) ?? assert.fail());
      await recordDeletion(tx, { path, type: 'kv', time });
    });
  }
  await recover(a, (await deletionOf(a, 'secret/')).existed_at, 'secret/');
  await recover(a, { before_deletion: (await deletionOf(a, 'other/')).id }, 'other/');
  for (const path of ['secret/', 'other/']) assert.deepEqual(await a.call('GET', `${path}x`), { path });
});

test('a namespace returns as of before the deletion of a mount in it', async (t) => {
  const a = await withBackup(await sites(t).start('a'));
  await a.call('POST', 'sys/namespaces/team');
  await a.call('POST', 'team/sys/mounts/kv', { type: 'kv' });
  const names = await deleteUnderWrites(a, 'team/sys/mounts/kv', 'team/kv/');
  await a.call('DELETE', 'sys/namespaces/team');
  await recover(a, (await deletionOf(a, 'team/kv/')).existed_at, 'team/');
  assert.deepEqual((await a.call('LIST', 'team/kv/')).keys, names);
});

test('a backup that ends between the time of a deletion and its commit is not loaded for it', async (t) => {
  const { start, pass } = sites(t);
  const a = await withBackup(await start('a'));
  const { core } = a.vault;
  const { archiver } = core.backups.schedule('main');
  const time = Date.parse(pass());
  await a.call('POST', 'secret/early', { time });
  await archiver.incrementalBackup(true);
  t.mock.method(archiver, 'incrementalBackup', () => Promise.reject(new Error('the destination is full')));
  await a.call('POST', 'secret/late', { time });
  await core.store.transact(async (tx) => {
    await unmount(tx, mountDeps(core), (await mountToRemove(tx, 'mounts', 'secret/')) ?? assert.fail());
    await recordDeletion(tx, { path: 'secret/', type: 'kv', time });
  });
  const { id, existed_at } = await deletionOf(a, 'secret/');
  for (const order of [{ before_deletion: id }, { time: existed_at }])
    await assert.rejects(load(a, order), /400 the backup does not contain the WAL entry/);
});

test('a deletion that is unknown, older than the backup, or in a damaged file is not loaded', async (t) => {
  const { start, pass, files, folder } = sites(t);
  const a = await start('a');
  const before = async (path: string) => ({ before_deletion: (await deletionOf(a, path)).id });
  await a.call('POST', 'sys/mounts/other', { type: 'kv' });
  await a.call('DELETE', 'sys/mounts/secret');
  pass();
  await withBackup(a);
  await a.call('DELETE', 'sys/mounts/other');
  await assert.rejects(load(a, { before_deletion: 'root-9-9' }), /400 before_deletion must be/);
  await assert.rejects(load(a, { ...(await before('other/')), time: pass() }), /400 give only one/);
  await assert.rejects(load(a, await before('secret/')), /400 no backup covers/);
  for (const file of files('.inc').map((name) => join(folder, name)))
    writeFileSync(file, Buffer.alloc(statSync(file).size, 1));
  assert.match((await load(a, await before('other/'))).error, /\.inc: /);
});

test('a restore to the time of a deletion has every acknowledged write', async (t) => {
  const a = await withBackup(await sites(t).start('a'));
  const names = await deleteUnderWrites(a, 'sys/mounts/secret', 'secret/');
  await a.call('POST', `${DR}/backup/restore`, {
    name: 'main',
    time: (await deletionOf(a, 'secret/')).existed_at,
  });
  assert.deepEqual((await a.call('LIST', 'secret/')).keys, names);
});

test('a recovery follows the incremental backups across a restore, and names the credentials at a gap', async (t) => {
  const { start, pass } = sites(t);
  const a = await start('a');
  const { core } = a.vault;
  const roleId = (name: string) => `auth/approle/role/${name}/role-id`;
  await a.call('POST', 'sys/auth/approle', { type: 'approle' });
  for (const name of ['before', 'after'])
    await a.call('POST', `auth/approle/role/${name}`, { role_id: name });
  await withBackup(a);
  const time = pass();
  pass();
  await a.call('POST', roleId('before'), { role_id: 'new-before' });
  const file = fileOf(await snapshotOf(core));
  await a.call('POST', 'secret/undone', { time: pass() });
  await core.backups.beforeRestore();
  await core.replication.restore({ file, force: false, seal: () => assert.fail('sealed') });
  await a.task('run');
  await a.call('POST', roleId('after'), { role_id: 'new-after' });
  await a.call('DELETE', 'sys/auth/approle');
  assert.deepEqual((await recover(a, time, 'auth/approle/')).notes, []);
  for (const name of ['before', 'after'])
    assert.equal((await a.call('GET', roleId(name))).role_id, `new-${name}`);

  await a.call('DELETE', 'sys/auth/approle');
  await a.ledger.truncateBefore(a.ledger.head().index);
  const { regains } = await recover(a, time, 'auth/approle/');
  assert.match(JSON.stringify(regains), /role\/after.*replaced or revoked since/);
});

test('the backups have the last writes before the restore of a snapshot', async (t) => {
  const { start, pass } = sites(t);
  const a = await withBackup(await start('a'));
  const upload = fileOf(await snapshotOf(a.vault.core));
  await a.call('POST', 'secret/last', { value: 'acknowledged' });
  const time = pass();
  await restoreFrom(
    {
      core: a.vault.core,
      request: testRequest({ operation: 'update', path: 'sys/storage/raft/snapshot', upload }),
      caller: undefined,
    },
    { force: false, keepsKeys: false, revivesCredentials: false },
  );
  await assert.rejects(a.call('GET', 'secret/last'), /404/);
  await recover(a, time, 'secret/last');
  assert.equal((await a.call('GET', 'secret/last')).value, 'acknowledged');
});
