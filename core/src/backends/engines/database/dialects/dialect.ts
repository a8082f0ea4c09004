/** The interface that the engine needs from each kind of database. Empty statements mean the built-in ones. */
import type { DatabaseKind, Query } from '../../../../base/databases.ts';
import type { Env } from '../../../../base/env.ts';

export type Session = {
  readonly query: Query;
  readonly env: Env;
  /** Statements carry a SCRAM verifier in place of the password. */
  readonly hashesPasswords: boolean;
};

export type Login = { readonly name: string; readonly password: string };

export type DatabaseUser = {
  readonly name: string;
  /** When the database itself stops accepting the password, ms since 1970. */
  readonly validUntil?: number;
};

/** A user that the engine created. */
export type OwnUser = {
  readonly name: string;
  /**
   * True if the name contains a keyed hash that only this engine generates, so that every account with the name belongs to the
   * engine.
   */
  readonly isUnique: boolean;
  /** MySQL: the hosts that its creation statements named. */
  readonly hosts?: readonly string[];
};

export type Dialect = {
  readonly kind: DatabaseKind;
  /** All users, or those whose names contain `part` in any letter case: statements may fold or extend a name. */
  users(session: Session, part?: string): Promise<readonly DatabaseUser[]>;
  create(session: Session, statements: readonly string[], user: Login, expiration: number): Promise<void>;
  setPassword(session: Session, statements: readonly string[], user: Login): Promise<void>;
  renew?(session: Session, statements: readonly string[], name: string, expiration: number): Promise<void>;
  hostsIn?(creation: readonly string[]): readonly string[];
  drop(session: Session, statements: readonly string[], user: OwnUser): Promise<void>;
  /** Locks a user that cannot be dropped. */
  lock(session: Session, user: OwnUser): Promise<void>;
};
