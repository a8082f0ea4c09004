/** The faults of a cluster on PostgreSQL. */
import { NODE_HOSTS } from './cluster.ts';
import { type Fault, type Injection, injections, ofNode } from './faults.ts';
import { DATABASE_HOSTS, HOSTS, type PostgresqlCluster } from './postgresql-cluster.ts';

export const POSTGRESQL_FAULTS: readonly Fault<PostgresqlCluster>[] = [
  ...injections(HOSTS).flatMap(([how, inject]) => [
    ofNode('active', how, inject),
    ofNode('standby', how, inject),
    ofDatabase('database', how, inject),
    ofDatabase('replica', how, inject),
  ]),
  ofNode('active', 'cut off from the database', async (cluster, { host }) =>
    cluster.cut(host, DATABASE_HOSTS),
  ),
  {
    name: 'database killed and replaced',
    async make(cluster) {
      await cluster.database.kill();
      await cluster.promote();
      return { serving: NODE_HOSTS, repair: () => cluster.renewReplica() };
    },
  },
  {
    name: 'database cut off and replaced',
    async make(cluster) {
      const old = cluster.database;
      const heal = cluster.cut(old.host, HOSTS);
      await cluster.promote();
      const repair = async () => {
        // As Patroni and CloudNativePG do it: a replaced server never comes back as a primary.
        await old.kill();
        heal();
        await cluster.renewReplica();
      };
      return { serving: NODE_HOSTS, repair };
    },
  },
];

/** A commit needs both servers, so no node takes writes meanwhile. */
function ofDatabase(role: 'database' | 'replica', how: string, inject: Injection): Fault<PostgresqlCluster> {
  return {
    name: `${role} ${how}`,
    make: async (cluster) => ({ serving: [], repair: await inject(cluster, cluster[role]) }),
  };
}
