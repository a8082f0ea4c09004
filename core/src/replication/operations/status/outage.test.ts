/** During an outage a status reports what is known now, and never presents a stale value as current. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AnyStatus } from '@holdfast/api/dr-status';
import type { TestEnv } from '../../../base/testing/env.ts';
import {
  addSecondary,
  enable,
  healAndFence,
  pairInSync,
  promote,
  updatePrimary,
} from '../../testing/pair.ts';
import type { Cluster } from '../../testing/world.ts';

const SINCE = /unknown since \d\d:\d\d:\d\d UTC/;

const reportsOf = (cluster: Cluster) => cluster.replication.workflows.reports();

test('the lag behind an unreachable primary is unknown, also after a restart', async () => {
  const { world, a, b } = await pairInSync();
  assert.partialDeepStrictEqual(await b.status(), { lag_records: 0, lag_unknown_since: null });
  world.network.cut(a.address, b.address);
  for (const key of ['one', 'two', 'three']) await a.write(key, 'acknowledged');
  await world.env.clock.advance(4000);
  for (const restarts of [false, true]) {
    if (restarts) await b.halt().then(() => b.restart(a.rootKey));
    const status = await b.status();
    assert.partialDeepStrictEqual(status, {
      lag_records: null,
      lag_records_at_last_contact: 0,
      lag_unknown_since: status['last_contact'],
      if_promoted: { missing_records: null },
      verdict: { records_behind: null, state: 'warn' },
    });
    const verdict = await b.replication.readiness();
    assert.match(verdict.summary, SINCE);
    assert.doesNotMatch(JSON.stringify(verdict), /WAL entr(y|ies) behind|Both clusters run/);
  }
  const [row] = (await a.status())['secondaries'] as readonly { lag_unknown_since: unknown }[];
  assert.equal(typeof row?.lag_unknown_since, 'string');
});

for (const isPlanned of [false, true]) {
  test(`the lag counts from the promotion of another secondary, behind a ${isPlanned ? 'demoted' : 'fenced'} primary`, async () => {
    const { world, a, b } = await pairInSync();
    const c = await addSecondary(a, 'c');
    await world.env.clock.advance(2000);
    if (isPlanned) await a.command((replication) => replication.demote());
    await promote(b);
    await world.until('c knows of the promotion', async () => (await c.status())['role'] === 'replaced');
    for (let second = 0; second < 10; second++) await world.env.clock.advance(1000);
    assert.ok(Number((await c.status())['lag_seconds']) >= 10);

    await updatePrimary(b, c, 'c');
    await world.until('c follows b', async () => Number((await c.status())['lag_seconds']) < 3);
  });
}

test('a sealed node leaves no last value in its gauges', async () => {
  const { world, b } = await pairInSync();
  const gauges = () =>
    ['connected', 'lag_records', 'can_take_over'].map((name) =>
      (b.env.metrics as TestEnv['metrics']).value(`vault.replication.dr.${name}`),
    );
  for (let second = 0; second < 6; second++) await world.env.clock.advance(1000);
  assert.deepEqual(gauges(), [1, 0, 1]);
  await b.halt();
  assert.deepEqual(gauges(), [-1, -1, -1]);
});

test('promote has a report, which gets the exact loss and is marked when it is out of date', async () => {
  const { world, a, b } = await pairInSync();
  world.network.cut(a.address, b.address);
  await a.write('lost', 'acknowledged');
  await promote(b);
  assert.partialDeepStrictEqual(await reportsOf(b), [
    { verb: 'failover', command: 'promote', current: true, state: 'done', missing: { exact: false } },
  ]);
  assert.partialDeepStrictEqual(await b.status(), { lost_writes: { state: 'unknown' } });
  assert.equal((await b.replication.workflows.plan('failover', '')).possible, 'no');

  await healAndFence(a, b);
  await a.command((replication) => replication.demote());
  await updatePrimary(b, a, 'a');
  const lost = async () => Object((await b.status())['lost_writes']);
  await world.until('b knows the loss', async () => (await lost()).state === 'stranded');
  assert.equal((await lost()).records, 1);
  const warned = async () =>
    (await b.replication.readiness()).checks.find(({ subject }) => subject === 'lost writes')?.state;
  assert.equal(await warned(), 'warn');
  assert.partialDeepStrictEqual((await reportsOf(b))[0]?.missing, { exact: true, records: 1 });
  const [set] = await a.replication.strandedSets();
  await a.replication.dropStranded(set?.id ?? '');
  await world.until('the loss is settled', async () => (await b.status())['lost_writes'] === null);
  assert.equal(await warned(), undefined);
  assert.doesNotMatch(String((await reportsOf(b))[0]?.next), /put-back/);

  await b.command((replication) => replication.demote());
  const [report] = await reportsOf(b);
  assert.partialDeepStrictEqual(report, { current: false });
  assert.match(report?.summary ?? '', /out of date: b follows no primary now/);
  await promote(a);
  assert.equal((await reportsOf(a))[0]?.missing?.summary, 'Nothing is missing.');
});

for (const name of ['a', 'c']) {
  test(`the stranded writes of ${name === 'a' ? 'the former primary' : 'another secondary'} are pending until its heartbeat counts them`, async () => {
    const { world, a, b } = await pairInSync();
    const c = await addSecondary(a, 'c');
    world.network.cut(a.address, b.address);
    await a.write('lost', 'acknowledged');
    await world.until('c has it', () => c.inSync(a));
    await promote(b);
    await a.command((replication) => replication.demote());
    world.network.heal(a.address, b.address);
    await updatePrimary(b, name === 'a' ? a : c, name);
    const seen = new Set<string>();
    await world.until('b knows the loss', async () => {
      const { secondaries = [], lost_writes: lost }: Partial<AnyStatus> = await b.status();
      const [link] = secondaries;
      if (link?.state !== 'stream') return false;
      seen.add(`${lost?.state}${link.stranded_records_pending ? ', pending' : ''}`);
      if (name === 'a') assert.doesNotMatch(lost?.summary ?? '', /until a follows|without its WAL/);
      return lost?.state === 'stranded';
    });
    assert.deepEqual([...seen], ['unknown, pending', 'stranded']);
  });
}

test('a promotion that version 0.1.0 did not journal gets one report at the next start', async () => {
  const { world, a, b } = await pairInSync();
  await a.crash();
  await promote(b);
  await b.barrier.transact(async (tx) => tx.delete('own/replication/dr/journal'));
  for (const _ of ['upgrade', 'restart']) {
    await world.settle(b.halt());
    await b.restart();
  }
  const reports = await reportsOf(b);
  assert.equal(reports.length, 1);
  assert.match(reports[0]?.summary ?? '', /^b took over from a at .* in epoch 2\.$/);
});

test('a primary that has revoked this secondary stops its failover', async () => {
  const { world, a, b } = await pairInSync();
  await a.command((replication) => replication.revokeSecondary({ id: 'b' }));
  await world.until('b is refused', async () => /revoked/.test(String((await b.status())['last_error'])));
  const plan = () => world.settle(b.replication.workflows.plan('failover', ''));
  assert.match(String((await plan()).obstacles), /^serving: a \(https:.*still serves clients/);
  assert.match((await b.replication.readiness()).summary, /is up but does not replicate/);
  await a.crash();
  await world.until('b has lost a', async () => !/revoked/.test(String((await b.status())['last_error'])));
  assert.equal((await plan()).possible, 'yes');
});

test('a former primary that comes back from an old disk is not mistaken for one that lost nothing', async () => {
  const { world, a, b } = await pairInSync();
  const disk = a.disk.clone();
  await a.write('replicated', 'acknowledged');
  await world.until('b has it', () => b.inSync(a));
  await a.crash();
  await promote(b);
  const old = await world.again('a', disk, a.rootKey);
  await world.until('a is fenced', () => old.replication.fenced());
  await old.command((replication) => replication.demote());
  await updatePrimary(b, old, 'a');
  for (let second = 0; second < 7; second++) await world.env.clock.advance(1000);
  const status = await b.status();
  assert.partialDeepStrictEqual(status, { last_promotion: { stranded_records: null } });
  assert.match(Object(status['lost_writes']).summary, /unknown: a came back without its WAL/);
});

test('the status does not wait for a former primary whose site was rebuilt', async () => {
  const { world, a, b } = await pairInSync();
  await a.crash();
  await promote(b);
  const summary = async () => Object((await b.status())['lost_writes']).summary;
  assert.match(await summary(), /unknown until a follows this cluster/);
  await enable(b, await world.cluster('a', { clusterId: 'rebuilt', seed: 'rebuilt' }));
  assert.match(await summary(), /unknown: the a that follows this cluster is not the former primary/);
});
