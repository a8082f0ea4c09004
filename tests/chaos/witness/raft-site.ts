/** One site of the pair: Raft nodes with an auto seal, each on a host of its own, in either replication role. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import type { Site } from '../../../tools/cluster/builder.ts';
import { Daemon } from '../../../tools/cluster/daemon.ts';
import { until } from '../../../tools/cluster/node.ts';
import { must } from '../../../tools/need.ts';
import { processesOf } from '../nodes/raft-cluster.ts';
import { syncFaultFlags } from '../tool-launch.ts';
import { type Wire, wireTo } from '../wire.ts';
import type { World } from '../world.ts';

const STATUS_MS_MAX = 5000;

export class RaftSite {
  readonly name: string;
  readonly nodes: readonly Site[];
  readonly hosts: readonly string[];
  readonly #world: World;
  readonly #wires: ReadonlyMap<Site, Wire>;

  constructor(world: World, name: string, nodes: readonly Site[]) {
    this.name = name;
    this.nodes = nodes;
    this.hosts = nodes.map(({ node }) => node.name);
    this.#world = world;
    this.#wires = new Map(nodes.map((one) => [one, wireTo(one.node, STATUS_MS_MAX)]));
    world.after(async () => {
      for (const wire of this.#wires.values()) wire.close();
    });
  }

  /** Waits until all nodes are unsealed and name the same active node. */
  active(): Promise<Site> {
    let views: readonly AnyJson[] = [];
    return until(
      () => `${this.name} has an active node: ${JSON.stringify(views)}`,
      async () => {
        views = await Promise.all(this.nodes.map((node) => this.#read(node, 'sys/leader')));
        return this.nodes.find(({ node }) => views.every((view) => view?.leader_address === node.address));
      },
    );
  }

  /** The DR status; undefined during a role change or an election. */
  async status(): Promise<AnyJson> {
    return (await this.#read(await this.active(), 'sys/replication/dr/status'))?.data;
  }

  /** Waits until `auto_failover` in the status meets `condition`, and returns it. */
  reports(what: string, condition: (view: AnyJson) => boolean): Promise<AnyJson> {
    let view: AnyJson;
    return until(
      () => `${this.name} reports ${what}: ${JSON.stringify(view)}`,
      async () => {
        view = (await this.status())?.auto_failover;
        return view !== undefined && condition(view) && view;
      },
    );
  }

  /** Like a power loss, it takes the etcd members at the same moment. */
  async kill(nodes = this.nodes): Promise<void> {
    this.signal('SIGKILL', nodes);
    await Promise.all(nodes.map(({ node }) => node.stop('SIGKILL')));
  }

  async stop(nodes = this.nodes): Promise<void> {
    await Promise.all(nodes.map(({ node }) => node.stop()));
  }

  /** Starts the nodes that are down. */
  async start(): Promise<void> {
    await Promise.all(this.nodes.filter(({ node }) => !node.running).map(({ node }) => node.start()));
    await this.active();
  }

  signal(signal: NodeJS.Signals, nodes = this.nodes): void {
    for (const pid of nodes.flatMap((node) => processesOf(node).toReversed())) process.kill(pid, signal);
  }

  /** Copies the disks of the stopped site. The returned function puts the copies in their place. */
  copyDisks(): () => void {
    const folder = this.#world.folder('disks');
    for (const { node } of this.nodes) {
      assert.ok(!node.running);
      must('cp', ['-a', node.dataFolder, join(folder, node.name)]);
    }
    return () => {
      for (const { node } of this.nodes) {
        rmSync(node.dataFolder, { recursive: true, maxRetries: 10 });
        must('mv', [join(folder, node.name), node.dataFolder]);
      }
    };
  }

  /** Delays every fsync, until the returned function is called. */
  async slowDisks(delayMs: number): Promise<() => Promise<void>> {
    const pids = this.nodes.flatMap(processesOf);
    const flags = syncFaultFlags(`delay_enter=${delayMs * 1000}`, '/dev/null');
    const tracer = new Daemon(this.#world, ['strace', ...flags, '-p', pids.join()]);
    await tracer.start(async () => pids.every((pid) => tracer.output.includes(`${pid} attached`)));
    return () => tracer.kill();
  }

  async #read(node: Site, path: string): Promise<AnyJson> {
    const answer = await this.#wires
      .get(node)
      ?.call('GET', path, '')
      .catch(() => undefined);
    return answer?.json;
  }
}
