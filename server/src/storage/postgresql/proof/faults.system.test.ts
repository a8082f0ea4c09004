/** Database faults: no acknowledged write is lost silently, and nothing is written twice. */
import assert from 'node:assert/strict';
import { after, afterEach, beforeEach, test } from 'node:test';
import { text, utf8 } from '@holdfast/core/base/bytes';
import { FencedError, type FencingToken, NoFreeSpace } from '@holdfast/core/storage/engine/engine';
import { until } from '../../../../../tools/cluster/node.ts';
import { CuttingProxy } from '../../testing/cutting-proxy.ts';
import { databaseConfig, PostgresqlServer } from '../../testing/postgresql-server.ts';
import type { PostgresqlEngine } from '../engine.ts';
import { openPostgresqlEngine } from '../open.ts';

let engine: PostgresqlEngine;
let fence: FencingToken;
let table: string;
let tables = 0;

const server = await PostgresqlServer.start();
after(() => server[Symbol.asyncDispose]());

beforeEach(async () => {
  table = `store ${tables++}`;
  engine = await open(server.url('?sslmode=disable'));
  fence = await engine.acquire();
});
afterEach(() => engine.close());

function open(url: string, lost?: (reason: string) => void): Promise<PostgresqlEngine> {
  return openPostgresqlEngine(databaseConfig(url, { table }), lost === undefined ? {} : { lost });
}

async function put(key: string, value = key, through = engine, as = fence): Promise<void> {
  await through.commit([{ key, value: utf8(value) }], as);
}

async function keys(through = engine): Promise<readonly string[]> {
  return (await through.range({ from: '', limit: 4096 })).map(({ key }) => key);
}

async function dropConnections(): Promise<void> {
  await server.sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'vault'");
}

/** The commit count in the writer row. */
async function commits(): Promise<number> {
  const rows = await server.sql(
    `SELECT convert_from(value, 'UTF8')::json ->> 'commits' AS n FROM "${table}" WHERE path = 'holdfast-writer'`,
  );
  return Number(rows[0]?.['n']);
}

test('a commit whose response is lost is applied once', async () => {
  await using proxy = await CuttingProxy.start(server.port);
  const behind = await open(server.url('?sslmode=disable', proxy.port));
  const own = await behind.acquire();
  await put('a', '1', behind, own);
  const counted = await commits();
  proxy.cutNext('answer', 'the value');
  await put('b', 'the value', behind, own);
  proxy.cutNext('question', 'another');
  await put('c', 'another', behind, own);
  assert.equal(proxy.cuts, 2);
  assert.equal(await commits(), counted + 2);
  assert.deepEqual(await keys(behind), ['a', 'b', 'c']);
  await behind.close();
});

test('a writer that was replaced while its response was lost reports an unknown outcome', async () => {
  await using proxy = await CuttingProxy.start(server.port);
  const behind = await open(server.url('?sslmode=disable', proxy.port));
  const own = await behind.acquire();
  proxy.cutNext('answer', 'the value');
  const [result] = await Promise.allSettled([
    put('a', 'the value', behind, own),
    // Takes over as soon as the row is free.
    engine.acquire(),
  ]);
  // It either learned of its commit in time, or it learns of the other writer.
  if (result.status === 'rejected')
    assert.match(String(result.reason), /another writer (?:has taken|took) over/);
  await assert.rejects(put('b', 'late', behind, own), FencedError);
  assert.ok(!(await keys()).includes('b'));
  await behind.close();
});

test('writers continue across a database crash, and every acknowledged write is stored', async () => {
  const acknowledged: string[] = [];
  let stop = false;
  const write = async (name: string) => {
    for (let i = 0; !stop; i++) {
      const key = `${name}/${String(i).padStart(4, '0')}`;
      await put(key);
      acknowledged.push(key);
    }
  };
  const writers = ['a', 'b', 'c', 'd'].map(write);
  for (const how of ['immediate', 'fast'] as const) {
    await server.stop(how);
    await server.start();
    const count = acknowledged.length;
    await until('writes resume', () => engine.get('a').then(() => acknowledged.length >= count + 20));
  }
  stop = true;
  await Promise.all(writers);
  assert.deepEqual(await keys(), acknowledged.sort());
});

test('a lost connection causes no error', async () => {
  await put('a');
  for (let i = 0; i < 3; i++) {
    await dropConnections();
    const [value] = await Promise.all([engine.get('a'), put(`b${i}`)]);
    assert.equal(value && text(value), 'a');
  }
  assert.deepEqual(await keys(), ['a', 'b0', 'b1', 'b2']);
});

