/** What an armed pair does when a site, the witness or a network link fails. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Sites } from '../../../testing/sites.ts';
import { DELAY_MS, isPrimary, put, TTL_MS, viewOf, witnessedPair } from '../../../testing/witnessed-pair.ts';
import { REASON } from './texts.ts';

test('an isolated primary stops before its secondary serves, and the witness alone fences it', async () => {
  const { sites, a, b, witness, isolate, pass, write, restart } = await witnessedPair();
  isolate();
  await pass(TTL_MS);
  assert.equal(isPrimary(b), false);
  assert.equal((await a.read('sys/health')).at('write_lease_lapsed'), true);
  assert.equal(await write(a), 503);
  assert.equal((await sites.settle(a.read('kv/data/x'))).status, 503);
  await sites.until('promoted', () => isPrimary(b));
  assert.equal(await write(b), 200);
  assert.match(viewOf(b).reason, /cooldown/);
  assert.equal(viewOf(b).settings.secondaryClusterId, a.vault.core.identity()?.clusterId);

  await restart(b);
  assert.equal(await write(b), 200);
  witness.a.link = 'up';
  await sites.until('fenced', () => a.vault.core.replication.fenced());
  witness.b.link = 'down';
  await pass(TTL_MS);
  assert.equal(await write(b), 503);
});

test('losing only the witness or only the link fails no request, also with max_loss 0', async () => {
  const { sites, a, b, witness, cut, pass, write, armed } = await witnessedPair({ maxLossMs: 0 });
  const faults = {
    witness: () => [witness.a, witness.b].map((each) => Object.assign(each, { link: 'silent' })),
    cut,
    'black hole': () => sites.network.hold(a.address, b.address),
  };
  for (const [name, fault] of Object.entries(faults)) {
    await armed();
    fault();
    for (let ms = 0; ms < DELAY_MS + 1000; ms += 500) {
      assert.deepEqual([await write(a), (await a.read('sys/health')).status], [200, 200], name);
      await pass(500);
    }
    assert.equal(isPrimary(b), false, name);
    witness.a.link = witness.b.link = 'up';
    sites.network.heal(a.address, b.address);
  }
  assert.equal(viewOf(b).reason, REASON.voided);
});

test('an isolated primary acknowledges writes for max_loss, also on request workers', async () => {
  const sites = Object.assign(new Sites(), { workers: { count: 1 } });
  const { a, isolate, pass, write } = await witnessedPair({ maxLossMs: 1000 }, sites);
  isolate();
  assert.equal(await write(a), 200);
  await pass(1000);
  assert.equal(await write(a), 504);
});

test('key material is neither acknowledged nor used until the secondary has it or the primary is free', async () => {
  const { sites, a, witness, isolate, pass } = await witnessedPair();
  await a.write('sys/mounts/transit', { type: 'transit' });
  witness.b.link = 'down';
  isolate();
  const created = a.send('update', 'transit/keys/k');
  await pass(100);
  const encrypt = () => sites.settle(a.send('update', 'transit/encrypt/k', { plaintext: 'eA==' }));
  assert.equal((await put(a)).status, 200);
  assert.deepEqual([(await encrypt()).status, (await created).status], [503, 504]);
  witness.a.link = 'up';
  await sites.until('renewed', () => a.vault.core.replication.guard.mayWrite());
  assert.equal((await encrypt()).status, 200);
});

test('a renewal that a failover could lose is not acknowledged', async () => {
  const { sites, a, witness, isolate } = await witnessedPair();
  const token = (await a.write('auth/token/create', { ttl: '5m' })).text('auth.client_token');
  const renew = (increment: string) =>
    sites.settle(a.send('update', 'auth/token/renew', { token, increment }));
  assert.equal((await renew('10m')).status, 200);
  witness.b.link = 'down';
  isolate();
  assert.equal((await put(a)).status, 200);
  assert.deepEqual([(await renew('10m')).status, (await renew('20m')).status], [200, 504]);
});

test('the secondary claims when the witness returns, although the response to its claim is lost', async () => {
  const { sites, a, b, witness, pass, write } = await witnessedPair();
  witness.b.link = 'down';
  await sites.settle(a.vault.close());
  await pass(2 * DELAY_MS);
  witness.b.link = 'mute';
  await sites.until('claimed', () => viewOf(b).witness?.claim !== undefined);
  assert.equal(isPrimary(b), false);
  witness.b.link = 'up';
  await sites.until('promoted', () => isPrimary(b));
  assert.equal(await write(b), 200);
});

test('a claim stops renewals, and a secondary that restarts withdraws it', async () => {
  const { sites, a, b, witness, isolate, pass, write, restart } = await witnessedPair();
  isolate();
  witness.b.link = 'mute';
  await sites.until('claimed', () =>
    [...witness.b.records.values()].some(({ value }) => value.includes('"attempt"')),
  );
  await sites.settle(b.vault.close());
  witness.a.link = witness.b.link = 'up';
  await sites.until('seen', () => viewOf(a).reason === REASON.lapsed(REASON.claimed));
  assert.equal(await write(a), 503);
  await restart(b);
  await pass(2 * DELAY_MS);
  assert.deepEqual([await write(a), isPrimary(b)], [200, false]);
});

test('a primary that restarts without its witness block serves only on grants', async () => {
  const { sites, a, b, cut, write, restart } = await witnessedPair();
  sites.witness = () => undefined;
  await restart(a);
  assert.deepEqual([await write(a), viewOf(a).reason], [200, REASON.noWitness]);
  cut();
  await sites.until('promoted', () => isPrimary(b));
  assert.equal(await write(a), 503);
});

test('a primary that cannot commit lets its secondary take over, whose log and report say why', async () => {
  const { sites, a, b, pass } = await witnessedPair();
  a.vault.core.barrier.ledger.commit = () => new Promise(() => undefined);
  await sites.until('promoted', () => isPrimary(b));
  assert.equal(a.vault.core.replication.guard.mayWrite(), false);
  await pass(1000);
  assert.deepEqual(
    sites.env.log.lines
      .map(({ level, message }) => `${level} ${message}`)
      .filter((line) => /primary is unfit|this cluster claimed/.test(line)),
    [
      'warn the active node of the primary is unfit: "holdfast status" there names the cause',
      'info this cluster claimed the primary role at the witness',
    ],
  );
  const [report] = await sites.settle(b.vault.core.replication.workflows.reports());
  const [former, self] = [a, b].map((site) => site.vault.core.identity()?.clusterName);
  for (const text of [
    `No node of ${former} could serve clients for 6`,
    `${self} last granted the write lease to ${former}.`,
    `${self} claimed the primary role at the witness.`,
    `since the last grant of the write lease. Requests may have failed earlier: see the log of ${former}.`,
    `Repair ${former}, which could not serve clients. Its log names the cause`,
  ])
    assert.match(String(report?.text), new RegExp(text));
  assert.doesNotMatch(String(report?.text), /Last heartbeat|without writes/);
});

test('an unfit primary names the manual failover while the witness is down', async () => {
  const { a, b, witness, pass } = await witnessedPair();
  witness.a.link = witness.b.link = 'down';
  a.vault.core.barrier.ledger.commit = () => new Promise(() => undefined);
  await pass(3 * DELAY_MS);
  assert.equal(isPrimary(b), false);
  assert.match(
    viewOf(a).reason,
    /no node of the primary can serve clients .*commits fail or hang.* dr failover.*-without-witness/,
  );
});

test('an old disk that knows nothing of automatic failover is fenced by the witness', async () => {
  const { sites, a, b, witness, configure, armed, isolate, write, restart } = await witnessedPair({
    mode: 'off',
  });
  const image = a.volume.crashed();
  await configure({ mode: 'on' });
  await armed();
  isolate();
  await sites.until('promoted', () => isPrimary(b));
  assert.equal(await write(b), 200);
  witness.a.link = 'up';
  await restart(a, image);
  assert.equal(a.vault.core.replication.fenced(), true);
});

test('observe mode restricts and promotes nothing, and knows a cut link from an outage', async () => {
  const { sites, a, b, cut, isolate, armed, pass, write } = await witnessedPair({
    mode: 'observe',
    maxLossMs: 0,
  });
  cut();
  await pass(2 * DELAY_MS);
  const { observations } = await b.vault.core.replication.autoFailover.status();
  assert.deepEqual(
    observations.map((one) => one.would_fail_over),
    [false],
  );
  sites.network.heal(a.address, b.address);
  await armed();
  isolate();
  await pass(DELAY_MS + 1000);
  assert.deepEqual([viewOf(b).armed, isPrimary(b), await write(a)], [true, false, 200]);
});

test('without the witness, a secondary whose disk hangs still grants, and its answer frees the primary', async () => {
  const { sites, a, b, witness, pass, write } = await witnessedPair({ maxLossMs: 0 });
  const { ledger } = b.vault.core.barrier;
  const [apply, disk] = [ledger.apply.bind(ledger), Promise.withResolvers<void>()];
  ledger.apply = (records) => disk.promise.then(() => apply(records));
  witness.a.link = witness.b.link = 'down';
  for (let ms = 0; ms < 2 * TTL_MS; ms += 1000) {
    assert.equal(await write(a), 200);
    await pass(1000);
  }
  assert.equal(a.vault.core.barrier.ledger.head().index - ledger.head().index, 8);
  disk.resolve();
  await sites.inSync(a, b);
});

test('without the witness, a secondary that cannot store its disarming grants reads, and frees nothing', async () => {
  const { sites, a, b, witness, pass, write } = await witnessedPair({ maxLossMs: 0 });
  const { ledger } = b.vault.core.barrier;
  const [apply, commit] = [ledger.apply.bind(ledger), ledger.commit.bind(ledger)];
  const disk = Promise.withResolvers<void>();
  ledger.apply = (records) => disk.promise.then(() => apply(records));
  ledger.commit = (...args) => disk.promise.then(() => commit(...args));
  witness.a.link = witness.b.link = 'down';
  assert.equal(await write(a), 504);
  await pass(2 * TTL_MS);
  assert.equal((await sites.settle(a.read('kv/data/x'))).status, 200);
  assert.notEqual(await write(a), 200);
  assert.match(viewOf(a).reason, /stores nothing.*safety -suspend/);
  disk.resolve();
  assert.equal(await write(a), 200);
});

test('a secondary without the witness says how to replace a primary that cannot serve', async () => {
  const { a, b, witness, pass } = await witnessedPair();
  witness.b.link = 'down';
  a.vault.core.barrier.ledger.commit = () => new Promise(() => undefined);
  await pass(2 * DELAY_MS);
  assert.match(viewOf(b).reason, /^the primary cannot serve clients.*-without-witness/);
});
