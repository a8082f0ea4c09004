/** The faults of a cluster with Raft storage. */
import type { Site } from '../../../tools/cluster/builder.ts';
import { empty, fill } from '../small-disk.ts';
import { NODE_HOSTS, type Role } from './cluster.ts';
import { type Fault, injections, kill, ofNode, ofSite, pause } from './faults.ts';
import type { RaftCluster } from './raft-cluster.ts';

const ROLES: readonly Role[] = ['active', 'standby'];

export const RAFT_FAULTS: readonly Fault<RaftCluster>[] = [
  ...ROLES.flatMap((role) => [
    ...injections(NODE_HOSTS).map(([how, inject]) => ofNode(role, how, inject)),
    ofSite<RaftCluster>(role, 'with a full disk', async (_, site) => {
      fill(site, 0);
      return () => empty(site);
    }),
  ]),
  ofSite('active', 'stopped without its member', (cluster, site) => pause(cluster, cluster.nodeOf(site))),
  ofSite('active', 'with a killed member', async (cluster, site) =>
    kill(cluster, await cluster.memberOf(site)),
  ),
  ofSite('active', 'with a stopped member', async (cluster, site) =>
    pause(cluster, await cluster.memberOf(site)),
  ),
  {
    name: 'active cut off from one standby',
    async make(cluster) {
      const [active, standby] = [await cluster.pick('active'), await cluster.pick('standby')];
      const serving = NODE_HOSTS.filter((host) => host !== standby.node.name);
      return { serving, repair: cluster.cut(active.node.name, [standby.node.name]) };
    },
  },
  withoutQuorum('both standbys killed', (sites, active) => sites.filter((site) => site !== active)),
  withoutQuorum('all nodes killed', (sites) => sites),
];

function withoutQuorum(
  name: string,
  victims: (sites: readonly Site[], active: Site) => readonly Site[],
): Fault<RaftCluster> {
  return {
    name,
    async make(cluster) {
      const machines = victims(cluster.sites, await cluster.settled()).map((site) => cluster.machineOf(site));
      await Promise.all(machines.map((machine) => machine.kill()));
      // One after the other: a node must start and unseal without a quorum.
      const repair = async () => {
        for (const machine of machines) await machine.start();
      };
      return { serving: [], repair };
    },
  };
}
