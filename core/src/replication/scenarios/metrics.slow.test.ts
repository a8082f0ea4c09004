/** Names of Vault's metrics that alert rules and dashboards read. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TestEnv } from '../../base/testing/env.ts';
import { pairInSync, promote } from '../testing/pair.ts';
import type { Cluster } from '../testing/world.ts';

const HOUSEKEEPING_MS = 5000;

function value(cluster: Cluster, name: string): number | undefined {
  // Every simulated cluster records its metrics.
  return (cluster.env.metrics as TestEnv['metrics']).value(`vault.${name}`);
}

test('both sides report their WAL positions', async () => {
  const { world, a, b } = await pairInSync();
  await a.write('x', 'y');
  await world.until('b has it', () => b.inSync(a));
  await world.env.clock.advance(2 * HOUSEKEEPING_MS);
  const { index } = a.ledger.head();
  for (const cluster of [a, b]) {
    assert.equal(value(cluster, 'replication.wal.last_wal'), index, cluster.name);
    assert.equal(value(cluster, 'replication.wal.last_dr_wal'), index, cluster.name);
    const length = value(cluster, 'logshipper.buffer.length') ?? 0;
    assert.ok(
      length > 0 && length <= (value(cluster, 'logshipper.buffer.max_length') ?? 0),
      `${length} records`,
    );
    const size = value(cluster, 'logshipper.buffer.size') ?? 0;
    assert.ok(size > 0 && size <= (value(cluster, 'logshipper.buffer.max_size') ?? 0), `${size} bytes`);
  }
  assert.equal(value(b, 'replication.fsm.last_remote_wal'), index);
  const heard = value(a, 'replication.rpc.server.last_heartbeat') ?? 0;
  assert.ok(Math.abs(heard - a.env.clock.now() / 1000) < 5, `last heartbeat at ${heard}`);
});

const dr = (cluster: Cluster, ...names: readonly string[]) =>
  names.map((name) => value(cluster, `replication.dr.${name}`));

test('the metrics of a secondary show that its primary died', async () => {
  const { world, a, b } = await pairInSync();
  await world.env.clock.advance(2 * HOUSEKEEPING_MS);
  assert.deepEqual(dr(b, 'connected', 'lag_records', 'protected'), [1, 0, -1]);
  assert.deepEqual(dr(a, 'connected', 'seconds_since_contact', 'lag_seconds'), [-1, -1, -1]);
  assert.deepEqual(dr(a, 'protected', 'connected_secondaries', 'unconfirmed_records'), [1, 1, 0]);
  await a.crash();
  await world.env.clock.advance(60_000);
  assert.deepEqual(dr(b, 'connected', 'lag_records'), [0, -1]);
  assert.equal((await b.status())['lag_records'], null, 'the status agrees with the gauge');
  for (const seconds of dr(b, 'seconds_since_contact', 'lag_seconds')) {
    assert.ok(Number(seconds) >= 50 && Number(seconds) <= 62, `${seconds} s`);
  }
  await promote(b);
  await world.env.clock.advance(2 * HOUSEKEEPING_MS);
  assert.deepEqual(dr(b, 'connected', 'seconds_since_contact', 'lag_seconds'), [-1, -1, -1]);
  assert.deepEqual(dr(b, 'protected', 'unconfirmed_records', 'known_lost_records'), [0, -1, 0]);
});
