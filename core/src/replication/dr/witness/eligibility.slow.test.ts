/** Eligibility to take over is a property of the secondary's data. Tests what preserves it and what ends it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryRaft } from '../../../cluster/testing/memory-raft.ts';
import { DELAY_MS, isPrimary, TTL_MS, viewOf, witnessedPair } from '../../../testing/witnessed-pair.ts';
import type { MemoryWitness } from './testing/memory-witness.ts';
import { REASON } from './texts.ts';

/** Backs up the witness, and returns a function that restores the backup. */
function backUp({ records }: MemoryWitness): () => void {
  const backup = [...records];
  return () => {
    for (const [name, stored] of backup) records.set(name, stored);
  };
}

test('a cut link, writes within max_loss and a restart of each site leave the secondary eligible', async () => {
  const { sites, a, b, cut, pass, write, restart } = await witnessedPair({ maxLossMs: 300_000 });
  cut();
  assert.equal(await write(a), 200);
  await restart(a);
  await pass(DELAY_MS);
  assert.equal(await write(a), 200);
  await pass(2 * DELAY_MS);
  assert.deepEqual([isPrimary(b), viewOf(b).armed], [false, true]);
  await sites.settle(a.vault.close());
  await restart(b);
  await sites.until('promoted', () => isPrimary(b));
  assert.equal(await write(b), 200);
});

test('a restart of the primary does not reset the age of its unconfirmed writes', async () => {
  const { a, b, cut, pass, write, restart } = await witnessedPair({ maxLossMs: 40_000 });
  cut();
  assert.equal(await write(a), 200);
  await pass(25_000);
  await restart(a);
  await pass(15_000);
  assert.equal(await write(a), 200);
  await pass(TTL_MS);
  assert.equal(viewOf(b).reason, REASON.voided);
});

test('a secondary that was disarmed without the witness remembers that after a restart', async () => {
  const { sites, a, b, witness, pass, restart } = await witnessedPair();
  witness.a.link = 'down';
  await sites.settle(a.write('sys/seal'));
  await restart(b);
  await pass(2 * DELAY_MS);
  assert.equal(viewOf(b).reason, REASON.byHand(REASON.disarmed));
});

for (const maxLossMs of [0, 6000]) {
  test(`an old disk of the secondary does not reach the required position at max_loss=${maxLossMs}ms`, async () => {
    const { sites, a, b, pass, write, restart } = await witnessedPair({ maxLossMs });
    const image = b.volume.crashed();
    await write(a);
    await pass(maxLossMs || TTL_MS / 2);
    await sites.settle(a.vault.close());
    await restart(b, image);
    await pass(2 * DELAY_MS);
    assert.match(viewOf(b).reason, /lacks WAL entry/);
  });
}

for (const loss of ['site', 'witness'] as const) {
  test(`while another secondary is down, a primary that loses its ${loss} is replaced`, async () => {
    const { sites, a, b, witness, pass, write } = await witnessedPair();
    const c = await sites.addSecondary(a, 'c');
    await sites.settle(c.vault.close());
    await pass(DELAY_MS);
    assert.equal(await write(a), 200);
    if (loss === 'site') await sites.settle(a.vault.close());
    else witness.a.link = 'down';
    await sites.until('promoted', () => isPrimary(b));
    assert.equal(await write(b), 200);
  });
}

test('a primary that cannot commit keeps its lease until its secondary returns and claims', async () => {
  const { sites, a, b, witness, cut, pass } = await witnessedPair();
  const { guard } = a.vault.core.replication;
  cut();
  witness.b.link = 'down';
  a.vault.core.barrier.ledger.commit = () => new Promise(() => undefined);
  await pass(3 * DELAY_MS);
  assert.equal(guard.mayWrite(), true);
  witness.b.link = 'up';
  await sites.until('promoted', () => isPrimary(b));
  assert.equal(guard.mayWrite(), false);
});

test('a restart of the secondary does not restart the delay of an unfit primary', async () => {
  const { a, b, pass, restart } = await witnessedPair({ delayMs: 40_000, ttlMs: TTL_MS });
  const { ledger } = a.vault.core.barrier;
  ledger.hasFreeSpace = async () => false;
  await pass(30_000);
  await restart(b);
  await pass(8000);
  assert.equal(isPrimary(b), false);
  await pass(12_000);
  assert.equal(isPrimary(b), true);
});

test('a primary that cannot commit arms a restarted secondary again, once that has every write', async () => {
  const { sites, a, b, cut, pass, write, restart } = await witnessedPair({ maxLossMs: 0 });
  cut();
  assert.equal(await write(a), 200);
  await pass(DELAY_MS);
  await restart(b);
  a.vault.core.barrier.ledger.hasFreeSpace = async () => false;
  a.volume.isFull = true;
  sites.network.heal(a.address, b.address);
  await sites.until('promoted', () => isPrimary(b));
});

