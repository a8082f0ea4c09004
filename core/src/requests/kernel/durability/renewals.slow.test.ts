/** Which renewals a promotion compensates for (R58), which wait at the loss gate, and what `lossless_renewals` changes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unreachableOutside } from '../../../base/testing/outside.ts';
import { ASSUMED_RENEWALS_FEATURE } from '../../../model/tokens/assumed-renewal.ts';
import { DR_CODEC } from '../../../replication/dr/protocol/frames.ts';
import { featureKey } from '../../../storage/ledger/features.ts';
import { AclServer, CONNECTION } from '../../../testing/backends/database.ts';
import { type Site, Sites } from '../../../testing/sites.ts';
import { tokenOf } from '../../../testing/tokens.ts';
import { DELAY_MS, isPrimary, TTL_MS, viewOf, witnessedPair } from '../../../testing/witnessed-pair.ts';

const AUTO = 'sys/replication/dr/auto-failover';
const settingOf = async (site: Site) => (await site.read(AUTO)).at('data.lossless_renewals');

test('the longest grace does not replace a lost renewal', async () => {
  const { sites, a, b, clock } = await Sites.pair({ tokenGrace: true, leaseGraceMs: 86_400_000 });
  const token = await tokenOf(a, { period: '60s' });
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

type Pair = Awaited<ReturnType<typeof witnessedPair>>;

async function tokenOn({ sites, a, pass }: Pair, body: Record<string, unknown>): Promise<string> {
  const created = await sites.settle(a.write('auth/token/create', { policies: ['default'], ...body }));
  await pass(100);
  return created.text('auth.client_token');
}

/** Seconds; undefined when the token has ended. */
async function ttlOn({ sites }: Pair, site: Site, token: string): Promise<number | undefined> {
  const found = await sites.settle(site.send('update', 'auth/token/lookup', { token }));
  return found.status === 200 ? Number(found.at('data.ttl')) : undefined;
}

async function failsOver({ sites, a, b, pass }: Pair): Promise<boolean> {
  await sites.settle(a.vault.close());
  await pass(3 * DELAY_MS);
  return isPrimary(b);
}

for (const maxLossMs of [0, 10_000])
  test(`renewals on a cut link neither wait nor disarm, and none is lost, with max_loss=${maxLossMs}ms`, async () => {
    const pair = await witnessedPair({ maxLossMs });
    const { sites, a, b, cut, pass, clock } = pair;
    const token = await tokenOn(pair, { period: '60s' });
    cut();
    for (let renewals = 0; renewals < 4; renewals++) {
      await pass(30_000);
      const begun = clock.monotonic();
      assert.equal(
        (await sites.settle(a.write('auth/token/renew', { token }))).at('auth.lease_duration'),
        60,
      );
      assert.ok(clock.monotonic() - begun < 500);
    }
    const promised = clock.now() + 60_000;
    assert.equal(await failsOver(pair), true);
    const ttl = (await ttlOn(pair, b, token)) ?? 0;
    assert.ok(clock.now() + 1000 * (ttl + 1) >= promised && ttl < 60, `${ttl} s`);
    await pass(1000 * ttl - 2000);
    assert.notEqual(await ttlOn(pair, b, token), undefined);
    await pass(4000);
    assert.equal(await ttlOn(pair, b, token), undefined);
  });

test('a failover extends no token that had ended, cannot be renewed, or has reached its maximum', async () => {
  const pair = await witnessedPair();
  const ended = await tokenOn(pair, { ttl: '40s' });
  await pair.pass(42_000);
  const fixed = await tokenOn(pair, { ttl: '40s', renewable: false });
  const capped = await tokenOn(pair, { ttl: '40s', explicit_max_ttl: '40s' });
  const extended = await tokenOn(pair, { ttl: '40s' });
  await pair.pass(20_000);
  assert.equal(await failsOver(pair), true);
  await pair.pass(21_000 - 3 * DELAY_MS);
  const ttls = await Promise.all([ended, fixed, capped, extended].map((token) => ttlOn(pair, pair.b, token)));
  assert.deepEqual(ttls.map(Boolean), [false, false, false, true]);
});

/** Stops both sites for `ms`, and then starts the DR secondary alone. */
async function outage({ sites, a, b, pass, restart }: Pair, ms: number): Promise<void> {
  await sites.settle(b.vault.close());
  await sites.settle(a.vault.close());
  await pass(ms);
  await restart(b);
}

for (const how of ['automatic', 'manual', 'without the witness'] as const)
  test(`a failover after a long outage revives no token: ${how}`, async () => {
    const pair = await witnessedPair();
    const { sites, b, witness } = pair;
    const [short, long] = [await tokenOn(pair, { ttl: '30s' }), await tokenOn(pair, { ttl: '1h' })];
    if (how === 'without the witness') witness.b.link = 'silent';
    await outage(pair, 600_000);
    if (how !== 'automatic')
      await sites.settle(b.operate('promote', how === 'manual' ? {} : { without_witness: true }));
    await sites.until('promoted', () => isPrimary(b));
    await pair.pass(TTL_MS);
    assert.equal(await ttlOn(pair, b, short), undefined);
    const ttl = (await ttlOn(pair, b, long)) ?? 0;
    assert.ok(ttl > 2900 && ttl <= 3000 + TTL_MS / 1000, `${ttl} s`);
  });

