/**
 * The SQL of the storage. It uses Vault's schema, so that existing grants and manually created tables work. Holdfast's rows have
 * their own paths, which cannot collide with Vault's: all of those begin with a slash.
 */
import pg from 'pg';

const PATH = 'holdfast';
/** The path of the writer row and the lease, which are kept apart from the data. */
export const WRITER_PATH = 'holdfast-writer';
/** Selects the writer row, which each commit changes. It holds the current writer and the number of commits. */
const WRITER = `path = '${WRITER_PATH}' AND key = 'writer'`;

/** Larger values are read in slices, because reading one at once would delay every other request. */
export const SLICE_BYTES: number = 256 * 1024;
/** The columns of a read: the value unless it is large, its size, and the row's version. */
const valueColumns = (version: string): string =>
  `CASE WHEN octet_length(value) <= ${SLICE_BYTES} THEN value END, octet_length(value), ${version}`;

export type Statements = {
  readonly get: string;
  readonly slice: string;
  readonly range: (kind: {
    readonly ends: boolean;
    readonly reverse: boolean;
    readonly keysOnly: boolean;
    readonly bounded: boolean;
  }) => string;
  readonly writer: string;
  readonly makeWriter: string;
  readonly takeOver: string;
  readonly confirm: string;
  readonly commit: string;
};

/** Quotes a table name. As in Vault, a dot in it does not select a schema. */
export function quoted(table: string): string {
  return pg.escapeIdentifier(table);
}

/** An expression that makes its transaction commit at `level` if the database has `synchronous_commit = off`. */
export function forceSynchronousCommit(level: 'local' | 'on'): string {
  return `CASE current_setting('synchronous_commit') WHEN 'off' THEN set_config('synchronous_commit', '${level}', true) END`;
}

export function statementsFor(name: string): Statements {
  const table = quoted(name);
  return {
    slice: `SELECT substring(value FROM $3::int FOR ${SLICE_BYTES}) FROM ${table} WHERE path = '${PATH}' AND key = $1 AND xmin::text = $2`,
    get: `SELECT key, ${valueColumns('xmin::text')} FROM ${table} WHERE path = '${PATH}' AND key = ANY($1::text[])`,
    range: (kind) => rangeSql(table, kind),
    writer: `SELECT value FROM ${table} WHERE ${WRITER}`,
    makeWriter: `INSERT INTO ${table} (parent_path, path, key, value) VALUES ('', '${WRITER_PATH}', 'writer', $1) ON CONFLICT (path, key) DO NOTHING`,
    takeOver: `UPDATE ${table} SET value = $2 WHERE ${WRITER} AND value = $1 RETURNING true`,
    // A no-op update, which waits for any session that holds the row, and for the replicas that a commit waits for.
    confirm: `UPDATE ${table} SET value = value WHERE ${WRITER} RETURNING value`,
    commit: commitSql(table),
  };
}

/**
 * The SQL of a commit: one statement, so one transaction and one round trip. Nothing is written unless the writer row is the one
 * that this commit is based on. The commit is flushed even with `synchronous_commit = off`.
 */
function commitSql(table: string): string {
  return `
    WITH turn AS (
      UPDATE ${table} SET value = $2 WHERE ${WRITER} AND value = $1
      RETURNING ${forceSynchronousCommit('local')}
    ), gone AS (
      DELETE FROM ${table} WHERE path = '${PATH}' AND key = ANY($3::text[]) AND EXISTS (SELECT FROM turn)
    ), kept AS (
      INSERT INTO ${table} (parent_path, path, key, value)
      SELECT '', '${PATH}', key, value FROM unnest($4::text[], $5::bytea[]) AS new (key, value)
      WHERE EXISTS (SELECT FROM turn)
      ON CONFLICT (path, key) DO UPDATE SET value = excluded.value
    )
    SELECT count(*)::int FROM turn`;
}

/**
 * The SQL of a range read. $1 is the start, $2 the row limit, $3 (with `ends`) the end, and the last parameter (with `bounded`)
 * the byte limit.
 */
function rangeSql(
  table: string,
  kind: {
    readonly ends: boolean;
    readonly reverse: boolean;
    readonly keysOnly: boolean;
    readonly bounded: boolean;
  },
): string {
  const order = `ORDER BY key${kind.reverse ? ' DESC' : ''}`;
  const where = `WHERE path = '${PATH}' AND key >= $1${kind.ends ? ' AND key < $3' : ''}`;
  if (kind.keysOnly) return `SELECT key FROM ${table} ${where} ${order} LIMIT $2`;
  if (!kind.bounded)
    return `SELECT key, ${valueColumns('xmin::text')} FROM ${table} ${where} ${order} LIMIT $2`;
  return `
    SELECT key, ${valueColumns('version')} FROM (
      SELECT key, value, xmin::text AS version, sum(octet_length(value)) OVER (${order} ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS before
      FROM ${table} ${where} ${order} LIMIT $2
    ) AS found
    WHERE before IS NULL OR before < $${kind.ends ? 4 : 3} ${order}`;
}
