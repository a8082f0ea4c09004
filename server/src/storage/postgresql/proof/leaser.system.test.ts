import assert from 'node:assert/strict';
import { createServer } from 'node:net';
import { after, test } from 'node:test';
import { LEASE_MS } from '@holdfast/core/base/limits';
import type { NodeInfo } from '@holdfast/core/model/ha/nodes';
import { until } from '../../../../../tools/cluster/node.ts';
import { listenLocally } from '../../../../../tools/cluster/ports.ts';
import { systemClock } from '../../../process/system-env.ts';
import { databaseConfig, PostgresqlServer } from '../../testing/postgresql-server.ts';
import { type PostgresqlLeaser, postgresqlLeaser } from '../leaser.ts';
import { openPostgresqlEngine } from '../open.ts';

const clock = systemClock();
let tables = 0;

const server = await PostgresqlServer.start();
after(() => server[Symbol.asyncDispose]());

const info = (id: string): NodeInfo => ({
  ...{ id, hostname: `host-${id}`, apiAddress: `https://${id}:8200` },
  ...{ clusterAddress: `https://${id}:8201`, version: '1' },
});

/** Runs `work` with `count` leasers, as if in separate processes, on a new table. */
async function leasers(count: number, work: (...all: PostgresqlLeaser[]) => Promise<void>): Promise<void> {
  tables += 1;
  const storage = databaseConfig(server.url(), { table: `store ${tables}`, haTable: `locks ${tables}` });
  await (await openPostgresqlEngine(storage)).close();
  const all = Array.from({ length: count }, () => postgresqlLeaser(storage, { clock }));
  try {
    await work(...all);
  } finally {
    await Promise.all(all.map((leaser) => leaser.close()));
  }
}

test('one node holds the lease, and another has it at once when it is released', () =>
  leasers(2, async (a, b) => {
    assert.ok(a && b);
    assert.equal(await a.holder(), undefined);
    const before = clock.monotonic();
    const held = await a.acquire(info('a'));
    assert.ok(held);
    assert.ok(held.until() >= before + LEASE_MS && held.until() <= clock.monotonic() + LEASE_MS);
    assert.equal(await b.acquire(info('b')), undefined);
    assert.deepEqual(await b.holder(), info('a'));
    assert.equal(await held.renew(), true);
    await held.release();
    await held.release();
    assert.ok(held.until() < before);
    assert.equal(await held.renew(), false);
    assert.ok(await b.acquire(info('b')));
    assert.deepEqual(await a.holder(), info('b'));
  }));

test('exactly one of many concurrent attempts wins', () =>
  leasers(8, async (...all) => {
    const won = await Promise.all(all.map((leaser, index) => leaser.acquire(info(String(index)))));
    assert.equal(won.filter((lease) => lease !== undefined).length, 1);
  }));

test('a lease that is not renewed passes to another node, and its old holder learns of it', () =>
  leasers(2, async (a, b) => {
    const old = await a?.acquire(info('a'));
    assert.ok(old);
    let fresh = await b?.acquire(info('b'));
    while (fresh === undefined) fresh = await b?.acquire(info('b'));
    assert.ok(clock.monotonic() > old.until(), 'no two hold it at the same time');
    assert.equal(await old.renew(), false);
    await old.release();
    assert.deepEqual(await a?.holder(), info('b'), 'an old holder releases nothing of others');
  }));

test('a process retakes its own lease, and releasing the old one then has no effect', () =>
  leasers(1, async (a) => {
    const first = await a?.acquire(info('a'));
    const second = await a?.acquire(info('a'));
    await first?.release();
    assert.equal(await second?.renew(), true);
    assert.equal(await first?.renew(), false);
  }));

