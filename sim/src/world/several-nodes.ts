/**
 * A cluster whose nodes share a database or a Raft log. A request arrives at any node and is forwarded to the active one at most
 * once, as by the server's edge.
 */

import { assert } from '@holdfast/core/base/assert';
import { Refusal } from '@holdfast/core/base/refusal';
import {
  type ClusterNode,
  type ClusterNodeDeps,
  createClusterNode,
} from '@holdfast/core/cluster/election/cluster-node';
import type { Request } from '@holdfast/core/model/logical/request';
import type { Vault } from '@holdfast/core/node/vault';
import type { Head } from '@holdfast/core/storage/ledger/ledger';
import type { SimulatedWorkers } from '@holdfast/core/testing/workers';
import { apiRequest, type Reply, replyOf } from './api.ts';
import { SimDatabase } from './database.ts';
import { SimEtcd } from './etcd.ts';
import { Machine, type MachineOptions } from './machine.ts';
import { Process, timeOf } from './process.ts';
import { SimRaft } from './raft/raft.ts';
import type { Random } from './random.ts';
import { handled } from './request-workers.ts';
import type { Scenario } from './scenario.ts';
import type { Opened, Opening } from './shared-store.ts';

const METHODS = { read: 'GET', list: 'LIST', update: 'PUT', delete: 'DELETE', patch: 'PATCH' } as const;
/** How long a request looks for the active node, ms. */
const FIND_ACTIVE_MS_MAX = 5000;
const PAUSE_MS = 50;
/** The interval between checks that the node handling a request is still the active one, in ms. */
const ACTIVE_CHECK_MS = 1000;
/** The one-way latency between two nodes, in ms. */
const NEAR_MS = 0.3;
/** Longest time until a cluster that starts has an active node, ms. */
const START_MS_MAX = 30_000;
/** The poll interval of the operator who unseals nodes, in ms. */
const UNSEAL_POLL_MS = 300;

export class Node {
  readonly name: string;
  readonly process: Process;
  readonly start: number;
  vault: ClusterNode | undefined;
  workers: SimulatedWorkers | undefined;
  /** Callbacks of the requests that wait for a response from this node. */
  readonly owed: Set<() => void> = new Set();
  /** Its WAL head at each lossy failover of the database. */
  readonly headsAtFailover: Head[] = [];

  constructor(name: string, process: Process, start: number) {
    this.name = name;
    this.process = process;
    this.start = start;
  }

  /** The ID of this start of the node. */
  get id(): string {
    return `${this.name}/${this.start}`;
  }

  /** Running and unsealed. */
  get isOpen(): boolean {
    const state = this.vault?.core.nodeState();
    return this.process.alive && !this.process.paused && state !== undefined && state !== 'sealed';
  }

  get isActive(): boolean {
    return this.process.alive && this.vault?.forwardedBy?.() !== undefined;
  }
}

export class SeveralNodes extends Machine {
  readonly database: SimDatabase | SimEtcd | SimRaft;
  readonly names: readonly string[];
  readonly nodes: Map<string, Node> = new Map();
  /** When set, no node is unsealed until `calm`. */
  staysSealed = false;
  /** The load balancer sends no request to a paused node until `calm`. */
  skipsPaused = false;
  protected readonly random: Random;
  readonly #standbyReads: boolean;
  #runs = 0;

  constructor(
    options: MachineOptions,
    count: number,
    random: Random,
    { store, standbyReads, raftLogBytesMax }: Scenario,
  ) {
    super(options);
    this.database =
      store === 'raft'
        ? new SimRaft(options, random, raftLogBytesMax)
        : new (store === 'etcd' ? SimEtcd : SimDatabase)(options.disk, options.scheduler, random);
    this.names = Array.from({ length: count }, (_, i) => `${options.name}${i + 1}`);
    this.random = random;
    this.#standbyReads = standbyReads === true;
  }

  get raft(): SimRaft {
    assert(this.database instanceof SimRaft, 'the cluster has Raft storage');
    return this.database;
  }

  get active(): Node | undefined {
    return [...this.nodes.values()].find((node) => node.isActive);
  }

  override get process(): Process | undefined {
    return this.active?.process;
  }

  override get vault(): Vault | undefined {
    return this.active?.vault;
  }

  override get up(): boolean {
    return this.nodes.size > 0;
  }

