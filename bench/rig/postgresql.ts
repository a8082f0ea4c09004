/** PostgreSQL as the peer of replication: one row for each secret, durable commits, the primary on the server's core. */
import { spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import pg from 'pg';
import { PostgresqlServer } from '../../server/src/storage/testing/postgresql-server.ts';
import { until } from '../../tools/cluster/node.ts';
import { must } from '../../tools/need.ts';
import { familyOf } from '../../tools/processes.ts';
import type { Run } from '../measurement.ts';
import { VALUE } from './secrets.ts';

export const UPSERT = `INSERT INTO kv VALUES ($1, 1, '${VALUE}')
  ON CONFLICT (key) DO UPDATE SET version = kv.version + 1, value = excluded.value`;

const SETTINGS = ['shared_buffers=128MB', 'max_connections=300', 'max_wal_size=4GB', 'autovacuum=off'];

export async function startDatabase(run: Run): Promise<PostgresqlServer> {
  run.say('starting PostgreSQL');
  return run.cleanup.use(await PostgresqlServer.start({ durable: true, settings: SETTINGS }));
}

export async function databaseWithRows(run: Run, rows: number): Promise<PostgresqlServer> {
  const database = await startDatabase(run);
  const pid = Number.parseInt(readFileSync(join(database.data, 'postmaster.pid'), 'utf8'), 10);
  const pin = (one: number) => ['-a', '-p', '-c', run.cores.server, String(one)];
  must('taskset', pin(pid));
  // The process of a closed connection may have ended by now.
  for (const child of familyOf(pid)) spawnSync('taskset', pin(child));
  await database.sql(`CREATE TABLE kv AS
    SELECT 'secret/data/k' || n AS key, 1 AS version, '${VALUE}'::text AS value FROM generate_series(1, ${rows}) n;
    ALTER TABLE kv ADD PRIMARY KEY (key); GRANT ALL ON kv TO PUBLIC`);
  await database.sql('CHECKPOINT');
  return database;
}

/** Creates a streaming standby from a base backup that is synced to disk, like a DR secondary after its initial sync. */
export async function standbyOf(run: Run, primary: PostgresqlServer): Promise<PostgresqlServer> {
  const standby = run.cleanup.use(await primary.replica());
  // `replica` leaves out the syncs that pg_basebackup makes by default.
  must('sync', globSync(join(standby.data, '{base/*,pg_wal}/[0-9]*')));
  const streams = "SELECT 1 FROM pg_stat_wal_receiver WHERE status = 'streaming'";
  await until('the standby streams', async () => (await standby.sql(streams)).length > 0);
  return standby;
}

export function poolOf(database: PostgresqlServer, connections: number): pg.Pool {
  const pool = new pg.Pool({ connectionString: database.url(), max: connections, idleTimeoutMillis: 0 });
  // Idle connections end with their database. A failed query reports its own error.
  return pool.on('error', () => undefined);
}
