/** The row that says whose turn it is to write. Each commit replaces it, and so proves that nothing came between. */
import { randomBytes } from 'node:crypto';
import { Fault } from '@holdfast/core/base/refusal';

/** Of the whole database: it holds rows, or the commit log of a Raft cluster. */
const FORMATS = { rows: 1, log: 2 } as const;

/** The commits that a log keeps. `oldest` is `last + 1` when it keeps none. */
export type LogBounds = { readonly oldest: number; readonly last: number };

export type Turn = {
  /** Grows with each writer. */
  readonly fence: number;
  /** 128 random bits: a database that went back to an older state may give the same fence out twice. */
  readonly writer: string;
  /** Commits since the table was made, those of all writers. */
  readonly commits: number;
  readonly log?: LogBounds;
};

export class MalformedTurn extends Fault {}

export const FIRST_TURN: Turn = { fence: 0, writer: '', commits: 0 };

/** The turn of a new writer behind `turn`. */
export function takenOver(turn: Turn): Turn {
  return { fence: turn.fence + 1, writer: randomBytes(16).toString('hex'), commits: turn.commits + 1 };
}

/** The same writer's turn, one commit on. */
export function movedOn(turn: Turn): Turn {
  return { ...turn, commits: turn.commits + 1 };
}

export function encodeTurn({ fence, writer, commits, log }: Turn): Buffer {
  const format = log === undefined ? FORMATS.rows : FORMATS.log;
  return Buffer.from(
    JSON.stringify({ format, fence, writer, commits, oldest: log?.oldest, last: log?.last }),
  );
}

/** Throws Fault unless it is that of a database of rows. */
export function decodeTurn(row: Uint8Array): Turn {
  const turn = decodeAnyTurn(row);
  requireRows(turn);
  return turn;
}

/** Throws Fault when it is none that this version knows. */
export function decodeAnyTurn(row: Uint8Array): Turn {
  const { format, fence, writer, commits, oldest, last } = fieldsOf(row);
  if (isCount(format) && format > FORMATS.log)
    throw new Fault(`the data in the database has format ${format}, which this version cannot read`);
  if (isCount(fence) && isCount(commits) && typeof writer === 'string') {
    if (format === FORMATS.rows) return { fence, writer, commits };
    if (format === FORMATS.log && isCount(oldest) && isCount(last) && oldest <= last + 1)
      return { fence, writer, commits, log: { oldest, last } };
  }
  throw new MalformedTurn('the writer row in the database is malformed');
}

export function requireRows({ log }: Turn): void {
  if (log !== undefined)
    throw new Fault(
      `the data in the database has format ${FORMATS.log}: it is the commit log of a Raft cluster`,
    );
}

export function isSame(a: Turn, b: Turn): boolean {
  return a.fence === b.fence && a.writer === b.writer && a.commits === b.commits;
}

/** Says how far `found` is behind the turn that this writer had reached. */
export function wentBack(turn: Turn, found: Turn): string {
  return `the database was reverted to an older state: ${turn.commits - found.commits} commits are missing`;
}

function fieldsOf(row: Uint8Array): Readonly<Record<string, unknown>> {
  try {
    return JSON.parse(Buffer.from(row).toString()) ?? {};
  } catch {
    return {};
  }
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value);
}
