import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PROCESS_PAUSE_MS } from '../../../base/limits.ts';
import { createScope } from '../../../base/scope.ts';
import { performanceStatus, Regions } from '../../../testing/regions.ts';
import { PERFORMANCE, type Site } from '../../../testing/sites.ts';
import { dial } from '../../link/dial.ts';
import { PERFORMANCE_ALPN } from '../../link/network.ts';
import { CODEC, type Frame } from '../protocol/frames.ts';
import { loadRole } from '../rows.ts';
import { UNNAMED } from './claim.ts';

const PROMOTE = `${PERFORMANCE}/secondary/promote`;
const put = (site: Site, name: string) => site.send('update', `kv/data/${name}`, { data: { name } });
const field = async (site: Site, path: string) => (await performanceStatus(site))(path);
const fenced = (regions: Regions, site: Site) =>
  regions.until(`${site.name} is fenced`, async () => Boolean(await field(site, 'fenced')));

test('a promotion fences the running primary, which notifies its secondaries and continues its local work', async () => {
  const { regions, a, b } = await Regions.joined();
  const c = await regions.addRegion(a, 'c');
  const promoted = await regions.settle(b.write(PROMOTE));
  assert.match(promoted.text('warnings'), /may be missing/);
  await fenced(regions, a);
  assert.deepEqual(
    [await field(a, 'fenced.epoch'), await field(a, 'fenced.api_address')],
    [2, 'https://b.test:8200'],
  );
  assert.equal((await a.read('sys/health')).at('replication_performance_fenced'), true);
  assert.match((await regions.settle(put(a, 'late'))).text('errors'), /is fenced: .*b.test.* epoch 2/);
  await a.write('auth/token/create');
  await a.write('sys/mounts/near', { type: 'kv', local: true });
  assert.match(String(await field(c, 'problem')), /was replaced: .*b.test.* epoch 2/);
  for (const site of [a, c]) assert.match((await site.send('update', PROMOTE)).text('errors'), /"force"/);

  await a.restart();
  await regions.settle(a.write('sys/unseal', { key: a.keys.unseal }));
  assert.equal(await field(a, 'fenced.epoch'), 2);
  await a.write(`${PERFORMANCE}/primary/demote`);
  await regions.follow(b, a);
  await regions.follow(b, c);
  await regions.env.clock.advance(1100);
  assert.deepEqual([await field(a, 'fenced'), await field(c, 'newer_primary')], [null, null]);
  assert.equal(await field(b, 'last_promotion.former_primary_rejoined'), true);
  assert.deepEqual([await field(a, 'stranded_sets'), await field(c, 'stranded_sets')], [0, 0]);
});

test('a primary that starts after a promotion is fenced before it serves, and force makes it the primary again', async () => {
  const { regions, a, b } = await Regions.joined();
  await a.restart();
  await regions.settle(b.write(PROMOTE));
  await regions.settle(a.write('sys/unseal', { key: a.keys.unseal }));
  assert.ok((await regions.settle(put(a, 'late'))).status >= 400);
  await fenced(regions, a);
  const forced = await regions.settle(a.write(PROMOTE, { force: true }));
  assert.match(forced.text('warnings'), /Shared writes are missing: .*b.test/);
  assert.equal(await field(a, 'epoch'), 3);
  await fenced(regions, b);
  assert.equal((await put(a, 'again')).status, 200);
  await regions.follow(a, b);
  await regions.env.clock.advance(1100);
  assert.equal(await field(a, 'last_promotion.former_primary_rejoined'), true);
});

test('after a process pause a primary waits for a secondary that has not connected since its start', async (t) => {
  const { regions, a, b } = await Regions.joined();
  regions.network.cut(a.address, b.address);
  await a.restart();
  await regions.settle(a.write('sys/unseal', { key: a.keys.unseal }));
  await regions.settle(b.write(PROMOTE));
  const { clock } = regions.env;
  const now = clock.now.bind(clock);
  t.mock.method(clock, 'now', () => now() + 2 * PROCESS_PAUSE_MS);
  regions.network.heal(a.address, b.address);
  assert.ok((await regions.settle(put(a, 'late'))).status >= 400);
  await fenced(regions, a);
});

test('a promotion after a demotion loses nothing, and the demoted cluster learns of it', async () => {
  const { regions, a, b } = await Regions.joined();
  await put(a, 'last');
  await regions.settle(a.write(`${PERFORMANCE}/primary/demote`));
  assert.match((await regions.settle(b.write(PROMOTE))).text('warnings'), /No shared write is missing/);
  assert.equal(await field(b, 'last_promotion.planned'), true);
  await fenced(regions, a);
});

test('of two promotions with one counter, one stays the primary', async () => {
  const { regions, a, b } = await Regions.joined();
  const c = await regions.addRegion(a, 'c');
  for (const site of [b, c]) regions.network.cut(a.address, site.address);
  for (const site of [b, c]) await regions.settle(site.write(PROMOTE));
  for (const site of [b, c]) regions.network.heal(a.address, site.address);
  await regions.env.clock.advance(5000);
  const modes = [await field(a, 'mode'), await field(b, 'mode'), await field(c, 'mode')];
  assert.deepEqual(modes.toSorted(), ['primary', 'secondary', 'secondary']);
});

test('the hello of an enrolled secondary that has followed a newer primary fences', async () => {
  const { regions, a, b } = await Regions.joined();
  const c = await regions.addRegion(a, 'c');
  regions.network.cut(a.address, b.address);
  await regions.settle(b.write(PROMOTE));
  await regions.follow(b, c);
  const token = await regions.activationToken(a, 'c-again');
  const refused = await regions.settle(
    c.send('update', `${PERFORMANCE}/secondary/update-primary`, { token }),
  );
  assert.match(refused.text('errors'), /former primary/);
  await fenced(regions, a);
});

test('neither a certificate alone nor a revoked secondary fences', async () => {
  const { regions, a, b } = await Regions.joined();
  const row = await b.vault.core.store.read(loadRole);
  assert.ok(row.mode === 'secondary' && row.link !== undefined);
  const claim = {
    epoch: { counter: 9, id: 'ff' },
    ...UNNAMED,
    proof: new Uint8Array(32),
  };
  const hello = (): Frame => ({ kind: 'announce', secondaryId: 'b', claim });
  const protocol = { alpn: PERFORMANCE_ALPN, codec: CODEC, hello, welcomeIn: (frame?: Frame) => frame };
  const network = regions.network.at('elsewhere.test:8201');
  const { channel, welcome: answer } = await regions.settle(
    dial(regions.env, network, row.link, protocol, createScope().signal),
  );
  channel.close();
  assert.equal(answer?.kind === 'epoch-report' && answer.claim.epoch.counter, 1);
  await a.write(`${PERFORMANCE}/primary/revoke-secondary`, { id: 'b' });
  await regions.settle(b.write(PROMOTE));
  await regions.env.clock.advance(3000);
  assert.equal((await put(a, 'still')).status, 200);
});