  override async boot(): Promise<void> {
    if (this.up) return;
    const { scheduler, watch } = this.options;
    this.starts += 1;
    this.#runs += 1;
    const run = this.#runs;
    this.booting = true;
    this.broken = undefined;
    for (const name of this.names) this.startNode(name);
    void this.#unsealAll(run);
    const end = scheduler.now + START_MS_MAX;
    while (run === this.#runs && this.active === undefined && scheduler.now < end)
      await scheduler.sleep(UNSEAL_POLL_MS / 3);
    if (run !== this.#runs) return;
    this.booting = false;
    this.broken = this.active === undefined ? 'no node became the active one' : undefined;
    watch.booted(this, this.broken);
  }

  override crash(powerLoss: boolean): void {
    this.#runs += 1;
    this.booting = false;
    for (const name of [...this.nodes.keys()]) this.kill(name);
    if (!powerLoss) return;
    this.options.network.dark.add(this.name);
    if (this.database instanceof SimRaft) for (const disk of this.database.disks.values()) disk.losePower();
  }

  override calm(): void {
    super.calm();
    this.database.calm();
    this.staysSealed = false;
    this.skipsPaused = false;
    for (const node of this.nodes.values()) if (node.process.paused) node.process.resume();
    if (this.up) for (const name of this.names) this.startNode(name);
  }

  startNode(name: string): void {
    if (this.nodes.has(name)) return;
    const { scheduler, network, watch } = this.options;
    network.dark.delete(this.name);
    const process = new Process(name, scheduler);
    this.starts += 1;
    const node = new Node(name, process, this.starts);
    this.nodes.set(name, node);
    this.#open(node).catch((error: unknown) => {
      watch.log(this, 'error', name, 'the node has ended', { error: String(error) });
      watch.failed(error);
      if (process.alive) this.kill(name);
    });
  }

  kill(name: string): void {
    const node = this.nodes.get(name);
    if (node === undefined) return;
    node.process.kill();
    this.nodes.delete(name);
    this.database.died(name);
    this.options.network.died(node.process, this.name, false);
    for (const lost of node.owed) lost();
  }

  async stepDown(): Promise<void> {
    await this.call('update', 'sys/step-down', { token: this.rootTokens[0] });
  }

  /** An operator seals one node after the other, in any order. Nobody unseals them until `calm`. */
  async sealAll(): Promise<void> {
    const { scheduler } = this.options;
    const open = () => [...this.nodes.values()].filter(({ isOpen }) => isOpen);
    this.staysSealed = true;
    for (; open().length > 0; await scheduler.sleep(this.random.pick([50, 4000]))) {
      const request = apiRequest(`seal-${scheduler.now}`, 'update', 'sys/seal', {
        token: this.rootTokens[0],
      });
      await this.#run(this.random.pick(open()), request);
    }
  }

  /** Reads `path` at the node `name`, as a client would. */
  async read(name: string, path: string): Promise<Reply> {
    const node = this.nodes.get(name);
    if (node === undefined) return { kind: 'refused' };
    const id = `${name}-${path}-${this.options.scheduler.now}`;
    return this.#run(node, apiRequest(id, 'read', path, { token: this.rootTokens[0] }));
  }