test('a secondary that was down learns from the witness until when its primary has served', async () => {
  const pair = await witnessedPair();
  const { sites, a, b, pass, clock } = pair;
  const token = await tokenOn(pair, { period: '600s' });
  pair.cut();
  await pass(500_000);
  await sites.settle(a.write('auth/token/renew', { token }));
  const promised = clock.now() + 600_000;
  await outage(pair, 200_000);
  await sites.until('promoted', () => isPrimary(b));
  const end = clock.now() + 1000 * ((await ttlOn(pair, b, token)) ?? 0);
  assert.ok(end + 1000 >= promised && end <= promised + 2 * TTL_MS, `${end - promised} ms`);
});

test('a failover assumes no renewal that the user or role would have refused', async () => {
  const pair = await witnessedPair();
  const { sites, a, b, pass } = pair;
  const write = (path: string, body: Record<string, unknown> = {}) => sites.settle(a.write(path, body));
  await write('sys/auth/people', { type: 'userpass' });
  const tokens: string[] = [];
  for (const name of ['stays', 'leaves', 'changes']) {
    await write(`auth/people/users/${name}`, { password: 'p', token_ttl: 40 });
    tokens.push((await write(`auth/people/login/${name}`, { password: 'p' })).text('auth.client_token'));
  }
  await write('auth/token/roles/job');
  tokens.push(
    (await write('auth/token/create/job', { policies: ['default'], ttl: 40 })).text('auth.client_token'),
  );
  await write('auth/people/users/changes', { token_policies: ['other'] });
  for (const path of ['auth/people/users/leaves', 'auth/token/roles/job'])
    await sites.settle(a.send('delete', path));
  await pass(20_000);
  assert.equal(await failsOver(pair), true);
  await pass(24_000 - 3 * DELAY_MS);
  const ttls = await Promise.all(tokens.map((token) => ttlOn(pair, b, token)));
  assert.deepEqual(ttls.map(Boolean), [true, false, false, false]);
});

/** Creates a pair with `max_loss=0`, and one database lease of a minute. */
async function databasePair(config: Record<string, unknown> = {}) {
  const sites = new Sites();
  sites.outside = { ...unreachableOutside, databases: new AclServer() };
  const pair = await witnessedPair({ maxLossMs: 0 }, sites);
  await sites.settle(pair.a.write('sys/mounts/db', { type: 'database', config }));
  await sites.settle(pair.a.write('db/config/cache', CONNECTION));
  await sites.settle(pair.a.write('db/roles/reader', { db_name: 'cache', default_ttl: 60, max_ttl: 600 }));
  const lease_id = (await sites.settle(pair.a.read('db/creds/reader'))).text('lease_id');
  await pair.pass(3000);
  return { ...pair, lease_id };
}

test('renewals of a database lease on a cut link do not disarm, and none is lost', async () => {
  const pair = await databasePair();
  const { sites, a, b, cut, pass, clock, lease_id } = pair;
  cut();
  for (let renewals = 0; renewals < 3; renewals++) {
    await pass(30_000);
    assert.equal((await sites.settle(a.write('sys/leases/renew', { lease_id }))).at('lease_duration'), 60);
  }
  const promised = clock.now() + 60_000;
  assert.equal(await failsOver(pair), true);
  const ttl = Number((await sites.settle(b.write('sys/leases/lookup', { lease_id }))).at('data.ttl'));
  assert.ok(clock.now() + 1000 * (ttl + 1) >= promised, `${ttl} s`);
});

test('a failover does not extend the lease of a role that was deleted', async () => {
  const pair = await databasePair();
  const { sites, a, b, pass, lease_id } = pair;
  await sites.settle(a.send('delete', 'db/roles/reader'));
  await pass(30_000);
  assert.equal(await failsOver(pair), true);
  const ttl = Number((await sites.settle(b.write('sys/leases/lookup', { lease_id }))).at('data.ttl'));
  assert.ok(ttl <= 30 - (3 * DELAY_MS) / 1000, `${ttl} s`);
});

test('the intent of a synchronous request that fails on a cut link does not disarm', async () => {
  const pair = await databasePair({ durability: 'remote:1' });
  pair.sites.network.onFrame = (frame) => {
    if (DR_CODEC.decode(frame).kind === 'records') pair.cut();
  };
  assert.equal((await pair.sites.settle(pair.a.send('update', 'db/rotate-root/cache'))).status, 504);
  assert.equal(await failsOver(pair), true);
});

