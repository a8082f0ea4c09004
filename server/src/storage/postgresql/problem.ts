/** Classifies database errors. Only the first line of the database's message is kept. */
import { DatabaseError } from 'pg';

export type ProblemKind =
  /** No connection was established, so nothing was sent. */
  | 'unreached'
  /** The server rejected the login, and a retry will not help: a wrong password, no such database. */
  | 'rejected'
  /** The connection ended before the response, so the outcome is unknown. */
  | 'lost'
  /** The database refused the statement and changed nothing. */
  | 'refused';

export class DatabaseProblem extends Error {
  override readonly name = 'DatabaseProblem';
  readonly kind: ProblemKind;
  /** The SQLSTATE code, if the server responded. */
  readonly state: string | undefined;
  constructor(kind: ProblemKind, message: string, state?: string) {
    super(message);
    this.kind = kind;
    this.state = state;
  }
}

/** The SQLSTATE codes of transient refusals, with their descriptions. */
const TRANSIENT_STATES: readonly (readonly [RegExp, string])[] = [
  [/^53100$/, 'no space left on the disk of the database'],
  [/^53[0-9]{3}$/, 'the database is short of memory or connections'],
  [/^25006$/, 'the database is read-only'],
  [/^57014$/, 'the database cancelled the statement, for its statement_timeout or an administrator'],
  [/^55P03$/, 'the database waited too long for a lock'],
  [/^40/, 'the database rolled the transaction back'],
  [/^58/, 'the database has trouble with its disk'],
];

/** Describes a transient refusal. Returns undefined for any other problem. */
export function transientReason(problem: DatabaseProblem): string | undefined {
  const found = TRANSIENT_STATES.find(([states]) => states.test(problem.state ?? ''));
  return found?.[1];
}

/** Node.js error codes for a rejected certificate. */
const CERTIFICATE = /^(?:CERT_|SELF_SIGNED|DEPTH_ZERO|UNABLE_TO|ERR_TLS|ERR_OSSL|ERR_SSL|HOSTNAME_MISMATCH)/;

/** Classifies an error that occurred while connecting. */
export function connectProblem(error: unknown): DatabaseProblem {
  if (error instanceof DatabaseProblem) return error;
  const { state, text } = parseError(error);
  // Failed authorization, an unknown database, a missing privilege, or an invalid certificate.
  const rejected =
    state === undefined ? CERTIFICATE.test(codeOf(error)) : /^(?:28|3D000|42501|0A000)/.test(state);
  return new DatabaseProblem(rejected ? 'rejected' : 'unreached', text, state);
}

/** Classifies an error of a statement on an established connection. */
export function statementProblem(error: unknown): DatabaseProblem {
  if (error instanceof DatabaseProblem) return error;
  const { state, text, ended } = parseError(error);
  return new DatabaseProblem(state === undefined || ended ? 'lost' : 'refused', text, state);
}

function parseError(error: unknown): {
  readonly state?: string;
  readonly text: string;
  readonly ended: boolean;
} {
  const message = error instanceof Error ? error.message || codeOf(error) || error.name : String(error);
  const text = message.split('\n')[0] ?? '';
  if (!(error instanceof DatabaseError)) return { text, ended: true };
  // The server ends the connection after these, perhaps in the middle of a commit.
  const ended = error.severity !== 'ERROR';
  return { ...(error.code !== undefined && { state: error.code }), text, ended };
}

function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : '';
}
