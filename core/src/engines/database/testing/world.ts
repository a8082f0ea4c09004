/** A vault with a database engine, and a server in memory that knows the ACL commands of Redis. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import type { OperationName } from '@holdfast/api';
import { DatabaseFailure, type Databases, type Query } from '../../../base/databases.ts';
import { nobodyOutside } from '../../../base/testing/outside.ts';
import type { Json } from '../../../logical/request.ts';
import { MemoryDisk } from '../../../storage/memory.ts';
import { type Staged, stage } from '../../../testing/stage.ts';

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
  failedLogins = 0;
  /** Runs once, between the next change and its answer. */
  afterChange: (() => void) | undefined;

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
    afterChange?.();
    return [];
  };
}

export async function cluster(databases: Databases, options: Staged) {
  const staged = await stage({ ...options, outside: { ...nobodyOutside, databases } });
  const must = async (operation: OperationName, path: string, body?: Json) => {
    const { status, json } = await staged.call(operation, path, body);
    assert.ok(status < 300, `${path}: ${JSON.stringify(json)}`);
    return json;
  };
  return {
    ...staged,
    must,
    write: (path: string, body?: Json) => must('update', `database/${path}`, body),
    read: async (path: string) => (await must('read', `database/${path}`))['data'] as Json,
    /** Jumps over most of the time, and lets the jobs run through its last seconds. */
    async pass(seconds: number) {
      const lived = Math.min(seconds, 6);
      staged.env.clock.setNow(staged.env.clock.now() + (seconds - lived) * 1000);
      await staged.env.clock.advance(lived * 1000);
    },
  };
}

/** With the connection `cache`, and the role `reader` whose users live 100 s. */
export async function databaseWorld(connection: Json = {}) {
  const server = new AclServer();
  const disk = new MemoryDisk();
  const first = await cluster(server, { disk });
  await first.must('update', 'sys/mounts/database', { type: 'database' });
  await first.write('config/cache', { ...CONNECTION, ...connection });
  await first.write('roles/reader', { db_name: 'cache', default_ttl: 100 });
  async function restart(copy: MemoryDisk) {
    const next = await cluster(server, { disk: copy, known: first.known });
    next.env.clock.setNow(first.env.clock.now());
    return next;
  }
  /** A cluster that has only what `copy` holds begins a new epoch. */
  async function promote(copy: MemoryDisk) {
    const next = await restart(copy);
    await next.vault.core.barrier.openEpoch('standby', async () => undefined);
    return next;
  }
  return { ...first, server, disk, restart, promote };
}
