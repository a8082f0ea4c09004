/** When the processes of external plugins start and end. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deleteCatalogEntry } from '../model/mounts/external-plugins.ts';
import { EXTERNAL_CONNECTION, pluginWorld } from '../testing/backends/database-plugin.ts';

for (const [multiplexes, count] of [
  [true, 1],
  [false, 2],
] as const) {
  test(`two connections run in ${count} processes, which a reload replaces and a disable ends`, async () => {
    const { plugins, vault, write, read, must, pass } = await pluginWorld({}, multiplexes);
    await write('config/other', EXTERNAL_CONNECTION);
    await write('roles/other', { db_name: 'other' });
    await pass(1);
    assert.equal(plugins.running.size, 0);
    await Promise.all([read('creds/reader'), read('creds/other'), read('creds/other')]);
    const before = new Set(plugins.running);
    await vault.core.mounts.plugins.reload(() => true);
    await pass(1);
    assert.deepEqual(
      [before.size, plugins.running.size, [...before].every((old) => !plugins.running.has(old))],
      [count, count, true],
    );
    await must('delete', 'sys/mounts/database');
    await pass(3);
    assert.equal(plugins.running.size, 0);
  });
}

test('repeated crashes lengthen the pause, and requests learn the reason', async () => {
  const { server, read, refusal, pass } = await pluginWorld();
  for (let crashes = 0; crashes < 4; crashes++) {
    await pass(1);
    await read('creds/reader');
    server.crash();
  }
  assert.match(
    await refusal('read', 'creds/reader'),
    /^500 .*"acme" is unavailable: .*exited; next attempt in 2 s/s,
  );
  await pass(2);
  await read('creds/reader');
});

test('a process that hangs is killed, which ends its calls', async () => {
  const { plugins, env, read, refusal } = await pluginWorld();
  await read('creds/reader');
  for (const child of plugins.running) child.hang();
  const waiting = refusal('read', 'creds/reader');
  await env.clock.advance(18_000);
  assert.match(await waiting, /^500 .*health checks/s);
  await read('creds/reader');
});

test('processes follow the catalog, and a repaired entry works without a pause', async () => {
  const { server, plugins, vault, register, read, refusal, pass } = await pluginWorld();
  await read('creds/reader');
  await register({ command: 'absent' });
  assert.match(await refusal('read', 'creds/reader'), /^500 .*not in plugin_directory/s);
  await register({ args: ['new'] });
  await read('creds/reader');
  assert.deepEqual(
    [...plugins.running].map(({ launch }) => launch.args),
    [['new']],
  );
  await vault.core.store.transact(async (tx) => deleteCatalogEntry(tx, server.entry));
  await pass(3);
  assert.equal(plugins.running.size, 0);
  assert.match(await refusal('read', 'creds/reader'), /^500 .*plugin register/s);
});

for (const path of ['sys/seal', 'sys/replication/dr/primary/demote']) {
  test(`no process outlives ${path}`, async () => {
    const { plugins, read, must } = await pluginWorld();
    await read('creds/reader');
    await must('update', path);
    assert.equal(plugins.running.size, 0);
  });
}
