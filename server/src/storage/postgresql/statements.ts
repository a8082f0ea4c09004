/**
 * The SQL of the storage. The tables are those of Vault, so that existing rights and hand-made tables serve; our rows have
 * paths of their own, which no row of Vault has: all of those begin with a slash.
 */
import pg from 'pg';

const PATH = 'holdfast';
/** Rows about whoever writes: not of the data, and not in its order. */
export const WRITER_PATH = 'holdfast-writer';
/** One row, which each commit changes: who may write, and how many commits there were. */
const WRITER = `path = '${WRITER_PATH}' AND key = 'writer'`;

/** Larger values come in slices: to read one at once would hold up every other request. */
export const SLICE_BYTES: number = 256 * 1024;
/** Of a row: its value unless that is large, the size, and which version of the row it is. */
const wholeOf = (version: string): string =>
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

/** The name as it stands: a dot in it is no schema, as in Vault. */
export function quoted(table: string): string {
  return pg.escapeIdentifier(table);
}

/** An expression that makes its transaction commit at `level` in a database that was told not to wait for its disk. */
export function flushed(level: 'local' | 'on'): string {
  return `CASE current_setting('synchronous_commit') WHEN 'off' THEN set_config('synchronous_commit', '${level}', true) END`;
}

export function statementsFor(name: string): Statements {
  const table = quoted(name);
  return {
    slice: `SELECT substring(value FROM $3::int FOR ${SLICE_BYTES}) FROM ${table} WHERE path = '${PATH}' AND key = $1 AND xmin::text = $2`,
    get: `SELECT key, ${wholeOf('xmin::text')} FROM ${table} WHERE path = '${PATH}' AND key = ANY($1::text[])`,
    range: (kind) => rangeText(table, kind),
    writer: `SELECT value FROM ${table} WHERE ${WRITER}`,
    makeWriter: `INSERT INTO ${table} (parent_path, path, key, value) VALUES ('', '${WRITER_PATH}', 'writer', $1) ON CONFLICT (path, key) DO NOTHING`,
    takeOver: `UPDATE ${table} SET value = $2 WHERE ${WRITER} AND value = $1 RETURNING true`,
    // A write of the same: it waits for whoever holds the row, and for the replicas that a commit waits for.
    confirm: `UPDATE ${table} SET value = value WHERE ${WRITER} RETURNING value`,
    commit: commitText(table),
  };
}

/**
 * One statement, so one transaction and one round trip. The row of the writer decides: when it is not the one that this
 * commit builds on, nothing is written. A database that was told not to wait for its disk waits all the same.
 */
function commitText(table: string): string {
  return `
    WITH turn AS (
      UPDATE ${table} SET value = $2 WHERE ${WRITER} AND value = $1
      RETURNING ${flushed('local')}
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

/** $1 is where it begins, $2 the most rows, $3 (with `ends`) its end, and the last (with `bounded`) the bytes. */
function rangeText(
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
  if (!kind.bounded) return `SELECT key, ${wholeOf('xmin::text')} FROM ${table} ${where} ${order} LIMIT $2`;
  return `
    SELECT key, ${wholeOf('version')} FROM (
      SELECT key, value, xmin::text AS version, sum(octet_length(value)) OVER (${order} ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS before
      FROM ${table} ${where} ${order} LIMIT $2
    ) AS found
    WHERE before IS NULL OR before < $${kind.ends ? 4 : 3} ${order}`;
}
