/** Workers through seals, key rotations, role changes and their own failures. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededEntropy, untilIdle } from '../../base/testing/env.ts';
import { tokenKey } from '../../model/tokens/keys.ts';
import { termOf } from '../../storage/barrier/envelope.ts';
import { clientOf, servedSite } from '../../testing/served.ts';
import { WorkerDied } from '../../testing/workers.ts';
import { GRANT_RENEW_MS } from './publisher.ts';
import { RELEASE_MS_MAX } from './worker-link.ts';

test('a seal waits for the write that a worker has begun, and no worker serves afterwards', async () => {
  const { site, one, two } = await servedSite();
  await one.put('x', 1);
  await two.get('x');
  const deliver = one.worker.toWriter.hold();
  const write = one.put('x', 2);
  await untilIdle();
  const sealing = site.write('sys/seal');
  await untilIdle();
  assert.equal(site.vault.core.barrier.sealed(), false);
  deliver();
  assert.equal((await write).status, 200);
  await sealing;
  assert.equal(site.workers?.pool.isServing(), false);
  assert.deepEqual((await two.try('read', 'kv/data/x')).at('errors'), ['Vault is sealed']);

  await site.write('sys/unseal', { key: site.keys.unseal });
  await untilIdle();
  assert.deepEqual([await one.get('x'), await two.get('x')], [2, 2]);
});

test('a worker that does not release its keys is terminated, and the seal proceeds', async () => {
  const { site, one, two, clock } = await servedSite();
  await one.get('x');
  await two.get('x');
  one.worker.toWorker.hold();
  const sealing = site.vault.core.seal.seal();
  await clock.advance(RELEASE_MS_MAX - 1);
  assert.equal(site.vault.core.barrier.sealed(), false);
  await clock.advance(1);
  await sealing;
  assert.deepEqual([one.worker.isAlive, two.worker.isAlive], [false, true]);
});

test('workers encrypt under a new key from its rotation on, and survive a rekey', async () => {
  const { site, one, two, clock } = await servedSite();
  const { barrier } = site.vault.core;
  await one.put('x', 1);
  await two.get('x');
  const written: string[] = [];
  barrier.ledger.onChange((keys) => written.push(...keys.filter((key) => key.startsWith(tokenKey('')))));
  const termOfToken = async () =>
    termOf((await barrier.ledger.begin().get(written.at(-1) ?? '')) ?? new Uint8Array());
  await site.write('sys/rotate');
  const { term } = barrier.keyStatus();
  await two.try('update', 'auth/token/create');
  assert.equal(await termOfToken(), term);
  await clock.advance(GRANT_RENEW_MS);
  await one.send('update', 'auth/token/create');
  assert.deepEqual([written.length, await termOfToken()], [2, term]);

  const { nonce } = (await site.write('sys/rekey/init', { secret_shares: 1, secret_threshold: 1 })).json;
  await site.write('sys/rekey/update', { key: site.keys.unseal, nonce });
  await clock.advance(GRANT_RENEW_MS);
  await one.put('x', 2);
  assert.equal(await two.get('x'), 2);
});

test('a worker that the ring has lapped forgets its cache and its audit devices', async () => {
  const { site, one, two, audit, enableAudit } = await servedSite({ ringUnits: 4096 });
  await one.put('x', 1);
  await two.get('x');
  await one.put('x', 2);
  await enableAudit();
  for (let n = 0; n < 30; n++) await one.put(`other${n}`, n);
  audit.lines.length = 0;
  assert.equal(await two.get('x'), 2);
  assert.equal(audit.lines.length, 2);

  // It is lapped while its write waits for the writer.
  const deliver = two.worker.toWriter.hold();
  const late = two.try('update', 'kv/data/x', { data: { value: 4 }, options: { cas: 2 } });
  await untilIdle();
  await one.put('x', 3);
  for (let n = 0; n < 30; n++) await one.put(`other${n}`, n);
  deliver();
  assert.equal((await late).status, 400);
  assert.equal((await site.read('kv/data/x')).at('data.data.value'), 3);
});

test('a worker that dies takes no acknowledged write with it, and holds up no seal', async () => {
  const { site, one, two, audit, enableAudit } = await servedSite();
  await enableAudit();
  await one.put('x', 1);
  const { ledger } = site.vault.core.barrier;
  const stop = ledger.onChange(() => one.worker.kill());
  await assert.rejects(one.put('x', 2), WorkerDied);
  stop();
  assert.deepEqual(
    audit.lines.map((line) => line.split(' ')[1]),
    ['request', 'response', 'request'],
  );
  assert.equal(await two.get('x'), 2);
  assert.ok(site.workers);
  const successor = clientOf(site, site.workers.add());
  await untilIdle();
  assert.equal(await successor.get('x'), 2);
  await site.write('sys/seal');
});

test('after a suspension of the machine, workers wait for the writer to renew their grant', async () => {
  const { one, clock } = await servedSite();
  await one.put('x', 1);
  await one.get('x');
  const { served } = one.worker;
  clock.setNow(clock.now() + 60_000);
  const deliver = one.worker.toWriter.hold();
  const read = one.get('x');
  await untilIdle();
  assert.equal(one.worker.served, served);
  deliver();
  assert.equal(await read, 1);
});

test('with slow messages, laps, rotations and deaths, no read is older than an acknowledged write', async () => {
  const entropy = seededEntropy('workers');
  const random = (below: number) => (entropy.bytes(1)[0] ?? 0) % below;
  const world = { isSlow: false, acknowledged: 0 };
  const latencyMs = () => (world.isSlow ? random(12) : 0);
  const { sites, site } = await servedSite({ count: 3, ringUnits: 4096, latencyMs });
  const { workers } = site;
  assert.ok(workers);
  world.isSlow = true;
  async function step(n: number): Promise<void> {
    const known = world.acknowledged;
    const answer = await (n % 3 === 0 ? site.write('kv/data/x', { data: {} }) : site.read('kv/data/x'));
    const version = Number(answer.at('data.version') ?? answer.at('data.metadata.version') ?? 0);
    assert.ok(version >= known, `version ${version} after ${known}`);
    world.acknowledged = Math.max(world.acknowledged, version);
    await site.write('auth/token/create');
  }
  async function client(first: number): Promise<void> {
    for (let n = first; n < first + 25; n++) {
      await step(n).catch((failure: unknown) => assert.ok(failure instanceof WorkerDied, String(failure)));
      await sites.env.timers.sleep(random(20));
      if (n === 10) await site.write('sys/rotate');
      if (n !== 110) continue;
      workers?.all[0]?.kill();
      workers?.add();
    }
  }
  await sites.settle(Promise.all([0, 100, 200, 300].map(client)));
  assert.ok(workers.served > 50, `${workers.served} requests on workers`);
});

test('workers serve the next `Vault` instance of their process', async () => {
  const { site, one, two } = await servedSite();
  await one.put('x', 1);
  await two.get('x');
  await site.restart();
  assert.equal((await two.try('read', 'kv/data/x')).status, 503);
  await site.write('sys/unseal', { key: site.keys.unseal });
  await untilIdle();
  await one.put('x', 2);
  assert.equal(await two.get('x'), 2);
});

test('a worker that starts after the system time was set back revives no token', async () => {
  const { site, one, two, clock } = await servedSite();
  const batch = { type: 'batch', policies: ['default'], ttl: '1s' };
  const token = (await one.send('update', 'auth/token/create', batch)).text('auth.client_token');
  await clock.advance(2000);
  await site.read('sys/mounts');
  clock.setNow(clock.now() - 60_000);
  assert.equal((await two.send('read', 'auth/token/lookup-self', {}, token)).status, 403);
});
