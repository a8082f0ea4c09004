/** What clients and load balancers get during a switchover and after it. The edge does the forwarding: tests/acceptance/ has that. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { text } from '../base/bytes.ts';
import type { Databases } from '../base/databases.ts';
import { untilIdle } from '../base/testing/env.ts';
import { testRequest } from '../model/logical/testing/request.ts';
import type { SafetySettings } from '../replication/dr/safety/settings.ts';
import { NO_SUCCESSOR } from '../requests/kernel/routing/admission.ts';
import { AclServer, CONNECTION } from '../testing/backends/database.ts';
import { DR, type Site, Sites } from '../testing/sites.ts';

/** Reads as the edge does, over a connection of the given age. */
function read(site: Site, path: string, connectedMs = 0) {
  return site.vault.handle(
    testRequest({ id: path, operation: 'read', path, token: site.keys.root, connectedMs }),
  );
}

async function switchover(successor: Site) {
  await successor.vault.core.replication.storeOperationToken('operation');
  return successor.write(`${DR}/switchover`, {}, 'operation');
}

/** `database.waits` holds up every session. */
async function pairOf(safety: Partial<SafetySettings> = {}) {
  const sites = new Sites();
  const server = new AclServer();
  const database = { waits: Promise.resolve() };
  const session: Databases['session'] = (...order) => database.waits.then(() => server.session(...order));
  sites.outside = { ...sites.outside, databases: { session } };
  const [a, b] = [await sites.add('a', safety), await sites.add('b', safety)];
  await a.write('sys/mounts/db', { type: 'database' });
  await a.write('db/config/cache', CONNECTION);
  await a.write('db/roles/app', { db_name: 'cache' });
  await a.write(`${DR}/primary/enable`);
  await sites.enable(a, b);
  return { sites, a, b, database, clock: sites.env.clock };
}

async function switched(safety: Partial<SafetySettings> = {}) {
  const pair = await pairOf(safety);
  await pair.sites.settle(switchover(pair.b));
  return pair;
}

const health = async (site: Site) => (await site.read('sys/health')).status;

test('the former primary names its successor for a minute, and later only for connections of that time', async () => {
  const { sites, a, b, clock } = await switched();
  assert.equal((await sites.settle(read(a, 'sys/mounts'))).successor?.address, b.address);
  assert.equal((await read(a, `${DR}/safety`)).successor, undefined);
  assert.equal(await health(a), 472, 'no load balancer has asked before');
  await clock.advance(61_000);
  assert.equal((await read(a, 'sys/mounts')).status, 400);
  assert.equal((await read(a, 'sys/mounts', 30_000)).successor?.address, b.address);
});

test('a demoted primary refuses at once, and so does one that is set not to forward', async () => {
  const { sites, a } = await pairOf();
  await health(a);
  await sites.settle(a.write(`${DR}/primary/demote`));
  for (const site of [a, (await switched({ forwardingMs: 0 })).a])
    assert.deepEqual([(await read(site, 'sys/mounts')).status, await health(site)], [400, 472]);
});

test('a request that cannot reach the successor is told that it did nothing', async () => {
  const { sites, a, b } = await switched();
  await sites.part(b, a);
  const { status, body, successor } = await sites.settle(read(a, 'sys/mounts'));
  assert.deepEqual([status, JSON.parse(text(body)).errors, successor], [503, [NO_SUCCESSOR], undefined]);
});

test('under health checks both clusters pass for a while, and one when the command ends', async () => {
  const { sites, a, b, clock } = await pairOf();
  await health(a);
  const done = switchover(b);
  await sites.until('b is promoted', async () => {
    assert.equal(await health(a), 200);
    return (await health(b)) === 200;
  });
  await clock.advance(4000);
  assert.deepEqual([await health(a), (await a.read('sys/health')).at('forwarding_to_primary')], [200, true]);
  await sites.settle(done);
  assert.deepEqual([await health(a), await health(b)], [472, 200]);
});

test('the overlap counts from the moment at which the former primary finds its successor promoted', async () => {
  const { sites, a, b, clock } = await pairOf();
  await health(a);
  const done = switchover(b);
  await sites.until('b is promoted', async () => (await health(b)) === 200);
  sites.network.cut(a.address, b.address);
  await clock.advance(7000);
  assert.equal(await health(a), 200);
  sites.network.heal(a.address, b.address);
  await sites.inSync(b, a);
  assert.equal(await health(a), 200);
  await clock.advance(5000);
  assert.equal(await health(a), 472);
  await sites.settle(done);
});

test('a request that calls an external system completes, and later ones wait on both clusters', async () => {
  const { sites, a, b, database } = await pairOf();
  const outside = Promise.withResolvers<void>();
  database.waits = outside.promise;
  const made = a.read('db/creds/app');
  const done = switchover(b);
  await sites.until('a holds requests', async () => {
    void a.read('sys/mounts');
    await untilIdle();
    return a.vault.core.inFlight.count() > 3;
  });
  const later = Promise.all([read(a, 'sys/mounts'), read(b, 'sys/mounts')]);
  outside.resolve();
  await sites.settle(done);
  const [onFormer, onSuccessor] = await sites.settle(later);
  assert.deepEqual([onFormer.successor?.address, onSuccessor.status], [b.address, 200]);
  await b.write('sys/leases/lookup', { lease_id: (await made).text('lease_id') });
});

test('a primary takes forwarded requests from its predecessor alone, until that is revoked', async () => {
  const { sites, a, b } = await switched();
  const shown = (await sites.settle(read(a, 'sys/mounts'))).successor?.material;
  assert.ok(shown !== undefined);
  assert.equal(await b.vault.isPredecessor?.(shown.identity.certificate), true);
  const made = await b.vault.core.store.transact((tx) =>
    b.vault.core.replication.secondaryToken(tx, { id: 'c', ttlMs: 60_000, secondaryPublicKey: '' }),
  );
  const other = Uint8Array.from(atob(String(made.data?.['client_cert'])), (letter) => letter.charCodeAt(0));
  assert.equal(await b.vault.isPredecessor?.(other), false);
  const [id] = ((await b.status('known_secondaries')) as string[]).filter((known) => known !== 'c');
  await sites.settle(b.write(`${DR}/primary/revoke-secondary`, { id }));
  assert.equal(await b.vault.isPredecessor?.(shown.identity.certificate), false);
});
