import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FILTER, isOnDisk, mount, SECRET } from '../../../testing/performance/filters.ts';
import { addDrSecondary, put, reopen, statusOf } from '../../../testing/performance/steps.ts';
import { Regions } from '../../../testing/regions.ts';
import { DR, PERFORMANCE } from '../../../testing/sites.ts';

/** `b` has begun its initial sync, and cannot reach `a`. `c` is the DR secondary of `a`. */
async function interrupted() {
  const regions = new Regions();
  const [a, b] = [await regions.add('a'), await regions.add('b')];
  for (const site of [a, b]) {
    await site.write('sys/mounts/kv', { type: 'kv-v2' });
    await put(site, 'app', `of ${site.name}`);
  }
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  const c = await addDrSecondary(regions, a, 'c');
  const token = await regions.activationToken(a, 'b');
  const unwatch = b.vault.core.barrier.ledger.onChange(() => regions.network.cut(a.address, b.address));
  const enabled = b.write(`${PERFORMANCE}/secondary/enable`, { token });
  await regions.until(
    'the initial sync begins',
    () => b.vault.core.replication.performance.mode() !== 'disabled',
  );
  await regions.env.clock.advance(11_000);
  await regions.settle(enabled);
  unwatch();
  return { regions, a, b, c };
}

test("an initial sync continues after a seal and a restart, which need the cluster's own keys until it ends", async () => {
  const { regions, a, b } = await interrupted();
  assert.match(
    (await b.send('update', `${DR}/primary/enable`)).text('errors'),
    /when the initial sync has finished/,
  );
  await regions.settle(b.vault.core.seal.seal());
  await regions.settle(b.write('sys/unseal', { key: b.keys.unseal }));
  await reopen(regions, b, b.keys.unseal);
  assert.equal(await statusOf(b, 'mode'), 'bootstrapping');
  await regions.reunite(a, b);
  await reopen(regions, b, a.keys.unseal);
});

test('an initial sync continues after a DR failover of the primary, once its filter is decided', async () => {
  const { regions, b, c } = await interrupted();
  await regions.settle(c.operate('promote'));
  assert.deepEqual(await statusOf(c, 'paused_secondaries'), ['b']);
  await c.send('delete', `${FILTER}/b`);
  await regions.inStep(c, b);
  assert.equal(await statusOf(b, 'primaries.0.api_address'), 'https://c.test:8200');
  assert.equal(await statusOf(b, 'filter_purge'), undefined);
});

test('a mount that a filter removes during the initial sync is purged', async () => {
  const regions = new Regions();
  const { network, env } = regions;
  const [a, b] = [await regions.add('a'), await regions.add('b')];
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await mount(a, 'eu');
  await a.write(`eu/${SECRET}`, { value: 'eu' });
  const token = await regions.activationToken(a, 'b');
  network.onFrame = () => {
    if (isOnDisk(b, SECRET)) network.cut(a.address, b.address);
  };
  const enabled = b.write(`${PERFORMANCE}/secondary/enable`, { token });
  await regions.until('the secret arrives', () => isOnDisk(b, SECRET));
  await env.clock.advance(11_000);
  await regions.settle(enabled);
  assert.equal(await statusOf(b, 'mode'), 'bootstrapping');

  await regions.settle(a.write(`${FILTER}/b`, { mode: 'deny', paths: 'eu' }));
  network.onFrame = () => undefined;
  network.heal(a.address, b.address);
  await regions.inStep(a, b);
  await env.clock.advance(15_000);
  assert.equal(isOnDisk(b, SECRET), false);
  assert.match(String(await statusOf(b, 'filter_purge')), /erased|deleted/);
});

test('the rows of a cancelled initial sync are purged once, also after a restart', async () => {
  const regions = new Regions();
  regions.layouts = ['rows'];
  const { network, env } = regions;
  const [a, b] = [await regions.add('a'), await regions.add('b')];
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await mount(a, 'eu');
  await a.write(`eu/${SECRET}`, { value: 'eu' });
  const token = await regions.activationToken(a, 'b');
  network.onFrame = () => {
    if (isOnDisk(b, SECRET)) network.cut(a.address, b.address);
  };
  const enabled = b.write(`${PERFORMANCE}/secondary/enable`, { token });
  await env.clock.advance(11_000);
  await regions.settle(enabled);
  const purges = () => env.log.lines.filter(({ message }) => /unfinished initial sync/.test(message)).length;
  assert.deepEqual([isOnDisk(b, SECRET), purges()], [true, 0]);
  await regions.settle(b.write(`${PERFORMANCE}/secondary/disable`));
  await reopen(regions, b, b.keys.unseal);
  await env.clock.advance(11_000);
  assert.deepEqual([isOnDisk(b, SECRET), purges()], [false, 1]);
});

test('a cluster that gives up its initial sync has its own data', async () => {
  const { regions, b } = await interrupted();
  await regions.settle(b.write(`${PERFORMANCE}/secondary/disable`));
  assert.equal((await b.read('kv/data/app')).at('data.data.value'), 'of b');
});

test('a seal that meets the swap of the data leaves the barrier sealed', async () => {
  const { regions, a, b } = await interrupted();
  const { barrier, seal } = b.vault.core;
  let sealed: Promise<void> | undefined;
  barrier.ledger.onReplace(() => {
    sealed = seal.seal();
  });
  regions.network.heal(a.address, b.address);
  await regions.until('the swap', () => sealed !== undefined);
  await regions.settle(sealed ?? Promise.resolve());
  assert.deepEqual([barrier.sealed(), b.vault.core.nodeState()], [true, 'sealed']);
  await regions.settle(b.write('sys/unseal', { key: a.keys.unseal }));
  await regions.inStep(a, b);
});
