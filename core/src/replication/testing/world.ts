/**
 * A fixture of several clusters in one process, with the real ledger, barrier and replication over memory. They share one clock,
 * which advances only while a test waits for a condition.
 */

import { getTestContext } from 'node:test';
import { assert } from '../../base/assert.ts';
import { text, toBase64Url, utf8 } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { envWith, type TestEnv, testEnv, untilIdle } from '../../base/testing/env.ts';
import type { OpenDevice } from '../../model/audit/device.ts';
import type { Json } from '../../model/logical/request.ts';
import { createBarrier } from '../../storage/barrier/aes-gcm-barrier.ts';
import type { BarrierControl } from '../../storage/barrier/barrier.ts';
import type { StorageEngine } from '../../storage/engine/engine.ts';
import { MemoryDisk, memoryEngine } from '../../storage/engine/memory.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import { openLedger } from '../../storage/ledger/open.ts';
import type { ReplicationControl, ReplicationLifecycle } from '../control.ts';
import { type ConnectOptions, UnwrapRefused } from '../link/enroll/unwrap.ts';
import type { HostFacts } from '../operations/deps.ts';
import { createReplication } from '../replication.ts';
import { MemoryNetwork } from './memory-network.ts';

export const CONNECT: Omit<ConnectOptions, 'token'> = {
  primaryApiAddr: '',
  caFile: '',
  caPath: '',
  caCert: '',
  clientCertPem: '',
  clientKeyPem: '',
};

/** A test fails if its condition does not hold within this many clock steps. */
const STEPS_MAX = 4000;
const STEP_MS = 50;
const SETTLE_STEP_MS = 10;
const SETTLE_STEPS_MAX = 200_000;

export class World {
  readonly env: TestEnv;
  readonly network: MemoryNetwork;
  readonly clusters: Cluster[] = [];
  /** Wrapped responses by token, each unwrapped once. */
  readonly wrapped: Map<string, Json> = new Map<string, Json>();
  #tokens = 0;

  constructor(env = testEnv('world')) {
    this.env = env;
    this.network = new MemoryNetwork(this.env.timers);
  }

  /** A fresh, initialised and unsealed cluster. */
  async cluster(name: string, options: ClusterOptions = {}): Promise<Cluster> {
    const cluster = new Cluster(this, name, options);
    await cluster.boot();
    await cluster.initialize();
    this.#add(cluster);
    return cluster;
  }

  /** Starts an unsealed machine called `name` from a copy of its disk, as after a restore or cloning. */
  async again(name: string, disk: MemoryDisk, rootKey: Uint8Array, seed = `${name} again`): Promise<Cluster> {
    const cluster = new Cluster(this, name, { disk, seed });
    cluster.rootKey = rootKey;
    await cluster.boot();
    await cluster.unseal(rootKey);
    this.#add(cluster);
    return cluster;
  }

  /** Moves the clock until `condition` holds. */
  async until(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
    for (let step = 0; step < STEPS_MAX; step++) {
      if (await condition()) return;
      await this.env.clock.advance(STEP_MS);
    }
    throw new Error(`never came about: ${what}`);
  }

  /** Moves the clock until `promise` settles. */
  async settle<T>(promise: Promise<T>): Promise<T> {
    let done = false;
    const watched = promise.finally(() => {
      done = true;
    });
    watched.catch(() => undefined);
    await untilIdle();
    for (let step = 0; !done; step++) {
      if (step > SETTLE_STEPS_MAX) throw new Error('never came about: the promise settles');
      await this.env.clock.advance(SETTLE_STEP_MS);
    }
    return watched;
  }

  wrap(apiAddress: string, data: Json): string {
    this.#tokens += 1;
    const claims = toBase64Url(
      utf8(JSON.stringify({ addr: apiAddress, type: 'wrapping', jti: `t${this.#tokens}` })),
    );
    const token = `h.${claims}.s${this.#tokens}`;
    this.wrapped.set(token, data);
    return token;
  }