test('a secondary that has seen the pair disarmed does not trust a restored witness', async () => {
  const { a, b, witness, cut, isolate, pass, write } = await witnessedPair({ maxLossMs: 0 });
  const restore = backUp(witness.a);
  cut();
  assert.equal(await write(a), 200);
  await pass(TTL_MS);
  isolate();
  restore();
  await pass(2 * DELAY_MS);
  assert.equal(isPrimary(b), false);
});

test('a secondary that could not read the witness waits out the renewals that a restore has hidden', async () => {
  const { sites, a, b, witness, cut, isolate, pass } = await witnessedPair();
  const restore = backUp(witness.a);
  witness.b.link = 'down';
  cut();
  await pass(2 * DELAY_MS);
  isolate();
  restore();
  witness.b.link = 'up';
  await sites.until('promoted', () => isPrimary(b));
  assert.equal(a.vault.core.replication.guard.mayWrite(), false);
});

for (const link of ['up', 'down'] as const) {
  test(`a witness from before a failover gives no second writer, with the new primary's route ${link}`, async () => {
    const { sites, a, b, witness, isolate, pass, write } = await witnessedPair();
    const restore = backUp(witness.a);
    const writers = () =>
      [a, b].filter(({ vault: { core } }) => !core.replication.fenced() && core.replication.guard.mayWrite());
    isolate();
    witness.a.link = 'down';
    await sites.until('promoted', () => isPrimary(b));
    await pass(TTL_MS);
    restore();
    [witness.a.link, witness.b.link] = ['up', link];
    for (let ms = 0; ms < 2 * TTL_MS; ms += 200) {
      assert.ok(writers().length < 2);
      await pass(200);
    }
    assert.equal(await write(link === 'up' ? b : a), 200);
  });
}

test('nor does it after the former primary was revoked, beside a further secondary', async () => {
  const { sites, a, b, witness, armed, isolate, pass, write } = await witnessedPair();
  const c = await sites.addSecondary(a, 'c');
  await pass(TTL_MS);
  await armed();
  const restore = backUp(witness.a);
  isolate();
  sites.network.cut(a.address, c.address);
  await sites.until('promoted', () => isPrimary(b));
  await pass(3 * DELAY_MS);
  await sites.settle(
    b.write('sys/replication/dr/primary/revoke-secondary', { id: viewOf(b).settings.secondary }),
  );
  await pass(TTL_MS);
  assert.equal(await write(b), 200);
  restore();
  [witness.a.link, witness.b.link] = ['up', 'down'];
  await pass(3 * DELAY_MS);
  assert.deepEqual([await write(a), await write(b)], [200, 503]);
});

test('a lost witness is replaced while the primary serves', async () => {
  const { sites, a, b, witness, configure, armed, isolate, pass, write } = await witnessedPair();
  witness.a.link = witness.b.link = 'down';
  await pass(TTL_MS);
  witness.a.records.clear();
  witness.a.link = witness.b.link = 'up';
  await pass(TTL_MS);
  assert.equal(await write(a), 200);
  await configure({ mode: 'on' });
  await armed();
  isolate();
  await sites.until('promoted', () => isPrimary(b));
});

test('a Raft recovery disarms the secondary until its primary has seen its data', async () => {
  const { sites, a, b, witness, isolate, armed, pass, write, restart } = await witnessedPair({
    maxLossMs: 0,
  });
  const image = b.volume.crashed();
  assert.equal(await write(a), 200);
  isolate();
  sites.raft = { ...new MemoryRaft().of('b'), lastRecovery: () => 1 };
  await restart(b, image);
  await pass(2 * DELAY_MS);
  assert.equal(viewOf(b).reason, REASON.byHand(REASON.recovered));
  witness.a.link = 'up';
  await sites.reconnect(a, b);
  for (const site of [a, b]) await armed(site);
  isolate();
  await sites.until('promoted', () => isPrimary(b));
});

test('a copy of the secondary that reaches only the witness does not replace an idle primary', async () => {
  const { sites, a, b, pass, write } = await witnessedPair();
  const copy = await sites.add('c');
  sites.network.cut(a.address, copy.address);
  await sites.settle(copy.restart(b.volume.crashed()));
  await sites.settle(copy.write('sys/unseal', { key: b.keys.unseal }));
  await sites.until('claimed', () => viewOf(copy).witness?.claim !== undefined);
  await pass(4 * DELAY_MS);
  assert.deepEqual([isPrimary(copy), await write(a)], [false, 200]);
});

test('nor does a copy whose original has lost the witness', async () => {
  const { sites, a, b, witness, pass, write } = await witnessedPair();
  const copy = await sites.add('c');
  witness.b.link = 'down';
  sites.network.cut(a.address, copy.address);
  await sites.settle(copy.restart(b.volume.crashed()));
  await sites.settle(copy.write('sys/unseal', { key: b.keys.unseal }));
  await pass(4 * DELAY_MS);
  assert.deepEqual([viewOf(copy).witness?.state, isPrimary(copy), await write(a)], ['ok', false, 200]);
});
