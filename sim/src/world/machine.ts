/** A single-node cluster on one machine. Its disk and clock persist, while its process can crash and restart. */

import { BACKENDS } from '@holdfast/core/backends/backends';
import { accountsBackend } from '@holdfast/core/backends/engines/testing/accounts';
import type { BackupEdge } from '@holdfast/core/backup/deps';
import { BackgroundBudget } from '@holdfast/core/base/budget';
import type { Env, Log } from '@holdfast/core/base/env';
import type { Outside } from '@holdfast/core/base/outside';
import { Fault } from '@holdfast/core/base/refusal';
import type { Json, Request } from '@holdfast/core/model/logical/request';
import { handlersOf } from '@holdfast/core/node/handlers';
import { createVault, type Vault, type VaultDeps } from '@holdfast/core/node/vault';
import { SAFETY_DEFAULTS, type SafetySettings } from '@holdfast/core/replication/dr/safety/settings';
import { UnwrapRefused } from '@holdfast/core/replication/link/enroll/unwrap';
import type { CoreConfig } from '@holdfast/core/requests/kernel/core';
import { openLedger } from '@holdfast/core/storage/ledger/open';
import type { SimulatedWorkers } from '@holdfast/core/testing/workers';
import { directLibraries } from '@holdfast/server/libraries/direct';
import { apiRequest, dataOf, type Reply, replyOf, succeeded } from './api.ts';
import { simCrypto } from './crypto.ts';
import type { SimDisk } from './disk.ts';
import type { HookReceiver } from './hook-receiver.ts';
import { machineOf, type SimNetwork } from './network.ts';
import { MachineClock, Process, timeOf } from './process.ts';
import { Random } from './random.ts';
import { handled, startWorkers, type WorkerParts, type WorkerSettings } from './request-workers.ts';
import type { Scheduler } from './scheduler.ts';
import type { SimSeal } from './seal.ts';
import type { SimWitness } from './witness.ts';

export type MachineWatch = {
  log(machine: Machine, level: string, subsystem: string, message: string, fields: Json): void;
  sealed(machine: Machine, key: string, nonce: string, aad: Uint8Array, plaintext: Uint8Array): void;
  /** A response is about to leave the process. */
  answered(machine: Machine, request: Request, reply: Reply, node?: 'standby'): void;
  booted(machine: Machine, problem: string | undefined): void;
  audited(machine: Machine, line: string): void;
  /** A process failed to start with this error. */
  failed(error: unknown): void;
};

export type MachineOptions = {
  readonly name: string;
  readonly seed: number;
  readonly scheduler: Scheduler;
  readonly network: SimNetwork;
  readonly disk: SimDisk;
  readonly skewMs: number;
  readonly realCrypto: boolean;
  readonly logRetainedBytesMax: number | undefined;
  readonly safety?: Partial<SafetySettings> | undefined;
  readonly seal?: SimSeal | undefined;
  readonly workers?: (WorkerSettings & Pick<WorkerParts, 'mayDie'>) | undefined;
  readonly witness?: SimWitness | undefined;
  readonly receiver?: HookReceiver | undefined;
  readonly backupEdge?: BackupEdge | undefined;
  readonly watch: MachineWatch;
  readonly peer: (name: string) => Machine | undefined;
  readonly outside: (process: Process) => Outside;
};

/** The timeout of an API call, in ms. */
const CALL_MS_MAX = 10_000;

/** Long enough that requests arrive meanwhile. */
const AUDIT_OPEN_MS = 30;

const SIM_BACKENDS = [...BACKENDS, accountsBackend];

export class Machine {
  readonly name: string;
  readonly address: string;
  readonly disk: SimDisk;
  readonly clock: MachineClock;
  readonly options: MachineOptions;
  /** Shares that may unseal it, the likeliest first. */
  unsealKeys: string[] = [];
  /** Root tokens that may be valid, the likeliest first. */
  rootTokens: string[] = [];
  starts = 0;
  booting = false;
  /** The last attempt to start found its data unusable. */
  broken: string | undefined;
  auditFails = false;
  /** The nodes on which only their own audit device fails. */
  readonly auditFailsOn: Set<string> = new Set();
  /** While it is defined, those devices hang, and report no error. */
  auditHang: PromiseWithResolvers<void> | undefined;
  #process: Process | undefined;
  #vault: Vault | undefined;
  #workers: SimulatedWorkers | undefined;
  #requests = 0;
  #died: () => void = () => undefined;

  constructor(options: MachineOptions) {
    this.name = options.name;
    this.address = `${options.name}.sim:8201`;
    this.disk = options.disk;
    this.options = options;
    this.clock = new MachineClock(options.scheduler, options.skewMs);
  }

  /** The process of the node that responds for the cluster. */
  get process(): Process | undefined {
    return this.#process;
  }

  get vault(): Vault | undefined {
    return this.#vault;
  }

  get seal(): SimSeal | undefined {
    return this.options.seal;
  }

