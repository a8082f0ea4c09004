/** Three nodes with Raft storage, each on a host and a small disk of its own. */
import { readlinkSync } from 'node:fs';
import { basename } from 'node:path';
import { type Site, startRaftCluster } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { familyOf } from '../../../tools/processes.ts';
import type { Lan } from '../namespaces.ts';
import { smallDisk } from '../small-disk.ts';
import type { World } from '../world.ts';
import { Cluster, type Machine, NODE_HOSTS } from './cluster.ts';

/** etcd preallocates two log files of 64 MB. */
const DISK_MIB = 512;

export class RaftCluster extends Cluster {
  static async start(world: World, lan: Lan, etcd: string): Promise<RaftCluster> {
    const node = (at: number) => {
      const name = NODE_HOSTS[at] ?? '';
      const dataFolder = smallDisk(world, name, DISK_MIB);
      return { ...world.settings, ...lan.nodeOn(name), name, dataFolder };
    };
    const { servers: sites } = await startRaftCluster(world, 'raft', NODE_HOSTS.length, { etcd, node });
    return new RaftCluster(world, lan, sites);
  }

  /** The whole host: a pause stops the node and its member. */
  override machineOf(site: Site): Machine {
    const signal: Machine['signal'] = (name) => {
      for (const pid of processesOf(site)) process.kill(pid, name);
    };
    return { ...super.machineOf(site), signal };
  }

  /** The Holdfast process alone. */
  nodeOf(site: Site): Machine {
    return super.machineOf(site);
  }

  /** The etcd process alone. Its node starts it again. */
  async memberOf(site: Site): Promise<Machine> {
    const pid = await until(`${site.node.name} runs etcd`, async () => processesOf(site).find(isEtcd));
    return {
      host: site.node.name,
      kill: async () => process.kill(pid, 'SIGKILL'),
      start: async () => undefined,
      // The node may have replaced a member that did not answer.
      signal: (name) => void (processesOf(site).includes(pid) && process.kill(pid, name)),
    };
  }

  /** The next fault must find three members that have caught up. */
  override async settled(): Promise<Site> {
    let state = '';
    return until(
      () => `the cluster tolerates one failure: ${state}`,
      async () => {
        const active = await super.settled();
        const { text, json } = await active.call('GET', 'sys/storage/raft/autopilot/state');
        state = text;
        return json.data?.failure_tolerance === 1 && active;
      },
    );
  }
}

export function processesOf({ node }: Site): readonly number[] {
  return node.pid === undefined ? [] : familyOf(node.pid);
}

function isEtcd(pid: number): boolean {
  try {
    return basename(readlinkSync(`/proc/${pid}/exe`)).includes('etcd');
  } catch {
    // It has just ended.
    return false;
  }
}