test('an assumed renewal keeps to the maximum TTL of the last real one', async () => {
  const pair = await databasePair();
  const { sites, a, b, pass, lease_id } = pair;
  await sites.settle(a.write('db/roles/reader', { db_name: 'cache', default_ttl: 60, max_ttl: 70 }));
  await sites.settle(a.write('sys/leases/renew', { lease_id }));
  await pass(30_000);
  assert.equal(await failsOver(pair), true);
  const ttl = Number((await sites.settle(b.write('sys/leases/lookup', { lease_id }))).at('data.ttl'));
  assert.ok(ttl > 0 && ttl <= 40 - (3 * DELAY_MS) / 1000, `${ttl} s`);
});

test('the promotion of a disarmed pair extends no token, because it may have been revoked', async () => {
  const pair = await witnessedPair({ maxLossMs: 0 });
  const { sites, a, b } = pair;
  const token = await tokenOn(pair, { ttl: '40s' });
  pair.cut();
  await sites.settle(a.write('auth/token/revoke', { token }));
  await pair.pass(60_000);
  assert.equal(await failsOver(pair), false);
  await sites.settle(b.operate('promote'));
  assert.deepEqual([isPrimary(b), await ttlOn(pair, b, token)], [true, undefined]);
});

test('a switchover extends no token', async () => {
  const pair = await witnessedPair();
  const token = await tokenOn(pair, { ttl: '1h' });
  await pair.pass(100_000);
  await pair.b.vault.core.replication.storeOperationToken('operation');
  await pair.sites.settle(pair.b.write('sys/replication/dr/switchover', {}, 'operation'));
  assert.ok(((await ttlOn(pair, pair.b, token)) ?? 3600) <= 3500);
});

for (const [what, created, increment] of [
  ['asks for longer than the last one', { ttl: '1h' }, '2h'],
  ['shortens the token', { ttl: '1h' }, '1m'],
  ['is of a token with a limited number of uses', { ttl: '1h', num_uses: 5 }, '1h'],
] as const)
  test(`a renewal that ${what} disarms a pair whose link is cut`, async () => {
    const pair = await witnessedPair({ maxLossMs: 300_000 });
    const token = await tokenOn(pair, created);
    pair.cut();
    await pair.sites.settle(pair.a.write('auth/token/renew', { token, increment }));
    assert.equal(await failsOver(pair), false);
  });

for (const restarts of [false, true])
  test(`the repetition of a longer renewal that failed waits too${restarts ? ', after a restart' : ''}`, async () => {
    const pair = await witnessedPair({ maxLossMs: 300_000, delayMs: 60_000, ttlMs: 20_000 });
    const { sites, a, witness } = pair;
    const token = await tokenOn(pair, { ttl: '1h' });
    const renew = () => a.send('update', 'auth/token/renew', { token, increment: '2h' });
    pair.isolate();
    assert.equal((await sites.settle(renew())).status, 504);
    if (restarts) await pair.restart(a);
    witness.a.link = 'up';
    await sites.until('a renews it', async () => (await sites.settle(renew())).status === 200);
    await sites.settle(a.vault.close());
    await pair.pass(180_000);
    assert.equal(isPrimary(pair.b), false);
  });

test('only acknowledged writes count against max_loss, so a write may follow a minute of renewals and expiries', async () => {
  const pair = await witnessedPair({ maxLossMs: 10_000 });
  const token = await tokenOn(pair, { ttl: '1h' });
  await tokenOn(pair, { ttl: '5s' });
  pair.cut();
  await pair.sites.settle(pair.a.write('auth/token/renew', { token }));
  await pair.pass(60_000);
  assert.equal(await pair.write(pair.a), 200);
  await pair.pass(3000);
  assert.equal(await failsOver(pair), true);
});

test('a pair that an earlier release has set up waits for its renewals, until the settings are written again', async () => {
  for (const isWritten of [false, true]) {
    const pair = await witnessedPair({ maxLossMs: 300_000 });
    const { barrier } = pair.a.vault.core;
    await pair.sites.settle(barrier.transact(async (tx) => tx.delete(featureKey(ASSUMED_RENEWALS_FEATURE))));
    if (isWritten) await pair.configure({ mode: 'on' });
    const token = await tokenOn(pair, { ttl: '1h' });
    pair.cut();
    await pair.sites.settle(pair.a.write('auth/token/renew', { token }));
    assert.equal(await failsOver(pair), isWritten);
  }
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

for (const [maxLossMs, takesOver] of [
  [300_000, true],
  [1000, false],
  [0, false],
] as const)
  test(`without lossless_renewals, renewals on a cut link count against max_loss=${maxLossMs}ms`, async () => {
    const { sites, a, b, cut, pass } = await witnessedPair({ maxLossMs, losslessRenewals: false });
    const token = await sites.settle(tokenOf(a, { ttl: '24h' }));
    await pass(100);
    cut();
    for (let renewals = 0; renewals < 5; renewals++) {
      await sites.settle(a.write('auth/token/renew', { token }));
      await pass(1000);
    }
    await sites.settle(a.vault.close());
    await pass(3 * DELAY_MS);
    if (takesOver) await sites.until('promoted', () => isPrimary(b));
    assert.deepEqual([isPrimary(b), await settingOf(b)], [takesOver, false]);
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