  /** Halts every cluster. The end of the test does that too, so only a test with several worlds calls it. */
  async close(): Promise<void> {
    for (const cluster of this.clusters) await this.settle(cluster.halt());
  }

  #add(cluster: Cluster): void {
    const test = getTestContext();
    if (this.clusters.push(cluster) === 1 && test && 'after' in test) test.after(() => this.close());
  }
}

export type ClusterOptions = {
  /** Set for a new cluster that has the name of a lost one. */
  readonly clusterId?: string;
  /** The seed of its entropy. Defaults to its name. */
  readonly seed?: string;
  readonly disk?: MemoryDisk;
  /** `cluster_addr`, `host:port`; the address at which it listens when absent. */
  readonly advertised?: string;
  /** `site_addr`, `host:port`. */
  readonly site?: string;
  readonly logRetainedBytesMax?: number;
  readonly syncBytesPerSecond?: number;
  readonly engine?: (disk: MemoryDisk, env: Env) => StorageEngine | Promise<StorageEngine>;
  readonly openAuditDevice?: OpenDevice;
  readonly hostFacts?: () => Promise<HostFacts>;
};

type Running = {
  readonly engine: StorageEngine;
  readonly ledger: Ledger;
  readonly barrier: BarrierControl;
  readonly replication: ReplicationControl & ReplicationLifecycle;
};

export class Cluster {
  readonly name: string;
  readonly address: string;
  readonly clusterId: string;
  readonly disk: MemoryDisk;
  readonly world: World;
  readonly env: Env;
  readonly log: TestEnv['log'];
  readonly #options: ClusterOptions;
  rootKey: Uint8Array;
  /** Reasons of all role changes so far. */
  readonly changes: string[] = [];
  #running: Running | undefined;
  #change: Promise<unknown> = Promise.resolve();

  constructor(world: World, name: string, options: ClusterOptions) {
    this.world = world;
    this.name = name;
    this.address = `${name}.test:8201`;
    this.clusterId = options.clusterId ?? `cluster-${name}`;
    this.disk = options.disk ?? new MemoryDisk();
    this.#options = options;
    const own = envWith(world.env, options.seed ?? name);
    this.log = own.log;
    this.env = own;
    this.rootKey = own.entropy.bytes(32);
  }

  get ledger(): Ledger {
    return this.#parts().ledger;
  }

  get barrier(): BarrierControl {
    return this.#parts().barrier;
  }

  get replication(): ReplicationControl & ReplicationLifecycle {
    return this.#parts().replication;
  }

  get running(): boolean {
    return this.#running !== undefined;
  }

