/**
 * Several real server nodes over one store in one process, with an in-memory lease and one clock. A node can be cut off from the
 * store or paused, temporarily or permanently.
 */

import { strict as assert } from 'node:assert';
import type { OperationName } from '@holdfast/api';
import type { BackupEdge } from '../backup/deps.ts';
import { sameValue, text } from '../base/bytes.ts';
import type { Env } from '../base/env.ts';
import { Fault } from '../base/refusal.ts';
import { envWith, type TestEnv, testEnv, untilIdle } from '../base/testing/env.ts';
import { createClusterNode } from '../cluster/election/cluster-node.ts';
import { sharedStorage } from '../cluster/election/storage.ts';
import type { Leaser } from '../cluster/lease/lease.ts';
import { MemoryLeases } from '../cluster/testing/memory-leases.ts';
import type { AuditDevice } from '../model/audit/device.ts';
import type { NodeInfo } from '../model/ha/nodes.ts';
import type { Json, Request } from '../model/logical/request.ts';
import { testRequest } from '../model/logical/testing/request.ts';
import type { Vault, VaultDeps } from '../node/vault.ts';
import type { WitnessStore } from '../replication/dr/witness/store.ts';
import type { UnwrapAtPrimary } from '../replication/link/enroll/unwrap.ts';
import type { ReplicationNetwork } from '../replication/link/network.ts';
import type { HttpResult } from '../requests/kernel/answer.ts';
import type { CoreConfig } from '../requests/kernel/core.ts';
import {
  FencedError,
  type FencingToken,
  type RowEngine,
  type SpacePriority,
} from '../storage/engine/engine.ts';
import { MemoryDisk, memoryEngine } from '../storage/engine/memory.ts';
import type { SealSettings } from '../storage/seal/key-wrapper.ts';
import { configOf, NO_EDGES } from './stage.ts';
import { SimulatedWorkers, type WorkersOptions } from './workers.ts';

/** A wait fails if its condition does not hold within this many clock steps. */
const STEPS_MAX = 4000;
const STEP_MS = 50;
const METHODS = { read: 'GET', list: 'GET', update: 'PUT', delete: 'DELETE', patch: 'PATCH' } as const;

export type Answered = {
  readonly status: number;
  readonly json: Json;
  readonly headers: HttpResult['headers'];
  readonly by: string;
};

type Extra = Partial<Pick<Request, 'headers' | 'query' | 'wrapTtlMs' | 'upload'>>;

export class Node {
  readonly name: string;
  readonly log: TestEnv['log'];
  readonly metrics: TestEnv['metrics'];
  /** The lines that its audit devices took, as `TYPE PATH`. Undefined makes every device fail to open. */
  audited: string[] | undefined;
  /** Why its audit devices refuse a line, or its storage a commit. */
  auditError: (line: string) => Error | undefined = () => undefined;
  commitError: (need: SpacePriority | undefined) => Error | undefined = () => undefined;
  /** Its audit devices wait for this before they write or close. */
  auditDelay: (() => Promise<void>) | undefined;
  /** Without it the node still reads the storage, but not linearizably. */
  hasQuorum = true;
  /** Without it the node cannot ask the active node for its commit version. */
  reachesActive = true;
  vault!: Vault;
  workers: SimulatedWorkers | undefined;
  #pause: PromiseWithResolvers<void> | undefined;

  constructor(name: string, { log, metrics }: TestEnv) {
    this.name = name;
    this.log = log;
    this.metrics = metrics;
  }

  /** Pauses the node: no call that it starts returns until `resume`. */
  pause(): void {
    this.#pause = Promise.withResolvers();
  }

  resume(): void {
    this.#pause?.resolve();
    this.#pause = undefined;
  }

  /** Wraps `does` so that it returns only while this node is not paused. */
  through<A extends unknown[], T>(does: (...asked: A) => Promise<T>): (...asked: A) => Promise<T> {
    return async (...asked) => {
      await this.#pause?.promise;
      try {
        return await does(...asked);
      } finally {
        await this.#pause?.promise;
      }
    };
  }

  async openAuditDevice(): Promise<AuditDevice> {
    if (this.audited === undefined) throw new Fault('there is no audit device');
    const write = async (line: string) => {
      if (this.auditDelay) await this.auditDelay();
      const error = this.auditError(line);
      if (error !== undefined) throw error;
      const { type, request } = JSON.parse(line);
      this.audited?.push(`${type} ${request.path}`);
    };
    return { write, reopen: async () => undefined, close: async () => this.auditDelay?.() };
  }

  get state(): string {
    return this.vault.core.nodeState();
  }
}