test('a large value is read whole, also while it is replaced', async () => {
  const size = 5_000_001;
  const write = (fill: number) =>
    engine.commit([{ key: 'large', value: new Uint8Array(size).fill(fill) }], fence);
  await write(0);
  const replaced = (async () => {
    for (let fill = 1; fill <= 5; fill++) await write(fill);
  })();
  for (let i = 0; i < 5; i++) {
    const [value, [entry]] = await Promise.all([engine.get('large'), engine.range({ from: '', limit: 1 })]);
    for (const found of [value, entry?.value]) {
      assert.equal(found?.length, size);
      assert.equal(new Set(found).size, 1, 'of one write');
    }
  }
  await replaced;
});

test('a read-only database serves reads, and writes resume once it is writable', async () => {
  await put('a');
  const readOnly = async (on: boolean) => {
    await server.sql(
      `ALTER DATABASE vault SET default_transaction_read_only = ${on ? 'on' : 'off'}`,
      'postgres',
    );
    await dropConnections();
  };
  await readOnly(true);
  await assert.rejects(put('b'), (error: unknown) => {
    assert.ok(error instanceof NoFreeSpace);
    return error.message.startsWith('the database is read-only: the storage is read-only until the database');
  });
  assert.deepEqual(await keys(), ['a']);
  await readOnly(false);
  await put('c');
  assert.deepEqual(await keys(), ['a', 'c']);
});

test('a statement that the database cancels has written nothing, and the next one succeeds', async () => {
  await put('a');
  await server.sql("ALTER DATABASE vault SET statement_timeout = '100ms'", 'postgres');
  await dropConnections();
  // Another session holds the writer row until its sleep is cancelled.
  const held = assert.rejects(
    server.sql(`
    SET statement_timeout = 0;
    BEGIN; UPDATE "${table}" SET value = value WHERE path = 'holdfast-writer'; SELECT pg_sleep(60)`),
  );
  const onSleeper = (what: string) =>
    server.sql(`SELECT ${what} FROM pg_stat_activity WHERE wait_event = 'PgSleep'`, 'postgres');
  await until('the row is held', async () => (await onSleeper('pid')).length > 0);
  await assert.rejects(put('b'), /the database cancelled the statement.*the storage is read-only until/);
  await onSleeper('pg_cancel_backend(pid)');
  await held;
  await put('c');
  assert.deepEqual(await keys(), ['a', 'c']);
  await server.sql('ALTER DATABASE vault RESET statement_timeout', 'postgres');
});

test('without a free connection it waits for one', async () => {
  await put('a');
  await server.sql('ALTER ROLE vault CONNECTION LIMIT 0');
  await dropConnections();
  const waiting = Promise.all([put('b'), engine.get('a')]);
  await until('a connection is refused', async () => server.log.includes('too many connections for role'));
  await server.sql('ALTER ROLE vault CONNECTION LIMIT -1');
  await waiting;
  assert.deepEqual(await keys(), ['a', 'b']);
});

test('a replica that took over without the newest commits is noticed by reads and by commits', async () => {
  await put('kept');
  await using replica = await server.replica();
  const told: string[] = [];
  const hosts = `postgres://vault:secret123!@127.0.0.1:${server.port},127.0.0.1:${replica.port}/vault?sslmode=disable`;
  const both = await open(hosts, (reason) => told.push(reason));
  const own = await both.acquire();
  await put('replicated', '1', both, own);
  const replicated = `SELECT FROM "${table}" WHERE key = 'replicated'`;
  await until('the replica has the write', async () => (await replica.sql(replicated)).length > 0);
  await replica.stop('fast');
  await put('lost', '1', both, own);
  await server.stop('immediate');
  await replica.start();
  await replica.promote();
  await assert.rejects(both.get('kept'), /was reverted to an older state: 1 commits are missing/);
  assert.equal(told.length, 1);
  await assert.rejects(put('next', '1', both, own), FencedError);
  both.retreat();
  assert.deepEqual(await keys(both), ['kept', 'replicated']);
  const again = await both.acquire();
  await put('next', '1', both, again);
  assert.deepEqual(await keys(both), ['kept', 'next', 'replicated']);
  await both.close();
  await server.start();
});

test('a takeover that loses every attempt fails, and the writer stays', async () => {
  const other = await open(server.url('?sslmode=disable'));
  // The trigger skips each update, as if another node had always changed the writer row first.
  await server.sql(`CREATE FUNCTION skip_update() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
    CREATE TRIGGER skip_update BEFORE UPDATE ON "${table}" FOR EACH ROW EXECUTE FUNCTION skip_update()`);
  await assert.rejects(other.acquire(), /other nodes keep taking over the storage/);
  await server.sql(`DROP TRIGGER skip_update ON "${table}"`);
  await other.close();
  await put('a');
});
