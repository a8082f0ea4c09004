/** Outages of either side. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { follow, startPair, startSite } from '../../tools/cluster/builder.ts';
import { until } from '../../tools/cluster/node.ts';
import { settled } from '../../tools/cluster/settled.ts';

test('writes continue while the secondary is down, and it catches up without a wipe', async (t) => {
  const { a, b } = await startPair(t);
  const started = (await b.drStatus()).cluster_id;
  await b.node.stop('SIGKILL');
  for (let i = 0; i < 100; i++) assert.equal((await a.put(`down/${i}`, i)).status, 200);
  await until('the primary says that the secondary is gone', async () => {
    const row = (await a.drStatus()).secondaries[0];
    return row.connection_status === 'disconnected';
  });
  await b.resume();
  await settled(a, b);
  assert.equal((await b.drStatus()).cluster_id, started);
  await a.node.stop('SIGKILL');
  await b.promote();
  for (let i = 0; i < 100; i++) assert.equal(await b.get(`down/${i}`), i);
});

test('a secondary finds its primary again after the primary restarted', async (t) => {
  const { a, b } = await startPair(t);
  await a.node.stop('SIGKILL');
  await until('the secondary notices', async () => (await b.drStatus()).connection_state !== 'ready');
  await a.resume();
  await a.put('again', 'yes');
  await settled(a, b);
  // A new link is in sync before its first heartbeat.
  const rows = await until('the secondary is heard', async () => {
    const { secondaries } = await a.drStatus();
    return secondaries[0]?.last_heartbeat != null && secondaries;
  });
  assert.equal(rows.length, 1);
  assert.equal(rows[0].node_id, 'secondary');
  assert.equal(rows[0].connection_status, 'connected');
  for (const member of ['clock_skew_ms', 'last_heartbeat_duration_ms', 'replication_primary_canary_age_ms']) {
    assert.equal(typeof rows[0][member], 'string', member);
  }
  assert.ok(!Number.isNaN(Date.parse(rows[0].last_heartbeat)));
});

test('one primary serves two secondaries, and one that is down blocks nothing', async (t) => {
  const { a, b } = await startPair(t);
  const c = await startSite(t, 'c');
  await follow(a, c, 'third');
  await c.node.stop('SIGKILL');
  for (let i = 0; i < 50; i++) await a.put(`two/${i}`, i);
  await settled(a, b);
  await c.resume();
  await settled(a, c);
});
