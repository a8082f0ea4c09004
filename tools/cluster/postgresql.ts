/** The nodes of a cluster that share a PostgreSQL database, as real processes. */
import { PostgresqlServer } from '../../server/src/storage/testing/postgresql-server.ts';
import { type Cleanup, initialize, type Site, startUninitialized } from './builder.ts';
import type { NodeOptions } from './node.ts';
import { disposeWith } from './workspace.ts';

type Options = Partial<NodeOptions>;

export async function startDatabase(t: Cleanup): Promise<PostgresqlServer> {
  return disposeWith(t, await PostgresqlServer.start());
}

export function startNode(t: Cleanup, name: string, url: string, options: Options = {}): Promise<Site> {
  return startUninitialized(t, name, { cluster: 'nodes', storage: { postgresql: url }, ...options });
}

/** A cluster of `count` unsealed nodes with `secret` mounted, on a database with a synchronous replica. */
export async function startPostgresqlCluster(t: Cleanup, count: number, options: Options = {}) {
  const database = await startDatabase(t);
  disposeWith(t, await database.replica());
  await database.setSynchronous(true);
  const sites: Site[] = [];
  for (let at = 0; at < count; at++) sites.push(await startNode(t, `node-${at}`, database.url(), options));
  return Object.assign(await initialize(sites), { database });
}
