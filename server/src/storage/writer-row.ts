/**
 * The writer row: the row of a shared database that identifies the current writer. Each commit replaces it by compare-and-swap,
 * which proves that no other commit came in between.
 */
import { randomBytes } from 'node:crypto';
import { objectOf } from '@holdfast/api/values';
import { tryParseJson } from '@holdfast/core/base/json';
import { Fault } from '@holdfast/core/base/refusal';

/** The format of the whole database: it holds either rows or the commit log of a Raft cluster. */
const FORMATS = { rows: 1, log: 2 } as const;

/** The commits that a log keeps. `oldest` is `last + 1` when it keeps none. */
export type LogBounds = { readonly oldest: number; readonly last: number };

export type WriterRow = {
  /** The fencing token. It grows with each new writer. */
  readonly fence: number;
  /** The writer's ID, 128 random bits. A database that was reverted to an older state may issue the same fence twice. */
  readonly writer: string;
  /** Commits by all writers since the table was created. */
  readonly commits: number;
  readonly log?: LogBounds;
};

export class MalformedWriterRow extends Fault {}

export const INITIAL_WRITER_ROW: WriterRow = { fence: 0, writer: '', commits: 0 };

/** The row with which a new writer replaces `current`. */
export function afterTakeOver(current: WriterRow): WriterRow {
  return { fence: current.fence + 1, writer: randomBytes(16).toString('hex'), commits: current.commits + 1 };
}

/** The same writer's row after one more commit. */
export function afterCommit(current: WriterRow): WriterRow {
  return { ...current, commits: current.commits + 1 };
}

export function encodeWriterRow({ fence, writer, commits, log }: WriterRow): Buffer {
  const format = log === undefined ? FORMATS.rows : FORMATS.log;
  return Buffer.from(
    JSON.stringify({ format, fence, writer, commits, oldest: log?.oldest, last: log?.last }),
  );
}

/** Decodes the writer row of a row store. Throws Fault for that of a commit log. */
export function decodeWriterRow(row: Uint8Array): WriterRow {
  const current = decodeAnyWriterRow(row);
  requireRows(current);
  return current;
}

/** Decodes the writer row of a row store or a commit log. Throws Fault if it is malformed or has an unknown format. */
export function decodeAnyWriterRow(row: Uint8Array): WriterRow {
  const { format, fence, writer, commits, oldest, last } = fieldsOf(row);
  if (isCount(format) && format > FORMATS.log)
    throw new Fault(`the data in the database has format ${format}, which this version cannot read`);
  if (isCount(fence) && isCount(commits) && typeof writer === 'string') {
    if (format === FORMATS.rows) return { fence, writer, commits };
    if (format === FORMATS.log && isCount(oldest) && isCount(last) && oldest <= last + 1)
      return { fence, writer, commits, log: { oldest, last } };
  }
  throw new MalformedWriterRow('the writer row in the database is malformed');
}

/** Throws Fault if the database holds a commit log instead of rows. */
export function requireRows({ log }: WriterRow): void {
  if (log !== undefined)
    throw new Fault(
      `the data in the database has format ${FORMATS.log}: it is the commit log of a Raft cluster`,
    );
}

export function isSameWriterRow(a: WriterRow, b: WriterRow): boolean {
  return a.fence === b.fence && a.writer === b.writer && a.commits === b.commits;
}

/** Returns the error message for a database whose row `found` is behind this writer's row. */
export function revertedMessage(current: WriterRow, found: WriterRow): string {
  return `the database was reverted to an older state: ${current.commits - found.commits} commits are missing`;
}

function fieldsOf(row: Uint8Array): Readonly<Record<string, unknown>> {
  return objectOf(tryParseJson(Buffer.from(row).toString()));
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value);
}