  /** Opens what is on the disk, sealed. */
  async boot(): Promise<void> {
    const engine = (await this.#options.engine?.(this.disk, this.env)) ?? memoryEngine('inmem', this.disk);
    const ledger = await openLedger(engine, await engine.acquire(), this.env);
    const barrier = createBarrier(ledger, this.env);
    const replication = createReplication({
      env: this.env,
      barrier,
      network: this.world.network.at(this.address),
      identity: () => ({ clusterId: this.clusterId, clusterName: this.name }),
      changeRole: (reason, change) => this.#changeRole(reason, change),
      config: {
        apiAddress: `https://${this.name}.test:8200`,
        clusterAddress: `https://${this.#options.advertised ?? this.address}`,
        siteAddress: this.#options.site,
        version: '0.1.0',
        syncBytesPerSecond: this.#options.syncBytesPerSecond ?? 0,
        ...(this.#options.logRetainedBytesMax !== undefined && {
          logRetainedBytesMax: this.#options.logRetainedBytesMax,
        }),
      },
      ...(this.#options.openAuditDevice && { openAuditDevice: this.#options.openAuditDevice }),
      ...(this.#options.hostFacts && { hostFacts: this.#options.hostFacts }),
      unwrapAtPrimary: async ({ token }) => {
        const data = this.world.wrapped.get(token);
        this.world.wrapped.delete(token);
        if (data === undefined) throw new UnwrapRefused(400, 'Bad Request');
        return data;
      },
    });
    this.#running = { engine, ledger, barrier, replication };
  }

  async initialize(): Promise<void> {
    await this.barrier.initialize(this.rootKey, async () => undefined, this.clusterId);
    await this.unseal(this.rootKey);
  }

  async unseal(rootKey: Uint8Array): Promise<void> {
    await this.barrier.unseal(rootKey);
    await this.replication.start();
    await this.world.settle(this.replication.settled() ?? Promise.resolve());
  }

  /** The process ends abruptly; the disk stays. */
  async crash(): Promise<void> {
    const { engine, ledger, replication } = this.#parts();
    this.#running = undefined;
    for (const other of this.world.clusters) this.world.network.reset(this.address, other.address);
    await engine.close();
    // Anything still running finds a closed engine, as if the process were gone.
    await replication.stop().catch(() => undefined);
    await ledger.close().catch(() => undefined);
  }

  /** Seals and shuts down cleanly. */
  async halt(): Promise<void> {
    if (this.#running === undefined) return;
    const { engine, ledger, replication } = this.#running;
    await replication.stop();
    await ledger.close();
    await engine.close();
    this.#running = undefined;
  }

  /** Starts again with `rootKey`: the primary's, once this is a secondary. */
  async restart(rootKey: Uint8Array = this.rootKey): Promise<void> {
    await this.boot();
    await this.unseal(rootKey);
  }

  /** Writes as a client would: refused unless the cluster is active. */
  async write(key: string, value: string): Promise<number> {
    const mode = this.replication.drMode();
    if (this.replication.fenced() || mode === 'secondary' || mode === 'bootstrapping') {
      throw new Error(`${this.name} refuses writes`);
    }
    let index = 0;
    await this.barrier.transact(async (tx) => {
      tx.put(`shared/test/${key}`, utf8(value));
      tx.afterCommit((position) => {
        index = position.index;
      });
    });
    return index;
  }

  async remove(key: string): Promise<void> {
    await this.barrier.transact(async (tx) => tx.delete(`shared/test/${key}`));
  }

  async read(key: string): Promise<string | undefined> {
    const bytes = await this.barrier.read((tx) => tx.get(`shared/test/${key}`));
    return bytes === undefined ? undefined : text(bytes);
  }

  async status(): Promise<Json> {
    return this.replication.status();
  }

  /** An activation token for `id`, in the JWT form. */
  async token(id: string, ttlMs = 1_800_000): Promise<string> {
    const { data } = await this.barrier.transact((tx) =>
      this.replication.secondaryToken(tx, { id, ttlMs, secondaryPublicKey: '' }),
    );
    assert(data !== undefined && data !== null, 'a token has data');
    return this.world.wrap(`https://${this.name}.test:8200`, data);
  }

  /** Runs a command while the clock moves. */
  command<T>(run: (replication: ReplicationControl) => Promise<T>): Promise<T> {
    return this.world.settle(run(this.replication));
  }

  /** Whether it streams and holds what `primary` holds. */
  async inSync(primary: Cluster): Promise<boolean> {
    const status = await this.status();
    const { root, index } = this.ledger.head();
    return (
      status['state'] === 'stream-wals' &&
      root === primary.ledger.head().root &&
      index === primary.ledger.head().index
    );
  }

  #parts(): Running {
    assert(this.#running !== undefined, `${this.name} is not running`);
    return this.#running;
  }

  /** Serializes role changes, as the kernel does. */
  #changeRole<T>(reason: string, change: () => Promise<T>): Promise<T> {
    const done = this.#change.then(async () => {
      this.changes.push(reason);
      return change();
    });
    this.#change = done.catch(() => undefined);
    return done;
  }
}
