import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SafetySettings } from '../../../../replication/dr/safety/settings.ts';
import { DR, Sites } from '../../../../testing/sites.ts';
import { tokenOf } from '../../../../testing/tokens.ts';

/** Three accounts and a token have about 10 s left when an outage of 30 s begins. */
async function afterOutage(how: 'crash' | 'demotion', safety: Partial<SafetySettings> = {}) {
  const { sites, a, b, clock } = await Sites.pair(safety);
  const leases: unknown[] = [];
  for (let n = 0; n < 3; n++) {
    leases.push((await a.read('accounts/creds/app')).at('lease_id'));
    await a.write('sys/leases/renew', { lease_id: leases[n], increment: 11 });
  }
  const token = await tokenOf(a, { ttl: '11s' });
  await sites.inSync(a, b);
  await (how === 'crash' ? a.vault.close() : a.write(`${DR}/primary/demote`));
  await clock.advance(30_000);
  await b.operate('promote');
  await clock.advance(2000);
  return { b, clock, leases, token, accounts: sites.accounts.accounts };
}

test('a lease that ended in the outage gets back most of the time that it had left, and a token does not', async () => {
  const { b, clock, leases, token, accounts } = await afterOutage('crash');
  assert.deepEqual((await b.read(`${DR}/grace`)).rows('data.leases', 'lease_id').sort(), [...leases].sort());
  assert.equal((await b.send('read', 'auth/token/lookup-self', {}, token)).status, 403);
  assert.equal((await b.write('sys/leases/lookup', { lease_id: leases[0] })).at('data.renewable'), true);
  await b.write('sys/leases/renew', { lease_id: leases[0], increment: 100 });
  await b.write('sys/leases/revoke', { lease_id: leases[1], sync: false });
  await clock.advance(3000);
  assert.equal(accounts.size, 2, 'a revocation knows no grace');
  await clock.advance(4500);
  assert.equal(accounts.size, 1, 'only the renewed one is left');
});

test('an operator ends the grace, and the configuration bounds it', async () => {
  for (const leaseGraceMs of [60_000, 3000]) {
    const { b, clock, accounts } = await afterOutage('crash', { leaseGraceMs });
    assert.equal(accounts.size, 3);
    if (leaseGraceMs === 60_000) await b.send('delete', `${DR}/grace`);
    await clock.advance(2500);
    assert.deepEqual([accounts.size, (await b.read(`${DR}/grace`)).at('data.active')], [0, false]);
  }
});

test('a planned failover loses no renewal, and gives no grace', async () => {
  assert.equal((await afterOutage('demotion')).accounts.size, 0);
});

test('with token_grace a renewable token and its child outlast the outage, within their maximum', async () => {
  const { sites, a, b, clock } = await Sites.pair({ tokenGrace: true });
  const create = (body: object, parent?: string) => tokenOf(a, { ttl: '11s', ...body }, parent);
  const [renewed, idle] = [await create({}), await create({})];
  const tokens = [
    renewed,
    idle,
    await create({ ttl: '1h' }, idle),
    await create({ renewable: false }),
    await create({ explicit_max_ttl: '20s' }),
  ];
  const statuses = () =>
    Promise.all(
      tokens.map(async (token) => (await b.send('read', 'auth/token/lookup-self', {}, token)).status),
    );
  await sites.inSync(a, b);
  await a.vault.close();
  await clock.advance(30_000);
  await b.operate('promote');
  await clock.advance(2000);
  assert.deepEqual(await statuses(), [200, 200, 200, 403, 403]);
  assert.equal((await b.read(`${DR}/grace`)).at('data.leases.length'), 2);
  assert.ok(Number((await b.write('auth/token/lookup', { token: idle })).at('data.ttl')) > 0);
  await b.write('auth/token/renew-self', { increment: '1h' }, renewed);
  await clock.advance(11_000);
  assert.deepEqual(await statuses(), [200, 403, 403, 403, 403]);
});
