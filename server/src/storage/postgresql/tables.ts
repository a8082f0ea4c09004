/** Creates the tables if they are missing, and rejects existing ones that are unsuitable. */
import type { Log } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import type { PostgresqlConfig } from '../../config/database-stanza.ts';
import type { Connection } from './connection.ts';
import { DatabaseProblem, statementProblem } from './problem.ts';
import { quoted } from './statements.ts';

const QUERY_MS_MAX = 30_000;

type Tables = Pick<PostgresqlConfig, 'table' | 'haTable' | 'createTables'>;

/** Encoding, fsync, and the collation of the column `key`: null when that is missing. */
const TABLE_INFO = `
  SELECT current_setting('server_encoding'), current_setting('fsync'), (
    SELECT CASE WHEN c.collname = 'default' THEN d.datcollate ELSE c.collname END
    FROM pg_attribute a JOIN pg_collation c ON c.oid = a.attcollation, pg_database d
    WHERE a.attrelid = to_regclass($1) AND a.attname = 'key' AND d.datname = current_database()
  ), to_regclass($1) IS NOT NULL, to_regclass($2) IS NOT NULL`;

/** Selects the privileges that the session's role lacks on a table. */
const MISSING_PRIVILEGES = `
  SELECT needed, current_user::text, quote_ident(current_user)
  FROM unnest(ARRAY['SELECT', 'INSERT', 'UPDATE', 'DELETE']) AS needed
  WHERE NOT has_table_privilege(to_regclass($1), needed)`;

const IS_MISSING = 'is missing in the database, and "skip_create_table" is set';

export function missingTable(name: string): Fault {
  return new Fault(`the table "${name}" ${IS_MISSING}`);
}

/** Recognizes the error of `missingTable` by its message, which is all that a witness passes on. */
export function isMissingTable(error: unknown): boolean {
  return error instanceof Fault && error.message.endsWith(IS_MISSING);
}

export async function prepareTables(connection: Connection, tables: Tables, log?: Log): Promise<void> {
  const { table, haTable } = tables;
  const inspect = async () => {
    const names = [quoted(table), quoted(haTable ?? table)];
    const [row = []] = await connection.run(TABLE_INFO, names, QUERY_MS_MAX);
    const [encoding, fsync, collation, found, haFound] = row as readonly [
      string,
      string,
      string | null,
      boolean,
      boolean,
    ];
    return { encoding, fsync, collation, found, haFound };
  };
  let info = await inspect();
  if (!info.found || !info.haFound) {
    if (!tables.createTables) {
      const missing = info.found ? haTable : table;
      throw missingTable(missing ?? table);
    }
    if (!info.found) await createTable(connection, storeTableSql(table));
    if (haTable !== undefined && !info.haFound) await createTable(connection, lockTableSql(haTable));
  }
  // `to_regclass` also finds a table that another node has created since the statement's snapshot, which lacks its columns.
  if (info.collation === null) info = await inspect();
  if (info.collation === null)
    throw new Fault(`the table "${table}" has no text column "key": give another "table"`);
  for (const name of haTable === undefined ? [table] : [table, haTable])
    await requirePrivileges(connection, name);
  if (info.encoding !== 'UTF8') {
    throw new Fault(`the database has the encoding ${info.encoding}: create one with ENCODING 'UTF8'`);
  }
  if (!/^(?:C|POSIX|C\.UTF-?8|ucs_basic)$/i.test(info.collation)) {
    throw new Fault(
      `the column "key" of the table "${table}" sorts by "${info.collation}": it needs COLLATE "C"`,
    );
  }
  if (info.fsync === 'off') {
    log?.write('warn', 'the database runs with fsync = off: a power cut can lose acknowledged writes');
  }
  await requireNoVaultData(connection, table);
}

/** Checks the privileges now, because a missing one would otherwise show only in the middle of an operation. */
async function requirePrivileges(connection: Connection, table: string): Promise<void> {
  const rows = await connection.run(MISSING_PRIVILEGES, [quoted(table)], QUERY_MS_MAX);
  if (rows.length === 0) return;
  const missing = rows.map(([right]) => right).join(', ');
  throw new Fault(
    `the role "${rows[0]?.[1]}" lacks the permission ${missing} on the table "${table}": run GRANT ${missing} ON ${quoted(table)} TO ${rows[0]?.[2]}`,
  );
}

/** Rejects a table with rows of Vault or OpenBao, whose paths begin with a slash. */
async function requireNoVaultData(connection: Connection, table: string): Promise<void> {
  const others = `SELECT path FROM ${quoted(table)} WHERE path >= '/' AND path < '0' LIMIT 1`;
  const rows = await connection.run(others, [], QUERY_MS_MAX);
  if (rows.length === 0) return;
  throw new Fault(
    `the table "${table}" contains data of Vault or OpenBao, which is left as it is: give another "table", and see docs/moving-in.md for how to migrate`,
  );
}

export async function createTable(connection: Connection, texts: readonly string[]): Promise<void> {
  for (const text of texts) {
    try {
      await connection.run(text, [], QUERY_MS_MAX);
    } catch (error) {
      const problem = statementProblem(error);
      // Another node created it at the same time: the table, its row type, or their entry in the catalog.
      if (/^(?:42P07|42710|23505)$/.test(problem.state ?? '')) continue;
      const hint =
        problem.state === '42501'
          ? '; create the tables manually (docs/configuration.md) and set "skip_create_table"'
          : '';
      throw new DatabaseProblem(
        problem.kind,
        `cannot create the tables: ${problem.message}${hint}`,
        problem.state,
      );
    }
  }
}

function storeTableSql(name: string): readonly string[] {
  const table = quoted(name);
  return [
    `CREATE TABLE IF NOT EXISTS ${table} (
      parent_path text COLLATE "C" NOT NULL,
      path text COLLATE "C",
      key text COLLATE "C",
      value bytea,
      PRIMARY KEY (path, key)
    )`,
    // Values are encrypted, so compressing them gains nothing.
    `ALTER TABLE ${table} ALTER COLUMN value SET STORAGE EXTERNAL`,
  ];
}

function lockTableSql(name: string): readonly string[] {
  return [
    `CREATE TABLE IF NOT EXISTS ${quoted(name)} (
      ha_key text COLLATE "C" PRIMARY KEY,
      ha_identity text COLLATE "C" NOT NULL,
      ha_value text COLLATE "C",
      valid_until timestamp with time zone NOT NULL
    )`,
  ];
}