  protected override take(request: Request, back: (reply: Reply) => void): void {
    const nodes = [...this.nodes.values()].filter(({ process }) => !(this.skipsPaused && process.paused));
    if (nodes.length === 0) {
      back({ kind: 'refused' });
      return;
    }
    const entry = this.random.pick(nodes);
    const lost = () => back({ kind: 'lost' });
    entry.owed.add(lost);
    entry.process.deliver(() => {
      void this.#run(entry, request).then((reply) => {
        entry.owed.delete(lost);
        if (entry.process.alive) entry.process.deliver(() => back(reply));
      });
    });
  }

  async #open(node: Node): Promise<void> {
    const { name, process } = node;
    const env = this.envOf(process, name);
    node.workers = this.workersOf(env, name);
    const opening: Opening = {
      ...{ node: name, id: node.id, process, env: { ...env, log: env.log.named(name) } },
      lost: (reason) => {
        if (node.vault === undefined) opened.storage.retreat();
        else node.vault.storeWentBack(reason);
      },
    };
    const opened = await this.database.open(opening);
    await this.serve(node, opening, opened);
  }

  protected async serve(node: Node, { env }: Opening, opened: Opened): Promise<void> {
    const { name, process } = node;
    const vault: ClusterNodeDeps['vault'] = this.partsOf(process, name);
    const { apiAddress, clusterAddress, apiLevel: version } = vault.config;
    const info = { id: name, hostname: name, apiAddress, clusterAddress, version };
    node.vault = await createClusterNode({
      ...opened,
      env,
      info,
      askVersion: ({ clusterAddress }) => this.#askVersion(node, clusterAddress),
      vault: {
        ...vault,
        workers: node.workers?.pool,
        config: { ...vault.config, haEnabled: true, performanceStandby: this.#standbyReads },
      },
    });
    this.options.watch.log(this, 'info', name, 'the node is up', {});
  }

  /** Keeps unsealing sealed nodes for as long as the cluster should run. */
  async #unsealAll(run: number): Promise<void> {
    while (run === this.#runs) {
      for (const { vault, process } of this.staysSealed ? [] : [...this.nodes.values()]) {
        if (vault === undefined || process.paused || vault.core.nodeState() !== 'sealed') continue;
        await Promise.race([
          this.unseal(vault).catch(() => undefined),
          this.options.scheduler.sleep(10 * UNSEAL_POLL_MS),
        ]);
      }
      await this.options.scheduler.sleep(UNSEAL_POLL_MS);
    }
  }

  /** Runs a request that arrived at `entry`, as the server's edge does. */
  async #run(entry: Node, request: Request): Promise<Reply> {
    const { vault } = entry;
    if (vault === undefined) return { kind: 'refused' };
    const { clock, timers } = timeOf(entry.process, this.clock);
    const head = { method: METHODS[request.operation], path: request.path, noForwarding: false };
    const until = clock.monotonic() + FIND_ACTIVE_MS_MAX;
    for (let declined = false; ;) {
      let reply: Reply | undefined;
      try {
        const place = await vault.elsewhere?.({ ...head, declined });
        if (place === undefined) {
          reply = await this.#answer(entry, request);
          if (reply === undefined && this.#standbyReads && !declined) {
            declined = true;
            continue;
          }
        } else if (place.kind === 'forward') reply = await this.#forward(entry, place.to.apiAddress, request);
      } catch (error) {
        if (!(error instanceof Refusal)) throw error;
        return { kind: 'refused' };
      }
      if (reply !== undefined) return reply;
      if (clock.monotonic() > until) return { kind: 'refused' };
      await timers.sleep(PAUSE_MS);
    }
  }

  /** Returns the response of `node`, or undefined if the request had no effect there. */
  async #answer(node: Node, request: Request): Promise<Reply | undefined> {
    const answer = node.vault && (await handled(node.vault, node.workers, request));
    if (answer === 'lost') return { kind: 'lost' };
    if (answer === undefined || answer.misdirected === true) return undefined;
    const reply = replyOf(answer);
    this.options.watch.answered(this, request, reply, node.isActive ? undefined : 'standby');
    return reply;
  }

  #areApart(a: Node, b: Node): boolean {
    return this.database.areApart(a.name, b.name);
  }

  /** A node that is dead or cut off never answers, and a paused one answers late. */
  #askVersion(from: Node, clusterAddress: string): Promise<string | undefined> {
    const target = [...this.nodes.values()].find(
      ({ vault }) => vault?.core.config.clusterAddress === clusterAddress,
    );
    return new Promise((resolve) => {
      if (target === undefined || this.#areApart(from, target)) return;
      target.process.after(NEAR_MS, () => {
        const version = target.vault?.commitVersion?.();
        from.process.after(NEAR_MS, () => resolve(version));
      });
    });
  }

  /** Forwards a request. Returns undefined if it certainly did not run. */
  #forward(entry: Node, apiAddress: string, request: Request): Promise<Reply | undefined> {
    const { scheduler } = this.options;
    const target = [...this.nodes.values()].find(({ name }) => apiAddress === `https://${name}.sim:8200`);
    const apart = () => target === undefined || this.#areApart(entry, target);
    return new Promise((resolve) => {
      scheduler.after(NEAR_MS, () => {
        if (target === undefined || apart() || !target.process.alive) return resolve(undefined);
        const lost = () => settle({ kind: 'lost' });
        let settled = false;
        const settle = (reply: Reply | undefined) => {
          if (settled) return;
          settled = true;
          target.owed.delete(lost);
          scheduler.after(NEAR_MS, () => resolve(reply));
        };
        const look = () => {
          if (settled) return;
          // A node that is no longer active will not respond to its pending requests.
          if (this.active !== undefined && this.active !== target) lost();
          else scheduler.after(ACTIVE_CHECK_MS, look);
        };
        target.owed.add(lost);
        scheduler.after(ACTIVE_CHECK_MS, look);
        target.process.deliver(() => {
          if (target.vault?.forwardedBy?.() === undefined) return settle(undefined);
          void this.#answer(target, request).then((reply) => (apart() ? lost() : settle(reply)));
        });
      });
    });
  }
}
