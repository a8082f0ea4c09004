/** Databases whose users this cluster manages. Core writes the statements; the server's I/O layer has the drivers. */
import type { Signal } from './env.ts';

export type DatabaseKind = 'postgresql' | 'mysql' | 'redis';

export type DatabaseTarget = {
  readonly kind: DatabaseKind;
  /** The connection URL as the operator wrote it, with `{{username}}` and `{{password}}`. It may hold a secret. */
  readonly url: string;
  readonly username: string;
  readonly password: string;
  /** Use `username` and `password` even if the URL names another user. */
  readonly overridesUrl: boolean;
  /** TLS settings, with certificates and key in PEM. A string is empty if it was not given. */
  readonly tls: {
    /** Use TLS even if the URL does not ask for it. */
    readonly isRequired: boolean;
    readonly ca: string;
    readonly certificate: string;
    readonly key: string;
    readonly serverName: string;
    readonly skipsVerify: boolean;
  };
  /** The URL must not name a file or Unix socket on this server: either could authenticate as the server. */
  readonly isConfined?: true;
  /** How long a session may be reused; 0 opens a new one for each call. */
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
   * Runs `work` in a session. Calls with the same `lane` are serialized, because concurrent grants on one table fail in
   * PostgreSQL. The session is closed if `work` fails or the signal is aborted.
   */
  session<T>(
    lane: string,
    target: DatabaseTarget,
    signal: Signal,
    work: (query: Query) => Promise<T>,
  ): Promise<T>;
}

export type FailureKind =
  /** No connection could be established. */
  | 'unreached'
  /** The database rejected the password. */
  | 'denied'
  /** A statement returned an error. */
  | 'refused'
  /** The connection closed before the response, so the statement may have taken effect. */
  | 'lost';

export class DatabaseFailure extends Error {
  override readonly name = 'DatabaseFailure';
  readonly kind: FailureKind;
  constructor(kind: FailureKind, message: string) {
    super(message);
    this.kind = kind;
  }
}

/** Whether `failure` is a DatabaseFailure of one of these kinds. */
export function failedAs(failure: unknown, ...kinds: readonly FailureKind[]): failure is DatabaseFailure {
  return failure instanceof DatabaseFailure && kinds.includes(failure.kind);
}
