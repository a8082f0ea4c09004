/** A cluster with a database engine, and a server in memory that knows the ACL commands of Redis. */
import { createHash } from 'node:crypto';
import { DatabaseFailure, type Databases, type Query } from '../../base/databases.ts';
import type { Json } from '../../model/logical/request.ts';
import type { Staged } from '../stage.ts';
import { clusterWith, worldWith } from './accounts.ts';

export const CONNECTION = {
  plugin_name: 'redis-database-plugin',
  host: 'cache.test',
  port: 6379,
  username: 'engine',
  password: 'first',
  allowed_roles: '*',
};

const hashed = (password: unknown) => `#${createHash('sha256').update(String(password)).digest('hex')}`;

export class AclServer implements Databases {
  readonly users = new Map([
    ['engine', hashed('first')],
    ['app', hashed('own')],
  ]);
  isAway = false;
  /** The number of upcoming logins that are refused as busy. */
  busyFor = 0;
  failedLogins = 0;
  /** Runs once, between the next change and its response. */
  afterChange: (() => void | Promise<void>) | undefined;

  letsIn({ username, password }: Json): boolean {
    return this.users.get(String(username)) === hashed(password);
  }

  losesNextAnswer(): void {
    this.afterChange = () => {
      throw new DatabaseFailure('lost', 'the connection ended');
    };
  }

  readonly session: Databases['session'] = async (_lane, target, _signal, work) => {
    if (this.isAway) throw new DatabaseFailure('unreached', 'cache.test is away');
    if (this.busyFor-- > 0) throw new DatabaseFailure('unreached', 'ERR max number of clients reached');
    if (this.letsIn(target)) return work(this.#query);
    this.failedLogins += 1;
    throw new DatabaseFailure('denied', `WRONGPASS ${target.password}`);
  };

  readonly #query: Query = async (_acl, [verb, name = '', _rule, hash = ''] = []) => {
    if (verb === 'USERS') return [...this.users.keys()].map((user) => [user]);
    if (verb === 'GETUSER') return this.users.has(name) ? [['flags']] : [];
    if (verb === 'SETUSER') this.users.set(name, hash);
    else this.users.delete(name);
    const { afterChange } = this;
    this.afterChange = undefined;
    await afterChange?.();
    return [];
  };
}

export function cluster(databases: Databases, options: Staged) {
  return clusterWith('database', { databases }, options);
}

/** Creates a cluster with the connection `cache`, and the role `reader` whose users live 100 s. */
export async function databaseWorld(connection: Json = {}) {
  const server = new AclServer();
  const first = await worldWith('database', { databases: server });
  await first.must('update', 'sys/mounts/database', { type: 'database' });
  await first.write('config/cache', { ...CONNECTION, ...connection });
  await first.write('roles/reader', { db_name: 'cache', default_ttl: 100 });
  return { ...first, server };
}
