/** Injects the faults of one outage, which last until `repair`. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '../../../tools/cluster/cluster.ts';
import type { Site } from '../../../tools/cluster/site.ts';
import { CLIENTS } from '../inside.ts';
import { type Tenure, WITNESS_HOST } from '../witness/etcd-witness.ts';
import type { World } from '../world.ts';
import { type Repair, signalAll } from './host.ts';
import { type LateExits, SUPERVISE_MS } from './late-exits.ts';
import type { Injected } from './oracle.ts';
import { A, B, type Fault, type Kind, type NodeName } from './plan.ts';
import { KEY_HOST, type ProductionPair } from './production-pair.ts';

const STOPPING: readonly Kind[] = ['crash', 'power-loss', 'reboot', 'disk-full', 'disk-error'];

export class Injector {
  readonly faults: Injected[] = [];
  readonly #pair: ProductionPair;
  /** In the order of `A` and `B`. */
  readonly #servers: readonly Site[];
  readonly #holder: string;
  readonly #lateExits: LateExits;
  /** The process that each server had when a sync may have failed. */
  readonly #tainted = new Map<Site, number | undefined>();
  readonly #repairs: Repair[] = [];
  /** Those that no reboot brings back. */
  readonly #broken = new Set<Site>();
  /** What the witness stored when it went down. */
  #lastTenure: Tenure | undefined;

  private constructor(pair: ProductionPair, servers: readonly Site[], holder: string, lateExits: LateExits) {
    this.#lateExits = lateExits;
    this.#pair = pair;
    this.#servers = servers;
    this.#holder = holder;
  }

  static async of(pair: ProductionPair, lateExits: LateExits): Promise<Injector> {
    const activeFirst = async (site: Cluster) => [...new Set([await site.active(), ...site.servers])];
    const servers = await Promise.all([pair.primary, pair.secondary].map(activeFirst));
    return new Injector(pair, servers.flat(), (await pair.witness.tenure()).holder, lateExits);
  }

  /** The addresses of the nodes, by which their logs are named. */
  get addresses(): Readonly<Record<string, string>> {
    return Object.fromEntries([...A, ...B].map((name) => [name, this.#serverOf(name).node.host]));
  }

  async inject(fault: Fault): Promise<void> {
    const fromMs = performance.now();
    if (fault.kind === 'witness-down') await this.#killWitness();
    else {
      const inject = this.#injections(fault)[fault.kind];
      const isNew = (name: NodeName) =>
        !this.faults.some(({ kind, nodes }) => kind === fault.kind && nodes.includes(name));
      const victims = fault.kind === 'reboot' ? fault.nodes : fault.nodes.filter(isNew);
      // Until the repair, the fault decides whether they run.
      if (STOPPING.includes(fault.kind))
        for (const server of victims.map((name) => this.#serverOf(name)))
          if (this.#lateExits.forget(server.node) || fault.kind === 'disk-error')
            this.#tainted.set(server, server.node.pid);
      const strike = () => Promise.all(victims.map((name) => inject(this.#serverOf(name))));
      for (const [downMs, upMs] of fault.flapsMs ?? []) {
        const earlier = this.#repairs.length;
        await strike();
        await sleep(downMs);
        for (const repair of this.#repairs.splice(earlier)) await repair();
        await sleep(upMs);
      }
      await strike();
    }
    this.faults.push({ ...fault, fromMs, toMs: performance.now() });
  }

  async isClaimed(): Promise<boolean> {
    const { holder, claims } = this.#lastTenure ?? (await this.#pair.witness.tenure());
    return claims.length > 0 || holder !== this.#holder;
  }

  /** Ends when the pair is armed again. Like systemd, it starts the servers that have exited, and restarts no other. */
  async repair(world: World): Promise<void> {
    while (this.#repairs.length > 0) await this.#repairs.pop()?.();
    const startExited = () => Promise.all(this.#servers.map(({ node }) => node.running || node.start()));
    await startExited();
    const stop = world.inBackground(() => startExited().then(() => sleep(SUPERVISE_MS)));
    await this.#pair.arm().finally(stop);
    for (const { node } of this.#broken) node.mayExit = false;
    for (const [{ node }, pid] of this.#tainted) if (node.pid === pid) this.#lateExits.expect(node);
  }

  #injections({ drops }: Fault): Record<Exclude<Kind, 'witness-down'>, (server: Site) => unknown> {
    const [pair, repairs, broken] = [this.#pair, this.#repairs, this.#broken];
    const cut = (server: Site, others: readonly string[]) =>
      repairs.push(pair.lan.part(pair.hostOf(server).name, others, drops));
    const breakDisk = (server: Site) => {
      broken.add(server);
      server.node.mayExit = true;
      return pair.hostOf(server);
    };
    return {
      crash: (server) => {
        broken.add(server);
        return kill(server);
      },
      hang: (server) => {
        broken.add(server);
        signalAll(server, 'SIGSTOP');
        repairs.push(() => signalAll(server, 'SIGCONT'));
      },
      'power-loss': (server) => {
        broken.add(server);
        cut(server, [...this.#hostsOf(this.#servers), WITNESS_HOST, KEY_HOST, CLIENTS]);
        return kill(server);
      },
      reboot: async (server) => {
        await kill(server);
        if (!broken.has(server)) await server.node.start();
      },
      'disk-full': (server) => repairs.push(breakDisk(server).fill('lib')),
      'disk-error': async (server) => repairs.push(await breakDisk(server).failSyncs(server)),
      'audit-full': (server) => repairs.push(pair.hostOf(server).fill('log')),
      'key-service': (server) => cut(server, [KEY_HOST]),
      link: (server) =>
        cut(
          server,
          this.#hostsOf((pair.primary.servers.includes(server) ? pair.secondary : pair.primary).servers),
        ),
      'witness-link': (server) => cut(server, [WITNESS_HOST]),
    };
  }

  async #killWitness(): Promise<void> {
    const { lan, witness } = this.#pair;
    if (this.#lastTenure !== undefined) return;
    const reconnect = lan.part(WITNESS_HOST, this.#hostsOf(this.#servers));
    this.#lastTenure = await witness.tenure();
    await witness.kill();
    reconnect();
    this.#repairs.push(() => witness.start());
  }

  #serverOf(name: NodeName): Site {
    return this.#servers[[...A, ...B].indexOf(name)] ?? assert.fail(name);
  }

  #hostsOf(servers: readonly Site[]): readonly string[] {
    return servers.map((server) => this.#pair.hostOf(server).name);
  }
}

function kill(server: Site): Promise<void> {
  signalAll(server, 'SIGKILL');
  return server.stop('SIGKILL');
}