export class SeveralNodes {
  readonly env: TestEnv;
  readonly leases: MemoryLeases;
  readonly nodes: Node[] = [];
  /** The shared storage. A test may replace it with a replica. */
  disk: MemoryDisk = new MemoryDisk();
  keys: readonly string[] = [];
  token = '';
  /** The request worker options for nodes that start from now on. */
  workers: WorkersOptions | undefined;
  backupEdge: BackupEdge | undefined;
  witness: WitnessStore | undefined;
  /** The names of the nodes whose calls to the witness get no response. */
  unrouted: Set<string> = new Set();
  edgesOf: (
    name: string,
  ) => Partial<Pick<VaultDeps, 'prober' | 'hookEdge' | 'nodeFacts' | 'witness' | 'backupEdge' | 'outside'>> =
    () => ({});
  readonly #prefix: string;
  readonly #network: (address: string) => ReplicationNetwork;
  readonly #unwrapAtPrimary: UnwrapAtPrimary;
  readonly #leaserOf: (name: string) => Leaser;
  readonly #alone: boolean;
  readonly #config: Partial<CoreConfig>;
  readonly #seals: ((name: string) => SealSettings) | undefined;

  constructor({
    env = testEnv(),
    prefix = 'n',
    leaserOf = (name) => this.leases.of(name),
    alone = false,
    config = {},
    seals,
    network = () => NO_EDGES.network,
    unwrapAtPrimary = NO_EDGES.unwrapAtPrimary,
  }: {
    readonly env?: TestEnv;
    readonly prefix?: string;
    readonly leaserOf?: (name: string) => Leaser;
    /** Configures each node as the only user of the store. */
    readonly alone?: boolean;
    readonly config?: Partial<CoreConfig>;
    /** The seals of the node with this name. */
    readonly seals?: (name: string) => SealSettings;
    readonly network?: (address: string) => ReplicationNetwork;
    readonly unwrapAtPrimary?: UnwrapAtPrimary;
  } = {}) {
    this.env = env;
    this.leases = new MemoryLeases(env.clock);
    this.#prefix = prefix;
    this.#leaserOf = leaserOf;
    this.#alone = alone;
    this.#config = config;
    this.#seals = seals;
    this.#network = network;
    this.#unwrapAtPrimary = unwrapAtPrimary;
  }

  /** A cluster of `count` nodes that are all unsealed, one of them active. */
  async begin(count = 3): Promise<void> {
    for (let i = 1; i <= count; i++) await this.start(`${this.#prefix}${i}`);
    const first = this.nodes[0] as Node;
    const isAuto = first.vault.core.seal.health().kind === 'auto';
    const numbers = isAuto
      ? { recovery_shares: 1, recovery_threshold: 1 }
      : { secret_shares: 1, secret_threshold: 1 };
    const made = await this.settle(this.ask(first, 'update', 'sys/init', numbers));
    assert.equal(made.status, 200, JSON.stringify(made.json));
    this.keys = made.json[isAuto ? 'recovery_keys' : 'keys'] as readonly string[];
    this.token = String(made.json['root_token']);
    if (isAuto)
      await this.until('all are unsealed', () =>
        this.nodes.every(({ state }) => /standby|active/.test(state)),
      );
    else for (const node of this.nodes) await this.unseal(node);
    await this.until('a node is active', () => this.active() !== undefined);
  }

