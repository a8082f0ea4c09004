/** The row that says whose turn it is to write. Each commit replaces it, and so proves that nothing came between. */
import { randomBytes } from 'node:crypto';
import { Fault } from '@holdfast/core/base/refusal';

const FORMAT = 1;

export type Turn = {
  /** Grows with each writer. */
  readonly fence: number;
  /** 128 random bits: a database that went back to an older state may give the same fence out twice. */
  readonly writer: string;
  /** Commits since the table was made, those of all writers. */
  readonly commits: number;
};

export const FIRST_TURN: Turn = { fence: 0, writer: '', commits: 0 };

/** The turn of a new writer behind `turn`. */
export function takenOver(turn: Turn): Turn {
  return { fence: turn.fence + 1, writer: randomBytes(16).toString('hex'), commits: turn.commits + 1 };
}

/** The same writer's turn, one commit on. */
export function movedOn(turn: Turn): Turn {
  return { ...turn, commits: turn.commits + 1 };
}

export function encodeTurn({ fence, writer, commits }: Turn): Buffer {
  return Buffer.from(JSON.stringify({ format: FORMAT, fence, writer, commits }));
}

/** Throws Fault when it is none that this version knows. */
export function decodeTurn(row: Uint8Array): Turn {
  const { format, ...turn } = JSON.parse(Buffer.from(row).toString()) as Turn & { readonly format: number };
  if (format !== FORMAT)
    throw new Fault(`the data in the database has format ${format}, which this version cannot read`);
  return turn;
}

export function isSame(a: Turn, b: Turn): boolean {
  return a.fence === b.fence && a.writer === b.writer && a.commits === b.commits;
}

/** Says how far `found` is behind the turn that this writer had reached. */
export function wentBack(turn: Turn, found: Turn): string {
  return `the database was reverted to an older state: ${turn.commits - found.commits} commits are missing`;
}
