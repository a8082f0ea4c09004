/** The user operations of a database, through a built-in dialect or an external plugin. Each rejects with DatabaseFailure. */
import type { Bytes } from '../../../base/bytes.ts';
import { DatabaseFailure } from '../../../base/databases.ts';
import type { NewPluginUser } from '../../../base/plugins.ts';
import type { DatabaseUser, Dialect, Login, OwnUser, Session } from './dialects/dialect.ts';

type Statements = readonly string[];

export type NewUser = NewPluginUser & Login;

export type Users = {
  /** Lists users, like `Dialect.users`. Undefined from a plugin, whose protocol cannot list. */
  list(part?: string): Promise<readonly DatabaseUser[] | undefined>;
  /** Creates a user, and returns its name. */
  create(user: NewUser): Promise<string>;
  setPassword(statements: Statements, user: Login): Promise<void>;
  /** `publicKey` is PEM. */
  setKey(statements: Statements, name: string, publicKey: Bytes): Promise<void>;
  renew(statements: Statements, name: string, expiration: number): Promise<void>;
  drop(statements: Statements, user: OwnUser): Promise<void>;
  lock?(user: OwnUser): Promise<void>;
};

export type Work<T> = (users: Users) => Promise<T>;

export function usersOfDialect(dialect: Dialect, session: Session): Users {
  return {
    list: (part) => dialect.users(session, part),
    async create({ statements, name, password, expiresAt }) {
      await dialect.create(session, statements, { name, password }, expiresAt);
      return name;
    },
    setPassword: (statements, user) => dialect.setPassword(session, statements, user),
    setKey: () =>
      Promise.reject(new DatabaseFailure('refused', 'unsupported credential_type: "rsa_private_key"')),
    renew: async (statements, name, expiration) => dialect.renew?.(session, statements, name, expiration),
    drop: (statements, user) => dialect.drop(session, statements, user),
    lock: (user) => dialect.lock(session, user),
  };
}
