/** The restore of another cluster's files, which show nothing until their keys are given. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { sealsOf, TestKeyService } from '@holdfast/core/storage/seal/testing/key-service';
import { until } from '../../../tools/cluster/node.ts';
import { systemEnv } from '../testing/system-env.ts';
import { DR, type Site, sites } from './testing/sites.ts';

function keyService(type: string) {
  const service = new TestKeyService(systemEnv(type), type);
  const settings = sealsOf(service.wrapper());
  return { service, deps: { seals: () => settings } };
}

async function lostCluster(t: TestContext, deps = {}, init = {}) {
  const world = sites(t);
  const lost = await world.start('lost', deps, init);
  await lost.configure();
  await lost.task('run');
  await lost.call('POST', 'secret/app', { value: 'restored' });
  await lost.task('run');
  await lost.vault.close();
  const start = async (more = {}) => {
    const site = await world.start('new', more);
    await site.call('POST', 'secret/app', { value: 'former' });
    return site;
  };
  const restore = (site: Site) =>
    site.call('POST', `${DR}/backup/restore`, { path_prefix: world.folder, force: true });
  const valueOn = async (site: Site, { token } = lost.keys) =>
    (await site.call('GET', 'secret/app', {}, token)).value;
  return { world, lost, start, restore, valueOn };
}

test('the former data stays until the right key shares arrive, and a cancellation serves it again', async (t) => {
  const { lost, start, restore, valueOn } = await lostCluster(t);
  const site = await start();
  assert.partialDeepStrictEqual(await restore(site), { sealed: true, awaits_keys: true });
  await assert.rejects(valueOn(site, site.keys), /503/);
  await assert.rejects(site.call('POST', 'sys/unseal', { key: site.keys.key }), /not among the key shares/);
  await site.call('DELETE', 'sys/storage/raft/conversion');
  assert.equal(await valueOn(site, site.keys), 'former');
  await restore(site);
  assert.equal((await site.call('POST', 'sys/unseal', { key: lost.keys.key })).sealed, false);
  assert.equal(await valueOn(site), 'restored');
});

test('a damaged file is refused before any key holder is asked', async (t) => {
  const { world, start, restore, valueOn } = await lostCluster(t);
  const path = join(world.folder, world.files('.snap')[0] ?? '');
  const content = readFileSync(path);
  writeFileSync(path, content.fill(0, content.length - 2000, content.length - 1990));
  const site = await start();
  await assert.rejects(restore(site), /400 .*\.snap: the snapshot was modified or is damaged/);
  assert.equal(await valueOn(site, site.keys), 'former');
});

for (const [from, to] of [
  ['transit', 'awskms'],
  ['transit', 'shamir'],
  ['shamir', 'awskms'],
] as const) {
  test(`key holders open the files of a ${from} seal on a server with ${to}, which keeps its own seal`, async (t) => {
    const depsOf = (type: string) => (type === 'shamir' ? {} : keyService(type).deps);
    const { lost, start, restore, valueOn } = await lostCluster(t, depsOf(from));
    const site = await start(depsOf(to));
    await restore(site);
    const flags = { recover: to !== 'shamir' && from !== 'shamir', migrate: from === 'shamir' };
    await site.call('POST', 'sys/unseal', { key: lost.keys.key, ...flags });
    await site.vault.core.seal.seal();
    if (to === 'shamir') await site.call('POST', 'sys/unseal', { key: lost.keys.key });
    else await site.vault.core.seal.checkNow();
    assert.equal(await valueOn(site), 'restored');
  });
}

test('a restore during an outage of the key service continues when the service is back', async (t) => {
  const { service, deps } = keyService('transit');
  const { start, restore, valueOn } = await lostCluster(t, deps);
  const site = await start(deps);
  service.state = 'unreachable';
  await restore(site);
  assert.match(
    (await site.call('GET', 'sys/seal-status')).restore.message,
    /or its key service: .*connection refused/,
  );
  service.state = 'working';
  await until('the data is restored', async () => (await valueOn(site).catch(() => '')) === 'restored');
});

test('strict files are refused without their key service', async (t) => {
  const { start, restore, valueOn } = await lostCluster(t, keyService('transit').deps, {
    recovery_strict: true,
  });
  for (const deps of [{}, keyService('awskms').deps]) {
    const site = await start(deps);
    await assert.rejects(restore(site), /only its key service can open it/);
    assert.equal(await valueOn(site, site.keys), 'former');
    await site.vault.close();
  }
});
