/** The faults that any cluster can have, and what the faults of one storage are built from. */

import type { Site } from '../../../tools/cluster/builder.ts';
import { type Cluster, type Machine, NODE_HOSTS, type Role } from './cluster.ts';

type Repair = () => Promise<void> | void;

export type Fault<C extends Cluster> = {
  readonly name: string;
  /** Runs before the clients start. */
  prepare?(cluster: C): Promise<void>;
  /** Injects the fault. `serving` names the nodes that must accept writes while it lasts. */
  make(cluster: C): Promise<{ readonly serving: readonly string[]; readonly repair: Repair }>;
};

export type Injection = (cluster: Cluster, machine: Machine) => Promise<Repair>;

export const kill: Injection = async (_, machine) => {
  await machine.kill();
  return () => machine.start();
};

export const pause: Injection = async (_, machine) => {
  machine.signal('SIGSTOP');
  return () => machine.signal('SIGCONT');
};

/** The three basic faults by name, where `hosts` are all servers. */
export function injections(hosts: readonly string[]): readonly (readonly [string, Injection])[] {
  return [
    ['killed', kill],
    ['stopped', pause],
    ['cut off', async (cluster, { host }) => cluster.cut(host, hosts)],
  ];
}

/** A fault of one node, during which the two others take writes. */
export function ofSite<C extends Cluster>(
  role: Role,
  how: string,
  inject: (cluster: C, site: Site) => Promise<Repair>,
): Fault<C> {
  return {
    name: `${role} ${how}`,
    async make(cluster) {
      const site = await cluster.pick(role);
      const serving = NODE_HOSTS.filter((host) => host !== site.node.name);
      return { serving, repair: await inject(cluster, site) };
    },
  };
}

export function ofNode(role: Role, how: string, inject: Injection): Fault<Cluster> {
  return ofSite(role, how, (cluster, site) => inject(cluster, cluster.machineOf(site)));
}
