/** Three nodes, a PostgreSQL and its synchronous replica, each on a host of its own. */

import { PostgresqlServer, type ServerHost } from '../../../server/src/storage/testing/postgresql-server.ts';
import { initialize, type Site } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { startNode } from '../../../tools/cluster/postgresql.ts';
import type { Lan } from '../namespaces.ts';
import type { World } from '../world.ts';
import { Cluster, type Machine, NODE_HOSTS } from './cluster.ts';

export const DATABASE_HOSTS: readonly [string, string] = ['db1', 'db2'];
export const HOSTS: readonly string[] = [...NODE_HOSTS, ...DATABASE_HOSTS];

type Database = Machine & { readonly server: PostgresqlServer };

const SETTINGS = [
  'max_connections=100',
  // Lets a replica that was down fetch what it missed, and retry soon.
  'wal_keep_size=64MB',
  'wal_retrieve_retry_interval=100ms',
  // In the data folder: a killed server leaves nothing in /dev/shm.
  'dynamic_shared_memory_type=mmap',
];

export class PostgresqlCluster extends Cluster {
  database: Database;
  replica: Database;

  private constructor(world: World, lan: Lan, sites: readonly Site[], database: Database, replica: Database) {
    super(world, lan, sites);
    this.database = database;
    this.replica = replica;
  }

  static async start(world: World, lan: Lan): Promise<PostgresqlCluster> {
    const [first, second] = DATABASE_HOSTS;
    const server = await PostgresqlServer.start({ host: hostOf(lan, first), settings: SETTINGS });
    const database = databaseOf(world, first, server);
    const replica = await replicaOf(world, lan, second, server);
    // The address names both servers, and leaves all else to the defaults.
    const url = server.url().replace(/\/\w+$/, `,${replica.server.address}:${replica.server.port}$&`);
    const sites = await Promise.all(
      NODE_HOSTS.map((name) => startNode(world, name, url, { ...world.settings, ...lan.nodeOn(name) })),
    );
    await initialize(sites);
    return new PostgresqlCluster(world, lan, sites, database, replica);
  }

  override otherLogs(): Readonly<Record<string, string>> {
    return Object.fromEntries([this.database, this.replica].map(({ host, server }) => [host, server.log]));
  }

  /** The replica takes over, and commits alone until `renewReplica`. */
  async promote(): Promise<void> {
    [this.database, this.replica] = [this.replica, this.database];
    await this.database.server.promote();
    await this.database.server.setSynchronous(false);
  }

  /** Creates a new replica in place of the former primary server. */
  async renewReplica(): Promise<void> {
    await this.replica.server[Symbol.asyncDispose]();
    this.replica = await replicaOf(this.world, this.lan, this.replica.host, this.database.server);
  }
}

function hostOf(lan: Lan, name: string): ServerHost {
  return { address: lan.address(name), enter: lan.enter(name) };
}

async function replicaOf(world: World, lan: Lan, host: string, primary: PostgresqlServer): Promise<Database> {
  const replica = databaseOf(world, host, await primary.replica(hostOf(lan, host)));
  await primary.setSynchronous(true);
  await synchronous(primary);
  return replica;
}

/** Waits until the commits of `primary` wait for a replica. */
async function synchronous(primary: PostgresqlServer): Promise<void> {
  const replicas = "SELECT FROM pg_stat_replication WHERE sync_state = 'sync' AND state = 'streaming'";
  await until('the replica is synchronous', async () => (await primary.sql(replicas)).length > 0);
}

function databaseOf(world: World, host: string, server: PostgresqlServer): Database {
  const kill = () => server.stop('killed');
  // Only a kill ends a paused server.
  world.after(() => kill().then(() => server[Symbol.asyncDispose]()));
  return { host, server, kill, start: () => server.start(), signal: (signal) => server.signal(signal) };
}
