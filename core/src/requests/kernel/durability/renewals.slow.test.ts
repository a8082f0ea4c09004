/** Why a renewal waits at the loss gate whatever `max_loss` is, and what `lossless_renewals` changes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Site, Sites } from '../../../testing/sites.ts';
import { DELAY_MS, isPrimary, viewOf, witnessedPair } from '../../../testing/witnessed-pair.ts';

const AUTO = 'sys/replication/dr/auto-failover';
const settingOf = async (site: Site) => (await site.read(AUTO)).at('data.lossless_renewals');

test('the longest grace does not replace a lost renewal', async () => {
  const { sites, a, b, clock } = await Sites.pair({ tokenGrace: true, leaseGraceMs: 86_400_000 });
  const token = (await a.write('auth/token/create', { period: '60s' })).text('auth.client_token');
  await clock.advance(40_000);
  sites.network.cut(a.address, b.address);
  assert.equal((await a.write('auth/token/renew', { token })).at('auth.lease_duration'), 60);
  await clock.advance(15_000);
  await sites.settle(b.operate('promote'));
  const lookup = async () => (await b.send('update', 'auth/token/lookup', { token })).status;
  await clock.advance(10_000);
  assert.equal(await lookup(), 200);
  await clock.advance(25_000);
  assert.equal(await lookup(), 403);
});

for (const created of ['before', 'after'])
  test(`no failover loses the immediate renewal of a token created ${created} the link was cut`, async () => {
    const { sites, a, b, cut, pass } = await witnessedPair({ maxLossMs: 300_000 });
    if (created === 'after') cut();
    const token = (await a.write('auth/token/create', { ttl: '24h' })).text('auth.client_token');
    await pass(100);
    if (created === 'before') cut();
    await sites.settle(a.write('auth/token/renew', { token }));
    await sites.settle(a.vault.close());
    await pass(3 * DELAY_MS);
    assert.equal(isPrimary(b), false);
  });

test('tokens that are replaced instead of renewed leave the pair armed on a cut link', async () => {
  const { sites, a, b, cut, pass } = await witnessedPair({ maxLossMs: 300_000 });
  cut();
  await pass(2000);
  for (const kind of [{ type: 'batch' }, { renewable: false }]) {
    const created = await sites.settle(a.write('auth/token/create', { policies: ['default'], ...kind }));
    const token = created.text('auth.client_token');
    assert.equal((await sites.settle(a.send('update', 'auth/token/renew', { token }))).status, 400);
  }
  await pass(2000);
  await sites.settle(a.vault.close());
  await sites.until('promoted', () => isPrimary(b));
});

for (const [maxLossMs, failsOver] of [
  [300_000, true],
  [1000, false],
  [0, false],
] as const)
  test(`without lossless_renewals, renewals on a cut link count against max_loss=${maxLossMs}ms`, async () => {
    const { sites, a, b, cut, pass } = await witnessedPair({ maxLossMs, losslessRenewals: false });
    const token = (await sites.settle(a.write('auth/token/create', { ttl: '24h' }))).text(
      'auth.client_token',
    );
    await pass(100);
    cut();
    for (let renewals = 0; renewals < 5; renewals++) {
      await sites.settle(a.write('auth/token/renew', { token }));
      await pass(1000);
    }
    await sites.settle(a.vault.close());
    await pass(3 * DELAY_MS);
    if (failsOver) await sites.until('promoted', () => isPrimary(b));
    assert.deepEqual([isPrimary(b), await settingOf(b)], [failsOver, false]);
  });

test('without lossless_renewals, key material still disarms a pair whose link is cut', async () => {
  const { sites, a, b, cut, pass } = await witnessedPair({ maxLossMs: 300_000, losslessRenewals: false });
  await sites.settle(a.write('sys/mounts/keys', { type: 'transit' }));
  await pass(100);
  cut();
  await sites.settle(a.write('keys/keys/k'));
  await sites.settle(a.vault.close());
  await pass(3 * DELAY_MS);
  assert.equal(isPrimary(b), false);
});

test('lossless_renewals reaches the secondary, and only a change of it is stored', async () => {
  const { sites, a, b, pass, armed } = await witnessedPair();
  const { revision } = viewOf(a).settings;
  for (const [lossless_renewals, changes] of [
    [true, 0],
    [false, 1],
    [false, 1],
    [true, 2],
  ] as const) {
    await sites.settle(a.write(AUTO, { lossless_renewals }));
    await armed();
    assert.deepEqual([await settingOf(a), await settingOf(b)], [lossless_renewals, lossless_renewals]);
    assert.equal(viewOf(a).settings.revision, revision + changes);
    const stored = viewOf(b).settings;
    await pass(DELAY_MS);
    assert.equal(viewOf(b).settings, stored, 'a heartbeat rewrote the role row');
  }
});

test('lossless_renewals survives a switchover without the witness', async () => {
  const { sites, a, b, witness, armed } = await witnessedPair({ losslessRenewals: false });
  witness.a.link = witness.b.link = 'silent';
  await b.vault.core.replication.storeOperationToken('operation');
  await sites.settle(b.write('sys/replication/dr/switchover', {}, 'operation'));
  witness.a.link = witness.b.link = 'up';
  await armed(b);
  assert.deepEqual([isPrimary(b), await settingOf(a), await settingOf(b)], [true, false, false]);
});
