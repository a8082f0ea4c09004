/** One host of the production deployment, with its disks, and what can fail there. */
import { existsSync, mkdirSync, symlinkSync, truncateSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Daemon } from '../../../tools/cluster/daemon.ts';
import type { Site } from '../../../tools/cluster/site.ts';
import { processesOf } from '../nodes/raft-cluster.ts';
import { exhaust, smallDisk } from '../small-disk.ts';
import { syncFaultFlags } from '../tool-launch.ts';
import type { World } from '../world.ts';

export type Repair = () => unknown;

/** Only what is used takes memory. */
const DISK_MIB = 4096;

export class Host {
  readonly name: string;
  readonly #world: World;
  readonly #disks: Readonly<Record<'lib' | 'log', string>>;

  constructor(world: World, name: string) {
    const mount = () => dirname(smallDisk(world, name, DISK_MIB));
    this.name = name;
    this.#world = world;
    this.#disks = { lib: mount(), log: mount() };
  }

  /** Makes its disks the /var/lib and /var/log below `root`. */
  attachDisks(root: string): void {
    mkdirSync(join(root, 'var'), { recursive: true });
    for (const [name, path] of Object.entries(this.#disks)) symlinkSync(path, join(root, 'var', name));
  }

  fill(disk: 'lib' | 'log'): Repair {
    return exhaust(this.#disks[disk]);
  }

  rotateAuditLog(): void {
    const file = join(this.#disks.log, 'holdfast/audit.log');
    if (existsSync(file)) truncateSync(file);
  }

  async failSyncs(server: Site): Promise<Repair> {
    const { node } = server;
    const flags = syncFaultFlags('error=EIO', '/dev/null');
    const tracer = new Daemon(this.#world, ['strace', ...flags, '-p', processesOf(server).join()]);
    if (node.running) {
      await tracer
        .start(async () => tracer.output.includes(`${node.pid} attached`))
        .catch((error: unknown) => (node.running ? Promise.reject(error) : undefined));
    }
    return () => tracer.kill();
  }
}

/** Sends a signal to the server and its etcd member. */
export function signalAll(server: Site, signal: NodeJS.Signals): void {
  for (const pid of server.node.running ? processesOf(server).toReversed() : []) {
    try {
      process.kill(pid, signal);
    } catch (error) {
      // On a failing disk it may just have exited.
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }
}
