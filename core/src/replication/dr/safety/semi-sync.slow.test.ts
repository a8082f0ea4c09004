/** Tests semi-synchronous replication, with complete servers. A request that is not settled gets no time to wait. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WINDOWS_PREFIX } from '../../../backup/rows.ts';
import { utf8 } from '../../../base/bytes.ts';
import { type Answer, DR, OPERATION_TOKEN, type Site, Sites } from '../../../testing/sites.ts';
import { SEMI_SYNC_TIMEOUT_MS } from './semi-sync.ts';

const CONFIRMED = /^remote:1; mode=semi-sync; since=\d{4}-.*Z$/;
const UNCONFIRMED = /^local; mode=async; since=\d{4}-.*Z$/;

const put = (site: Site, name = 'x') => site.write(`kv/data/${name}`, { data: { v: 1 } });
const head = (site: Site) => site.vault.core.barrier.ledger.head().index;

/** Sends a request while the link is silent, and returns whether its response waited for the secondary. */
async function waits(sites: Sites, a: Site, b: Site, request: () => Promise<Answer>): Promise<boolean> {
  sites.network.hold(a.address, b.address);
  let isAnswered = false;
  const answer = request().finally(() => {
    isAnswered = true;
  });
  await sites.env.clock.advance(SEMI_SYNC_TIMEOUT_MS / 2);
  const hasWaited = !isAnswered;
  sites.network.release(a.address, b.address);
  const { status, durability = '' } = await answer;
  assert.ok(status < 300);
  assert.equal(CONFIRMED.test(durability), hasWaited, durability);
  await sites.inSync(a, b);
  return hasWaited;
}

for (const [variant, safety, workers] of [
  ['by default', {}, undefined],
  ['on a request worker', {}, { count: 1 }],
  ['under a write lease', { writeLease: { secondaries: 1, ttlMs: 10_000 } }, undefined],
] as const) {
  test(`${variant}, only what a client cannot simply repeat waits for the secondary`, async () => {
    const { sites, a, b } = await Sites.pair(safety, Object.assign(new Sites(), { workers }));
    await a.write('sys/auth/userpass', { type: 'userpass' });
    await a.write('sys/mounts/near', { type: 'kv', config: { durability: 'local' } });
    await a.write('sys/mounts/transit', { type: 'transit' });
    await a.write('transit/keys/k');
    await a.write('sys/auth/approle', { type: 'approle' });
    await a.write('auth/approle/role/app', { role_id: 'app' });
    const secret_id = (await a.write('auth/approle/role/app/secret-id')).text('data.secret_id');
    const token = (await a.write('auth/token/create', { ttl: '1h' })).text('auth.client_token');
    const wrapped = (await a.send('update', 'auth/token/create', {}, a.keys.root, 600_000)).text(
      'wrap_info.token',
    );
    const lease_id = (await a.read('accounts/creds/app')).text('lease_id');
    await put(a);
    const repeatable = {
      login: () => a.write('auth/approle/login', { role_id: 'app', secret_id }, ''),
      'new token': () => a.write('auth/token/create'),
      'token renewal': () => a.write('auth/token/renew-self', {}, token),
      'lease renewal': () => a.write('sys/leases/renew', { lease_id }),
      read: () => a.read('kv/data/x'),
      encryption: () => a.write('transit/encrypt/k', { plaintext: 'aGk=' }),
      'write to a local mount': () => a.write('near/x', { v: 1 }),
    };
    const others = {
      secret: () => put(a),
      deletion: () => a.send('delete', 'kv/metadata/x'),
      policy: () => a.write('sys/policies/acl/p', { policy: 'path "kv/*" { capabilities = ["read"] }' }),
      'secret ID': () => a.write('auth/approle/role/app/secret-id'),
      'dynamic secret': () => a.read('accounts/creds/app'),
      unwrap: () => a.write('sys/wrapping/unwrap', {}, wrapped),
      key: () => a.write('transit/keys/k/rotate'),
      'lease revocation': () => a.write('sys/leases/revoke', { lease_id }),
      'token revocation': () => a.write('auth/token/revoke', { token }),
    };
    for (const [name, request] of Object.entries({ ...repeatable, ...others }))
      assert.equal(await waits(sites, a, b, request), name in others, name);
  });
}

test('a repeated revocation waits for the first one, although it writes nothing', async () => {
  const { sites, a, b } = await Sites.pair();
  const token = (await a.write('auth/token/create')).text('auth.client_token');
  const revoke = () => a.write('auth/token/revoke', { token });
  assert.ok(
    await waits(sites, a, b, async () => {
      const committed = a.vault.core.barrier.ledger.advanced(head(a));
      void revoke();
      await committed;
      return revoke();
    }),
  );
});

test('a change of a backup schedule waits, although it is outside the transaction of its request', async () => {
  const { sites, a, b } = await Sites.pair();
  const remove = async () => {
    await a.vault.core.store.transact(async (tx) => tx.put(`${WINDOWS_PREFIX}nightly`, utf8('{}')));
    return a.send('delete', `${DR}/backup/config/nightly`);
  };
  assert.ok(await waits(sites, a, b, remove));
});

