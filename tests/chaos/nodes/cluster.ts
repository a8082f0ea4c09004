/** Three nodes, each on a host of its own, whatever their storage. */

import type { Site } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { unseal } from '../../acceptance/nodes/handover.ts';
import type { Lan } from '../namespaces.ts';
import { type Wire, wireTo } from '../wire.ts';
import type { World } from '../world.ts';

export const NODE_HOSTS: readonly string[] = ['n1', 'n2', 'n3'];

/** What a fault acts on: a node, its etcd member, or a database server. */
export type Machine = {
  readonly host: string;
  kill(): Promise<unknown>;
  start(): Promise<void>;
  signal(signal: 'SIGSTOP' | 'SIGCONT'): void;
};

export type Role = 'active' | 'standby';

export class Cluster {
  readonly sites: readonly Site[];
  protected readonly world: World;
  protected readonly lan: Lan;
  /** One connection to each node. A handshake for each poll would overload a slow machine. */
  readonly #wires: readonly Wire[];

  constructor(world: World, lan: Lan, sites: readonly Site[]) {
    this.world = world;
    this.lan = lan;
    this.sites = sites;
    this.#wires = sites.map(({ node }) => wireTo(node));
    world.after(async () => {
      for (const wire of this.#wires) wire.close();
    });
  }

  /** The active node, or one of the standbys. */
  async pick(role: Role): Promise<Site> {
    const active = await this.settled();
    return role === 'active' ? active : this.world.random.pick(this.sites.filter((site) => site !== active));
  }

  machineOf(site: Site): Machine {
    const { node } = site;
    return {
      host: node.name,
      kill: () => node.stop('SIGKILL'),
      start: () => node.start().then(() => unseal(site)),
      signal: (signal) => node.signal(signal),
    };
  }

  /** Drops all packets between `host` and `others`, and returns a function that ends this. Clients still reach all. */
  cut(host: string, others: readonly string[]): () => void {
    return this.lan.part(host, others);
  }

  /** The logs that are not those of a node, by host. */
  otherLogs(): Readonly<Record<string, string>> {
    return {};
  }

  /** Waits until one node is active and the others are standbys. Returns the active one. */
  settled(): Promise<Site> {
    const health = (wire: Wire) =>
      wire.call('GET', 'sys/health', '').then(
        ({ status }) => status,
        () => 0,
      );
    let states: readonly number[] = [];
    return until(
      () => `one node is active and two stand by (${states})`,
      async () => {
        states = await Promise.all(this.#wires.map(health));
        return states.toSorted().join() === '200,429,429' && this.sites[states.indexOf(200)];
      },
    );
  }
}
