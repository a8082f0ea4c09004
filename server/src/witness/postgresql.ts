/**
 * A witness in PostgreSQL: one row for each of the named records that the clusters compare and swap to decide a failover. A
 * record's version is the hash of its value. Each call is one statement that leaves nothing in its session, so it works through a
 * pooler, and a client that is cut off holds no lock.
 */
import type { Log } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import type { WitnessTable } from '../config/witness-stanza.ts';
import { Connection } from '../storage/postgresql/connection.ts';
import { forceSynchronousCommit, quoted } from '../storage/postgresql/statements.ts';
import { createTable, missingTable } from '../storage/postgresql/tables.ts';
import type { Session } from './witness.ts';

const VERSION = "encode(sha256(convert_to(value, 'UTF8')), 'hex')";
const FACTS = "SELECT to_regclass($1) IS NOT NULL, current_setting('fsync')";

/**
 * Returns the function that creates sessions. Each session has one connection, and first creates the table if it is missing and
 * `createTables` allows it.
 */
export function postgresqlSessions(
  { address, table, createTables }: WitnessTable,
  timeoutMs: number,
  log: Log,
): () => Session {
  const statements = statementsFor(quoted(table), timeoutMs);
  /** Warnings about the database are logged until one session has reached it. */
  let warnings: Log | undefined = log;

  const prepare = async (connection: Connection): Promise<void> => {
    const [[exists, fsync] = []] = await connection.run(FACTS, [quoted(table)], timeoutMs);
    if (fsync === 'off')
      warnings?.write('warn', 'the witness runs with fsync = off: a power cut there can cause a split brain');
    warnings = undefined;
    if (exists) return;
    if (!createTables) throw missingTable(table);
    await createTable(connection, [statements.create]);
  };

  return () => {
    const connection = new Connection(address, warnings);
    const prepared = prepare(connection);
    const firstRow = async (statement: string, ...values: readonly string[]) =>
      (await connection.run(statement, values, timeoutMs))[0] ?? [];
    return {
      async read(name) {
        await prepared;
        const [isReplica, value, version] = await firstRow(statements.read, name);
        // The connection has checked this, but a pooler may send each statement to another server.
        if (isReplica) throw new Fault('the database is a read-only replica');
        return typeof value === 'string' ? { value, version: String(version) } : undefined;
      },
      async swap(name, expected, value, signal) {
        await prepared;
        if (signal.aborted) throw signal.reason;
        const [version] = await (expected === undefined
          ? firstRow(statements.insert, name, value)
          : firstRow(statements.update, name, value, expected));
        return typeof version === 'string' ? version : undefined;
      },
      async remove(name) {
        await prepared;
        await firstRow(statements.remove, name);
      },
      close: () => void connection.close(),
    };
  };
}

function statementsFor(table: string, timeoutMs: number) {
  // Abandoned swaps would otherwise queue behind a commit that waits for a replica, until the database has no connection left.
  const bounded = `set_config('lock_timeout', '${timeoutMs}', true) IS NOT NULL`;
  const returning = `RETURNING ${VERSION}, ${forceSynchronousCommit('on')}`;
  return {
    create: `CREATE TABLE IF NOT EXISTS ${table} (name text COLLATE "C" PRIMARY KEY, value text NOT NULL)`,
    read: `SELECT pg_is_in_recovery(), value, ${VERSION} FROM (SELECT) AS one LEFT JOIN ${table} ON name = $1`,
    insert: `INSERT INTO ${table} (name, value) SELECT $1, $2 WHERE ${bounded} ON CONFLICT (name) DO NOTHING ${returning}`,
    update: `UPDATE ${table} SET value = $2 WHERE name = $1 AND ${VERSION} = $3 AND ${bounded} ${returning}`,
    remove: `DELETE FROM ${table} WHERE name = $1`,
  };
}
