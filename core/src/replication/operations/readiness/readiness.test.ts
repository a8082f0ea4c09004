import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CHECK_NAMES } from '@holdfast/api/failover';
import type { TestEnv } from '../../../base/testing/env.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import { addSecondary, pairInSync, promote } from '../../testing/pair.ts';
import type { Cluster } from '../../testing/world.ts';
import { LAST_DRILL_KEY } from '../facts/last-drill.ts';

const DAY_MS = 86_400_000;

const hostWith = (disk: { freeBytes: number }) => async () => ({
  clusterPorts: [{ address: '[::]:8201' }],
  certificates: [{ listener: '[::]:8200', validUntil: 2 ** 45 }],
  disk: { ...disk },
});

async function troubles(cluster: Cluster): Promise<readonly string[]> {
  const { checks } = await cluster.replication.readiness();
  return checks.filter(({ state }) => state !== 'go').map(({ name, state }) => `${name} ${state}`);
}

test('a new secondary has every check at once, and a drill counts for a quarter', async () => {
  const { world, b } = await pairInSync({ b: { hostFacts: hostWith({ freeBytes: 2 ** 40 }) } });
  const { verdict } = await b.status();
  const { summary, checks } = await b.replication.readiness();
  assert.partialDeepStrictEqual(verdict, { checks });
  assert.match(summary, /^b can take over: yes\. Complete until \d\d:\d\d:\d\d UTC, 0 WAL entries behind\.$/);
  assert.deepEqual(
    checks.map(({ name }) => name),
    // These clusters open with the root key itself, and have no shares.
    CHECK_NAMES.filter((name) => !['keys', 'backup', 'plugins', 'witness', 'auto-failover'].includes(name)),
  );
  for (const [days, passed, expected] of [
    [90, true, []],
    [100, true, ['drill warn']],
    [1, false, ['drill warn']],
  ] as const) {
    const time = world.env.clock.now() - days * DAY_MS;
    await b.barrier.transact(async (tx) => putJson(tx, LAST_DRILL_KEY, { time, passed, timeToServeMs: 1 }));
    assert.deepEqual(await troubles(b), expected);
  }
});

test('a dead primary is unreachable at once, and its secondary can take over', async () => {
  const { world, a, b } = await pairInSync();
  await a.crash();
  await world.env.clock.advance(10);
  assert.partialDeepStrictEqual(await b.status(), {
    serving: { silent: true },
    verdict: { can_take_over: true },
  });
  await world.env.clock.advance(70_000);
  assert.deepEqual(await troubles(b), ['link warn', 'lag warn']);
  await promote(b);
  await a.boot();
  assert.equal((await a.replication.readiness()).summary, 'a can take over: no. This node is sealed.');
  await a.unseal(a.rootKey);
  assert.match((await a.replication.readiness()).summary, /^a can take over: no\. b .* took over in epoch 2/);
});

test('a primary warns while one of its two secondaries is away', async () => {
  const { world, a } = await pairInSync();
  const c = await addSecondary(a, 'c');
  const link = async () => (await a.replication.readiness()).checks.find(({ name }) => name === 'link');
  await world.env.clock.advance(2000);
  assert.equal((await link())?.state, 'go');
  await c.crash();
  await world.env.clock.advance(2000);
  assert.partialDeepStrictEqual(await link(), {
    state: 'warn',
    reason: '1 secondary is connected and caught up. Not connected: 1 of 2.',
  });
});

test('a full disk shows in the metrics within a minute; it stops a failover, and promote only warns', async () => {
  const disk = { freeBytes: 2 ** 40 };
  const { world, a, b } = await pairInSync({ b: { hostFacts: hostWith(disk) } });
  await a.halt();
  disk.freeBytes = 0;
  await world.env.clock.advance(66_000);
  const gauge = (name: string) => (b.env.metrics as TestEnv['metrics']).value(`vault.replication.dr.${name}`);
  assert.deepEqual([gauge('verdict'), gauge('can_take_over')], [2, 0]);
  assert.partialDeepStrictEqual(await b.replication.history.events(), [
    { kind: 'verdict-changed', level: 'warn' },
  ]);
  assert.equal((await b.replication.workflows.plan('failover', '')).possible, 'force');
  assert.match(String((await promote(b)).warnings), /Only 0 MiB of disk space is free/);
});

test('a primary that is being demoted does not take its own cluster port for another program', async () => {
  const taken = async () => ({
    ...(await hostWith({ freeBytes: 2 ** 40 })()),
    clusterPorts: [{ address: '[::]:8201', problem: 'another program listens on the cluster port' }],
  });
  const { world, a } = await pairInSync({ a: { hostFacts: taken } });
  // The role is stored before the listener closes.
  const closeListener = world.network.holdClose();
  const demoted = a.replication.demote();
  await world.until('a is demoted', () => a.replication.drMode() === 'secondary');
  assert.ok(!(await world.settle(troubles(a))).includes('cluster-port stop'));
  closeListener();
  await world.settle(demoted);
});