  async start(name: string): Promise<Node> {
    const own = envWith(this.env, name);
    const node = new Node(name, own);
    const { clock, timers } = this.env;
    const sleep = node.through(timers.sleep);
    const env: Env = { ...own, clock, timers: { sleep } };
    const leaser = this.#leaserOf(name);
    const seals = this.#seals;
    const { witness } = this;
    const routed = <A extends unknown[], T>(call: (...asked: A) => Promise<T>) =>
      node.through((...asked: A) =>
        this.unrouted.has(name) ? new Promise<T>(() => undefined) : call(...asked),
      );
    const config = { ...configOf(name), haEnabled: true, ...this.#config };
    const info: NodeInfo = {
      id: name,
      hostname: name,
      apiAddress: config.apiAddress,
      clusterAddress: config.clusterAddress,
      version: config.apiLevel,
    };
    node.workers = this.workers && new SimulatedWorkers(env, this.workers);
    node.vault = await createClusterNode({
      env,
      storage: sharedStorage(this.#engineOf(node), env),
      leaser: {
        acquire: node.through(async (asked) => {
          const lease = await leaser.acquire(asked);
          return (
            lease && {
              until: lease.until,
              renew: node.through(lease.renew),
              release: node.through(lease.release),
            }
          );
        }),
        holder: node.through(leaser.holder),
        echo: node.through(leaser.echo),
        members: node.through(leaser.members),
      } satisfies Leaser,
      info,
      alone: this.#alone,
      askVersion: node.through(({ clusterAddress }) => this.#askVersion(node, clusterAddress)),
      vault: {
        ...NO_EDGES,
        ...(this.backupEdge && { backupEdge: this.backupEdge }),
        workers: node.workers?.pool,
        seals: seals && (() => seals(name)),
        config,
        network: this.#network(`${name}.test:8201`),
        unwrapAtPrimary: this.#unwrapAtPrimary,
        witness: witness && {
          type: witness.type,
          location: witness.location,
          read: routed(witness.read.bind(witness)),
          swap: routed(witness.swap.bind(witness)),
        },

        openAuditDevice: () => node.openAuditDevice(),

        ...this.edgesOf(name),
      },
    });
    this.nodes.push(node);
    return node;
  }

  async unseal(node: Node): Promise<void> {
    const answer = await this.settle(this.ask(node, 'update', 'sys/unseal', { key: this.keys[0] ?? '' }));
    assert.equal(answer.json['sealed'], false, JSON.stringify(answer.json));
  }

  active(): Node | undefined {
    return this.nodes.find((node) => node.state !== 'standby' && node.vault.forwardedBy?.() !== undefined);
  }

  /** Sends a request to exactly this node. */
  async ask(
    node: Node,
    operation: OperationName,
    path: string,
    body: Json = {},
    token = this.token,
    extra: Extra = {},
  ): Promise<Answered & { readonly misdirected: boolean }> {
    const request = testRequest({
      id: `request ${path}`,
      operation,
      path,
      body,
      token: token || undefined,
      ...extra,
    });
    const { handle } = node.vault;
    const answer = await (node.workers?.handle(request, handle) ?? handle(request));
    const bytes = text(answer.body);
    const json = (bytes === '' ? {} : JSON.parse(bytes)) as Json;
    const { status, headers } = answer;
    return { status, json, headers, by: node.name, misdirected: answer.misdirected === true };
  }

  /** Sends a request through `node`, as a client does. The node may forward it. */
  async call(
    node: Node,
    operation: OperationName,
    path: string,
    body: Json = {},
    token = this.token,
    extra: Extra = {},
  ): Promise<Answered> {
    for (let declined = false; ; declined = true) {
      const head = { method: METHODS[operation], path, noForwarding: false, declined };
      const where = await node.vault.elsewhere?.(head);
      assert.notEqual(where?.kind, 'redirect');
      const to = where?.kind === 'forward' ? where.to.apiAddress : undefined;
      const target =
        to === undefined ? node : this.nodes.find(({ name }) => to === `https://${name}.test:8200`);
      const takes =
        where?.kind !== 'forward' ||
        sameValue(target?.vault.forwardedBy?.()?.authority, where.material.authority);
      const answer =
        target && takes ? await this.ask(target, operation, path, body, token, extra) : undefined;
      if (answer !== undefined && !answer.misdirected) return answer;
      if (declined || target !== node) await this.env.timers.sleep(STEP_MS);
    }
  }

  /** Moves the clock until `condition` holds. Gives the time that took. */
  async until(what: string, condition: () => boolean | Promise<boolean>): Promise<number> {
    const begun = this.env.clock.monotonic();
    for (let step = 0; step < STEPS_MAX; step++) {
      if (await condition()) return this.env.clock.monotonic() - begun;
      await this.env.clock.advance(STEP_MS);
      await untilIdle();
    }
    throw new Error(`never came about: ${what}`);
  }

  /** Waits for `promise` while the clock moves. */
  async settle<T>(promise: Promise<T>): Promise<T> {
    let done = false;
    const watched = promise.finally(() => {
      done = true;
    });
    watched.catch(() => undefined);
    await this.until('the promise settles', async () => {
      for (let n = 0; n < 20 && !done; n++) await untilIdle();
      return done;
    });
    return watched;
  }

  async close(): Promise<void> {
    for (const node of this.nodes) node.resume();
    this.leases.cut.clear();
    await this.settle(Promise.all(this.nodes.map((node) => node.vault.close())));
  }

  async #askVersion(from: Node, clusterAddress: string): Promise<string | undefined> {
    const target = this.nodes.findLast(({ vault }) => vault.core.config.clusterAddress === clusterAddress);
    if (target === undefined || !from.reachesActive) throw new Fault('nobody is there');
    return target.through(async () => target.vault.commitVersion?.())();
  }

  /** Returns an engine over the current disk. A fencing token of another disk is invalid. */
  #engineOf(node: Node): RowEngine {
    const madeOn = new WeakMap<FencingToken, MemoryDisk>();
    let inner = { disk: this.disk, engine: memoryEngine('inmem', this.disk) };
    const current = (): RowEngine => {
      if (this.leases.cut.has(node.name)) throw new Fault('the database is out of reach');
      if (inner.disk !== this.disk) {
        inner = { disk: this.disk, engine: memoryEngine('inmem', this.disk) };
      }
      return inner.engine;
    };
    return {
      type: inner.engine.type,
      limits: inner.engine.limits,
      get: node.through(async (key) => current().get(key)),
      latest: node.through(async (keys) => {
        if (!node.hasQuorum) throw new Fault('there is no quorum');
        return Promise.all(keys.map((key) => current().get(key)));
      }),
      range: node.through(async (range) => current().range(range)),
      acquire: node.through(async () => {
        const fence = await current().acquire();
        madeOn.set(fence, this.disk);
        return fence;
      }),
      commit: node.through(async (writes, fence, need) => {
        const error = node.commitError(need);
        if (error !== undefined) throw error;
        const engine = current();
        if (madeOn.get(fence) !== this.disk) throw new FencedError('the storage lacks the last commits');
        await engine.commit(writes, fence);
      }),
      close: async () => undefined,
    };
  }
}
