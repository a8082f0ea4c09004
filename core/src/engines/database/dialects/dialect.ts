/** What the engine asks of each kind of database. Empty statements mean the built-in ones. */
import type { DatabaseKind, Query } from '../../../base/databases.ts';
import type { Env } from '../../../base/env.ts';

export type Session = {
  readonly query: Query;
  readonly env: Env;
  /** Statements carry a SCRAM verifier in place of the password. */
  readonly hashesPasswords: boolean;
};

export type Login = { readonly name: string; readonly password: string };

export type DatabaseUser = {
  readonly name: string;
  /** When the database itself stops taking the password, ms since 1970. */
  readonly validUntil?: number;
};

export type Dialect = {
  readonly kind: DatabaseKind;
  /** All users, or those whose names contain `part` in any letter case: statements may fold or extend a name. */
  users(session: Session, part?: string): Promise<readonly DatabaseUser[]>;
  create(session: Session, statements: readonly string[], user: Login, expiration: number): Promise<void>;
  setPassword(session: Session, statements: readonly string[], user: Login): Promise<void>;
  renew?(session: Session, statements: readonly string[], name: string, expiration: number): Promise<void>;
  /** `isUnique`: the name is random, so every account that has it is the engine's. */
  drop(session: Session, statements: readonly string[], name: string, isUnique: boolean): Promise<void>;
  /** Keeps a user out that cannot be dropped. */
  lock(session: Session, name: string, isUnique: boolean): Promise<void>;
};
