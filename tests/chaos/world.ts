import { type Cleanup, createSite, follow, type Site, startSite } from '../../tools/cluster/builder.ts';
import { Load } from '../../tools/cluster/load.ts';
import type { NodeOptions } from '../../tools/cluster/node.ts';
import { scratchFolder } from '../../tools/scratch-folder.ts';
import { History } from './history.ts';
import { Random } from './random.ts';
import { Relay } from './relay.ts';
import { Tally } from './tally.ts';

/** A site, reached by its clients through one relay and by other clusters through another. */
export type RelayedSite = {
  readonly name: string;
  readonly site: Site;
  readonly clients: Relay;
  readonly links: Relay;
};

const live = new Set<World>();
let interruption: Promise<never> | undefined;

export async function endAll(): Promise<void> {
  await Promise.allSettled([...live].map((world) => world.end()));
}

/** Mounts and network namespaces would outlast the process. */
export function endAllOnInterrupt(): void {
  for (const signal of ['SIGINT', 'SIGTERM'])
    process.on(signal, () => {
      interruption ??= endAll().then(() => process.exit(130));
    });
}

export class World implements Cleanup {
  readonly seed: number;
  /** Request workers that each server starts with; 0 leaves that to the server. */
  readonly workers: number;
  readonly random: Random;
  readonly tally: Tally = new Tally();
  readonly histories: History[] = [];
  readonly #ends: (() => Promise<void>)[] = [];
  #ended = interruption !== undefined;

  constructor(seed: number, workers = 0) {
    this.workers = workers;
    this.seed = seed;
    this.random = new Random(seed);
    live.add(this);
  }

  /** Options for every server of this world. */
  get settings(): Pick<NodeOptions, 'extraConfig'> {
    return { extraConfig: this.workers === 0 ? '' : `request_workers = ${this.workers}` };
  }

  /** Registers a teardown step. If the world has already ended, it runs at once, with an Error. */
  after(end: () => Promise<void>): void {
    if (!this.#ended) {
      this.#ends.push(end);
      return;
    }
    end().catch(() => undefined);
    throw new Error('the scenario is over');
  }

  /** Tears everything down in reverse order. The first failure is thrown at the end. */
  async end(): Promise<void> {
    this.#ended = true;
    const failures: unknown[] = [];
    for (const end of this.#ends.splice(0).reverse()) {
      await end().catch((error: unknown) => failures.push(error));
    }
    live.delete(this);
    if (failures.length > 0) throw failures[0];
  }

  /** Creates a separate client history, which is kept with the others. */
  history(): History {
    const history = new History();
    this.histories.push(history);
    return history;
  }

  /**
   * Runs `turn` in a loop, concurrently with the scenario. The returned function stops the loop and rethrows its error. It is
   * called at the end of the world at the latest.
   */
  inBackground(turn: () => Promise<void>): () => Promise<void> {
    const load = new Load(this).repeat(turn);
    return () => load.stop();
  }

  /** Reports the progress of a long scenario. */
  say(progress: string): void {
    console.log(`${process.uptime().toFixed(0).padStart(5)} s  ${progress}`);
  }

  /** An empty folder that is removed at the end. */
  folder(name: string): string {
    return scratchFolder(this, `holdfast-chaos-${name}-`);
  }

  relay(): Promise<Relay> {
    return Relay.of(this, this.random);
  }

  /** Returns a started, initialised and unsealed site. */
  async addSite(name: string, options: Partial<NodeOptions> = {}): Promise<RelayedSite> {
    const clients = await this.relay();
    const links = await this.relay();
    const site = await startSite(this, name, {
      advertisedApi: clients.address,
      advertisedCluster: links.address,
      ...options,
      extraConfig: [this.settings.extraConfig, options.extraConfig].join('\n'),
    });
    clients.forwardTo(site.node.apiPort, site.node.host);
    links.forwardTo(site.node.clusterPort, site.node.host);
    return { name, site, clients, links };
  }

  /** Two sites with a KV mount `secret`, the second a DR secondary of the first. */
  async pair(
    options: Partial<NodeOptions> = {},
  ): Promise<{ readonly a: RelayedSite; readonly b: RelayedSite }> {
    const [a, b] = await Promise.all([this.addSite('a', options), this.addSite('b', options)]);
    await a.site.mountSecrets();
    await follow(a.site, b.site);
    return { a, b };
  }

  /** Returns a site that is not started, with the keys of `like`. */
  async twin(
    like: Pick<RelayedSite, 'name' | 'site'>,
    options: Partial<NodeOptions> = {},
  ): Promise<RelayedSite> {
    const [clients, links] = [await this.relay(), await this.relay()];
    const name = `${like.name}-twin`;
    const advertised = { advertisedApi: clients.address, advertisedCluster: links.address };
    const site = await createSite(this, name, { ...advertised, ...this.settings, ...options });
    clients.forwardTo(site.node.apiPort);
    links.forwardTo(site.node.clusterPort);
    return { name: site.node.name, site: site.useKeysOf(like.site), clients, links };
  }
}
