import assert from 'node:assert/strict';
import { createReadStream } from 'node:fs';
import { test } from 'node:test';
import { createRootToken } from '@holdfast/core/model/tokens/create';
import { sealsOf, TestKeyService } from '@holdfast/core/storage/seal/testing/key-service';
import { until } from '../../../../tools/cluster/node.ts';
import { SAMPLE_FILE, UNSEAL_KEY } from '../../snapshot/testing/sample.ts';
import { systemEnv } from '../../testing/system-env.ts';
import { DR, OPERATION_TOKEN, type Site, sites } from '../testing/sites.ts';

const RESTORE = `${DR}/backup/restore`;

async function rekey(site: Site, path = 'sys/rekey'): Promise<void> {
  const { nonce } = await site.call('POST', `${path}/init`, { secret_shares: 1, secret_threshold: 1 });
  site.keys.key = (await site.call('POST', `${path}/update`, { key: site.keys.key, nonce })).keys[0];
}

/** One incremental backup holds a rekey, and a write on each side of it. */
async function backUpAcrossRekey(world: ReturnType<typeof sites>, a: Site, path?: string) {
  const write = async (value: string) => {
    await a.call('POST', 'secret/app', { value });
    return { value, key: a.keys.key, time: world.pass() };
  };
  await a.configure();
  await a.task('run');
  const before = await write('before');
  await rekey(a, path);
  const after = await write('after');
  await a.task('run');
  return { before, after };
}

for (const kind of ['shamir', 'auto', 'strict'] as const) {
  test(`${kind}: a new server restores either side of a rekey with the keys of that time`, async (t) => {
    const world = sites(t);
    const seals = sealsOf(new TestKeyService(systemEnv()).wrapper());
    const deps = kind === 'shamir' ? {} : { seals: () => seals };
    const a = await world.start('a', deps, kind === 'strict' ? { recovery_strict: true } : {});
    await a.call('POST', `${DR}/primary/enable`);
    if (kind === 'strict') await a.call('POST', 'sys/rotate/root');
    const moments = await backUpAcrossRekey(
      world,
      a,
      kind === 'shamir' ? undefined : 'sys/rekey-recovery-key',
    );
    for (const { time } of Object.values(moments))
      assert.equal((await a.task('verify', { time })).proof?.error, '');
    await a.vault.close();

    const fresh = await world.start('new', deps);
    for (const { time, key, value } of Object.values(moments)) {
      const order = { path_prefix: world.folder, time };
      await assert.rejects(fresh.call('POST', RESTORE, { ...order, keep_keys: true }), /other unseal keys/);
      const { sealed, replaced } = await fresh.call('POST', RESTORE, { ...order, force: true });
      assert.deepEqual([sealed, replaced], [kind === 'shamir', true]);
      if (sealed) await fresh.call('POST', 'sys/unseal', { key });
      fresh.keys.token = a.keys.token;
      assert.equal((await fresh.call('GET', 'secret/app')).value, value);
      assert.equal((await fresh.call('GET', `${DR}/status`)).mode, 'primary');
    }
  });
}

test('a cluster goes back and forth across a rekey, with the shares that the operator chooses', async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  const { before, after } = await backUpAcrossRekey(world, a);
  const restore = (time: string, choice = {}) => a.call('POST', RESTORE, { name: 'main', time, ...choice });
  await assert.rejects(restore(before.time), /a rekey changed them.*keep_keys/);
  await assert.rejects(restore(before.time, { force: true, keep_keys: true }), /either force or keep_keys/);
  assert.match(
    (await restore(before.time, { force: true, dry_run: true })).warnings.join(),
    /shares stop working/,
  );

  for (const [moment, choice, valid, invalid] of [
    [before, { keep_keys: true }, after, before],
    [after, {}, after, before],
    [before, { force: true }, before, after],
    [after, { force: true }, after, before],
  ] as const) {
    const { sealed, warnings } = await restore(moment.time, choice);
    assert.equal(sealed, false);
    assert.equal(/rekey now/.test(warnings.join()), 'force' in choice);
    await a.call('POST', 'sys/seal');
    await assert.rejects(a.call('POST', 'sys/unseal', { key: invalid.key }), /400/);
    await a.call('POST', 'sys/unseal', { key: valid.key });
    assert.equal((await a.call('GET', 'secret/app')).value, moment.value);
  }
});

test('a rotation is backed up at once, and a drill passes after it with the same signing key', async (t) => {
  const world = sites(t);
  const { a, b, inSync } = await world.pair();
  const drills = () => b.call('GET', `${DR}/drill/status`, {}, OPERATION_TOKEN);
  const { public_key } = await drills();
  await a.configure({ increment_interval: '1h' });
  await a.task('run');
  const stored = world.files('.inc').length;
  world.pass();
  await a.call('POST', 'sys/rotate/root');
  await until('an incremental backup follows', async () => world.files('.inc').length > stored);

  await inSync();
  await b.call('POST', `${DR}/drill/start`, {}, OPERATION_TOKEN);
  await b.vault.core.drills.stopped();
  const status = await drills();
  assert.deepEqual([status.drills[0].error, status.public_key], ['', public_key]);
});

test("a forced restore of a release's snapshot brings its share back, and keeps the rotated root key", async (t) => {
  const world = sites(t);
  const a = await world.start('a');
  const { env, barrier, replication, seal } = a.vault.core;
  const restoreAndUnseal = async () => {
    const file = world.edge.unpack(createReadStream(SAMPLE_FILE));
    await replication.restore({ file, force: true, seal: (swap) => seal.seal(swap) });
    await seal.seal();
    await a.call('POST', 'sys/unseal', { key: UNSEAL_KEY });
    const token = await barrier.transact((tx) => createRootToken(tx, { env, cipher: barrier.cipher }));
    Object.assign(a.keys, { key: UNSEAL_KEY, token });
  };
  await restoreAndUnseal();
  await rekey(a);
  await restoreAndUnseal();
  await a.call('POST', 'sys/rotate/root');
  await restoreAndUnseal();
  assert.equal(barrier.rootKeyInfo().generation, 3);
});

test('a file that the retired keys wrote after a rotation is refused, and earlier files still restore', async (t) => {
  const world = sites(t);
  const [a, copy] = [await world.start('a'), await world.start('copy')];
  await a.configure();
  await a.task('run');
  const earlier = world.pass();
  await a.task('run');
  await copy.call('POST', RESTORE, { path_prefix: world.folder, force: true, replace_original: true });
  await a.call('POST', 'sys/rotate/root');
  await a.task('run');
  for (const since = Date.parse(earlier); Date.parse(world.pass()) < since + 30_000;);

  Object.assign(copy.keys, a.keys);
  await copy.call('POST', 'sys/unseal', { key: a.keys.key });
  await copy.call('POST', 'secret/app', { value: 'of the copy' });
  await copy.configure();
  await copy.task('run');
  await copy.vault.close();
  const later = { name: 'main', file: world.files().at(-1) };
  world.pass();
  await a.call('POST', 'sys/rotate/root');
  await assert.rejects(a.call('POST', RESTORE, later), /dated after a root key rotation/);
  await a.call('POST', RESTORE, { name: 'main', time: earlier });
  await a.call('POST', RESTORE, { ...later, force: true });
});
