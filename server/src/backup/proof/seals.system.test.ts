import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sealsOf, TestKeyService } from '@holdfast/core/storage/seal/testing/key-service';
import { systemEnv } from '../../testing/system-env.ts';
import { DR, OPERATION_TOKEN, sites } from '../testing/sites.ts';

function keyService(type: string) {
  const service = new TestKeyService(systemEnv(type), type);
  const settings = sealsOf(service.wrapper());
  return { service, deps: { seals: () => settings } };
}

test('a backup that two clusters wrote opens on a new server with the key service of either', async (t) => {
  const world = sites(t);
  const [first, second] = [keyService('transit'), keyService('awskms')];
  const { a, b, inSync } = await world.pair(first.deps, second.deps);
  await a.configure();
  await a.task('run');
  await inSync();
  await a.call('POST', `${DR}/primary/demote`);
  await b.call('POST', `${DR}/secondary/promote`, { dr_operation_token: OPERATION_TOKEN });
  await b.call('POST', 'secret/app', { value: 'after the promotion' });
  assert.equal((await b.task('verify')).proof?.passed, true);
  await Promise.all([a.vault.close(), b.vault.close()]);

  for (const { deps, service } of [first, second]) {
    const fresh = await world.start(`new-${service.type}`, deps);
    const restored = await fresh.call('POST', `${DR}/backup/restore`, {
      path_prefix: world.folder,
      force: true,
    });
    assert.deepEqual([restored.sealed, restored.replaced], [false, true]);
    assert.equal((await fresh.call('GET', 'secret/app', {}, b.keys.token)).value, 'after the promotion');
    await fresh.vault.close();
  }
});

test('a restore test and a point-in-time restore need no key service', async (t) => {
  const world = sites(t);
  const { service, deps } = keyService('transit');
  const a = await world.start('a', deps);
  await a.configure();
  await a.call('POST', 'secret/app', { value: 'before' });
  await a.task('run');
  const time = world.pass();
  await a.call('POST', 'secret/app', { value: 'after' });
  service.state = 'unreachable';

  assert.equal((await a.task('verify')).proof?.passed, true);
  await a.call('POST', `${DR}/backup/restore`, { name: 'main', time });
  assert.equal((await a.call('GET', 'secret/app')).value, 'before');
});

test('with strict recovery keys a restore test fails unless the key service opens the files', async (t) => {
  const world = sites(t);
  const { service, deps } = keyService('transit');
  const a = await world.start('a', deps, { recovery_strict: true });
  await a.configure({ increment_interval: 0 });
  await a.task('run');
  assert.equal((await a.task('verify')).proof?.passed, true);

  service.state = 'denied';
  assert.match(
    (await a.task('verify')).proof?.error ?? '',
    /key service does not open the backup.*token has expired/,
  );

  service.state = 'working';
  service.rotate();
  await a.vault.core.seal.checkNow();
  service.trim();
  world.pass();
  assert.equal((await a.task('verify')).proof?.passed, false);
  await a.task('run');
  assert.equal((await a.task('verify')).proof?.passed, true);
});

test('a drill on a secondary with strict recovery keys passes while its key service is away', async (t) => {
  const ofSecondary = keyService('awskms');
  const strict = { ...keyService('transit').deps.seals(), strictRecovery: true };
  const { b } = await sites(t).pair({ seals: () => strict }, ofSecondary.deps);
  ofSecondary.service.state = 'unreachable';
  await b.call('POST', `${DR}/drill/start`, {}, OPERATION_TOKEN);
  await b.vault.core.drills.stopped();
  assert.equal((await b.call('GET', `${DR}/drill/status`, {}, OPERATION_TOKEN)).drills[0].passed, true);
});
