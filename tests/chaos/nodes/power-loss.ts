/** All Raft nodes lose power at once. Their directories, with etcd's files, become crash images of tests/proof/crash. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Site } from '../../../tools/cluster/builder.ts';
import { type Image, powerCut } from '../../proof/crash/disk.ts';
import { filesIn, Tracer } from '../../proof/crash/traced.ts';
import { seededRandom } from '../../proof/fuzz/mutate.ts';
import type { World } from '../world.ts';
import type { Fault } from './faults.ts';
import { processesOf, type RaftCluster } from './raft-cluster.ts';

/** Long enough for some trims of the log. */
const LOAD_MS_MAX = 5000;

export class PowerLoss implements Fault<RaftCluster> {
  readonly name = 'power loss of all nodes';
  /** How many files have lost unsynced changes. */
  changedFiles = 0;
  readonly #world: World;
  readonly #tracers = new Map<Site, Tracer>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Restarts the nodes under strace. */
  async prepare(cluster: RaftCluster): Promise<void> {
    const restart = async (site: Site) => {
      const { node } = site;
      const { launch } = node;
      await node.stop();
      const tracer = new Tracer(join(this.#world.folder('trace'), node.name), node.dataFolder);
      this.#tracers.set(site, tracer);
      // Without the filter, each of etcd's calls stops for strace.
      node.launch = {
        ...launch,
        prefix: [...(launch.prefix ?? []), ...(tracer.launch.prefix ?? []), '--seccomp-bpf'],
      };
      await cluster.machineOf(site).start();
      node.launch = launch;
    };
    await Promise.all(cluster.sites.map(restart));
    await cluster.settled();
  }

  async make(cluster: RaftCluster): ReturnType<Fault<RaftCluster>['make']> {
    const { random } = this.#world;
    await sleep(random.between(0, LOAD_MS_MAX));
    const machines = cluster.sites.map((site) => cluster.machineOf(site));
    for (const machine of machines) machine.signal('SIGSTOP');
    for (const [site, tracer] of this.#tracers) {
      const pids = processesOf(site);
      await tracer.stopped(pids);
      for (const pid of pids) if (pid !== site.node.pid) process.kill(pid, 'SIGKILL');
      await tracer.stop(site.node, 'SIGKILL');
      const trace = tracer.trace();
      this.#install(
        site.node.dataFolder,
        powerCut(trace, trace.events.length - 1, seededRandom(random.between(1, 2 ** 31))),
      );
    }
    return {
      serving: [],
      repair: async () => void (await Promise.all(machines.map((machine) => machine.start()))),
    };
  }

  #install(folder: string, { files }: Image): void {
    const written = filesIn(folder);
    for (const name of new Set([...written.keys(), ...files.keys()])) {
      const [path, bytes] = [join(folder, name), files.get(name)];
      if (bytes !== undefined && written.get(name)?.equals(bytes)) continue;
      // LevelDB never syncs its text log.
      if (!name.includes('/LOG')) this.changedFiles += 1;
      mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
      if (bytes === undefined) rmSync(path);
      else writeFileSync(path, bytes, { mode: 0o600 });
    }
  }
}
