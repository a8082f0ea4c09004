import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '../../../tools/cluster/node.ts';
import { DR, type Site, sites } from './testing/sites.ts';

async function recover({ call }: Site, time: string, path: string) {
  const { snapshot_id } = await call('POST', `${DR}/backup/load`, { time });
  await until(
    'it is loaded',
    async () => (await call('GET', `sys/storage/raft/snapshot-load/${snapshot_id}`)).status !== 'loading',
  );
  const run = async (more: object) => {
    const { id } = await call('POST', 'sys/recovery/recover', { snapshot_id, path, ...more });
    const status = () => call('GET', `sys/recovery/status/${id}`);
    await until('it has ended', async () => (await status()).state !== 'running');
    return status();
  };
  return run({ plan_id: (await run({ dry_run: true })).id });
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
    await a.vault.core.backups.schedule('main').archiver.increment(true);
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
  await store();
  await a.ledger.truncateBefore(a.ledger.head().index);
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