  /** Up, unsealed and not paused. */
  get serving(): boolean {
    return this.vault !== undefined && this.process?.paused === false && !this.booting;
  }

  get up(): boolean {
    return this.process !== undefined;
  }

  /** Starts a process over the disk and unseals it. Resolves when it serves or could not; never rejects. */
  async boot(): Promise<void> {
    if (this.#process !== undefined) return;
    this.starts += 1;
    this.booting = true;
    this.broken = undefined;
    const { scheduler, network, watch } = this.options;
    const process = new Process(this.name, scheduler);
    this.#process = process;
    network.dark.delete(this.name);
    const dead = new Promise<void>((resolve) => {
      this.#died = resolve;
    });
    const start = async () => {
      try {
        const vault = await this.#open(process);
        this.#vault = vault;
        if (this.seal) await this.seal.open(vault, process, (options) => this.unseal(vault, options));
        else if (this.unsealKeys.length > 0) await this.unseal(vault);
        this.booting = false;
        watch.booted(this, undefined);
      } catch (error) {
        this.booting = false;
        this.broken = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
        watch.booted(this, this.broken);
        watch.failed(error);
        this.crash(false);
      }
    };
    // A process that dies during startup never settles its promise.
    await Promise.race([start(), dead]);
  }

  /** Simulates kill -9, or a power loss that also takes down the machine's network. */
  crash(powerLoss: boolean): void {
    const { process } = this;
    if (process === undefined) return;
    process.kill();
    this.#process = undefined;
    this.#vault = undefined;
    this.booting = false;
    this.disk.crash(process, powerLoss);
    this.options.network.died(process, this.name, powerLoss);
    this.#died();
  }

  /** Calls the machine's API from `from`, over the network. */
  call(
    operation: Request['operation'],
    path: string,
    options: {
      readonly token?: string | undefined;
      readonly body?: Json;
      readonly from?: string;
      readonly timeoutMs?: number;
      readonly wrapTtlMs?: number | undefined;
      readonly query?: Request['query'];
      readonly asked?: (request: Request) => void;
    } = {},
  ): Promise<Reply> {
    this.#requests += 1;
    const request = apiRequest(`${this.name}-${this.starts}-${this.#requests}`, operation, path, options);
    options.asked?.(request);
    return this.send(request, options.from ?? 'client', options.timeoutMs);
  }

  send(request: Request, from: string, timeoutMs = CALL_MS_MAX): Promise<Reply> {
    const { scheduler, network } = this.options;
    return new Promise((resolve) => {
      const timer = scheduler.after(timeoutMs, () => resolve({ kind: 'lost' }));
      const finish = (reply: Reply) => {
        scheduler.cancel(timer);
        resolve(reply);
      };
      scheduler.after(network.latency(from, this.name), () => {
        if (!network.link(from, this.name).up || network.dark.has(this.name)) return;
        this.take(request, (reply) => {
          scheduler.after(network.latency(this.name, from), () => {
            if (network.link(this.name, from).up) finish(reply);
          });
        });
      });
    });
  }

  /** Ends all faults of the machine's own components. */
  calm(): void {
    const { knobs } = this.disk;
    knobs.slowChance = 0;
    knobs.failChance = 0;
    knobs.readFailChance = 0;
    knobs.full = false;
    this.clock.thaw();
    this.auditFails = false;
    this.auditFailsOn.clear();
    this.auditHang?.resolve();
    this.auditHang = undefined;
    if (this.process?.paused === true) this.process.resume();
  }

  /** Handles an incoming request, and passes the response to `back`. */
  protected take(request: Request, back: (reply: Reply) => void): void {
    const process = this.#process;
    if (process === undefined) {
      back({ kind: 'refused' });
      return;
    }
    process.deliver(() => {
      const vault = this.#vault;
      if (vault === undefined) return back({ kind: 'refused' });
      void handled(vault, this.#workers, request).then((answer) => {
        if (answer === 'lost') return back({ kind: 'lost' });
        const reply = replyOf(answer);
        this.options.watch.answered(this, request, reply);
        back(reply);
      });
    });
  }

