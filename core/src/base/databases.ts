/** Databases whose users this cluster manages. Core writes the statements; the edge has the drivers. */
import type { Signal } from './env.ts';

export type DatabaseKind = 'postgresql' | 'mysql' | 'redis';

export type DatabaseTarget = {
  readonly kind: DatabaseKind;
  /** As the operator wrote it, with `{{username}}` and `{{password}}`. May hold a secret. */
  readonly url: string;
  readonly username: string;
  readonly password: string;
  /** These two count even where the URL names another user. */
  readonly overridesUrl: boolean;
  /** PEM texts and a name; each is empty when it was not given. */
  readonly tls: {
    /** Also where the URL does not ask for it. */
    readonly isRequired: boolean;
    readonly ca: string;
    readonly certificate: string;
    readonly key: string;
    readonly serverName: string;
    readonly skipsVerify: boolean;
  };
  /** The URL may name no file and no Unix socket of this server: either could log in as the server. */
  readonly isConfined?: true;
  /** How long a session may be used again; 0 gives each work a login of its own. */
  readonly lifetimeMs: number;
};

export type Rows = readonly (readonly unknown[])[];

/**
 * Runs SQL with its parameters, or a command of Redis with its arguments; rejects with DatabaseFailure. SQL without
 * parameters may be several statements.
 */
export type Query = (text: string, values?: readonly string[]) => Promise<Rows>;

export interface Databases {
  /**
   * Runs `work` in a session. Works of one `lane` run one after the other, since concurrent grants on one table fail in
   * PostgreSQL. The session ends when the work fails, and when the signal is aborted.
   */
  session<T>(
    lane: string,
    target: DatabaseTarget,
    signal: Signal,
    work: (query: Query) => Promise<T>,
  ): Promise<T>;
}

export type FailureKind =
  /** No session came about. */
  | 'unreached'
  /** No session came about, because the database refuses the password. */
  | 'denied'
  /** The database answered a statement with an error. */
  | 'refused'
  /** The session ended before the answer: the statement may have had its effect. */
  | 'lost';

export class DatabaseFailure extends Error {
  override readonly name = 'DatabaseFailure';
  readonly kind: FailureKind;
  constructor(kind: FailureKind, message: string) {
    super(message);
    this.kind = kind;
  }
}

export function failedAs(failure: unknown, ...kinds: readonly FailureKind[]): failure is DatabaseFailure {
  return failure instanceof DatabaseFailure && kinds.includes(failure.kind);
}