test('every node that sends heartbeats is a member, and the holder is the active one', () =>
  leasers(2, async (a, b) => {
    assert.ok(a && b);
    await Promise.all([a.echo(info('a')), b.echo(info('b'))]);
    await a.acquire(info('a'));
    const members = await b.members();
    assert.deepEqual(
      members.map(({ lastEchoAgoMs, ...member }) => member),
      [
        { ...info('a'), active: true },
        { ...info('b'), active: false },
      ],
    );
    for (const { lastEchoAgoMs } of members) assert.ok(lastEchoAgoMs >= 0 && lastEchoAgoMs < 60_000);
  }));

test('nodes on the same data share one lease, even if they are configured without HA', async () => {
  const storage = databaseConfig(server.url(), { table: 'mixed', haTable: 'mixed locks' });
  await (await openPostgresqlEngine(storage)).close();
  const one = postgresqlLeaser(storage, { clock });
  const alone = postgresqlLeaser({ ...storage, haTable: undefined }, { clock });
  try {
    const lease = await alone.acquire(info('alone'));
    assert.equal(await one.acquire(info('one')), undefined);
    assert.deepEqual(await one.holder(), info('alone'));
    await alone.echo(info('alone'));
    assert.deepEqual(await alone.members(), [{ ...info('alone'), active: true, lastEchoAgoMs: 0 }]);
    await lease?.release();
    assert.ok(await one.acquire(info('one')));
    assert.equal(await alone.acquire(info('alone')), undefined);
  } finally {
    await Promise.all([one.close(), alone.close()]);
  }
});

test('a lease outlives a lost connection, and a database that is gone', async () => {
  await leasers(1, async (a) => {
    const lease = await a?.acquire(info('a'));
    await server.sql('SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid <> pg_backend_pid()');
    assert.equal(await lease?.renew(), true);
    await server.stop('immediate');
    assert.equal(await lease?.renew(), false);
    await assert.rejects(async () => a?.holder(), /the database did not respond to the lease query/);
    await server.start();
    assert.equal(await lease?.renew(), true, 'nobody else has taken it');
  });
});

test('a database whose commits take a third of the lease renews it', { timeout: 180_000 }, async (t) => {
  const storage = databaseConfig(server.url(), { table: 'slow' });
  await (await openPostgresqlEngine(storage)).close();
  // The clock is frozen, so that a busy machine does not use up the lease.
  const leaser = postgresqlLeaser(storage, { clock: { ...clock, monotonic: () => 0 } });
  const held = await leaser.acquire(info('a'));
  assert.ok(held);
  t.after(() => held.release().finally(() => leaser.close()));
  await server.sql(`
    CREATE FUNCTION linger() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.55); RETURN NEW; END';
    CREATE TRIGGER linger BEFORE UPDATE ON slow FOR EACH ROW EXECUTE FUNCTION linger()`);
  assert.equal(await held.renew(), true);
});

test('abandoned attempts leave no sessions behind while a synchronous replica is unavailable', () =>
  leasers(4, async (a, b, c, d) => {
    assert.ok(a && b && c && d);
    const held = await a.acquire(info('a'));
    assert.ok(held);
    await server.setSynchronous(true);
    try {
      await until('a renewal waits for the replica', async () => !(await held.renew()));
      const tries = [b.acquire(info('b')), c.echo(info('c')), d.echo(info('c')), held.release()];
      await Promise.all(tries.map((some) => assert.rejects(some, /did not respond to the lease query/)));
      const waiting = "SELECT FROM pg_stat_activity WHERE wait_event_type = 'Lock'";
      await until('no session waits for a row', async () => (await server.sql(waiting)).length === 0);
    } finally {
      await server.setSynchronous(false);
    }
  }));

test('an unresponsive database blocks a node for less than the connect timeout', async () => {
  const silent = createServer();
  const port = await listenLocally(silent);
  const cutOff = postgresqlLeaser(databaseConfig(server.url('?connect_timeout=3', port)), { clock });
  await assert.rejects(cutOff.holder(), /cannot reach the database at 127\.0\.0\.1:\d+ within 2000 ms/);
  silent.close();
  await cutOff.close();
});
