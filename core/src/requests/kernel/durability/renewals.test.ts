/** Why a renewal waits at the loss gate whatever `max_loss` is. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Sites } from '../../../testing/sites.ts';
import { DELAY_MS, isPrimary, witnessedPair } from '../../../testing/witnessed-pair.ts';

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