test('a silent secondary delays one write, and is awaited again once it has caught up', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  const first = String((await put(a)).durability);
  assert.match(first, CONFIRMED);
  assert.equal(head(b), head(a));

  sites.network.hold(a.address, b.address);
  const delayed = [put(a), put(a, 'y')];
  await clock.advance(SEMI_SYNC_TIMEOUT_MS + 100);
  for (const answer of [...(await Promise.all(delayed)), await put(a)])
    assert.match(String(answer.durability), UNCONFIRMED);
  await a.write('sys/rotate');
  assert.equal(sites.env.metrics.value('vault.replication.dr.semi_sync_timeouts'), 1);

  sites.network.release(a.address, b.address);
  await sites.inSync(a, b);
  const later = String((await put(a)).durability);
  assert.match(later, CONFIRMED);
  assert.ok(later > first, 'the mode has a new start');
});

test('no write waits for a secondary that is disconnected', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  sites.network.hold(a.address, b.address);
  const waiting = put(a);
  await clock.advance(1);
  sites.network.cut(a.address, b.address);
  for (const answer of [await waiting, await put(a)]) assert.match(String(answer.durability), UNCONFIRMED);
  sites.network.release(a.address, b.address);
  await sites.reconnect(a, b);
  assert.match(String((await put(a)).durability), CONFIRMED);
});

test('a secondary that confirms every write late is given up until it is prompt again', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  for (let write = 0; write < 5; write++) {
    sites.network.hold(a.address, b.address);
    const answer = put(a);
    await clock.advance(SEMI_SYNC_TIMEOUT_MS + 200);
    await answer;
    sites.network.release(a.address, b.address);
    await clock.advance(1100);
  }
  assert.equal(sites.env.metrics.value('vault.replication.dr.semi_sync_timeouts'), 2);
  assert.match(String((await put(a)).durability), UNCONFIRMED);
  await clock.advance(1);
  assert.match(String((await put(a)).durability), CONFIRMED);
});

test('a write waits for every secondary that is caught up, and the loss of one leaves the others', async () => {
  const { sites, a, b } = await Sites.pair();
  const c = await sites.addSecondary(a, 'c');
  assert.match(String((await put(a)).durability), /^remote:2; mode=semi-sync/);
  sites.network.hold(a.address, c.address);
  assert.match(String((await sites.settle(put(a))).durability), CONFIRMED);
  assert.match(String((await put(a)).durability), CONFIRMED);
  assert.equal(head(b), head(a));
});

test('the status of both sites and the gauges show the mode, and since when', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  const gauge = (name: string) => sites.env.metrics.value(`vault.replication.dr.${name}`);
  const since = await a.status('durability_mode.since');
  for (const site of [a, b]) {
    assert.equal(await site.status('durability_mode.mode'), 'semi-sync');
    assert.equal(await site.status('durability_mode.since'), since);
  }
  assert.ok((await put(a)).durability?.endsWith(`since=${since}`));

  await sites.part(a, b);
  const heard = await b.status('durability_mode.as_of');
  // The sites share their metrics.
  await b.vault.close();
  await clock.advance(10_000);
  assert.match(String(await a.status('durability_mode.summary')), /^asynchronous since /);
  assert.ok(Date.parse(String(await a.status('durability_mode.since'))) >= Date.parse(String(heard)));
  assert.equal(gauge('semi_synchronous'), 0);
  assert.ok(Number(gauge('durability_mode_seconds')) >= 5);
});

test('the other settings report their own modes', async () => {
  const local = await Sites.pair({ durability: 0 });
  const { a, b } = await Sites.pair({ durability: 1 });
  const modes = (...all: Site[]) => Promise.all(all.map((site) => site.status('durability_mode.mode')));
  assert.deepEqual(await modes(local.a, local.b, a, b), ['async', 'async', 'sync', 'sync']);
  await a.write(`${DR}/safety/suspend`);
  assert.deepEqual(await modes(a), ['async']);
});

test('the report of a failover names the last known mode, and does not vouch for the time after it', async () => {
  const { sites, a, b, clock } = await Sites.pair();
  await put(a, 'kept');
  await sites.inSync(a, b);
  const silentFrom = clock.now();
  sites.network.hold(a.address, b.address);
  await sites.settle(put(a, 'lost'));
  sites.network.cut(a.address, b.address);
  await clock.advance(5000);
  await b.vault.core.replication.storeOperationToken(OPERATION_TOKEN);
  const report = await sites.settle(b.write(`${DR}/failover`, { force: true }, OPERATION_TOKEN));
  assert.deepEqual(
    [(await b.read('kv/data/kept')).status, (await b.read('kv/data/lost')).status],
    [200, 404],
  );
  assert.equal(report.at('data.durability_mode.mode'), 'semi-sync');
  assert.ok(Date.parse(report.text('data.durability_mode.as_of')) <= silentFrom);
  assert.match(
    report.text('data.text'),
    /Replication +semi-synchronous since .* unless it had stopped waiting/,
  );
  assert.match(report.text('data.missing.summary'), /may be missing/);
  assert.equal(await b.status('last_promotion.durability_mode.mode'), 'semi-sync');
  assert.equal(await b.status('durability_mode.mode'), 'async');
});