  async #open(process: Process): Promise<Vault> {
    const env = this.envOf(process, this.name);
    const engine = await this.disk.open(process, env);
    const ledger = await openLedger(engine, await engine.acquire(), env);
    const settings = this.seal?.settingsOf(process);
    if (process.alive) this.#workers = this.workersOf(env, this.name);
    return createVault({
      ...this.partsOf(process, this.name),
      env,
      ledger,
      workers: this.#workers?.pool,
      seals: settings && (() => settings),
    });
  }

  /** Returns the dependencies of a server on `host`, except for its ledger. */
  protected partsOf(process: Process, host: string): Omit<VaultDeps, 'env' | 'ledger'> {
    const { scheduler, network, watch, peer, backupEdge } = this.options;
    const address = `${host}.sim:8201`;
    return {
      config: this.#config(host),
      network: network.at(this.name, address, process),
      unwrapAtPrimary: ({ apiAddress, token }) => {
        const target = machineOf(apiAddress.replace(/^https:\/\//, ''));
        const primary = peer(target);
        if (primary === undefined) return Promise.reject(new Fault(`${apiAddress} cannot be resolved`));
        return new Promise((resolve, reject) => {
          primary.call('update', 'sys/wrapping/unwrap', { token, from: this.name }).then((reply) =>
            process.after(0, () => {
              if (succeeded(reply)) resolve(dataOf(reply));
              else if (reply.kind === 'answered') reject(new UnwrapRefused(reply.status, 'refused'));
              else reject(new Fault(`the primary was not reached: ${reply.kind}`));
            }),
          );
        });
      },
      outside: this.options.outside(process),
      witness: this.options.witness?.seenFrom(this.name, process),
      hookEdge: this.options.receiver?.seenFrom(this.name, process),
      ...(backupEdge && { backupEdge }),
      handlers: handlersOf(SIM_BACKENDS),
      openAuditDevice: async () => {
        await new Promise<void>((opened) => process.after(AUDIT_OPEN_MS, opened));
        const hangs = () => this.auditHang !== undefined && this.auditFailsOn.has(host);
        const repaired = () =>
          new Promise<void>((resume) => void this.auditHang?.promise.then(() => process.deliver(resume)));
        return {
          checkFreeSpace: async () => {
            if (hangs()) await repaired();
            if (this.auditFailsOn.has(host)) throw new Fault('the audit disk is full');
          },
          write: async (line) => {
            if (hangs()) await repaired();
            if (this.auditFails || this.auditFailsOn.has(host)) throw new Fault('the audit disk is full');
            watch.audited(this, line);
          },
          reopen: async () => undefined,
          close: async () => undefined,
        };
      },
      hostFacts: async () => ({
        clusterPorts: [{ address }],
        certificates: [],
        disk: { freeBytes: this.auditFails ? 0 : 2 ** 40 },
      }),
      openLocalRecord: undefined,
      metrics: () => ({ contentType: 'text/plain', text: `${scheduler.now}` }),
      hostInfo: async () => ({}),
    };
  }

  protected workersOf(env: Env, host: string): SimulatedWorkers | undefined {
    const { workers, seed } = this.options;
    const random = new Random(seed, `${host}/workers/${this.starts}`);
    return workers && startWorkers(workers, { env, random, backends: SIM_BACKENDS, mayDie: workers.mayDie });
  }

  protected async unseal(vault: Vault, options: Json = {}): Promise<void> {
    for (const key of this.unsealKeys) {
      this.#requests += 1;
      const id = `${this.name}-${this.starts}-${this.#requests}`;
      const answer = await vault.handle(
        apiRequest(id, 'update', 'sys/unseal', { body: { key, ...options } }),
      );
      const reply = replyOf(answer);
      if (reply.kind === 'answered' && reply.body['sealed'] === false) return;
    }
    throw new Error('none of the known shares unseals it');
  }

  protected envOf(process: Process, host: string): Env {
    const { seed, realCrypto, watch } = this.options;
    const random = new Random(seed, `${host}/entropy/${this.starts}`);
    const bytes = (length: number) => random.bytes(length);
    const log = (subsystem: string): Log => ({
      write: (level, message, fields = {}) => watch.log(this, level, subsystem, message, fields),
      named: (name) => log(subsystem === '' ? name : `${subsystem}.${name}`),
    });
    return {
      ...timeOf(process, this.clock),
      entropy: { bytes },
      crypto: simCrypto({
        random: bytes,
        real: realCrypto,
        watch: (key, nonce, aad, plaintext) => watch.sealed(this, key, nonce, aad, plaintext),
      }),
      libraries: directLibraries,
      budget: new BackgroundBudget(),
      jobs: new Set(),
      log: log(''),
      metrics: {
        increment: () => undefined,
        gauge: () => undefined,
        sample: () => undefined,
        withdraw: () => undefined,
      },
    };
  }

  #config(host: string): CoreConfig {
    const { logRetainedBytesMax } = this.options;
    return {
      apiAddress: `https://${host}.sim:8200`,
      clusterAddress: `https://${host}.sim:8201`,
      clusterName: undefined,
      defaultLeaseTtlMs: 768 * 3_600_000,
      maxLeaseTtlMs: 768 * 3_600_000,
      apiLevel: '1.18.3',
      version: '0.1.0',
      buildDate: '2024-01-01T00:00:00Z',
      storageType: 'sim',
      haEnabled: false,
      logLevel: 'debug',
      unauthenticatedAccess: ['generate-root'],
      rawStorageEndpoint: false,
      sanitized: {},
      safety: { ...SAFETY_DEFAULTS, ...this.options.safety },
      ...(logRetainedBytesMax !== undefined && { logRetainedBytesMax }),
    };
  }
}
